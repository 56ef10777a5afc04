import type { OrderBookSpec, OrderBookStatus } from '@sluice/api';
import { ordinalOf } from '@sluice/contract';
import { type ChannelState, DATA_VERSION_ANNOTATION, followChannel } from '../framework/release-channel.ts';
import { recordedStatus } from './lifecycle/records.ts';
import type { Effective, Observed } from './observed.ts';
import { type BookState, decodeState, isCommitted } from './transition/state.ts';
import { grownSize } from './volumes/growth.ts';

/** Computes what the plan acts on, without side effects. No other code derives a spec or a status from the stored ones. */
export function effectiveOf(observed: Observed, nowMs: number): Effective {
  const { book: written } = observed;
  const { name } = written.metadata;
  // Any user can copy the labels, but the names of the members are unique.
  const pods = observed.pods.filter((pod) => ordinalOf(name, pod.metadata.name) !== undefined);
  const claims = observed.claims.filter((claim) => ordinalOf(`data-${name}`, claim.metadata.name) !== undefined);
  const own = { ...observed, pods, claims };

  const stored = written.status ?? recordedStatus(observed);
  const state = decodeState(stored);
  const status = stored && state.step === 'DeletingVolumes' ? statusWithoutPosition(stored) : stored;

  const bootstrap = bootstrapOf(written.spec, state);
  const channelState = channelStateOf(own, bootstrap !== undefined, nowMs);
  const version = channelState?.version ?? written.spec.version;
  const storage = { ...written.spec.storage, size: grownSize(own) };
  const { bootstrap: _, ...settings } = written.spec;
  const spec = { ...settings, version, storage, ...(bootstrap && { bootstrap }) };

  const book = { ...written, spec, ...(status && { status }), state };
  return { ...own, book, written, channelState };
}

/** The position of an order book is deleted with its volumes. */
function statusWithoutPosition(status: OrderBookStatus): OrderBookStatus {
  const { sequence: _sequence, epoch: _epoch, recovery: _recovery, ...others } = status;
  return others;
}

/** Once its volumes are deleted, an order book starts like a new one whose `spec.bootstrap` names the transition's source. */
function bootstrapOf(spec: OrderBookSpec, state: BookState): OrderBookSpec['bootstrap'] {
  if (!isCommitted(state)) return spec.bootstrap;
  if (state.step === 'DeletingVolumes') return undefined;
  const { folder, ...target } = state.source;
  const [namespace = '', orderBookName = '', uid = ''] = folder.split('/');
  const standby = state.type === 'Demotion';
  return { recovery: { ...spec.backup, ...target, namespace, orderBookName, uid, standby } };
}

/** A new order book must not run an earlier version than the one that wrote its retained volumes or its backups. */
function channelStateOf(observed: Observed, hasBootstrap: boolean, nowMs: number): ChannelState | undefined {
  const { book, claims, source } = observed;
  const dataVersions = claims.map(({ metadata }) => metadata.annotations?.[DATA_VERSION_ANNOTATION]);
  if (hasBootstrap) dataVersions.push(source?.status?.version);
  return followChannel(book, { ...observed, dataVersions }, nowMs);
}
