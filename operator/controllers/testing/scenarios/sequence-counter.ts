import { SequenceCounter } from '@sluice/api';
import { ledgerName, originKeys } from '@sluice/contract';
import { type KubeObject, Lease, Pod, PodDisruptionBudget, Service } from '@sluice/runtime';
import type { Stage, Write } from '@sluice/runtime/testing';
import { maximalSequenceCounter } from '../../../api/testing/maximal-specs.ts';
import { sequenceCounterController } from '../../sequence-counter/controller.ts';
import { readLedger } from '../../sequence-counter/ledger/marks.ts';
import { type CounterPrograms, counterPrograms } from '../cluster/counter-programs.ts';
import { type Act, type KindUnderTest, statefulChildren, statefulNames } from './build.ts';
import { catalog } from './catalog.ts';
import { conditionOf, deleteByHand, edit, resourceOf, subjectKey, userName } from './subject.ts';

const kind = 'SequenceCounter';
const ledgerKey = { namespace: subjectKey.namespace, name: ledgerName(subjectKey.name) };

export const sequenceCounters: KindUnderTest<CounterPrograms> = {
  kind,
  programs: counterPrograms,
  controller: () => sequenceCounterController({ catalog }),
  spec: (random) => ({
    version: '1.0.0',
    replicas: 1 + Math.floor(random() * 3),
    ordering: random() < 0.6 ? 'Strict' : 'Unique',
    counters: random() < 0.5 ? [{ name: 'a' }] : [{ name: 'a' }, { name: 'b', start: 10, step: 3 }],
    auth: { allowAnonymous: true },
  }),
  examples: maximalSequenceCounter,
  episodes: (random) => {
    const version = (name: string) => edit(kind, `version ${name}`, (spec) => ({ ...spec, version: name }));
    const replicas = Math.floor(random() * 4);
    const scale = edit(kind, `scale to ${replicas}`, (spec) => ({ ...spec, replicas }));
    return [
      [version('1.1.0')],
      [version('9.9.9'), version('1.1.0')],
      [version('6.6.6'), version('1.0.0')],
      [scale],
      [handOut, scale],
      [handOut, handOut, handOut],
      [killReplica],
    ];
  },
  children: [
    ...statefulChildren,
    { resource: Lease, name: ledgerKey.name },
    { resource: Lease, name: `${subjectKey.name}-0` },
    { resource: PodDisruptionBudget, name: subjectKey.name, edit: { spec: { maxUnavailable: 7 } } },
  ],
  names: () => [
    ...statefulNames,
    { resource: Lease, name: ledgerKey.name },
    { resource: Lease, name: `${subjectKey.name}-0` },
    { resource: Service, name: `${subjectKey.name}-peers` },
    { resource: PodDisruptionBudget, name: subjectKey.name },
  ],
  forbids: () => {
    const guard = guardLedger();
    return (write, stage) => guard(write, stage) ?? forbiddenOnMember(write, stage);
  },
  destroys: ({ key, resource, before, after }, stage) => {
    const isLedger = resource.plural === Lease.plural && key.name === ledgerKey.name;
    const lost = before?.metadata.finalizers !== undefined && after?.metadata.finalizers === undefined;
    // Losing the ledger of a deleted counter is harmless, because no client can request numbers from it.
    return isLedger && lost && ownerOf(before, stage) !== undefined ? 'the ledger' : undefined;
  },
  verdict: (stage) => numbersAreMirrored(stage),
};

const handOut: Act<CounterPrograms> = {
  what: 'numbers are handed out',
  act: (_, { programs }) => programs.handOut(subjectKey.namespace, subjectKey.name).catch(() => {}),
};

const killReplica: Act<CounterPrograms> = {
  what: 'a replica is deleted by hand',
  act: (stage) => deleteByHand(stage, Pod, `${subjectKey.name}-0`),
};

/**
 * Checks that no number can be issued twice: a counter's high-water marks never decrease, whatever happens to its
 * ledger, and the ledger is deleted only with its counter.
 */
