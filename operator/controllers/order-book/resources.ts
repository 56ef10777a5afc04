import type { OrderBook } from '@sluice/api';
import { type ContainerResources, containerResources } from '../children/container-resources.ts';
import { memoryLimit } from './settings.ts';

// The resources of the containers of an OrderBook. docs/order-book/resources.md lists the defaults.

/** The resources of the containers in a member's pod. */
export interface MemberResources {
  /** The order-book container. The recover container has the same, so a restore adds nothing to the quota usage. */
  readonly book: ContainerResources;
  readonly sidecar: ContainerResources;
}

/** The resident memory of an empty order book, and of each typical open order. See docs/order-book/resources.md. */
const BASE_MIB = 128;
const BYTES_PER_ORDER = 512;

/** With `keepsEarlierDefaults`, the requests are those of operator versions without pod settings. */
export function memberResources(book: OrderBook, keepsEarlierDefaults: boolean): MemberResources {
  const { cpu = keepsEarlierDefaults ? '50m' : '100m', limits, pod } = book.spec;
  const memoryMib = keepsEarlierDefaults
    ? 96
    : BASE_MIB + Math.ceil((limits.maxOpenOrders * BYTES_PER_ORDER) / 2 ** 20);
  return {
    book: containerResources(
      { requests: { cpu, memory: `${memoryMib}Mi` }, limits: { memory: memoryLimit(book) } },
      pod?.resources,
    ),
    sidecar: containerResources(
      { requests: { cpu, memory: '64Mi' }, limits: { memory: '512Mi' } },
      pod?.sidecarResources,
    ),
  };
}

export function backupResources(book: OrderBook): ContainerResources {
  const defaults = { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: memoryLimit(book) } };
  return containerResources(defaults, book.spec.backup?.pod?.resources);
}
