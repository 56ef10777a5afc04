import type { Render } from '@sluice/runtime/serve';
import type { FastifyRequest } from 'fastify';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';

/** An RFC 9457 problem document. `type` is a URN, because the codes are identifiers and need no web page. */
export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  /** Extension member with the machine-readable error code. */
  readonly code: string;
}

export const PROBLEM_MEDIA_TYPE = 'application/problem+json; charset=utf-8';

interface FrameworkError {
  readonly message: string;
  readonly code?: unknown;
  readonly statusCode?: unknown;
}

/**
 * Returns the error for a body with another content type. Usually it is JSON without the header, as curl sends by
 * default.
 */
export function notJsonError(cause?: unknown): CodedError {
  const sentence = 'The body must be JSON: send it with the header "content-type: application/json".';
  return new CodedError(serviceErrors.unsupportedMediaType, sentence, { cause });
}

/**
 * Converts anything thrown by a handler or by fastify to a coded error. The messages of unknown errors are not exposed.
 */
export function codedErrorOf(error: unknown): CodedError {
  if (error instanceof CodedError) return error;
  if (error instanceof Error) {
    const { message, code, statusCode }: FrameworkError = error;
    if (code === 'FST_ERR_VALIDATION') {
      const sentence = `${message.replace(/^querystring/, 'query')}.`;
      return new CodedError(serviceErrors.invalidRequest, sentence, { cause: error });
    }
    if (typeof statusCode === 'number' && statusCode >= 400 && statusCode < 500) {
      if (statusCode === 415) return notJsonError(error);
      const definition = statusCode === 413 ? serviceErrors.bodyTooLarge : serviceErrors.invalidRequest;
      return new CodedError({ ...definition, status: statusCode }, shorten(message), { cause: error });
    }
  }
  const sentence = 'An internal error occurred while processing the request. See the service logs for the cause.';
  return new CodedError(serviceErrors.internal, sentence, { cause: error });
}

/** Returns the error for a request that matches no route. */
export function notFoundError({ method, url }: Pick<FastifyRequest, 'method' | 'url'>): CodedError {
  const sentence = `No route matches ${method} ${url.split('?', 1)[0]}. GET /openapi.json lists the available routes.`;
  return new CodedError(serviceErrors.notFound, sentence);
}

export function problemOf(error: CodedError): Problem {
  return {
    ...error.members,
    type: `urn:sluice:error:${error.code}`,
    title: error.title,
    status: error.status,
    detail: error.message,
    code: error.code,
  };
}

/** Renders the reason for closing a connection as a problem document, for cases with no request to reply to. */
export const renderProblem: Render = ({ sentence, ...definition }) => ({
  type: PROBLEM_MEDIA_TYPE,
  body: JSON.stringify(problemOf(new CodedError(definition, sentence))),
});

/** Truncates a message, because fastify's messages echo paths of any length. */
function shorten(sentence: string): string {
  return sentence.length > 300 ? `${sentence.slice(0, 299)}…` : sentence;
}
