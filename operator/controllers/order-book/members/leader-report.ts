import { leaderReport } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { isValidText, truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';

/** The state that the leader publishes in its Lease. */
export interface Report {
  /** The name of the pod that accepts orders, or '' if there is none. */
  readonly holder: string;
  readonly epoch: string;
  readonly sequence: string;
  readonly version: string;
  /** The state of trade publishing. Undefined if the leader publishes no trades or does not know the state yet. */
  readonly publication: Publication | undefined;
}

interface Publication {
  /** `ok`, or the code of the error that prevents publishing trades to the broker. */
  readonly state: string;
  /** The number of trades that the broker has not acknowledged, as a decimal string. */
  readonly waiting: string;
  /** The error message, if `state` is not `ok`. */
  readonly sentence: string;
}

/** Parses the leader's Lease. Returns undefined if no member has reported yet, or if the report is invalid. */
export function readReport(lease: Lease | undefined): Report | undefined {
  const { epoch, sequence, version } = leaderReport.read(lease);
  const holder = lease?.spec?.holderIdentity ?? '';
  if (version === undefined || epoch === undefined || sequence === undefined) return undefined;
  // Ignore a holder that would not fit in the status. A real member never writes one.
  if (holder !== '' && !isValidText(holder, 253)) return undefined;
  return { holder, epoch: String(epoch), sequence: String(sequence), version, publication: readPublication(lease) };
}

function readPublication(lease: Lease | undefined): Publication | undefined {
  const { publishState: state, tradesWaiting, publishMessage = '' } = leaderReport.read(lease);
  if (state === undefined || tradesWaiting === undefined) return undefined;
  return { state, waiting: String(tradesWaiting), sentence: truncateMessage(publishMessage) };
}

export function isNumber(text: string | undefined): text is string {
  return text !== undefined && /^\d{1,20}$/.test(text);
}

/** Returns the last acknowledged command according to the leader Lease, or else to the status. */
export function lastSequenceOf({ book, lease }: Observed): bigint | undefined {
  const stored = book.status?.sequence;
  return leaderReport.read(lease).sequence ?? (isNumber(stored) ? BigInt(stored) : undefined);
}
