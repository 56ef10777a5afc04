import { CodedError, serviceErrors, type TokenVerifier } from '@sluice/kit';
import { errors, hasCode } from '../errors.ts';

const ACCOUNT = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

/** Validates the account name that a client without a token specifies. Throws SLUICE_INVALID_ACCOUNT. */
export function accountOfName(text: unknown): string {
  if (typeof text === 'string' && ACCOUNT.test(text)) return text;
  const message =
    'An account name must have 1 to 64 letters, digits, ".", "_" or "-", and start with a letter or digit. Over HTTP, check the sluice-account or API key header.';
  throw new CodedError(errors.invalidAccount, message);
}

/**
 * Revalidates the token of a long-lived connection. Resolves to the error if the token is no longer valid, and
 * otherwise to undefined. An unreachable issuer does not disconnect an authenticated client.
 */
export async function revalidateToken(
  auth: TokenVerifier,
  authorization: string | undefined,
): Promise<CodedError | undefined> {
  try {
    await auth.verify(authorization);
    return undefined;
  } catch (error) {
    return hasCode(error, serviceErrors.unauthenticated) ? error : undefined;
  }
}

/** Returns the account for a token subject. Throws SLUICE_INVALID_ACCOUNT. */
export function accountOfSubject(subject: string): string {
  // A lone surrogate has no UTF-8 encoding, so the journal would store a different account name.
  if (subject.isWellFormed()) return subject;
  throw new CodedError(errors.invalidAccount, 'The subject of a token must be well-formed Unicode.');
}
