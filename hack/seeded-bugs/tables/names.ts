import type { SeededBug } from '../seeded-bug.ts';

const appDeployment = 'operator/controllers/app-deployment';
const children = 'operator/controllers/children';
const testing = 'operator/controllers/testing';
const controller = 'operator/runtime/controller';

export const namesBugs: readonly SeededBug[] = [
  {
    name: 'a cache is believed that shows a name as ours again',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['const trustsCache = !saysNameTaken(primary)', 'const trustsCache = true']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'once a name was taken, no cache is believed that shows it as ours: nothing else is written either',
    },
  },
  {
    name: 'what is handed over after the decision is taken at once',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['if (isDecidedWithout(planned, live)) throw changed(planned);', '']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'what is handed over after the decision waits for the next one, which knows of it',
    },
  },
  {
    name: 'a stranger under a name of ours is written over',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [['if (controllerOf(object)?.uid === uid) return true;', "if (object.kind !== '') return true;"]],
    caughtBy: { file: `${testing}/campaign.test.ts`, test: 'a run beside strangers: SEED=200' },
  },
  {
    name: 'an owner of the same name is taken for the same owner',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [
      [
        'if (controllerOf(object)?.uid === uid) return true;',
        'if (controllerOf(object)?.name === primary.metadata.name) return true;',
      ],
    ],
    caughtBy: { file: `${controller}/names.test.ts`, test: 'what an earlier primary of the name left is waited for' },
  },
  {
    name: 'what somebody else controls is deleted',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['if (!isOwn(primary, object, belongs)) throw nameTaken(primary, object, settings.adoptAnnotation);', '']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object of nobody is never written, and nothing else is written either',
    },
  },
  {
    name: 'what the cache does not show is not asked of the server before the first write',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['(trustsCache && isOurs(one) ? one', '(isOurs(one) || one.basis === undefined ? one']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object of nobody is never written, and nothing else is written either',
    },
  },
  {
    name: 'what appears in the middle of a plan is called a conflict for ever',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['isOwn(primary, found, belongs) ? error', 'found !== primary ? error']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object that is made in the middle of the plan is not written',
    },
  },
  {
    name: 'a claim is taken by its name',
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
      test: 'a volume of a database is not taken, resized or deleted by a book of its name',
    },
  },
  {
    name: 'what something else controls is adopted all the same',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [
      ['controllerOf(object) !== undefined || deletionTimestamp !== undefined', 'deletionTimestamp !== undefined'],
    ],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object of a controller, whatever its annotation says is never written, and nothing else is written either',
    },
  },
  {
    name: 'an object is taken over whatever its annotation says',
    guarantee: 9,
    file: `${controller}/ownership.ts`,
    edits: [['return annotations?.[annotation] ===', 'return annotations?.[annotation] !==']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'an object of nobody, and is meant for another is never written, and nothing else is written either',
    },
  },
  {
    name: 'two primaries of one name share it',
    guarantee: 9,
    file: `${controller}/names.ts`,
    edits: [['if (isFirst) await yieldToRivals', 'if (!isFirst) await yieldToRivals']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'of two primaries of one name the first has it, and the second writes nothing',
    },
  },
  {
    name: 'two writers that insist on a field go on for ever',
    guarantee: 9,
    file: `${controller}/execute-plan.ts`,
    edits: [['pauseMs(uid, digest, ctx.nowMs) ?? 0) === 0', 'pauseMs(uid, digest, ctx.nowMs) ?? 0) >= 0']],
    caughtBy: {
      file: `${controller}/names.test.ts`,
      test: 'two writers that insist on a field: it is left alone for a while, and all else is done',
    },
  },
  {
    name: 'a name that is taken is told to the log alone',
    guarantee: 9,
    file: `${children}/outcome.ts`,
    edits: [
      [
        'if (error instanceof NameTakenError) return { reason: NAME_TAKEN,',
        'if (error === undefined) return { reason: NAME_TAKEN,',
      ],
    ],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'OrderBook: a ConfigMap of somebody else named a is never touched, nothing is made beside it, and it is said',
    },
  },
  {
    name: 'what nobody foresaw in a spec leaves no condition',
    guarantee: 9,
    file: `${children}/outcome.ts`,
    edits: [['primary !== undefined && isBug(error)', 'primary !== undefined && !isBug(error)']],
    caughtBy: {
      file: `${children}/outcome.test.ts`,
      test: 'what nobody foresaw in a spec ends in a condition and in the log, what passes by itself in the log alone',
    },
  },
  {
    name: 'children are made in an excluded namespace',
    guarantee: 9,
    file: `${children}/outcome.ts`,
    edits: [['if (!excluded.has(namespace)) return', 'if (excluded !== undefined) return']],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'OrderBook: nothing is made in an excluded namespace',
    },
  },
  {
    name: 'a pod counts as the app that a forged status names it in',
    guarantee: 9,
    file: `${appDeployment}/observe.ts`,
    edits: [['selectsLabels(appLabels(appName), pod.metadata.labels)', 'pod.metadata.name !== appName']],
    caughtBy: {
      file: `${testing}/foreign-objects.test.ts`,
      test: 'an app whose status was made to count pods of others neither holds them nor releases them',
    },
  },
];
