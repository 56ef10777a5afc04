import { isPreviousRelease, type OrderBook } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import type { PodSpec } from '../../children/pod-settings.ts';
import { requestedImage } from '../../children/workload-container.ts';

// How the pod template of the previous release differs. A template changes only together with its image, so a book keeps
// these differences until it is upgraded.

export const RAFT_SIDECAR = 'order-book-log';
const CPU_SHARE_ANNOTATION = 'sluice.dev/sidecar-cpu-share';
const TRADING_ANNOTATION = 'sluice.dev/trading-accounts';

export function runsPreviousRelease({ spec: { version } }: OrderBook): boolean {
  return isPreviousRelease(version);
}

/** Whether a pod or a pod template has the Raft sidecar. A member without it runs with a file journal. */
export function hasRaftSidecar(pod: { readonly spec?: PodSpec } | undefined): boolean {
  return pod?.spec?.initContainers?.some(({ name }) => name === RAFT_SIDECAR) === true;
}

/** Whether the Raft sidecar requests all of `spec.cpu` instead of a share. A rollback does not bring that back. */
export function hasFullSidecarCpu(book: OrderBook, live: StatefulSet | undefined, image: string | undefined): boolean {
  const hasShare = live?.spec?.template.metadata?.annotations?.[CPU_SHARE_ANNOTATION] !== undefined;
  const keepsImage = runsPreviousRelease(book) && requestedImage(live) === image;
  return keepsImage && hasRaftSidecar(live?.spec?.template) && !hasShare;
}

export function previousReleaseAnnotations(book: OrderBook, live: StatefulSet | undefined, image: string) {
  if (!runsPreviousRelease(book)) return {};
  const { balances, apiKeys, publicMarketData } = book.spec;
  const hasTradingAccounts = balances !== undefined || apiKeys !== undefined || publicMarketData === true;
  return {
    ...(hasTradingAccounts && { [TRADING_ANNOTATION]: 'true' }),
    ...(!hasFullSidecarCpu(book, live, image) && { [CPU_SHARE_ANNOTATION]: 'true' }),
  };
}
