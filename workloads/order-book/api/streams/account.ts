import { CodedError } from '@sluice/kit';
import { accountOfName } from '../../admission/account.ts';
import { errors } from '../../errors.ts';
import type { CommandRequest } from '../commands.ts';
import { accountOf as nativeAccountOf } from '../rest/request.ts';

/**
 * Returns the request's account. With authentication, this is the token's subject. Without it, this is the API key that
 * Binance and Coinbase clients send in `keyHeader`, which then serves as a name and is not a secret. There is no
 * default account, to prevent cross-site request forgery: a web page can make a browser post a form to this machine,
 * but cannot add a custom header.
 */
export function accountOf(request: CommandRequest, isSecured: boolean, keyHeader: string): string {
  if (isSecured) return nativeAccountOf(request, true);
  const name = request.headers[keyHeader] ?? request.headers['sluice-account'];
  if (name !== undefined) return accountOfName(name);
  throw new CodedError(errors.invalidAccount, `The ${keyHeader} header is required. Set it to the account name.`);
}

/** Like `accountOf`, for the routes that also serve a request that names no valid account. */
export function optionalAccountOf(...request: Parameters<typeof accountOf>): string | undefined {
  try {
    return accountOf(...request);
  } catch {
    return undefined;
  }
}
