import { drainAgent } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { type DrainReport, parseDrainReport } from './report.ts';

/** Reads a draining pod's connection counts. Resolves to undefined if they are unavailable, which is not an error. */
export type PollDrain = (pod: Pod) => Promise<DrainReport | undefined>;

/** The timeout is short so that a slow pod does not delay the reconcile. The pod is polled again later. */
const TIMEOUT_MS = 500;
const MAX_RESPONSE_BYTES = 4096;

/** Queries the drain agent at the pod's IP. A NetworkPolicy or service mesh may block this; the drain is unaffected. */
export const pollDrain: PollDrain = (pod) => requestReport(pod, 'GET', '');

/** Asks a pod's drain agent to end its drain `seconds` after it began. The next poll shows whether it has agreed. */
export async function shortenDrain(pod: Pod, seconds: number): Promise<void> {
  await requestReport(pod, 'POST', `/deadline/${seconds}`);
}

/** How long one request prolongs a drain. It outlasts a change of the operator's leader. */
const PROLONG_SECONDS = 20;

/** Asks a pod's drain agent to continue its drain for a while even without clients, but not beyond its deadline. */
export async function prolongDrain(pod: Pod): Promise<void> {
  await requestReport(pod, 'POST', `/prolong/${PROLONG_SECONDS}`);
}

/** Asks a pod's drain agent to treat a port as in Request mode. Once it has agreed, it lists no clients of that port. */
export async function releasePort(pod: Pod, port: number): Promise<void> {
  await requestReport(pod, 'POST', `/release/${port}`);
}

async function requestReport(pod: Pod, method: string, path: string): Promise<DrainReport | undefined> {
  const address = pod.status?.podIP;
  if (address === undefined) return undefined;
  const host = address.includes(':') ? `[${address}]` : address;
  try {
    const response = await fetch(`http://${host}:${drainAgent.livePort}${path}/${pod.metadata.uid}`, {
      method,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      redirect: 'error',
    });
    const length = Number(response.headers.get('content-length'));
    if (!response.ok || !(length > 0 && length <= MAX_RESPONSE_BYTES)) {
      await response.body?.cancel();
      return undefined;
    }
    return parseDrainReport(await response.text());
  } catch {
    return undefined;
  }
}
