import { eventually, type Patience } from '@sluice/runtime';

/** How long the demo waits for a service. */
export const OUTAGE_PATIENCE: Patience = { limitMs: 180_000 };

/** A request to a deleted pod gets no response at all. */
const ATTEMPT_TIMEOUT_MS = 10_000;

export interface CompleteResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends a request that is safe to repeat, and retries it after a connection failure, a timeout or a 5xx response,
 * because the demo and its users kill pods. Rejects with the URL and the last failure when `patience` runs out.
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
