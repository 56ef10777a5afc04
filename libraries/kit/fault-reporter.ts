import { FAULTS_KEY } from '@sluice/contract';
import { type Clock, pause } from '@sluice/runtime/clock';
import { type KubeClient, Lease, retryOnConflict } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { ShutdownStep } from './shutdown.ts';

const POLL_MS = 5_000;
const REQUEST = { timeoutMs: 2_000 };
const MAX_LENGTH = 1_024;

export interface FaultReporterOptions {
  readonly client: Pick<KubeClient, 'get' | 'replace'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly namespace: string;
  /** The name of a Lease to which no other pod reports its faults. */
  readonly lease: string;
  /** Returns the messages of the persistent errors. See `trackFaults`. */
  readonly faults: () => readonly string[];
}

/**
 * Keeps the persistent errors of this process in an annotation of a Lease, from which the operator derives the `Degraded`
 * condition. It writes only when they change. Returns the step that withdraws the report.
 */
export function startFaultReporter({
  client,
  clock,
  log,
  namespace,
  lease,
  faults,
}: FaultReporterOptions): ShutdownStep {
  const stop = new AbortController();
  /** Unknown at first, because the previous process may have left a report. */
  let reported: string | undefined;

  async function write(text: string): Promise<void> {
    const read = await client.get(Lease, { namespace, name: lease }, REQUEST);
    if (read === undefined) throw new Error(`Lease ${lease} does not exist.`);
    const { [FAULTS_KEY]: before = '', ...others } = read.metadata.annotations ?? {};
    if (before === text) return;
    const annotations = text === '' ? others : { ...others, [FAULTS_KEY]: text };
    await client.replace(Lease, { ...read, metadata: { ...read.metadata, annotations } }, REQUEST);
  }

  async function report(text: string): Promise<void> {
    if (text === reported) return;
    try {
      await retryOnConflict(() => write(text));
      reported = text;
    } catch (error) {
      log.debug({ err: error }, 'cannot report the persistent errors in the Lease; retrying');
    }
  }

  async function run(): Promise<void> {
    while (!stop.signal.aborted) {
      await report(faults().join('; ').slice(0, MAX_LENGTH).toWellFormed());
      await pause(clock, POLL_MS, stop.signal).catch(() => undefined);
    }
    await report('');
  }

  const running = run();
  return {
    name: 'fault report',
    run: () => {
      stop.abort();
      return running;
    },
  };
}
