import { isDeepStrictEqual } from 'node:util';
import { type KindName, kindNames, kinds } from '@sluice/api';
import { controllerOf, type KubeObject, Pod, Service } from '@sluice/runtime';
import { pick, type Scenario, type Simulator, type Stage, type UserAction, type Write } from '@sluice/runtime/testing';
import { goodSpecs, type Poison, poisons } from './poisons.ts';
import { conditionOf, type ResourceUnderTest, resourceOf, subjectKey } from './subject.ts';

// Adds malformed and conflicting resources of all three kinds to a scenario. Each must affect only its own reconciliation.

type Action = UserAction<Simulator>;
type Act = Omit<Action, 'until'>;

const foreignName = 'hostile';
const { namespace, name: subjectName } = subjectKey;
/** The Service names that the resource under test may use, depending on its kind. */
const takenNames = ['', '-leader', '-members', '-peers'].map((end) => `${subjectName}${end}`);
const hostileNames = ['guest', `${subjectName}-0`, `${subjectName}-ledger`, ...takenNames.slice(1)];

/**
 * Extends `scenario`, which tests a resource of the kind `subject`, with a user who creates, changes and deletes hostile resources of
 * all three kinds. The scenario must end in the same state as without them. `controllers` must cover all kinds.
 */
export function amongHostilePrimaries(
  scenario: Scenario<Simulator>,
  subject: KindName,
  controllers: Scenario<Simulator>['controllers'],
  random: () => number,
): Scenario<Simulator> {
  const isHostile = (kind: string, name: string): boolean =>
    Object.hasOwn(kinds, kind) && !(kind === subject && name === subjectName);
  const one = (): Action => ({ ...hostileAct(subject, random), until: Math.floor(random() ** 2 * 5_000) });
  const some = (): Action[] => Array.from({ length: Math.floor(random() * 3) }, one);
  return {
    ...scenario,
    controllers,
    actions: [
      ...scenario.actions.flatMap((action) => [...some(), withoutConflicts(subject, action)]),
      one(),
      ...some(),
    ],
    forbids(write, stage) {
      const { resource, key, before, after } = write;
      if (isHostile(resource.kind, key.name)) return forbiddenOnHostile(write);
      const object = after ?? before;
      const owner = object === undefined ? undefined : controllerOf(object);
      if (owner === undefined || !isHostile(owner.kind, owner.name)) return scenario.forbids(write, stage);
      return `the object was created for the hostile ${owner.kind} ${owner.name}`;
    },
    essence: (object, resource) =>
      isHostile(resource.kind, object.metadata.name) ? undefined : scenario.essence(object, resource),
    verdict: (stage) => [
      ...scenario.verdict(stage),
      ...kindNames
        .flatMap((kind) => stage.objects(resourceOf(kind)))
        .filter(({ kind, metadata }) => isHostile(kind, metadata.name))
        .flatMap((object) => unanswered(object) ?? []),
    ],
  };
}

function hostileAct(subject: KindName, random: () => number): Act {
  const kind = pick(random, kindNames);
  const chance = random();
  if (chance < 0.2) return conflictingResource(subject, kind, pick(random, takenNames));
  const name = pick(random, hostileNames);
  if (chance < 0.35) return { what: `another user deletes ${kind} ${name}`, act: (stage) => remove(stage, kind, name) };
  return poisoned(kind, name, pick(random, poisons[kind]));
}

function poisoned(kind: KindName, name: string, { name: poison, annotations, spec, status }: Poison): Act {
  const resource = resourceOf(kind);
  return {
    what: `another user writes the hostile ${kind} ${name}: ${poison}`,
    async act(stage) {
      const existing = stage.find(resource, { namespace, name });
      if (existing?.metadata.deletionTimestamp !== undefined) return;
      const client = stage.client(foreignName);
      const { metadata } =
        existing === undefined
          ? await client.create(resource, objectOf(kind, name, spec, annotations))
          : await client.replace(resource, { ...existing, metadata: { ...existing.metadata, annotations }, spec });
      if (status === undefined) return;
      const pods = stage.objects(Pod).map((pod) => pod.metadata.name);
      const patch = { status: status(pods, metadata.generation ?? 1) };
      await client.mergePatch(resource, { namespace, name }, patch, { subresource: 'status' });
    },
  };
}

/** Creates a valid resource whose name conflicts with a Service of the resource under test. */
function conflictingResource(subject: KindName, kind: KindName, name: string): Act {
  return {
    what: `another user creates ${kind} ${name}, whose Service name is in use`,
    async act(stage) {
      const owner = stage.find(resourceOf(subject), subjectKey)?.metadata;
      if (owner === undefined || owner.deletionTimestamp !== undefined) return;
      const service = stage.find(Service, { namespace, name });
      if (service === undefined || controllerOf(service)?.uid !== owner.uid) return;
      if (stage.find(resourceOf(kind), { namespace, name }) !== undefined) return;
      await stage.client(foreignName).create(resourceOf(kind), objectOf(kind, name, goodSpecs[kind], {}));
    },
  };
}

/** Deletes conflicting resources before `action`, which may free a Service name that they could then legitimately claim. */
function withoutConflicts(subject: KindName, action: Action): Action {
  return {
    ...action,
    async act(stage, simulator) {
      for (const kind of kindNames) {
        for (const name of takenNames) if (kind !== subject || name !== subjectName) await remove(stage, kind, name);
      }
      await action.act(stage, simulator);
    },
  };
}

function objectOf(kind: KindName, name: string, spec: Poison['spec'], annotations: Poison['annotations']) {
  const { group, version } = resourceOf(kind);
  return { apiVersion: `${group}/${version}`, kind, metadata: { namespace, name, annotations }, spec };
}

async function remove(stage: Stage, kind: KindName, name: string): Promise<void> {
  const { uid } = stage.find(resourceOf(kind), { namespace, name })?.metadata ?? {};
  if (uid === undefined) return;
  await stage.client(foreignName).delete(resourceOf(kind), { namespace, name }, { preconditions: { uid } });
}

/** The operator may write only the status, its finalizer and its `ledger.sluice.dev/` annotations. */
function forbiddenOnHostile({ isOperator, before, after }: Write): string | undefined {
  if (!isOperator || before === undefined || after === undefined) return undefined;
  const theirs = ({ metadata: { generation, labels, annotations, ownerReferences } }: KubeObject) => [
    generation,
    labels,
    Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !key.startsWith('ledger.sluice.dev/'))),
    ownerReferences,
  ];
  return isDeepStrictEqual(theirs(before), theirs(after)) ? undefined : 'the object is foreign';
}

/** Each remaining hostile resource must have a condition that explains why its children are not created. */
function unanswered(object: ResourceUnderTest): string | undefined {
  const { kind, metadata } = object;
  if (metadata.deletionTimestamp !== undefined) return `${kind} ${metadata.name} was deleted but still exists`;
  const { status, reason, observedGeneration } = conditionOf(object, 'Accepted') ?? {};
  if (status === 'False' && observedGeneration === metadata.generation) return undefined;
  return `Accepted of the hostile ${kind} ${metadata.name} is ${status} with ${reason}`;
}