function guardLedger(): (write: Write, stage: Stage) => string | undefined {
  const marks = new Map<string, ReturnType<typeof readLedger>>();
  return ({ who, key, resource, before, after }, stage) => {
    if (resource.plural !== Lease.plural || key.name !== ledgerKey.name) return undefined;
    const counter = ownerOf(after ?? before, stage);
    const lives = counter !== undefined && counter.metadata.deletionTimestamp === undefined;
    if (after === undefined) return lives ? 'the ledger was removed while its counter exists' : undefined;
    const { deletionTimestamp } = after.metadata;
    const startsDeletion = deletionTimestamp !== undefined && before?.metadata.deletionTimestamp === undefined;
    // A ledger that a user deletes manually remains until its counter is deleted.
    if (startsDeletion && lives && who !== userName) return 'the ledger is being deleted while its counter exists';
    const owner = boundUid(after) ?? '';
    // An operator leader that was frozen can create a ledger for a deleted counter. No replica uses that ledger, and it
    // is garbage-collected.
    if (counter === undefined) return undefined;
    const now = readLedger(after as Lease);
    const known = marks.get(owner);
    if (now === undefined) return 'the ledger cannot be read';
    marks.set(owner, now);
    if (known === undefined) return undefined;
    if (now.epoch < known.epoch) return `epoch ${now.epoch} after ${known.epoch}`;
    const fallen = [...known.highs].find(([name, high]) => (now.highs.get(name) ?? 0n) < high);
    return fallen === undefined ? undefined : `the high-water mark of counter ${fallen[0]} decreased from ${fallen[1]}`;
  };
}

/** Returns the counter that the ledger is bound to, if it still exists. */
function ownerOf(ledger: KubeObject | undefined, stage: Stage): SequenceCounter | undefined {
  const counter = stage.find(SequenceCounter, subjectKey);
  return counter?.metadata.uid === boundUid(ledger) ? counter : undefined;
}

function boundUid(ledger: KubeObject | undefined): string | undefined {
  return ledger?.metadata.ownerReferences?.[0]?.uid ?? ledger?.metadata.annotations?.[originKeys.counterUid];
}

/** Forbids the operator to delete the Lease of a replica that is still running. */
function forbiddenOnMember({ isOperator, resource, key, after }: Write, stage: Stage): string | undefined {
  if (!isOperator || resource.plural !== Lease.plural || after !== undefined) return undefined;
  return stage.find(Pod, key) === undefined ? undefined : 'the replica of this Lease still runs';
}

function numbersAreMirrored(stage: Stage): string[] {
  const counter = stage.find(SequenceCounter, subjectKey);
  if (counter === undefined) {
    const isRetained = ({ metadata: { name, finalizers = [], ownerReferences = [] } }: Lease): boolean =>
      name === ledgerKey.name && finalizers.length === 0 && ownerReferences.length === 0;
    const left = stage
      .objects(Lease)
      .filter((lease) => lease.metadata.namespace === subjectKey.namespace && !isRetained(lease));
    return left.length === 0 ? [] : ['Leases are left behind'];
  }
  const lease = stage.find(Lease, ledgerKey);
  const ledger = lease === undefined ? undefined : readLedger(lease);
  const wrong: string[] = [];
  for (const { name, start, step } of counter.spec.counters) {
    const high = ledger?.highs.get(name) ?? BigInt(start);
    const expected = high > BigInt(start) ? high - BigInt(step) : 0n;
    const shown = counter.status?.counters?.find((entry) => entry.name === name)?.highWater;
    if (shown !== String(expected))
      wrong.push(`counter ${name}: the status reports ${shown}, but the ledger has ${expected}`);
  }
  const ready = stage.find(resourceOf(kind), subjectKey);
  const condition = ready === undefined ? undefined : conditionOf(ready, 'Ready');
  if (condition?.status !== 'True') wrong.push(`the counter is not ready: ${condition?.reason}: ${condition?.message}`);
  return wrong;
}
