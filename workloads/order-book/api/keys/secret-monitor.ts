import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import { isIssuedBy } from './key-verifier.ts';
import { MIN_SECRET_BYTES, type RootSecret } from './root-secret.ts';

const CHECK_MS = 5_000;
/** Keys are checked in small batches, because matching runs on the same thread. */
const BATCH_KEYS = 100;
const BATCH_PAUSE_MS = 20;
/** The name under which `trackFaults` follows these errors. */
const FAULT = 'root secret';

export interface SecretMonitorOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly secret: RootSecret;
  readonly exchange: Pick<Exchange, 'keys'>;
}

/** Logs an error while the root secret is unusable or issued none of the stored keys. Returns a function that stops it. */
export function monitorRootSecret(options: SecretMonitorOptions): () => void {
  const { clock, log } = options;
  const stop = new AbortController();

  async function run(): Promise<void> {
    let reported: string | undefined;
    while (!stop.signal.aborted) {
      await pause(clock, CHECK_MS, stop.signal);
      const problem = await problemOf(options, stop.signal);
      if (problem === reported) continue;
      if (reported !== undefined) log.info({ recovered: FAULT }, 'the error of the API key root secret has ended');
      if (problem !== undefined) log.error({ code: errors.apiKeySecret.code, failing: FAULT }, problem);
      reported = problem;
    }
  }

  run().catch((error: unknown) => {
    if (!stop.signal.aborted) log.error({ err: error, failing: FAULT }, 'cannot check the API key root secret');
  });
  return () => stop.abort();
}

async function problemOf(options: SecretMonitorOptions, signal: AbortSignal): Promise<string | undefined> {
  const { bytes, problem } = options.secret.inspect();
  if (bytes === undefined || problem !== undefined) {
    const effect =
      bytes === undefined ? 'API keys are unavailable' : 'The previous secret stays in use until the process restarts';
    return `The file with the root secret of the API keys ${problem}. ${effect}. Provide at least ${MIN_SECRET_BYTES} random bytes.`;
  }
  const issuedAny = async (secret: Buffer): Promise<boolean> => {
    let checked = 0;
    for (const id of options.exchange.keys.byId.keys()) {
      if (isIssuedBy(secret, id)) return true;
      if (++checked % BATCH_KEYS === 0) await pause(options.clock, BATCH_PAUSE_MS, signal);
    }
    return false;
  };
  if (options.exchange.keys.byId.size === 0 || (await issuedAny(bytes))) return undefined;
  const mismatch = 'The root secret matches none of the stored API keys, so all of them are refused.';
  const trimmed = Buffer.from(bytes.toString('latin1').replace(/[\r\n]+$/, ''), 'latin1');
  if (trimmed.length < bytes.length && (await issuedAny(trimmed))) return `${mismatch} Remove its trailing newline.`;
  if (await issuedAny(Buffer.concat([trimmed, Buffer.from('\n')])))
    return `${mismatch} They were issued when it ended with one newline, so restore that.`;
  return `${mismatch} Restore the previous secret. If you rotated it, create new keys and revoke the old ones.`;
}
