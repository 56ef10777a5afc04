import { rejections } from '@sluice/runtime/serve';
import { defineErrors } from './coded-error.ts';

/** Errors that every Sluice HTTP service can return. */
export const serviceErrors = defineErrors({
  invalidRequest: { code: 'SLUICE_INVALID_REQUEST', status: 400, title: 'The request is not valid' },
  unauthenticated: { code: 'SLUICE_UNAUTHENTICATED', status: 401, title: 'A valid bearer token is required' },
  forbidden: { code: 'SLUICE_FORBIDDEN', status: 403, title: 'The caller is not authorized to perform this operation' },
  foreignOrigin: { code: 'SLUICE_FOREIGN_ORIGIN', status: 403, title: 'Cross-origin requests are not allowed' },
  notFound: { code: 'SLUICE_NOT_FOUND', status: 404, title: 'The requested path was not found' },
  requestTimeout: rejections.late,
  headersTooLarge: rejections.headers,
  tooManyConnections: rejections.connections,
  bodyTooLarge: { code: 'SLUICE_BODY_TOO_LARGE', status: 413, title: 'The request body is too large' },
  unsupportedMediaType: {
    code: 'SLUICE_UNSUPPORTED_MEDIA_TYPE',
    status: 415,
    title: 'The request body has a media type that is not accepted',
  },
  internal: { code: 'SLUICE_INTERNAL', status: 500, title: 'An internal server error occurred' },
  certificateUnusable: {
    code: 'SLUICE_CERTIFICATE_UNUSABLE',
    status: 500,
    title: 'The TLS server certificate cannot be used',
  },
  keysUnavailable: {
    code: 'SLUICE_KEYS_UNAVAILABLE',
    status: 503,
    title: 'The public keys of the token issuer are unavailable',
  },
});
