import { type CounterEntry, externalStores, type Manifest } from './manifest.ts';
import type { World } from './world.ts';

// Random manifests, and random changes to them that the rules of the CRD accept.

const blockOrderings = ['Unique', 'Strict', 'Confirmed'] as const;
const tickets: CounterEntry = { name: 'tickets', start: 0, step: 2 };
const family: CounterEntry = {
  name: 'tenants',
  start: 1,
  step: 1,
  format: { prefix: '{tenant}-' },
  series: { parts: [{ name: 'tenant' }] },
};

export function randomManifest(world: World): Manifest {
  const ordering = world.pick([...blockOrderings, 'Strict', 'Gapless', 'Gapless'] as const);
  const isGapless = ordering === 'Gapless';
  const start = world.pick([1, 1, 0, 100]);
  const step = world.pick([1, 1, 5]);
  const max = start + step * world.pick([30, 100]);
  const range = world.pick([{}, {}, { max }, isGapless ? {} : { max, cycle: true }]);
  const invoices = { name: 'invoices', start, step, format: { prefix: 'A-' }, ...range };
  const withFamily = isGapless ? [[invoices, family], [family]] : [];
  return {
    ordering,
    store: isGapless ? 'postgres' : world.pick(['lease', 'postgres', 'redis'] as const),
    replicas: world.pick([1, 2, 2, 3]),
    counters: world.pick([[invoices], [invoices, tickets], [tickets, invoices], ...withFamily]),
  };
}

type SpecChange = (manifest: Manifest, world: World) => Partial<Manifest>;

export const specChanges: Readonly<Record<string, SpecChange>> = {
  prefix: ({ counters }, world) => ({
    counters: counters.map((one) => (one.series ? one : { ...one, format: { prefix: `${world.nextId()}-` } })),
  }),
  start: ({ counters }, world) => {
    const raise = (one: CounterEntry): CounterEntry => {
      const start = one.start + one.step * world.pick([3, 200]);
      return one.cycle === true || start > (one.max ?? start) ? one : { ...one, start };
    };
    return { counters: counters.map(raise) };
  },
  max: ({ counters }) => ({
    counters: counters.map((one) => (one.max === undefined || one.cycle ? one : { ...one, max: one.max + 50 })),
  }),
  counters: ({ counters }, world) => {
    const others = counters.filter(({ name }) => name !== tickets.name);
    return {
      counters:
        others.length < counters.length ? others : [{ ...tickets, start: world.pick([0, 1, 300]) }, ...counters],
    };
  },
  reorder: ({ counters }) => ({ counters: counters.toReversed() }),
  replicas: (_, world) => ({ replicas: world.pick([1, 2, 3]) }),
  store: ({ ordering }, world) =>
    ordering === 'Gapless' ? {} : { store: world.pick(['lease', ...externalStores] as const) },
  ordering: ({ counters }, world) =>
    counters.some(({ series }) => series !== undefined) ? {} : { ordering: world.pick(blockOrderings) },
  gapless: ({ counters, ordering }, world) => {
    if (ordering === 'Gapless' || counters.some(({ cycle }) => cycle === true)) return {};
    // A register is not migrated, so a counter that was Gapless before returns to its database.
    const earlier = externalStores.find((name) => world.database(name).hasRegister);
    return { ordering: 'Gapless', store: earlier ?? world.pick(['postgres', 'postgres', 'postgres-2'] as const) };
  },
};
