import type { OrderBook } from '@sluice/api';
import { quantityValue, type StatefulSet } from '@sluice/runtime';
import { type ContainerResources, containerResources } from '../../children/container-resources.ts';
import { hasFullSidecarCpu } from './previous-release.ts';
import { MEBIBYTE } from './quantity.ts';

// The CPU and memory of the containers of an OrderBook. docs/order-book/resources.md explains the defaults.

/** The resident memory of an empty order book, and of each typical open order. */
const REQUEST = { baseMib: 128, bytesPerOrder: 512 };
/** `baseMib` covers `ordersIncluded` open orders. The others allow for 100,000 funded accounts and 100,000 API keys. */
const LIMIT = { baseMib: 512, ordersIncluded: 250_000, bytesPerOrder: 1_024, balancesMib: 256, apiKeysMib: 128 };

/**
 * At the peak rate, the Raft sidecar uses up to a fifth of the order-book container's CPU time. At low rates it uses a
 * larger share, because each command has its own disk sync.
 */
const BOOK_CPU_PER_SIDECAR_CPU = 5;
const LOW_RATE_MILLICORES = 50;
const DEFAULT_CPU = '100m';

/** The resources of the order-book container. The recover container has the same, so a restore needs no more quota. */
export function bookResources(book: OrderBook): ContainerResources {
  const { cpu = DEFAULT_CPU, limits, pod } = book.spec;
  const memoryMib = REQUEST.baseMib + Math.ceil((limits.maxOpenOrders * REQUEST.bytesPerOrder) / MEBIBYTE);
  const defaults = { requests: { cpu, memory: `${memoryMib}Mi` }, limits: { memory: memoryLimit(book) } };
  return containerResources(defaults, pod?.resources);
}

export function sidecarResources(book: OrderBook, live: StatefulSet | undefined, image?: string): ContainerResources {
  const { cpu: bookCpu = DEFAULT_CPU, pod } = book.spec;
  const cpu = hasFullSidecarCpu(book, live, image) ? bookCpu : sidecarCpu(bookCpu);
  return containerResources({ requests: { cpu, memory: '64Mi' }, limits: { memory: '512Mi' } }, pod?.sidecarResources);
}

export function backupResources(book: OrderBook): ContainerResources {
  const defaults = { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: memoryLimit(book) } };
  return containerResources(defaults, book.spec.backup?.pod?.resources);
}

function sidecarCpu(bookCpu: string): string {
  const millicores = Math.round((quantityValue(bookCpu) ?? 0) * 1000);
  const needed = Math.max(LOW_RATE_MILLICORES, Math.ceil(millicores / BOOK_CPU_PER_SIDECAR_CPU));
  return `${Math.min(millicores, needed)}m`;
}

function memoryLimit({ spec: { limits, balances, apiKeys } }: OrderBook): string {
  const furtherOrders = Math.max(0, limits.maxOpenOrders - LIMIT.ordersIncluded);
  let mebibytes = LIMIT.baseMib + Math.ceil((furtherOrders * LIMIT.bytesPerOrder) / MEBIBYTE);
  if (balances !== undefined) mebibytes += LIMIT.balancesMib;
  if (apiKeys !== undefined) mebibytes += LIMIT.apiKeysMib;
  return `${mebibytes}Mi`;
}
