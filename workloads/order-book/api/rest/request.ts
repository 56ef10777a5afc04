import { CodedError, serviceErrors } from '@sluice/kit';
import * as Type from 'typebox';
import { accountOfName, accountOfSubject } from '../../admission/account.ts';
import { invalidFieldError } from '../../admission/order-request.ts';
import type { CommandRequest } from '../commands.ts';

/** The header that identifies the account when authentication is disabled. */
export const accountHeader = {
  'sluice-account': Type.String({
    description: 'The name of the account that owns the orders. Defaults to "default".',
  }),
};

export const accountParameter = Type.String({ minLength: 1, maxLength: 256, description: 'The name of the account.' });

/**
 * Returns the request's account: the token's subject or, without authentication, the `sluice-account` header or the
 * shared account `default`.
 */
export function accountOf({ caller, headers }: CommandRequest, secured: boolean): string {
  if (!secured) return accountOfName(headers['sluice-account'] ?? 'default');
  if (caller === undefined) throw new Error('a request reached a protected route without an authenticated caller');
  return accountOfSubject(caller.subject);
}

/** Returns the account that an administrator names: a token subject or, without authentication, an account name. */
export function namedAccount(name: string, secured: boolean): string {
  return secured ? accountOfSubject(name) : accountOfName(name);
}

/** If the request body failed schema validation, throws the error code and message for the invalid field. */
export function rejectInvalidBody({ validationError }: CommandRequest): void {
  if (validationError === undefined) return;
  const first = validationError.validation[0];
  const { missingProperty: missing, additionalProperty: unknown } = first?.params ?? {};
  if (typeof unknown === 'string') {
    throw new CodedError(
      serviceErrors.invalidRequest,
      `The request body contains the unknown field ${JSON.stringify(unknown)}.`,
    );
  }
  const coded = invalidFieldError(first?.instancePath ?? '', typeof missing === 'string' ? missing : undefined);
  throw coded ?? new CodedError(serviceErrors.invalidRequest, validationError.message, { cause: validationError });
}
