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
    name: 'a foreign object with the name of a child is overwritten',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [['if (controllerOf(object)?.uid === uid) return true;', "if (object.kind !== '') return true;"]],
    caughtBy: { file: `${testing}/campaign.test.ts`, test: 'a run with foreign objects: SEED=200' },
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
