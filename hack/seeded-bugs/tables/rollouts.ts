import type { SeededBug } from '../seeded-bug.ts';

const appDeployment = 'operator/controllers/app-deployment';

export const rolloutsBugs: readonly SeededBug[] = [
  {
    name: 'pods of an aborted canary go before their Gateway sends their requests elsewhere',
    guarantee: 'rollouts',
    file: `${appDeployment}/plan.ts`,
    edits: [['nowMs < sentUntilMs', 'nowMs < 0']],
    caughtBy: {
      file: `${appDeployment}/traffic.test.ts`,
      test: 'a Gateway gives the new version exactly its share, and an abort takes it back without a new pod',
    },
  },
  {
    name: 'a new pod gets its share before any proxy knows it',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['isSplit(spec) ? SPREAD_SECONDS * 1000 : 0', '0']],
    caughtBy: {
      file: `${appDeployment}/traffic.test.ts`,
      test: 'a Gateway gives the new version exactly its share, and an abort takes it back without a new pod',
    },
  },
  {
    name: 'a step moves clients as if none had moved before',
    guarantee: 'rollouts',
    file: `${appDeployment}/traffic.ts`,
    edits: [['weight: weight - step', 'weight']],
    caughtBy: {
      file: `${appDeployment}/traffic.test.ts`,
      test: 'with sticky sessions each step moves as many clients as its weight says, and none goes back',
    },
  },
  {
    name: 'the oldest app may take a host from who has it',
    guarantee: 'rollouts',
    file: 'operator/controllers/children/exposure.ts',
    edits: [['[claim, creationTimestamp, namespace, name]', '[creationTimestamp, claim, namespace, name]']],
    caughtBy: {
      file: `${appDeployment}/traffic.test.ts`,
      test: 'a host belongs to the namespace that had it first; the way in goes with spec.expose',
    },
  },
  {
    name: 'a counter takes the host of an app',
    guarantee: 'rollouts',
    file: 'operator/controllers/children/ways-in.ts',
    edits: [['[AppDeployment, SequenceCounter]', '[SequenceCounter]']],
    caughtBy: {
      file: 'operator/controllers/testing/hosts.test.ts',
      test: 'a host belongs to the namespace that had it first, whichever kind asks, and goes on when that gives it up',
    },
  },
  {
    name: 'the Service of a spec that is held follows that spec',
    guarantee: 'rollouts',
    file: `${appDeployment}/assess.ts`,
    edits: [
      [
        'const ports = inForce ? appPorts(app.spec.ports) : (last?.ports ?? []);',
        'const ports = appPorts(app.spec.ports);',
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a renamed port of a version that is paused takes no request from the old pods',
    },
  },
  {
    name: 'shared objects are written before the server has taken the template',
    guarantee: 'rollouts',
    file: `${appDeployment}/wanted.ts`,
    edits: [
      ['...(isWritten ? [] : write(current.asked)),', ''],
      ['(isWritten ? write(planned) : [])', 'write(isWritten ? planned : current.asked)'],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a renamed port of a version that is rejected by the server takes no request from the old pods',
    },
  },
  {
    name: 'a version whose Service is rejected takes over all the same',
    guarantee: 'rollouts',
    file: `${appDeployment}/wanted.ts`,
    edits: [
      ['const isWritten = sharedTextOf', 'const isWritten = false && sharedTextOf'],
      ['write(current.asked)', 'write(planned)'],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a version of which the server rejects the Service replaces no pod, until it takes it',
    },
  },
  {
    name: 'ports that swap their names are taken for each other',
    guarantee: 'rollouts',
    file: `${appDeployment}/service-ports.ts`,
    edits: [['return isSettled ? settledPorts', 'return isSettled || true ? settledPorts']],
    caughtBy: {
      file: `${appDeployment}/service-ports.test.ts`,
      test: 'no number ever takes a name that data planes know for another port of the pods',
    },
  },

  {
    name: 'a Service forgets the ports of old pods',
    guarantee: 'rollouts',
    file: `${appDeployment}/service-ports.ts`,
    edits: [['if (others.every(({ ports })', 'if (others.length >= 0 || others.every(({ ports })']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a renamed port loses no pod from the Service at any step, and has its name in the end',
    },
  },
  {
    name: 'a port takes a new name that no data plane knows',
    guarantee: 'rollouts',
    file: `${appDeployment}/service-ports.ts`,
    edits: [['[...announced, ...swapped]', 'swapped']],
    caughtBy: {
      file: `${appDeployment}/service-ports.test.ts`,
      test: 'a renamed port keeps its name and leads to old and new pods until the old ones are gone',
    },
  },
  {
    name: 'pods that are not ready wait for a place among those that drain',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout.ts`,
    edits: [['const unready = asked(one) - ready(one);', 'const unready = 0;']],
    caughtBy: {
      file: `${appDeployment}/rollout.test.ts`,
      test: 'pods that are not ready go at once, though as many as may drain are held by streams',
    },
  },
  {
    name: 'a pod that has just crashed counts as available',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['hasCrashed ? SETTLE_MS : 0', 'hasCrashed ? 0 : 0']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'without minReadySeconds a version that crashes takes no more pods once it has crashed',
    },
  },
  {
    name: 'minReadySeconds is not waited for',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['Math.max(watchedMs, hasCrashed', 'Math.max(0 * watchedMs, hasCrashed']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a version that ends a few seconds after it got ready replaces none with minReadySeconds, and is named',
    },
  },
  {
    name: 'a new version meets clients before it has lasted for minReadySeconds',
    guarantee: 'rollouts',
    file: `${appDeployment}/wanted.ts`,
    edits: [['others.some(({ live }) => live > 0) ? app.spec.minReadySeconds : 0', '0']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'while an old version serves, a new one meets no client before it has run for minReadySeconds; later pods do not wait',
    },
  },
  {
    name: 'pods that are not ready may not be evicted',
    guarantee: 'rollouts',
    file: `${appDeployment}/objects.ts`,
    edits: [["unhealthyPodEvictionPolicy: 'AlwaysAllow',", '']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a new version that cannot start leaves room to evict: the budget is a number',
    },
  },
  {
    name: 'the default of replicas shrinks an app below the minimum of its autoscaler',
    guarantee: 'rollouts',
    file: `${appDeployment}/assess.ts`,
    edits: [['? replicas : Math.max(replicas, least)', '? replicas : Math.min(replicas, Math.max(replicas, least))']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'who hands replicas over to the autoscaler never has fewer pods than its minimum',
    },
  },
  {
    name: 'a Service that is handed over leaves its old pods before there are new ones',
    guarantee: 'rollouts',
    file: `${appDeployment}/wanted.ts`,
    edits: [['if (mayTake) list.push(', 'if (mayTake || handed !== undefined) list.push(']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a Service that is handed over to an app that never gets ready stays as it is',
    },
  },
  {
    name: 'a rejection of pods waits for the progress deadline',
    guarantee: 'rollouts',
    file: `${appDeployment}/progress.ts`,
    edits: [
      [
        "if (rejection !== undefined) return { kind: 'rejected', why: rejection };",
        "if (rejection === null) return { kind: 'rejected', why: rejection };",
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-said.test.ts`,
      test: 'whatever the server says of the pods that it does not let be made is said at once, once',
    },
  },
  {
    name: 'a rollout is told to come from a version that never served',
    guarantee: 'rollouts',
    file: `${appDeployment}/report.ts`,
    edits: [['const from = servedVersion(revisions);', 'const from = app.status?.version ?? lastRollout?.to;']],
    caughtBy: {
      file: `${appDeployment}/plan-said.test.ts`,
      test: 'a rollout begins from the version that served, not from the one that was asked for',
    },
  },
  {
    name: 'an amount written in another way is a rollout',
    guarantee: 'rollouts',
    file: `${appDeployment}/meaning.ts`,
    edits: [['return value === undefined ? quantity : Number(value.toPrecision(15));', 'return value ?? quantity;']],
    caughtBy: {
      file: `${appDeployment}/revision-of.test.ts`,
      test: 'writing a default aloud, or an amount in another way, never changes the revision',
    },
  },
  {
    name: 'a default that is taken away in a template is the default still',
    guarantee: 'rollouts',
    file: `${appDeployment}/meaning.ts`,
    edits: [['if (Object.hasOwn(defaults, name)) return true;', '']],
    caughtBy: {
      file: `${appDeployment}/revision-of.test.ts`,
      test: 'a template that means something else is another revision > capabilities that are not dropped',
    },
  },
  {
    name: 'an upgrade of the operator names the revisions anew',
    guarantee: 'rollouts',
    file: `${appDeployment}/revision-of.ts`,
    edits: [['?? [revisionOfSet(replicaSet)];', '?? [];']],
    caughtBy: {
      file: `${appDeployment}/revision-of.test.ts`,
      test: 'the revision of a spec among those that there are > is that of an operator that named it by its text: an upgrade restarts nothing',
    },
  },
  {
    name: 'the installer declares nothing, so that a quota takes no pod',
    guarantee: 'rollouts',
    file: `${appDeployment}/template.ts`,
    edits: [['...(resources === undefined ? {} : { resources }),', '']],
    caughtBy: {
      file: `${appDeployment}/template.test.ts`,
      test: 'the installer of the agent declares what the app declares: a namespace that takes the app takes it',
    },
  },
  {
    name: 'a failing startup probe restarts after the whole drain',
    guarantee: 'rollouts',
    file: `${appDeployment}/template.ts`,
    edits: [['...(startupProbe === undefined ? {} : { startupProbe: { ...short, ...startupProbe } }), };', '};']],
    caughtBy: {
      file: `${appDeployment}/template.test.ts`,
      test: 'a restart by any probe is short, in every container, unless the template says how long',
    },
  },
  {
    name: 'labels of a template are replaced without a word',
    guarantee: 'rollouts',
    file: `${appDeployment}/template.ts`,
    edits: [['(Object.hasOwn(ours, key) && ours[key] !== value)', '(Object.hasOwn(ours, key) && key === value)']],
    caughtBy: {
      file: `${appDeployment}/template.test.ts`,
      test: 'a template with the label app.kubernetes.io/name=shop is rejected by name, for the operator would replace it',
    },
  },
  {
    name: 'an app that ignores SIGTERM is named in every pass',
    guarantee: 'rollouts',
    file: `${appDeployment}/retire.ts`,
    edits: [
      ['rank === 1 ? ignoredSigtermSeconds(pod) : undefined', 'rank < 2 ? ignoredSigtermSeconds(pod) : undefined'],
    ],
    caughtBy: {
      file: `${appDeployment}/retire.test.ts`,
      test: 'an app that ignores SIGTERM is named in one event, when its pod is counted',
    },
  },
  {
    name: 'a deleted app is drained although its children were to be left behind',
    guarantee: 'rollouts',
    file: `${appDeployment}/plan.ts`,
    edits: [['if (isOrphaning(app)) return leaveBehind;', '']],
    caughtBy: {
      file: `${appDeployment}/plan.test.ts`,
      test: 'an app that is deleted with --cascade=orphan is released, and nothing that it made is touched',
    },
  },
  {
    name: 'green pods meet clients before the switch',
    guarantee: 'rollouts',
    file: `${appDeployment}/template.ts`,
    edits: [['...(isHidden && { readinessGates', '...(!isHidden && { readinessGates']],
    caughtBy: {
      file: `${appDeployment}/steps.test.ts`,
      test: 'blue and green > the new pods are all ready before the first of them has a client, and the old ones go then',
    },
  },
  {
    name: 'a measurement without data counts as good',
    guarantee: 'rollouts',
    file: `${appDeployment}/analysis.ts`,
    edits: [["verdicts.find(({ kind }) => kind === 'unknown') ?? { kind: 'passed' }", "{ kind: 'passed' }"]],
    caughtBy: {
      file: `${appDeployment}/steps.test.ts`,
      test: 'an analysis > holds the rollout while it knows nothing, and lets it go on when it is good',
    },
  },
  {
    name: 'an order is carried out at every look',
    guarantee: 'rollouts',
    file: `${appDeployment}/orders.ts`,
    edits: [['request === undefined || request === app.status?.handledRequest', 'request === undefined']],
    caughtBy: {
      file: `${appDeployment}/steps.test.ts`,
      test: 'a canary > lasts until somebody promotes it, each time once, and then goes all the way',
    },
  },
  {
    name: 'an aborted rollout begins again by itself',
    guarantee: 'rollouts',
    file: `${appDeployment}/stage.ts`,
    edits: [
      [
        'if (rollout.aborted !== undefined) return back(rollout, stable, rollout.aborted);',
        'if (rollout.aborted !== undefined && rollout.completionTime === undefined) return back(rollout, stable, rollout.aborted);',
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/steps.test.ts`,
      test: 'a canary > is given up when asked to, stays so, and is tried again when asked to',
    },
  },
];
