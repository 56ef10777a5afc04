import { PIN_KEY, replicaOrdinalOf } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import { isConflict, type KubeClient, Lease } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';

/** Where each replica publishes the pin of its key: the Lease of its own name, which the operator makes. */
export interface Members {
  /** Publishes our own pin, and tries until it is done or `signal` ends it. */
  publish(pin: string, identity: string, signal: AbortSignal): Promise<void>;
  /** The pin that a pod published last, as of `PIN_MS` ago at most; undefined when it published none. */
  pinOf(pod: string): Promise<string | undefined>;
}

const RETRY_MS = 500;
const TIMEOUT_MS = 3_000;
/** How long what was read of a pod answers for it. A replica whose key is newer than that is rejected for so long, and tries again meanwhile. */
export const PIN_MS = 250;

/** A read of the API, of which every hello that names the pod in that time gets the answer. */
interface PinRead {
  readonly since: number;
  readonly pin: Promise<string | undefined>;
  isUnderWay: boolean;
}

export interface MembersOptions {
  readonly client: Pick<KubeClient, 'get' | 'replace'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly namespace: string;
  /** Pods are called `<name>-<number>`. */
  readonly name: string;
  readonly pod: string;
}

export function createMembers({ client, clock, log, namespace, name, pod }: MembersOptions): Members {
  async function publishOnce(pin: string, identity: string): Promise<void> {
    const lease = await client.get(Lease, { namespace, name: pod }, { timeoutMs: TIMEOUT_MS });
    if (lease === undefined) throw new Error(`the operator has not made the Lease ${pod} yet`);
    const annotations = { ...lease.metadata.annotations, [PIN_KEY]: pin };
    const renewTime = new Date(clock.now()).toISOString().replace('Z', '000Z');
    const spec = { ...lease.spec, holderIdentity: identity, renewTime };
    await client.replace(
      Lease,
      { ...lease, metadata: { ...lease.metadata, annotations }, spec },
      { timeoutMs: TIMEOUT_MS },
    );
  }

  /** By pod. Strangers say hello as often as they like: each pod costs one read at a time, and in `PIN_MS`. */
  const reads = new Map<string, PinRead>();

  async function readPin(peer: string): Promise<string | undefined> {
    const lease = await client.get(Lease, { namespace, name: peer }, { timeoutMs: TIMEOUT_MS });
    return lease?.metadata.annotations?.[PIN_KEY];
  }

  return {
    publish: async (pin, identity, signal) => {
      while (!signal.aborted) {
        try {
          await publishOnce(pin, identity);
          return;
        } catch (error) {
          if (!isConflict(error)) log.warn({ err: error }, 'the key of this replica could not be published yet');
        }
        await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
      }
    },
    pinOf: async (peer) => {
      // No other name is ever read.
      if (replicaOrdinalOf(name, peer) === undefined) return undefined;
      const now = clock.monotonic();
      const last = reads.get(peer);
      if (last !== undefined && (last.isUnderWay || now - last.since < PIN_MS)) return last.pin;
      const read: PinRead = {
        since: now,
        pin: readPin(peer).finally(() => (read.isUnderWay = false)),
        isUnderWay: true,
      };
      reads.set(peer, read);
      return read.pin;
    },
  };
}
