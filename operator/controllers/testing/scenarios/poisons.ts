import type { KindName } from '@sluice/api';
import type { Spec } from './subject.ts';

/** A resource that the API server stores but that the operator must never accept. */
export interface Poison {
  readonly name: string;
  readonly spec: Spec;
  readonly annotations: Readonly<Record<string, string>>;
  /** Returns a forged status, given the names of all pods in the namespace. */
  readonly status?: (pods: readonly string[], generation: number) => object;
}

/** A valid spec for each kind. A resource with such a spec can be rejected only for its name. */
export const goodSpecs: Readonly<Record<KindName, Spec>> = {
  AppDeployment: { version: 'v1', image: 'shop:v1', ports: [{ name: 'http', containerPort: 8080 }] },
  SequenceCounter: { version: '1.0.0', counters: [{ name: 'a' }], auth: { allowAnonymous: true } },
  OrderBook: {
    version: '1.0.0',
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    auth: { allowAnonymous: true },
  },
};

const megabyte = 'x'.repeat(2 ** 20);
const nested = (levels: number): unknown => JSON.parse(`${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`);
const beyondCache = { note: `${megabyte}${megabyte}x` };
/** Sluice annotations with values that Sluice never writes. */
const forged = {
  '\ud800': '\udfff',
  'sluice.dev/applied': '{"__proto__":',
  'sluice.dev/advance-to': `a=${'9'.repeat(19)}`,
  'sluice.dev/advance-reason': '\ud800',
  'sluice.dev/network-policy': '__proto__',
};

const conditionTime = '2026-01-01T00:00:00Z';
/** Returns a forged healthy status. `reason` is the one that the operator itself would set. */
const allIsWell = (reason: string, generation: number) => ({
  observedGeneration: generation,
  conditions: ['Accepted', 'Ready', '__proto__'].map((type) => ({
    type,
    status: 'True',
    reason,
    message: '\ud800',
    lastTransitionTime: conditionTime,
    observedGeneration: generation,
  })),
});
const noConnections = {
  drained: 0,
  closedByApp: 0,
  severedByDeadline: 0,
  severedByNode: 0,
  unknown: 0,
  podsWithoutReport: 0,
};
/** Returns a forged status that lists every pod as an already counted draining pod of this AppDeployment. */
const countsAll = (pods: readonly string[], generation: number) => ({
  ...allIsWell('Valid', generation),
  currentRevision: '__proto__',
  revisions: [
    {
      hash: '__proto__',
      version: 'v1',
      image: 'shop:v1',
      weight: 100,
      replicas: 10_000,
      readyReplicas: 10_000,
      draining: pods.slice(0, 100).map((pod) => ({ pod, connections: noConnections })),
    },
  ],
});

function app(name: string, template: unknown, more: Partial<Poison> = {}): Poison {
  return { name, annotations: {}, spec: { ...goodSpecs.AppDeployment, template }, ...more };
}

/**
 * Returns the hostile resources for a kind whose schema rejects deep nesting and wrong types. Only their annotations,
 * version and status can hold invalid values.
 */
function ofSchema(kind: KindName): readonly Poison[] {
  const spec = { ...goodSpecs[kind], version: '9.9.9' };
  return [
    {
      name: 'annotations of 2 MB, and a status that says all is well',
      spec: goodSpecs[kind],
      annotations: beyondCache,
      status: (_, generation) => allIsWell('SpecTooLarge', generation),
    },
    { name: 'forged annotations', spec, annotations: forged },
    {
      name: 'a status that says all is well',
      spec,
      annotations: forged,
      status: (_, generation) => allIsWell('UnknownVersion', generation),
    },
  ];
}

export const poisons: Readonly<Record<KindName, readonly Poison[]>> = {
  AppDeployment: [
    app('a template 150 levels deep', { spec: nested(150) }),
    app('a template of 2 MB', { spec: beyondCache }),
    app('containers that are a text', { spec: { containers: '\ud800' } }, { annotations: forged }),
    app('annotations of 1 MB', { spec: { volumes: [null] } }, { annotations: { note: megabyte } }),
    app('a container that is null', { spec: { containers: [null] } }),
    // `JSON.parse` creates `__proto__` as an ordinary key, unlike an object literal.
    app('the prototype as a key', JSON.parse('{"spec":{"__proto__":{"a":1},"constructor":{},"volumes":7}}')),
    app(
      'a deep template, and a status that says all is well',
      { spec: nested(150) },
      {
        status: (_, generation) => allIsWell('SpecTooDeep', generation),
      },
    ),
    app('a status that counts the pods of others', { spec: { initContainers: {} } }, { status: countsAll }),
  ],
  SequenceCounter: ofSchema('SequenceCounter'),
  OrderBook: ofSchema('OrderBook'),
};
