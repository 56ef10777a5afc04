import { readFileSync } from 'node:fs';
import type { OrderBook, OrderBookSpec, SequenceCounter } from '@sluice/api';
import { type KubeObject, Lease, type PlannedApply, type StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { plan as planBook } from '../order-book/plan.ts';
import { noBackup } from '../order-book/testing/no-backup.ts';
import { plan as planCounter } from '../sequence-counter/plan.ts';
import { noWays } from './no-ways.ts';

// What the operator of commit a1a18c6 made of resources of its time: an upgrade of the operator alone restarts no pod of them.

interface Case {
  readonly resource: SequenceCounter | OrderBook;
  readonly statefulSet: StatefulSet;
}
const before = JSON.parse(
  readFileSync(new URL('./version-before/a1a18c6.json', import.meta.url), 'utf8'),
) as readonly Case[];
const caseOf = (name: string): Case => {
  const found = before.find(({ resource }) => resource.metadata.name === name);
  if (found === undefined) throw new Error(`no case ${name}`);
  return found;
};
const sameImages = { '1.0.0': 'sluice/order-book:1.0.0-a1a18c6' };
const newImages = { '1.0.0': 'sluice/order-book:1.0.0-b0b0b0b', '1.1.0': 'sluice/order-book:1.1.0-c1c1c1c' };

/** What the plan of today makes of such a resource that runs. */
function planned({ resource, statefulSet }: Case, images?: Record<string, string>) {
  const image = statefulSet.spec?.template.spec?.containers[0]?.image ?? '';
  const running = { ...statefulSet, status: settled(statefulSet) };
  const shared = { networkPolicy: undefined, statefulSet: running, images: images ?? { '1.0.0': image } };
  if (resource.kind === 'SequenceCounter') {
    const counter = resource as SequenceCounter;
    const more = { ledger: ledgerOf(resource), members: [], surplusPods: [], highWaterDueInMs: 0, ...noWays };
    return planCounter({ counter, ...shared, ...more }, 0);
  }
  const more = { pods: [], claims: [], lease: undefined, members: [], growingClasses: new Set<string>() };
  return planBook({ book: resource as OrderBook, ...shared, ...more, ...noBackup, highWaterDueInMs: 0 }, 0);
}

function settled({ spec }: StatefulSet): NonNullable<StatefulSet['status']> {
  const replicas = spec?.replicas ?? 1;
  return { observedGeneration: 1, replicas, readyReplicas: replicas, updatedReplicas: replicas };
}

function ledgerOf({ metadata: { name, uid = '' } }: KubeObject): Lease {
  const owner = { apiVersion: 'sluice.dev/v1alpha1', kind: 'SequenceCounter', name, uid, controller: true };
  const annotations = { 'sluice.dev/epoch': '1', 'high.sluice.dev/default': '1' };
  const metadata = { name: `${name}-ledger`, uid: 'ledger', ownerReferences: [owner], annotations };
  return { apiVersion: 'coordination.k8s.io/v1', kind: Lease.kind, metadata, spec: { holderIdentity: '' } };
}

const setIn = (apply: readonly PlannedApply[]): StatefulSet | undefined =>
  apply.find(({ object }) => object.kind === 'StatefulSet')?.object as StatefulSet | undefined;
const imageIn = (apply: readonly PlannedApply[]) => setIn(apply)?.spec?.template.spec?.containers[0]?.image;

/** `resource` with other fields in its spec, and `version` said in its status. */
function changed({ resource, statefulSet }: Case, spec: object, version?: string): Case {
  const status = version === undefined ? resource.status : { ...resource.status, version };
  const next = { ...resource, ...(status && { status }), spec: { ...resource.spec, ...spec } };
  return { resource: next as Case['resource'], statefulSet };
}

describe('a resource that the operator of the version before made', () => {
  test.for(before.map(({ resource }) => resource.metadata.name))('%s: its StatefulSet stays as it is', (name) => {
    const { apply } = planned(caseOf(name));
    // To the last field, so that its digest is the same too and nothing is applied.
    expect(setIn(apply)).toEqual(caseOf(name).statefulSet);
  });

  test.for(before.map(({ resource }) => resource.metadata.name))('%s stays reachable until it says who may', (name) => {
    const { apply, status } = planned(caseOf(name));
    expect(apply.filter(({ object }) => object.kind === 'NetworkPolicy')).toEqual([]);
    expect(setIn(apply)?.metadata.annotations).toEqual(caseOf(name).statefulSet.metadata.annotations);
    const condition = status?.conditions?.find(({ type }) => type === 'Isolated');
    expect([condition?.status, condition?.reason]).toEqual(['False', 'Undecided']);

    // Told to, it is closed, and its pods stay as they are.
    const told = planned(changed(caseOf(name), { networkPolicy: { mode: 'Managed' } }));
    expect(told.apply.filter(({ object }) => object.kind === 'NetworkPolicy')).toHaveLength(1);
    expect(setIn(told.apply)?.spec).toEqual(caseOf(name).statefulSet.spec);
    expect(setIn(told.apply)?.metadata.annotations).toMatchObject({ 'sluice.dev/network-policy': 'Managed' });
  });

  test.for(['counter-open', 'book-open'])('%s keeps its image under another catalogue, and goes on', (name) => {
    const { apply, status } = planned(caseOf(name), newImages);
    expect(setIn(apply)?.spec).toEqual(caseOf(name).statefulSet.spec);
    const conditions = status?.conditions ?? [];
    expect(conditions.find(({ type }) => type === 'Accepted')?.status).toBe('True');
    const { status: asked, reason, message } = conditions.find(({ type }) => type === 'Authenticated') ?? {};
    expect([asked, reason]).toEqual(['False', 'AuthenticationRequired']);
    expect(message).toContain('spec.auth is required: add "auth: {jwt: {issuer: …, audience: …, jwksURL: …}}"');
    expect(message).toContain('or "auth: {allowAnonymous: true}" to allow any client');
    expect(message).toContain('nothing restarts');
  });

  test('another version, or saying who may call, is a decision: the image is that of the catalogue', () => {
    const open = caseOf('counter-open');
    expect(imageIn(planned(changed(open, { version: '1.1.0' }, '1.0.0'), newImages).apply)).toBe(newImages['1.1.0']);
    const said = changed(open, { auth: { allowAnonymous: true } });
    expect(imageIn(planned(said, newImages).apply)).toBe(newImages['1.0.0']);
    expect(imageIn(planned(caseOf('counter-jwt'), newImages).apply)).toBe(newImages['1.0.0']);
  });

  test('two changes of version at once end with the second', () => {
    const { resource, statefulSet } = caseOf('counter-open');
    const template = structuredClone(statefulSet);
    const [container] = template.spec?.template.spec?.containers ?? [];
    if (container !== undefined) container.image = newImages['1.1.0'];
    const back = { resource, statefulSet: template };
    expect(imageIn(planned(back, newImages).apply)).toBe(newImages['1.0.0']);
  });

  test.for(['counter-open', 'book-open'])('%s said to be open as it is restarts nothing', (name) => {
    const said = changed(caseOf(name), { auth: { allowAnonymous: true } });
    expect(setIn(planned(said).apply)?.spec).toEqual(caseOf(name).statefulSet.spec);
  });
});

test('a book of the version before gets its admin socket with the next change that restarts it', () => {
  const socketIn = (apply: readonly PlannedApply[]): boolean =>
    setIn(apply)?.spec?.template.spec?.containers[0]?.env?.some(({ name }) => name === 'SLUICE_ADMIN_SOCKET') === true;
  const { resource, statefulSet } = caseOf('book-open');
  const said = { auth: { allowAnonymous: true } };
  expect(socketIn(planned(changed(caseOf('book-open'), said)).apply)).toBe(false);
  const limits = { ...(resource.spec as OrderBookSpec).limits, maxPending: 7 };
  const restarted = planned(changed({ resource, statefulSet }, { ...said, limits })).apply;
  expect(socketIn(restarted)).toBe(true);
  // And keeps it.
  const next = setIn(restarted) ?? statefulSet;
  expect(socketIn(planned(changed({ resource, statefulSet: next }, { ...said, limits })).apply)).toBe(true);
});

describe('a book that publishes as the version before let it', () => {
  const said = { auth: { allowAnonymous: true } };
  const conditionOf = ({ status }: ReturnType<typeof planned>, type: string) =>
    status?.conditions?.find((condition) => condition.type === type);

  test.for([
    ['book-publishes', 'ConsentRequired', 'Secret broker must hold the credentials under the key'],
    ['book-publishes-tls', 'ConsentRequired', 'sluice.dev_broker-credentials. Add it, then remove spec.publish'],
  ])('%s goes on, also under another catalogue, and says what is required', ([name = '', reason, message]) => {
    const made = planned(changed(caseOf(name), said), newImages);
    expect(imageIn(made.apply)).toBe(imageIn(planned(caseOf(name)).apply));
    expect(conditionOf(made, 'Accepted')?.status).toBe('True');
    expect(conditionOf(made, 'PublishingSecure')).toMatchObject({
      status: 'False',
      reason,
      message: expect.stringContaining(message ?? ''),
    });
  });

  test.for<[string, object, string]>([
    ['another Secret', { credentials: { secretName: 'database', key: 'password' } }, 'ConsentRequired'],
    ['another key', { credentials: { secretName: 'broker', key: 'password' } }, 'ConsentRequired'],
    ['another broker', { addresses: ['nats://elsewhere:4222'], credentials: undefined }, 'PlaintextNotAllowed'],
  ])('%s is not taken: the last accepted state goes on', ([_name, change, reason]) => {
    const { publish } = caseOf('book-publishes').resource.spec as OrderBookSpec;
    const made = planned(changed(caseOf('book-publishes'), { ...said, publish: { ...publish, ...change } }));
    expect(made.apply).toEqual([]);
    expect(conditionOf(made, 'Accepted')).toMatchObject({ status: 'False', reason });
  });

  test('nor is another program, which would not publish', () => {
    const made = planned(changed(caseOf('book-publishes'), { ...said, version: '1.1.0' }, '1.0.0'), newImages);
    expect(made.apply).toEqual([]);
    expect(conditionOf(made, 'Accepted')).toMatchObject({ status: 'False', reason: 'ConsentRequired' });
  });

  test('once all is said the program and the key are those of today', () => {
    const { publish } = caseOf('book-publishes').resource.spec as OrderBookSpec;
    const next = { ...publish, credentials: { secretName: 'broker' }, allowPlaintext: true };
    const made = planned(changed(caseOf('book-publishes'), { ...said, publish: next }), newImages);
    const pod = setIn(made.apply)?.spec?.template.spec;
    expect(imageIn(made.apply)).toBe(newImages['1.0.0']);
    expect(pod?.containers[0]?.env).toContainEqual({ name: 'SLUICE_PUBLISH_ALLOW_PLAINTEXT', value: 'true' });
    expect(pod?.volumes?.find(({ name }) => name === 'broker')?.projected?.sources).toEqual([
      {
        secret: {
          name: 'broker',
          optional: true,
          items: [{ key: 'sluice.dev_broker-credentials', path: 'credentials' }],
        },
      },
    ]);
    expect(conditionOf(made, 'PublishingSecure')).toMatchObject({ status: 'False', reason: 'PlaintextAllowed' });
  });
});

describe('a new book that publishes', () => {
  test.for<[string, object, string]>([
    ['from a Secret that was not asked', { credentials: { secretName: 'db', key: 'password' } }, 'ConsentRequired'],
    ['in clear', { addresses: ['nats://nats:4222'] }, 'PlaintextNotAllowed'],
  ])('%s is not started', ([_name, change, reason]) => {
    const { resource, statefulSet } = changed(caseOf('book-publishes-tls'), {});
    const { publish } = resource.spec as OrderBookSpec;
    const { ca: _, credentials: __, ...rest } = publish ?? {};
    const spec = { ...resource.spec, publish: { ...rest, ...change } } as OrderBookSpec;
    const gone = { ...statefulSet, metadata: { ...statefulSet.metadata }, spec: undefined } as unknown as StatefulSet;
    const made = planned({ resource: { ...resource, spec } as OrderBook, statefulSet: gone }, newImages);
    expect(made.apply).toEqual([]);
    expect(made.status?.conditions?.find(({ type }) => type === 'Accepted')).toMatchObject({ status: 'False', reason });
  });
});

describe('a resource that does not say who may call', () => {
  test.for(['counter-open', 'book-open'])('%s is not started', (name) => {
    const { resource, statefulSet } = caseOf(name);
    const foreign = { ...statefulSet, metadata: { ...statefulSet.metadata, ownerReferences: [] } };
    const images = name === 'book-open' ? sameImages : newImages;
    const { apply, status } = planned({ resource, statefulSet: foreign }, images);
    expect(apply).toEqual([]);
    expect(status?.conditions?.find(({ type }) => type === 'Accepted')).toMatchObject({ status: 'False' });
    const asked = status?.conditions?.find(({ type }) => type === 'Authenticated');
    expect(asked).toMatchObject({ status: 'False', reason: 'AuthenticationRequired' });
  });

  test('what required tokens once is not opened by a spec that no longer says so', () => {
    const { resource, statefulSet } = caseOf('counter-jwt');
    const { auth: _, ...spec } = resource.spec;
    const closed = { ...resource, status: planned({ resource, statefulSet }).status, spec } as SequenceCounter;
    const { apply, status } = planned({ resource: closed, statefulSet });
    expect(apply).toEqual([]);
    const accepted = status?.conditions?.find(({ type }) => type === 'Accepted');
    expect(accepted).toMatchObject({ status: 'False', reason: 'AuthenticationRequired' });
  });
});
