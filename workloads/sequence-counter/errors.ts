import { CodedError, defineErrors } from '@sluice/kit';

/** The sequence counter errors that a client or an administrator can act on. */
export const counterErrors = defineErrors({
  unknownCounter: { code: 'SLUICE_UNKNOWN_COUNTER', status: 404, title: 'The requested counter does not exist' },
  exhausted: { code: 'SLUICE_COUNTER_EXHAUSTED', status: 410, title: 'The counter has no numbers left' },
  ledgerRegressed: {
    code: 'SLUICE_LEDGER_REGRESSED',
    status: 503,
    title: 'The ledger is missing, was replaced or was rolled back, so numbers could be repeated',
  },
  noNumbers: { code: 'SLUICE_NO_NUMBERS', status: 503, title: 'The counter is temporarily unable to issue numbers' },
  rateLimited: {
    code: 'SLUICE_RATE_LIMITED',
    status: 429,
    title: 'The caller has exceeded its rate limit for numbers',
  },
  overloaded: { code: 'SLUICE_OVERLOADED', status: 503, title: 'Too many requests are waiting for numbers' },
  keyMissing: {
    code: 'SLUICE_KEY_MISSING',
    status: 400,
    title: 'A Gapless counter requires an Idempotency-Key header in each request',
  },
  keyUnsupported: {
    code: 'SLUICE_KEY_UNSUPPORTED',
    status: 400,
    title: 'Only a Gapless counter returns the same numbers for the same Idempotency-Key',
  },
  keyReused: {
    code: 'SLUICE_KEY_REUSED',
    status: 422,
    title: 'The Idempotency-Key was already used for a different request',
  },
  unknownNumber: { code: 'SLUICE_UNKNOWN_NUMBER', status: 404, title: 'The number was not issued to this caller' },
  numberSettled: {
    code: 'SLUICE_NUMBER_SETTLED',
    status: 409,
    title: 'The number is already marked as Used or Void, and its state cannot be changed',
  },
  invalidSeries: {
    code: 'SLUICE_INVALID_SERIES',
    status: 400,
    title: 'The series name is missing, does not fit the family, or is given for a counter that has no series',
  },
  textTaken: {
    code: 'SLUICE_TEXT_TAKEN',
    status: 409,
    title: 'Another series of the family has issued a number with the same formatted text',
  },
  seriesRetired: {
    code: 'SLUICE_SERIES_RETIRED',
    status: 410,
    title: 'The series is retired and issues no new numbers',
  },
  seriesUnconfirmed: {
    code: 'SLUICE_SERIES_UNCONFIRMED',
    status: 503,
    title: 'The series may have lost numbers, and waits until an administrator sets or confirms it',
  },
  nextRejected: {
    code: 'SLUICE_NEXT_REJECTED',
    status: 409,
    title: 'The next number of a series can only be raised, to a number of its sequence',
  },
  ledgerInUse: { code: 'SLUICE_LEDGER_IN_USE', status: 503, title: 'The ledger file is locked by another process' },
  ledgerUnreadable: { code: 'SLUICE_LEDGER_UNREADABLE', status: 500, title: 'The ledger cannot be read' },
  notDurable: {
    code: 'SLUICE_LEDGER_NOT_DURABLE',
    status: 503,
    title: 'The ledger store is configured in a way that loses committed writes in a crash',
  },
  invalidUrl: { code: 'SLUICE_LEDGER_INVALID_URL', status: 500, title: 'The URL of the ledger store is invalid' },
  advanceRejected: {
    code: 'SLUICE_ADVANCE_REJECTED',
    status: 400,
    title: 'The advance would move a counter backward or omits a counter',
  },
  definitionChanged: {
    code: 'SLUICE_DEFINITION_CHANGED',
    status: 500,
    title: 'A change to the cycle, series or ordering of a standalone counter could repeat or skip numbers',
  },
  stateUnusable: {
    code: 'SLUICE_STATE_UNUSABLE',
    status: 500,
    title: 'The state directory of a standalone counter cannot be used',
  },
  laterVersion: {
    code: 'SLUICE_LEDGER_LATER_VERSION',
    status: 503,
    title: 'The table of gapless numbers has a format version that this release does not support',
  },
});

export function isLaterVersion(error: unknown): error is CodedError {
  return error instanceof CodedError && error.code === counterErrors.laterVersion.code;
}

/** Constructors for the request errors that all number sources share. */
export const rejections = {
  overloaded: (waiting: number): CodedError => {
    const message = `${waiting} requests are already waiting for numbers, which is the limit. Retry in a second.`;
    return new CodedError(counterErrors.overloaded, message, { retryAfterSeconds: 1 });
  },
  exhausted: (counter: string): CodedError => {
    return new CodedError(
      counterErrors.exhausted,
      `Counter ${counter} does not have enough numbers left before its maximum. Request fewer numbers, raise its max, or use another counter.`,
    );
  },
  unconfirmed: (family: string): CodedError => {
    const message = `The series of counter ${family} may have lost numbers before the ledger was advanced. Set the next number of each that did with PUT /v1/series, and then confirm all others with the body {"counter":"${family}","confirmed":true}.`;
    return new CodedError(counterErrors.seriesUnconfirmed, message, { retryAfterSeconds: 10 });
  },
  regressed: (reason: string): CodedError => {
    const message = `No numbers are issued until an administrator advances the ledger: ${reason}.`;
    return new CodedError(counterErrors.ledgerRegressed, message, { retryAfterSeconds: 10 });
  },
} as const;
