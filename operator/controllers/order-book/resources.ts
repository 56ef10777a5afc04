import type { OrderBook } from '@sluice/api';
import { quantityValue, type StatefulSet } from '@sluice/runtime';
import { type ContainerResources, containerResources } from '../children/container-resources.ts';
import { hasFullSidecarCpu } from './previous-release.ts';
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

/**
 * At the peak rate, the Raft sidecar uses up to a fifth of the order-book container's CPU time. At low rates it uses a
 * larger share, because each command has its own disk sync. See docs/performance/capacity.md.
 */
const BOOK_CPU_PER_SIDECAR_CPU = 5;
const LOW_RATE_MILLICORES = 50;

function sidecarCpu(bookCpu: string): string {
  const millicores = Math.round((quantityValue(bookCpu) ?? 0) * 1000);
  const needed = Math.max(LOW_RATE_MILLICORES, Math.ceil(millicores / BOOK_CPU_PER_SIDECAR_CPU));
  return `${Math.min(millicores, needed)}m`;
}

export function memberResources(book: OrderBook, live: StatefulSet | undefined): MemberResources {
  const { cpu = '100m', limits, pod } = book.spec;
  const memoryMib = BASE_MIB + Math.ceil((limits.maxOpenOrders * BYTES_PER_ORDER) / 2 ** 20);
  return {
    book: containerResources(
      { requests: { cpu, memory: `${memoryMib}Mi` }, limits: { memory: memoryLimit(book) } },
      pod?.resources,
    ),
    sidecar: containerResources(
      {
        requests: { cpu: hasFullSidecarCpu(book, live) ? cpu : sidecarCpu(cpu), memory: '64Mi' },
        limits: { memory: '512Mi' },
      },
      pod?.sidecarResources,
    ),
  };
}

export function backupResources(book: OrderBook): ContainerResources {
  const defaults = { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: memoryLimit(book) } };
  return containerResources(defaults, book.spec.backup?.pod?.resources);
}
