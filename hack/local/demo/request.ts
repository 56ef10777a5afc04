import { eventually, type Patience } from '@sluice/runtime';

/** How long the demo waits for a service. This is long enough for a pod to be replaced after its node fails. */
export const OUTAGE_PATIENCE: Patience = { limitMs: 180_000 };

/** A request to a pod on a stopped node gets no response at all. */
const ATTEMPT_TIMEOUT_MS = 10_000;

export interface CompleteResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends a request that is safe to repeat, and retries it after a connection failure, a timeout or a 5xx response,
 * because users may kill pods and nodes while the demo runs. Rejects with the URL and the last failure when `patience`
 * runs out.
 */
export function requestWithRetries(
  url: string,
  init: RequestInit,
  patience: Patience = OUTAGE_PATIENCE,
): Promise<CompleteResponse> {
  return eventually(`a response from ${url}`, patience, async () => {
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(ATTEMPT_TIMEOUT_MS) });
    const body = await response.text();
    if (response.status >= 500) throw new Error(`HTTP ${response.status}`);
    return { status: response.status, body };
  });
}
