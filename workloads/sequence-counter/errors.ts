import { CodedError, defineErrors } from '@sluice/kit';

/** All failures of the sequence counter that a caller or an operator of it can act on. */
export const counterErrors = defineErrors({
  unknownCounter: { code: 'SLUICE_UNKNOWN_COUNTER', status: 404, title: 'There is no counter of this name' },
  exhausted: { code: 'SLUICE_COUNTER_EXHAUSTED', status: 410, title: 'The counter has no numbers left' },
  ledgerRegressed: {
    code: 'SLUICE_LEDGER_REGRESSED',
    status: 503,
    title: 'The ledger is missing, replaced or behind what was handed out',
  },
  noNumbers: { code: 'SLUICE_NO_NUMBERS', status: 503, title: 'No numbers can be handed out at present' },
  rateLimited: { code: 'SLUICE_RATE_LIMITED', status: 429, title: 'The caller takes more numbers than it may' },
  overloaded: { code: 'SLUICE_OVERLOADED', status: 503, title: 'Too many requests wait already' },
  keyMissing: {
    code: 'SLUICE_KEY_MISSING',
    status: 400,
    title: 'A counter without gaps needs an Idempotency-Key with each request',
  },
  keyReused: { code: 'SLUICE_KEY_REUSED', status: 422, title: 'The Idempotency-Key was used for another request' },
  unknownNumber: { code: 'SLUICE_UNKNOWN_NUMBER', status: 404, title: 'You did not take this number' },
  numberSettled: {
    code: 'SLUICE_NUMBER_SETTLED',
    status: 409,
    title: 'It was said before what became of this number, and it was something else',
  },
  ledgerInUse: { code: 'SLUICE_LEDGER_IN_USE', status: 503, title: 'Another process has the ledger' },
  ledgerUnreadable: { code: 'SLUICE_LEDGER_UNREADABLE', status: 500, title: 'The ledger cannot be read' },
  laterVersion: {
    code: 'SLUICE_LEDGER_LATER_VERSION',
    status: 503,
    title: 'The table of gapless numbers has a format version that this release does not support',
  },
});

export function isLaterVersion(error: unknown): error is CodedError {
  return error instanceof CodedError && error.code === counterErrors.laterVersion.code;
}

/** What a request is rejected with, wherever its numbers come from. */
export const rejections = {
  overloaded: (waiting: number): CodedError => {
    const sentence = `${waiting} requests wait for numbers already. Try again shortly.`;
    return new CodedError(counterErrors.overloaded, sentence, { retryAfterSeconds: 1 });
  },
  exhausted: (counter: string): CodedError => {
    return new CodedError(counterErrors.exhausted, `Counter ${counter} has not enough numbers left.`);
  },
  regressed: (reason: string): CodedError => {
    const sentence = `No numbers until the ledger is advanced: ${reason}.`;
    return new CodedError(counterErrors.ledgerRegressed, sentence, { retryAfterSeconds: 10 });
  },
} as const;
