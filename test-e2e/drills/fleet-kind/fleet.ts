import { FleetUpgrade, type FleetUpgradeSpec, type FleetUpgradeStatus, OrderBook, SequenceCounter } from '@sluice/api';
import { eventually, type KubeObject, Pod, type Resource } from '@sluice/runtime';
import { during, type Step } from '../../../cli/screen/screen.ts';
import { buildImages, defaultVersion } from '../../../hack/build/images/build.ts';
import { loadImages } from '../../../hack/local/cluster/env.ts';
import { installOperator, operatorImages } from '../../../hack/local/deploy/operator.ts';
import { sum } from '../../../test-harness/statistics/statistics.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { finishNumberFlow, type NumberFlow, startNumberFlow } from '../../fixtures/number-flow.ts';
import { finishOrderFlow, type OrderFlow, startOrderFlow } from '../../fixtures/order-flow.ts';

const patch = (offset: number): string => defaultVersion.replace(/\d+$/, (last) => String(Number(last) + offset));
export const versions = { next: patch(1), broken: patch(2), fixed: patch(3) } as const;

/** Replicas by name. The first of each kind is the canary, and keeps serving while one of its pods is broken. */
const BOOKS = { 'book-a': 3, 'book-b': 1, 'book-c': 1 } as const;
const COUNTERS = { 'counter-a': 3, 'counter-b': 2, 'counter-c': 2 } as const;
const ORDERS_PER_SECOND = 20;
/** Six clients must fit beside the control plane. */
const CLIENT_CPU = '100m';
const UPGRADE = { namespace: '', name: 'fleet-kind' };
const patience = { limitMs: 900_000, everyMs: 2_000 };

/** What the clients found in their own records, and how often the spec of a resource changed. */
export interface Totals {
  readonly orders: number;
  readonly numbers: number;
  readonly lost: number;
  readonly duplicates: number;
  readonly specChanges: number;
}

/** Order books and counters that a FleetUpgrade manages, each with a client, and a catalog with three later versions. */
export class Fleet {
  private readonly drill: Drill;
  readonly size = Object.keys({ ...BOOKS, ...COUNTERS }).length;
  private readonly images = new Map<string, readonly string[]>();
  private orderFlows: readonly OrderFlow[] = [];
  private numberFlows: readonly NumberFlow[] = [];

  private constructor(drill: Drill) {
    this.drill = drill;
  }

  static async start(drill: Drill): Promise<Fleet> {
    const fleet = new Fleet(drill);
    const { screen, cleanUp } = drill;
    cleanUp.defer(() => fleet.deleteUpgrade());
    await during(screen, 'order books and counters', () => fleet.createResources());
    await during(screen, 'catalog with later versions', (step) => fleet.extendCatalog(step));
    await during(screen, 'clients', () => fleet.startClients());
    return fleet;
  }

  /** Replaces the FleetUpgrade, and waits until it completes or halts. */
  async upgrade(spec: Partial<FleetUpgradeSpec>): Promise<FleetUpgradeStatus> {
    const { client, namespace, screen } = this.drill;
    await this.deleteUpgrade();
    await client.create(FleetUpgrade, {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: 'FleetUpgrade',
      metadata: { name: UPGRADE.name },
      spec: { namespaces: [namespace], soakSeconds: 10, allowUncheckedErrors: true, maxConcurrent: 2, ...spec },
    } as FleetUpgrade);
    return during(screen, `upgrade to ${spec.version}`, (step) =>
      eventually('the FleetUpgrade completes or halts', patience, async () => {
        const status = (await client.get(FleetUpgrade, UPGRADE))?.status;
        step.update(status?.conditions?.find(({ type }) => type === 'Ready')?.message ?? '');
        return (status?.completionTime ?? status?.failure) === undefined ? undefined : status;
      }),
    );
  }

  /** Counts the resources whose pods all have the image of `version`. */
  async countRunning(version: string): Promise<number> {
    return (await this.podsOn(version)).filter((pods) => pods.every(Boolean)).length;
  }

  /** Counts the resources that have a pod with the image of `version`. */
  async countTouchedBy(version: string): Promise<number> {
    return (await this.podsOn(version)).filter((pods) => pods.some(Boolean)).length;
  }

