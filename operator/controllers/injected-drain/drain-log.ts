import type { ConnectionOutcomes } from '@sluice/api';
import { addOutcomes, isInjected, noConnections, type Workload, workloadOf } from '@sluice/drain';
import type { Clock, ObjectKey, Pod } from '@sluice/runtime';

interface Drain {
  /** The latest state of the terminating pod. */
  pod: Pod;
  /** The latest live count of its open connections. */
  open?: number | undefined;
  expiresMs: number;
}

export interface WorkloadDrains {
  readonly workload: Workload;
  readonly pods: number;
  readonly open: number;
  readonly totals: ConnectionOutcomes;
}

/** A standby operator completes no drain, so it forgets each one this long after the pod's grace period. */
const DRAIN_RETENTION_MS = 60_000;
/** How long the totals of a workload without pods are kept, so that Prometheus scrapes their last increase. */
const TOTALS_RETENTION_MS = 600_000;

const idOf = (pod: Pod): string => JSON.stringify(workloadOf(pod));

/** The drains of injected pods that this process has observed. They are stored nowhere else. */
export class DrainLog {
  readonly #clock: Clock;
  /** By pod UID, because a StatefulSet reuses the names of its pods. */
  readonly #drains = new Map<string | undefined, Drain>();
  readonly #totals = new Map<string, { totals: ConnectionOutcomes; expiresMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records the state of a pod if it is draining, and returns whether it is. */
  remember(pod: Pod): boolean {
    const { uid, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp === undefined || !isInjected(pod)) return false;
    const expiresMs = Math.max(this.#clock.now(), Date.parse(deletionTimestamp)) + DRAIN_RETENTION_MS;
    this.#drains.set(uid, Object.assign(this.#drains.get(uid) ?? {}, { pod, expiresMs }));
    this.#expire();
    return true;
  }

  named({ namespace, name }: ObjectKey): Drain[] {
    return [...this.#drains.values()].filter(
      ({ pod: { metadata } }) => metadata.namespace === namespace && metadata.name === name,
    );
  }

  complete(pod: Pod, outcomes: ConnectionOutcomes): void {
    this.#drains.delete(pod.metadata.uid);
    this.#add(idOf(pod), outcomes);
  }

  /** Returns the figures of each workload that has one of `pods`, or has had a pod recently. */
  summarize(pods: readonly Pod[]): WorkloadDrains[] {
    const byWorkload = Map.groupBy(pods.filter(isInjected), idOf);
    for (const id of byWorkload.keys()) this.#add(id, noConnections);
    this.#expire();
    return [...this.#totals].map(([id, { totals }]) => {
      const draining = byWorkload.get(id)?.filter(({ metadata }) => metadata.deletionTimestamp !== undefined) ?? [];
      const open = draining.reduce((sum, { metadata }) => sum + (this.#drains.get(metadata.uid)?.open ?? 0), 0);
      return { workload: JSON.parse(id), pods: draining.length, open, totals };
    });
  }

  #add(id: string, outcomes: ConnectionOutcomes): void {
    const totals = addOutcomes(this.#totals.get(id)?.totals ?? noConnections, outcomes);
    this.#totals.set(id, { totals, expiresMs: this.#clock.now() + TOTALS_RETENTION_MS });
  }

  #expire(): void {
    const nowMs = this.#clock.now();
    for (const map of [this.#drains, this.#totals] as Map<unknown, { expiresMs: number }>[]) {
      for (const [key, { expiresMs }] of map) if (expiresMs < nowMs) map.delete(key);
    }
  }
}
