import type { ErrorDefinition } from '@sluice/kit';
import { type Command, rejections } from '../../rejections.ts';

/** Returns the errors with which a client's command can be rejected. */
export function errorsOf(command: Command): readonly ErrorDefinition[] {
  return Object.values(rejections).filter(({ commands }) => commands?.includes(command));
}

const { invalidAccount, invalidOrderId, orderNotFound, invalidClientOrderId, unknownSymbol } = rejections;
const { overloaded, stopping, diskFull, journalFailed, notLeader, outcomeUnknown, fenced } = rejections;

/** The errors that resolving a request's account can cause. */
export const accountErrors: readonly ErrorDefinition[] = [invalidAccount];
/** The errors with which any journaled command can be rejected. */
export const journalErrors: readonly ErrorDefinition[] = [
  overloaded,
  stopping,
  diskFull,
  journalFailed,
  notLeader,
  fenced,
  outcomeUnknown,
];
export const readOrderErrors: readonly ErrorDefinition[] = [invalidAccount, invalidOrderId, orderNotFound];
export const listOrdersErrors: readonly ErrorDefinition[] = [
  invalidAccount,
  invalidOrderId,
  invalidClientOrderId,
  unknownSymbol,
];
export const symbolErrors: readonly ErrorDefinition[] = [unknownSymbol];
