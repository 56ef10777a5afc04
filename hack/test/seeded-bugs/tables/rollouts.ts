import type { SeededBug } from '../seeded-bug.ts';

const appDeployment = 'operator/controllers/app-deployment';

export const rolloutsBugs: readonly SeededBug[] = [
  {
    name: 'pods of an aborted canary are deleted while the Gateway still routes to them',
    guarantee: 'rollouts',
    file: `${appDeployment}/plan.ts`,
    edits: [['nowMs < routedUntilMs', 'nowMs < 0']],
    caughtBy: {
      file: `${appDeployment}/traffic/traffic-split.test.ts`,
      test: 'a Gateway routes the exact weight to the new revision, and an abort needs no new pods',
    },
  },
  {
    name: 'a new pod gets its traffic weight before any proxy knows it',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['isSplit(spec) ? SPREAD_SECONDS * 1000 : 0', '0']],
    caughtBy: {
      file: `${appDeployment}/traffic/traffic-split.test.ts`,
      test: 'a Gateway routes the exact weight to the new revision, and an abort needs no new pods',
    },
  },
  {
    name: 'a sticky canary step ignores the clients that earlier steps moved',
    guarantee: 'rollouts',
    file: `${appDeployment}/traffic/traffic-split.ts`,
    edits: [['weight: weight - step', 'weight']],
    caughtBy: {
      file: `${appDeployment}/traffic/traffic-split.test.ts`,
      test: 'with sticky sessions, each step moves its share of clients and none moves back',
    },
  },
  {
    name: 'an older app takes over a host that is already claimed',
    guarantee: 'rollouts',
    file: 'operator/controllers/children/exposure.ts',
    edits: [['[claim, creationTimestamp, namespace, name]', '[creationTimestamp, claim, namespace, name]']],
    caughtBy: {
      file: `${appDeployment}/traffic/traffic-split.test.ts`,
      test: 'a host belongs to the first namespace that claims it, and the route is deleted with spec.expose',
    },
  },
  {
    name: 'a counter takes the host of an app',
    guarantee: 'rollouts',
    file: 'operator/controllers/children/routes.ts',
    edits: [['[AppDeployment, SequenceCounter]', '[SequenceCounter]']],
    caughtBy: {
      file: 'operator/controllers/testing/hosts.test.ts',
      test: 'a host belongs to the first namespace that claims it, for any kind, and passes on when it is released',
    },
  },
  {
    name: 'the Service follows a paused or rejected spec',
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
      test: 'renaming a port in a version that is paused keeps the old pods reachable',
    },
  },
  {
    name: 'shared objects are written before the API server has accepted the template',
    guarantee: 'rollouts',
    file: `${appDeployment}/resources/desired.ts`,
    edits: [
      ['...(isWritten ? [] : write(current.requested)),', ''],
      ['(isWritten ? write(planned) : [])', 'write(isWritten ? planned : current.requested)'],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'renaming a port in a version that is rejected by the server keeps the old pods reachable',
    },
  },
  {
    name: 'a version whose Service is rejected is rolled out anyway',
    guarantee: 'rollouts',
    file: `${appDeployment}/resources/desired.ts`,
    edits: [
      ['const isWritten = sharedTextOf', 'const isWritten = false && sharedTextOf'],
      ['write(current.requested)', 'write(planned)'],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'no pod is replaced while the API server rejects the Service of the new revision',
    },
  },
  {
    name: 'ports that swap names are confused with each other',
    guarantee: 'rollouts',
    file: `${appDeployment}/traffic/service-ports.ts`,
    edits: [['return isSettled ? settledPorts', 'return isSettled || true ? settledPorts']],
    caughtBy: {
      file: `${appDeployment}/traffic/service-ports.test.ts`,
      test: 'a Service port never takes a name that data planes still resolve to another port',
    },
  },

  {
    name: 'a Service forgets the ports of old pods',
    guarantee: 'rollouts',
    file: `${appDeployment}/traffic/service-ports.ts`,
    edits: [['if (others.every(({ ports })', 'if (others.length >= 0 || others.every(({ ports })']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'renaming a port keeps every pod in the Service and ends with the new name',
    },
  },
  {
    name: 'a port takes a new name that no data plane knows',
    guarantee: 'rollouts',
    file: `${appDeployment}/traffic/service-ports.ts`,
    edits: [['[...announced, ...swapped]', 'swapped']],
    caughtBy: {
      file: `${appDeployment}/traffic/service-ports.test.ts`,
      test: 'a renamed port keeps its name and leads to old and new pods until the old ones are gone',
    },
  },
  {
    name: 'unready pods count toward maxDraining',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/replica-counts.ts`,
    edits: [['const unready = requested(one) - ready(one);', 'const unready = 0;']],
    caughtBy: {
      file: `${appDeployment}/rollout/replica-counts.test.ts`,
      test: 'unready pods are deleted even if maxDraining is reached',
    },
  },
  {
    name: 'a pod that has just crashed counts as available',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['hasCrashed ? SETTLE_MS : 0', 'hasCrashed ? 0 : 0']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'without minReadySeconds, a version stops replacing pods after its first crash',
    },
  },
  {
    name: 'minReadySeconds is not waited for',
    guarantee: 'rollouts',
    file: `${appDeployment}/pods.ts`,
    edits: [['Math.max(watchedMs, spreadMs', 'Math.max(0 * watchedMs, spreadMs']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'with minReadySeconds, a version that crashes soon after startup replaces no pod and is reported',
    },
  },
  {
    name: 'a new version receives traffic before minReadySeconds',
    guarantee: 'rollouts',
    file: `${appDeployment}/resources/desired.ts`,
    edits: [['others.some(({ live }) => live > 0) ? app.spec.minReadySeconds : 0', '0']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'new pods get no traffic for minReadySeconds during a rollout, but have no delay after it',
    },
  },
  {
    name: 'pods that are not ready may not be evicted',
    guarantee: 'rollouts',
    file: `${appDeployment}/resources/objects.ts`,
    edits: [["unhealthyPodEvictionPolicy: 'AlwaysAllow',", '']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'the PodDisruptionBudget allows evictions while new pods cannot start',
    },
  },
  {
    name: 'the default of replicas shrinks an app below the minimum of its autoscaler',
    guarantee: 'rollouts',
    file: `${appDeployment}/assess.ts`,
    edits: [['? replicas : Math.max(replicas, least)', '? replicas : Math.min(replicas, Math.max(replicas, least))']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'enabling autoscaling never scales below minReplicas',
    },
  },
  {
    name: 'a Service is adopted before the new pods are available',
    guarantee: 'rollouts',
    file: `${appDeployment}/resources/desired.ts`,
    edits: [['const mayAdopt = !awaitsAdoption;', 'const mayAdopt = true;']],
    caughtBy: {
      file: `${appDeployment}/plan-cases.test.ts`,
      test: 'a Service is not adopted by an app that never becomes ready',
    },
  },
  {
    name: 'a rejection of pods waits for the progress deadline',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/progress.ts`,
    edits: [
      [
        "if (rejection !== undefined) return { kind: 'rejected', why: rejection };",
        "if (rejection === null) return { kind: 'rejected', why: rejection };",
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/plan-messages.test.ts`,
      test: 'a pod creation failure is reported immediately, with one event',
    },
  },
  {
    name: 'lastRollout.from names a version that never served',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/rollout-status.ts`,
    edits: [['const from = servedVersion(revisions);', 'const from = app.status?.version ?? lastRollout?.to;']],
    caughtBy: {
      file: `${appDeployment}/plan-messages.test.ts`,
      test: 'lastRollout.from is the version that was serving, not the previous spec',
    },
  },
  {
    name: 'a quantity in another notation starts a rollout',
    guarantee: 'rollouts',
    file: `${appDeployment}/revisions/normalize-template.ts`,
    edits: [['return value === undefined ? quantity : Number(value.toPrecision(15));', 'return value ?? quantity;']],
    caughtBy: {
      file: `${appDeployment}/revisions/revision-hash.test.ts`,
      test: 'an explicit default or an equivalent quantity never changes the revision',
    },
  },
  {
    name: 'overriding a default with an empty value does not change the revision',
    guarantee: 'rollouts',
    file: `${appDeployment}/revisions/normalize-template.ts`,
    edits: [['if (Object.hasOwn(defaults, name)) return true;', '']],
    caughtBy: {
      file: `${appDeployment}/revisions/revision-hash.test.ts`,
      test: 'different templates have different revisions > capabilities that are not dropped',
    },
  },
  {
    name: 'an operator upgrade changes the revision hashes',
    guarantee: 'rollouts',
    file: `${appDeployment}/revisions/revision-hash.ts`,
    edits: [['?? [revisionOfSet(replicaSet)];', '?? [];']],
    caughtBy: {
      file: `${appDeployment}/revisions/revision-hash.test.ts`,
      test: 'matching a spec to existing ReplicaSets > finds a revision that an older operator hashed as written, so an upgrade restarts no pod',
    },
  },
  {
    name: 'the installer declares no resources, so a quota rejects the pod',
    guarantee: 'rollouts',
    file: 'operator/drain/agent.ts',
    edits: [['...variables], ...withoutEmpty({ resources }),', '...variables],']],
    caughtBy: {
      file: `${appDeployment}/template/pod-template.test.ts`,
      test: 'the drain agent installer declares the resources of the app, so it passes the same quotas',
    },
  },
  {
    name: 'a failing startup probe restarts after the whole drain',
    guarantee: 'rollouts',
    file: 'operator/drain/agent.ts',
    edits: [["['livenessProbe', 'startupProbe'] as const", "['livenessProbe'] as const"]],
    caughtBy: {
      file: `${appDeployment}/template/pod-template.test.ts`,
      test: 'liveness and startup probes get a short grace period unless the template sets one',
    },
  },
  {
    name: 'template labels are silently replaced',
    guarantee: 'rollouts',
    file: `${appDeployment}/template/pod-labels.ts`,
    edits: [['...defaults, ...own,', '...own, ...defaults,']],
    caughtBy: {
      file: `${appDeployment}/template/ordinary-manifests.test.ts`,
      test: 'recommended labels > the template keeps its own app.kubernetes.io labels',
    },
  },
  {
    name: 'an app that ignores SIGTERM is reported in every reconcile',
    guarantee: 'rollouts',
    file: `${appDeployment}/drain/terminating-pods.ts`,
    edits: [
      ['rank === 1 ? ignoredSigtermSeconds(pod) : undefined', 'rank < 2 ? ignoredSigtermSeconds(pod) : undefined'],
    ],
    caughtBy: {
      file: `${appDeployment}/drain/terminating-pods.test.ts`,
      test: 'an app that ignores SIGTERM is named in one event, when its pod is counted',
    },
  },
  {
    name: 'a deleted app is drained although its children were to be orphaned',
    guarantee: 'rollouts',
    file: `${appDeployment}/plan.ts`,
    edits: [['if (isOrphaning(app)) return orphaningPlan;', '']],
    caughtBy: {
      file: `${appDeployment}/plan.test.ts`,
      test: 'deleting with --cascade=orphan releases the app and leaves its children unchanged',
    },
  },
  {
    name: 'blue-green pods receive traffic before promotion',
    guarantee: 'rollouts',
    file: `${appDeployment}/template/pod-template.ts`,
    edits: [['...(isHidden && { readinessGates', '...(!isHidden && { readinessGates']],
    caughtBy: {
      file: `${appDeployment}/rollout/steps.test.ts`,
      test: 'a blue-green rollout > sends no traffic to new pods until all are ready and promoted',
    },
  },
  {
    name: 'an analysis metric without data passes',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/analysis.ts`,
    edits: [["results.find(({ kind }) => kind === 'unknown') ?? { kind: 'passed' }", "{ kind: 'passed' }"]],
    caughtBy: {
      file: `${appDeployment}/rollout/steps.test.ts`,
      test: 'an analysis > blocks the rollout while inconclusive, and releases it when it passes',
    },
  },
  {
    name: 'a rollout action is repeated in every reconcile',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/actions.ts`,
    edits: [['request === undefined || request === app.status?.handledRequest', 'request === undefined']],
    caughtBy: {
      file: `${appDeployment}/rollout/steps.test.ts`,
      test: 'a canary > advances one manual step per promotion and then completes',
    },
  },
  {
    name: 'an aborted rollout restarts without a request',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/current-step.ts`,
    edits: [
      [
        'if (rollout.aborted !== undefined) return abortedState(rollout, stable, rollout.aborted);',
        'if (rollout.aborted !== undefined && rollout.completionTime === undefined) return abortedState(rollout, stable, rollout.aborted);',
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/rollout/steps.test.ts`,
      test: 'a canary > stays aborted until it is retried',
    },
  },
  {
    name: 'the progress deadline counts from the start of the rollout',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/progress.ts`,
    edits: [
      [
        "Date.parse(storedDeadlineStart(observed) ?? '')",
        "Date.parse(observed.app.status?.lastRollout?.startTime ?? '')",
      ],
    ],
    caughtBy: {
      file: `${appDeployment}/rollout/progress-deadline.test.ts`,
      test: 'time spent paused does not count toward the progress deadline',
    },
  },
  {
    name: 'removing a completed step skips the current one',
    guarantee: 'rollouts',
    file: `${appDeployment}/rollout/step-position.ts`,
    edits: [['return { done: index,', 'return { done: stepsDone,']],
    caughtBy: {
      file: `${appDeployment}/rollout/gates.test.ts`,
      test: 'a rollout that waits at a manual step > keeps waiting when a completed step is removed',
    },
  },
  {
    name: 'an aborted revision remains a rollback target',
    guarantee: 'rollouts',
    file: `${appDeployment}/revisions/history.ts`,
    edits: [['(hash) => hash !== aborted', "(hash) => hash !== ''"]],
    caughtBy: {
      file: 'cli/rollout/command-plan.test.ts',
      test: 'an aborted version > is not selected by undo even if it completed earlier',
    },
  },
  {
    name: 'status.version names a version that is not ready',
    guarantee: 'rollouts',
    file: `${appDeployment}/status.ts`,
    edits: [['only.available >= Math.max(1, limits.desired)', 'only.live >= Math.max(1, limits.desired)']],
    caughtBy: {
      file: `${appDeployment}/status.test.ts`,
      test: 'status.version is not set to a version that never becomes ready',
    },
  },
];
