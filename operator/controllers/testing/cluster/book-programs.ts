import { hash } from 'node:crypto';
import { bookVariables, paddedValue, reportKeys } from '@sluice/contract';
import { Lease, PersistentVolumeClaim, Pod, rfc3339 } from '@sluice/runtime';
import type { Part, PartInput } from './part.ts';
import { isReady } from './pod-state.ts';

const RENEW_MS = 45_000;
const { publishState, tradesWaiting } = reportKeys;

export interface BookPrograms extends Part {
  /** Simulates the acknowledgment of `commands` more commands. */
  trade(namespace: string, name: string, commands: number): Promise<void>;
  /** Returns the last sequence number in the journal on this volume. */
  journalOf(claimUid: string): bigint;
}

/** Simulates OrderBook members, which keep a journal on their volume and report through the leader Lease. */
export function bookPrograms(versions: Readonly<Record<string, string>>) {
  return ({ stage, client, wakeAt }: PartInput): BookPrograms => {
    const journals = new Map<string, bigint>();
    /**
     * Epochs are stored by claim UID, as sequence numbers are, because an order book trusts the journal on its volume
     * and not the values in the Lease.
     */
    const epochs = new Map<string, bigint>();
    const leads = new Set<string>();
    let renewAt = 0;

    const memberOf = (namespace: string, name: string): Pod | undefined =>
      stage
        .objects(Pod)
        .find(
          (pod) =>
            pod.metadata.namespace === namespace &&
            pod.metadata.labels?.['app.kubernetes.io/name'] === 'order-book' &&
            pod.metadata.labels['app.kubernetes.io/instance'] === name &&
            isReady(pod),
        );

    const claimOf = ({ metadata: { name, namespace = '' } }: Pod): string =>
      stage.find(PersistentVolumeClaim, { namespace, name: `data-${name}` })?.metadata.uid ?? '';

    async function report(pod: Pod, instance: string): Promise<void> {
      const { name, namespace = '', uid = '' } = pod.metadata;
      const lease = stage.find(Lease, { namespace, name: `${instance}-leader` });
      if (lease === undefined) return;
      const { [publishState]: _, [tradesWaiting]: __, ...before } = lease.metadata.annotations ?? {};
      const takes = !leads.has(`${uid} ${lease.metadata.uid}`);
      leads.add(`${uid} ${lease.metadata.uid}`);
      const claim = claimOf(pod);
      const epoch = (epochs.get(claim) ?? 0n) + (takes ? 1n : 0n);
      epochs.set(claim, epoch);
      const annotations = {
        ...before,
        [reportKeys.epoch]: paddedValue(epoch),
        [reportKeys.sequence]: paddedValue(journals.get(claim) ?? 0n),
        [reportKeys.version]: Object.entries(versions).find(([image]) => runsImage(pod, image))?.[1] ?? '',
        ...(publishes(pod) && { [publishState]: 'ok', [tradesWaiting]: paddedValue(0n) }),
      };
      const renewTime = rfc3339(stage.clock.now()).replace(/(\.\d+)?Z$/, '.000000Z');
      const metadata = { ...lease.metadata, annotations };
      await client.replace(Lease, { ...lease, metadata, spec: { ...lease.spec, holderIdentity: name, renewTime } });
    }

    return {
      journalOf: (uid) => journals.get(uid) ?? 0n,
      async trade(namespace, name, commands) {
        const member = memberOf(namespace, name);
        if (member === undefined) return;
        const claim = claimOf(member);
        journals.set(claim, (journals.get(claim) ?? 0n) + BigInt(commands));
        await report(member, name);
      },
      async sync() {
        const now = stage.clock.monotonic();
        const renews = now >= renewAt;
        if (renews) renewAt = now + RENEW_MS;
        for (const pod of stage.objects(Pod)) {
          const { labels, uid = '', namespace = '' } = pod.metadata;
          const instance = labels?.['app.kubernetes.io/instance'];
          if (labels?.['app.kubernetes.io/name'] !== 'order-book' || instance === undefined || !isReady(pod)) continue;
          wakeAt(renewAt);
          const lease = stage.find(Lease, { namespace, name: `${instance}-leader` });
          if (renews || !leads.has(`${uid} ${lease?.metadata.uid}`)) await report(pod, instance);
        }
      },
    };
  };
}

/** Reports whether the pod publishes trades. The simulated broker accepts every trade. */
function publishes(pod: Pod): boolean {
  return pod.spec?.containers.some(({ env = [] }) => env.some(({ name }) => name === bookVariables.publish)) === true;
}

/** Admission may have added a mirror to the image, or replaced its tag with the digest, which here is a hash of its name. */
function runsImage(pod: Pod, wanted: string): boolean {
  const digest = hash('sha256', wanted);
  return pod.spec?.containers.some(({ image = '' }) => image.endsWith(wanted) || image.endsWith(digest)) === true;
}