  /** Stops the clients, which check their records. */
  async verify(): Promise<Totals> {
    const { client, namespace } = this.drill;
    const books = await Promise.all(this.orderFlows.map(finishOrderFlow));
    const counters = await Promise.all(this.numberFlows.map(finishNumberFlow));
    const lists = await Promise.all([
      client.list(OrderBook, { namespace }),
      client.list(SequenceCounter, { namespace }),
    ]);
    const generations = lists.flatMap(({ items }) => items.map(({ metadata }) => metadata.generation ?? 1));
    return {
      orders: sum(books.map(({ acknowledged }) => acknowledged)),
      numbers: sum(counters.map(({ numbers }) => numbers)),
      lost: sum(books.map(({ lost }) => lost)),
      duplicates: sum([...books.map(({ doubled }) => doubled), ...counters.map(({ duplicates }) => duplicates)]),
      specChanges: sum(generations) - generations.length,
    };
  }

  private async createResources(): Promise<void> {
    const shared = { channel: 'stable', upgrade: 'Fleet', auth: { allowAnonymous: true }, deletionPolicy: 'Delete' };
    const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
    const create = (resource: Resource, name: string, spec: object): Promise<KubeObject> => {
      const metadata = { namespace: this.drill.namespace, name };
      const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata, spec: { ...shared, ...spec } };
      return this.drill.client.create(resource, object);
    };
    for (const [name, replicas] of Object.entries(BOOKS)) await create(OrderBook, name, { replicas, symbols });
    for (const [name, replicas] of Object.entries(COUNTERS)) await create(SequenceCounter, name, { replicas });
    await this.drill.kubectl(
      '-n',
      this.drill.namespace,
      'wait',
      '--for=condition=Ready',
      'ob,seqc',
      '--all',
      '--timeout=10m',
    );
  }

  private async extendCatalog(step: Step): Promise<void> {
    const build = (version: string): Promise<Record<'order-book' | 'sequence-counter', string>> =>
      buildImages(['order-book', 'sequence-counter'], { version, report: (line) => step.update(line) });
    const usual = await operatorImages(step, { load: false });
    const [next, fixed] = [await build(versions.next), await build(versions.fixed)];
    await loadImages([...Object.values(next), ...Object.values(fixed)]);
    // Each program exits at startup when it gets the configuration of the other.
    const broken = { 'order-book': usual['sequence-counter'], 'sequence-counter': usual['order-book'] };
    const later = Object.entries({ [versions.next]: next, [versions.broken]: broken, [versions.fixed]: fixed });
    for (const [version, refs] of later) this.images.set(version, [refs['order-book'], refs['sequence-counter']]);
    const laterBooks = Object.fromEntries(later.map(([version, refs]) => [version, refs['order-book']]));
    const laterCounters = Object.fromEntries(later.map(([version, refs]) => [version, refs['sequence-counter']]));
    await installOperator(this.drill.kubectl, { ...usual, laterBooks, laterCounters }, step);
  }

  private async startClients(): Promise<void> {
    const { client, kubectl, namespace, images } = this.drill;
    const image = images['order-book'];
    const options = (name: string) => ({ namespace, image, pod: { name: `client-of-${name}`, cpu: CLIENT_CPU } });
    this.orderFlows = await Promise.all(
      Object.keys(BOOKS).map((book) =>
        startOrderFlow(client, kubectl, { ...options(book), book, rate: ORDERS_PER_SECOND }),
      ),
    );
    this.numberFlows = await Promise.all(
      Object.keys(COUNTERS).map((counter) => startNumberFlow(client, kubectl, { ...options(counter), counter })),
    );
  }

  /** Returns, for each resource, whether each of its pods has the image of `version`. */
  private async podsOn(version: string): Promise<boolean[][]> {
    const { items } = await this.drill.client.list(Pod, { namespace: this.drill.namespace });
    return [BOOKS, COUNTERS].flatMap((resources, kind) =>
      Object.keys(resources).map((name) =>
        items
          .filter(({ metadata }) => metadata.name.startsWith(`${name}-`))
          .map(({ spec }) => spec?.containers[0]?.image === this.images.get(version)?.[kind]),
      ),
    );
  }

  private async deleteUpgrade(): Promise<void> {
    await this.drill.kubectl('delete', 'fleetupgrade', UPGRADE.name, '--ignore-not-found');
  }
}
