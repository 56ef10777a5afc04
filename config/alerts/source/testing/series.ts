import type { KindName } from '@sluice/api';
import type { MetricDefinition } from '@sluice/runtime/telemetry';
import { serviceMetrics } from '../../../../libraries/kit/metrics.ts';
import { resourceMetrics } from '../../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../../workloads/order-book/metrics.ts';
import { counterMetrics } from '../../../../workloads/sequence-counter/metrics.ts';

// Describes what the operator and the workloads export over time. Every resource has the same name, so a rule that
// confuses kinds or namespaces fails. The name ends like that of a pod on purpose.

export const NAME = 'shop-1';
/** The times of a scenario in seconds. The fault begins just after a scrape, which is the worst case. */
export const FAULT = 121;
export const REPAIR = 34 * 60;
export const END = 41 * 60;

/** A constant, or the value at a time in seconds. Undefined means that the series is absent. */
export type Signal = number | undefined | ((seconds: number) => number | undefined);

export interface Series {
  readonly metric: MetricDefinition;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: Signal;
  /** The pod that exports the series. If absent, both operator pods do. */
  readonly target?: { readonly app: string; readonly pod: string };
  /** Whether the series comes from the blackbox exporter instead of a pod. */
  readonly isProbe?: boolean;
}

export function valueAt(signal: Signal, seconds: number): number | undefined {
  return typeof signal === 'function' ? signal(seconds) : signal;
}

/** Returns a signal that is `faulty` from `from` until `to`, and `normal` otherwise. */
export function fault(normal: Signal, faulty: Signal, from = FAULT, to = REPAIR): Signal {
  return (seconds) => valueAt(seconds >= from && seconds < to ? faulty : normal, seconds);
}

/** Returns a counter that grows by `perSecond` from the fault until `to`. */
export function failures(perSecond: number, to = REPAIR): Signal {
  return (seconds) => perSecond * Math.max(Math.min(seconds, to) - FAULT, 0);
}

/** Returns a series of the operator about the resource. */
export function status(metric: MetricDefinition, value: Signal, labels: Series['labels'] = {}): Series {
  return { metric, value, labels: { name: NAME, ...labels } };
}

const targets = {
  AppDeployment: (ordinal: number) => ({ app: 'app-deployment', pod: `${NAME}-7c9f5d8b6a-x2vq${ordinal}` }),
  OrderBook: (ordinal: number) => ({ app: 'order-book', pod: `${NAME}-${ordinal}` }),
  SequenceCounter: (ordinal: number) => ({ app: 'sequence-counter', pod: `${NAME}-${ordinal}` }),
  Backup: () => ({ app: 'order-book-backup', pod: `${NAME}-backup-0` }),
};

/** Returns a series of one of the resource's pods. */
export function exported(kind: keyof typeof targets, metric: MetricDefinition, value: Signal, ordinal = 0): Series {
  return { metric, value, labels: {}, target: targets[kind](ordinal) };
}

export function requests(kind: KindName, perSecond: number, errors: Signal, code = '503'): Series[] {
  return [
    { ...exported(kind, serviceMetrics.requests, (seconds) => seconds * perSecond), labels: { code: '200' } },
    { ...exported(kind, serviceMetrics.requests, errors), labels: { code } },
  ];
}

interface Common {
  readonly active?: Signal;
  readonly created?: Signal;
  readonly conditions?: Readonly<Record<string, Signal>>;
}

function resource(kind: KindName, { active = 1, created = 0, conditions }: Common): Series[] {
  return [
    status(resourceMetrics.active, active, { kind }),
    status(resourceMetrics.created, created, { kind }),
    ...Object.entries({ Accepted: 1, Ready: 1, ...conditions }).map(([type, value]) =>
      status(resourceMetrics.condition, value, { kind, type }),
    ),
  ];
}

/** Returns `value` for as long as the pod that exports `presence` is up. */
function whileUp(presence: Signal, value: Signal): Signal {
  return (seconds) => (valueAt(presence, seconds) === undefined ? undefined : valueAt(value, seconds));
}

export function app({ ready = 2, ...common }: Common & { readonly ready?: Signal } = {}): Series[] {
  const kind = 'AppDeployment';
  return [...resource(kind, common), status(resourceMetrics.readyReplicas, ready, { kind })];
}

interface Book extends Common {
  /** One signal per member: 1 for the leader, 0 for a follower, and undefined while it is down. */
  readonly leads?: readonly Signal[];
  readonly epoch?: Signal;
  readonly journalUp?: Signal;
}

export function book({ leads = [1], epoch = 1, journalUp = 1, ...common }: Book = {}): Series[] {
  const kind = 'OrderBook';
  const isUp = (member: Signal, seconds: number): boolean => valueAt(member, seconds) !== undefined;
  const majority = (leads.length + 1) / 2;
  return [
    ...resource(kind, common),
    status(resourceMetrics.replicas, leads.length, { kind }),
    status(resourceMetrics.failureTolerance, (seconds) => leads.filter((one) => isUp(one, seconds)).length - majority),
    ...leads.flatMap((member, ordinal) => [
      status(resourceMetrics.memberReady, (seconds) => Number(isUp(member, seconds)), { member: `${NAME}-${ordinal}` }),
      exported(kind, orderBookMetrics.leads, member, ordinal),
      exported(kind, orderBookMetrics.epoch, whileUp(member, epoch), ordinal),
      exported(kind, orderBookMetrics.journalUp, whileUp(member, journalUp), ordinal),
    ]),
  ];
}

interface Counter extends Common {
  readonly ordering?: string;
  /** One signal per replica: 1 for the holder, 0 for another replica, and undefined while it is down. */
  readonly holds?: readonly Signal[];
  readonly epoch?: Signal;
  readonly regressed?: Signal;
}

export function counter({
  ordering = 'Strict',
  holds = [1],
  epoch = 1,
  regressed = 0,
  ...common
}: Counter = {}): Series[] {
  const kind = 'SequenceCounter';
  return [
    ...resource(kind, common),
    status(resourceMetrics.counterInfo, 1, { ordering }),
    ...holds.flatMap((replica, ordinal) => [
      exported(kind, counterMetrics.holds, replica, ordinal),
      exported(kind, counterMetrics.epoch, whileUp(replica, epoch), ordinal),
      exported(kind, counterMetrics.regressed, whileUp(replica, regressed), ordinal),
    ]),
  ];
}
