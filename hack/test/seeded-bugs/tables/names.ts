import type { SeededBug } from '../seeded-bug.ts';

const appDeployment = 'operator/controllers/app-deployment';
const testing = 'operator/controllers/testing';
const controller = 'operator/runtime/controller';

export const namesBugs: readonly SeededBug[] = [
  {
    name: 'a renamed copy of a child is adopted',
    guarantee: 9,
    file: 'operator/controllers/framework/restored-children.ts',
    edits: [['kind === object.kind && pattern.test(suffix)', 'kind === object.kind']],
    caughtBy: {
      file: `${testing}/restored-children.test.ts`,
      test: 'a renamed copy of a child, an object with only the labels, and a child of another kind are not adopted',
    },
  },
  {
    name: 'a cached object is trusted to be owned after a name conflict',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['const trustsCache = !reportsNameTaken(primary)', 'const trustsCache = true']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'after NameTaken, a cache that shows the object as owned is not trusted, and nothing is written',
    },
  },
  {
    name: 'an object that is offered for adoption after planning is adopted without replanning',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['if (wasPlannedWithout(planned, live)) throw stalePlanError(planned);', '']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object annotated for adoption after planning is adopted only by the next plan',
    },
  },
  {
    name: 'a foreign object with the name of a child is overwritten',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [['if (controllerOf(object)?.uid === uid) return true;', "if (object.kind !== '') return true;"]],
    caughtBy: { file: `${testing}/campaign.test.ts`, test: 'a run with foreign objects: SEED=200' },
  },
  {
    name: 'owners are compared by name instead of UID',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [
      [
        'if (controllerOf(object)?.uid === uid) return true;',
        'if (controllerOf(object)?.name === primary.metadata.name) return true;',
      ],
    ],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'the plan waits for the children of a deleted primary of the same name to be deleted',
    },
  },
  {
    name: 'an object that another controller owns is deleted',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['if (!isOwn(primary, object, belongs)) throw nameTaken(primary, object, settings.adoptAnnotation);', '']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object that belongs to no owner is never written, and neither is the rest of the plan',
    },
  },
  {
    name: 'an uncached object is not read from the API server before the first write',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['isFreeInCache(ctx, one)', 'one.basis === undefined']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object that belongs to no owner is never written, and neither is the rest of the plan',
    },
  },
  {
    name: 'a foreign object that appears while a plan is applied is retried as a write conflict forever',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['isOwn(primary, found, belongs) ? error', 'found !== primary ? error']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'a foreign object that is created during the plan is not written',
    },
  },
  {
    name: 'a PersistentVolumeClaim is treated as owned because of its name',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [
      [
        'if (live === undefined || isLeftFor(object, implied, live)) continue;',
        'if (isLeftFor !== undefined) continue;',
      ],
    ],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'the volume of a database is not adopted, resized or deleted by a book with the same name',
    },
  },
  {
    name: 'an object that another controller owns is adopted',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [
      ['controllerOf(object) !== undefined || deletionTimestamp !== undefined', 'deletionTimestamp !== undefined'],
    ],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object that belongs to a controller, despite an adoption annotation is never written, and neither is the rest of the plan',
    },
  },
  {
    name: 'an object is adopted although its annotation names another owner',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [['return annotations?.[annotation] ===', 'return annotations?.[annotation] !==']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object that belongs to no owner, annotated for another primary is never written, and neither is the rest of the plan',
    },
  },
  {
    name: 'two resources with the same name share their children',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['if (isFirst) await assertNoOlderNamesake', 'if (!isFirst) await assertNoOlderNamesake']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'of two primaries with the same name, the older one gets the children and the newer one writes nothing',
    },
  },
  {
    name: 'the operator and another writer overwrite the same field forever',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['pauseMs(uid, digest, ctx.nowMs) ?? 0) === 0', 'pauseMs(uid, digest, ctx.nowMs) ?? 0) >= 0']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'a field that another writer keeps reverting is skipped temporarily, and the rest of the plan is applied',
    },
  },
  {
    name: 'a name conflict is only logged, not reported in the status',
    guarantee: 9,
    file: 'operator/controllers/framework/failure-reporting.ts',
    edits: [
      [
        'if (error instanceof NameTakenError) return { reason: NAME_TAKEN,',
        'if (error === undefined) return { reason: NAME_TAKEN,',
      ],
    ],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'OrderBook: a foreign ConfigMap named a is reported and never modified, and no other child is created',
    },
  },
  {
    name: 'an unexpected error caused by a spec sets no condition',
    guarantee: 9,
    file: 'operator/controllers/framework/failure-reporting.ts',
    edits: [['primary !== undefined && isBug(error)', 'primary !== undefined && !isBug(error)']],
    caughtBy: {
      file: 'operator/controllers/framework/failure-reporting.test.ts',
      test: 'an unexpected error is reported in a condition and logged, and a transient error is only logged',
    },
  },
  {
    name: 'children are created in an excluded namespace',
    guarantee: 9,
    file: 'operator/controllers/framework/failure-reporting.ts',
    edits: [['if (!excluded.has(namespace)) return', 'if (excluded !== undefined) return']],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'OrderBook: nothing is created in an excluded namespace',
    },
  },
  {
    name: 'a foreign pod is attributed to an AppDeployment whose forged status names it',
    guarantee: 9,
    file: `${appDeployment}/observe.ts`,
    edits: [['appOfPod(pod)[0]?.name === appName', 'pod.metadata.name !== appName']],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'an app whose status lists foreign pods neither adds nor removes their finalizers',
    },
  },
];
