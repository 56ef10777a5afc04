import type { OrderBookStatus } from '@sluice/api';
import { ordinalOf } from '@sluice/contract';
import { DATA_VERSION_ANNOTATION, followChannel } from '../framework/release-channel.ts';
import { restoreSourceOf } from './backup/restore-source.ts';
import type { Effective, Observed } from './observed.ts';
import { claimOrdinal } from './spec/names.ts';
import { decodeTransition, recordedStatus } from './transition/transition.ts';
import { grownSize } from './volumes/growth.ts';

/** Computes what the plan acts on, without side effects. No other code derives a spec or a status from the stored ones. */
export function effectiveOf(observed: Observed, nowMs: number): Effective {
  const { book: written } = observed;
  const { name } = written.metadata;
  // Any user can copy the labels, but the names of the members are unique.
  const pods = observed.pods.filter((pod) => ordinalOf(name, pod.metadata.name) !== undefined);
  const claims = observed.claims.filter((claim) => claimOrdinal(name, claim.metadata.name) !== undefined);
  const own = { ...observed, pods, claims };

  const stored = written.status ?? recordedStatus(written, observed.statefulSet);
  const transition = decodeTransition(stored);
  const status = stored && transition?.step === 'DeletingVolumes' ? statusWithoutPosition(stored) : stored;
  const restoreFrom = restoreSourceOf(written, transition);

  // A new order book must not run an earlier version than the one that wrote its retained volumes or its backups.
  const dataVersions = claims.map(({ metadata }) => metadata.annotations?.[DATA_VERSION_ANNOTATION]);
  if (restoreFrom !== undefined) dataVersions.push(observed.source?.status?.version);
  const channelState = followChannel(written, { ...own, dataVersions }, nowMs);
  const version = channelState?.version ?? written.spec.version;
  const spec = { ...written.spec, version, storage: { ...written.spec.storage, size: grownSize(own) } };

  const book = { ...written, spec, ...(status && { status }), transition, restoreFrom };
  return { ...own, book, written, channelState };
}

/** The position of an order book is deleted with its volumes. */
function statusWithoutPosition(status: OrderBookStatus): OrderBookStatus {
  const { sequence: _sequence, epoch: _epoch, recovery: _recovery, ...others } = status;
  return others;
}
