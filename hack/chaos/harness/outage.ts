import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@sluice/runtime';
import type { ClientPod } from './client-pod.ts';

/** The statistics that a continuously running load client prints twice per second. */
export interface FlowLine {
  readonly atMs: number;
  /** Cumulative number of responses. */
  readonly answers: number;
  /** Longest interval without a response since the previous line. */
  readonly silenceMs: number;
}

const RESPONSE_TIMEOUT_MS = 600_000;
/** Polling interval. Each poll starts a process that competes with the workload being measured. */
const POLL_MS = 1_000;

/** Resolves when the client has received `more` additional responses. */
export async function waitForResponses(flow: ClientPod<FlowLine>, more: number): Promise<void> {
  const count = async (): Promise<number> => (await flow.lines()).at(-1)?.answers ?? 0;
  const before = await count();
  await eventually(
    `the client receives ${more} more responses`,
    { limitMs: RESPONSE_TIMEOUT_MS, everyMs: POLL_MS },
    async () => (await count()) >= before + more,
  );
}

/**
 * Runs `event` and resolves to the client's output from the start of the event until one second after responses resume.
 */
export async function linesDuring<Line extends FlowLine>(
  flow: ClientPod<Line>,
  event: () => Promise<void>,
): Promise<readonly Line[]> {
  const fromMs = Date.now();
  await event();
  await waitForResponses(flow, 100);
  await pause(1_000);
  return (await flow.lines()).filter(({ atMs }) => atMs >= fromMs);
}

export function longestOutage(lines: readonly FlowLine[]): number {
  return Math.max(...lines.map(({ silenceMs }) => silenceMs));
}
