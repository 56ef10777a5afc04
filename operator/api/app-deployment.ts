import type { KubeObject, Pod, Resource } from '@sluice/runtime';
import {
  ageColumn,
  commonConditions,
  conditionColumn,
  exposedCondition,
  GROUP,
  type KindDefinition,
  nameRules,
  VERSION,
} from './kind.ts';
import {
  choice,
  countOrPercent,
  flag,
  foreign,
  integer,
  listBy,
  listOf,
  object,
  optional,
  type Static,
  stringMap,
  text,
  textLike,
  time,
} from './schema.ts';
import { schemaNode } from './schema-node.ts';
import { commonStatus, decimal, expose, exposed, label } from './shared-fields.ts';

const port = object('A port of the app.', {
  name: textLike('Name of the port, unique in the list.', {
    max: 15,
    expression: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$',
    message: 'must be at most 15 lower-case letters, digits and "-", such as "http"',
    rules: [
      { rule: "self.matches('[a-z]')", message: 'must contain a letter' },
      {
        rule: "!self.startsWith('sluice-')",
        message: 'may not start with "sluice-", which the operator keeps for itself',
      },
    ],
  }),
  containerPort: integer('Port the app listens on (TCP), 1 to 65535.', { min: 1, max: 65535 }),
  servicePort: optional(
    integer('Port of the Service, 1 to 65535; absent: the same as containerPort.', { min: 1, max: 65535 }),
  ),
  appProtocol: optional(
    textLike('What the app speaks there, for Gateways and meshes: "kubernetes.io/h2c" for gRPC without TLS.', {
      max: 253,
      expression: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$',
      message: 'must be the name of a protocol, such as "http" or "kubernetes.io/h2c"',
    }),
  ),
});

const strategy = object(
  'How a new version takes over from the old one.',
  {
    type: choice(
      'Rolling replaces pods in small steps; Canary goes on by steps that you choose; BlueGreen switches when all new pods are ready.',
      ['Rolling', 'Canary', 'BlueGreen'],
      { default: 'Rolling' },
    ),
    rolling: object(
      'Step size of type Rolling.',
      {
        maxSurge: countOrPercent('Extra pods during a rollout: a count, or a percentage of replicas rounded up.', {
          default: '25%',
        }),
        maxUnavailable: countOrPercent(
          'Pods that may be missing during a rollout: a count, or a percentage of replicas rounded down.',
          { default: 0 },
        ),
      },
      {
        default: {},
        rules: [
          {
            rule: "!(string(self.maxSurge) in ['0', '0%'] && string(self.maxUnavailable) in ['0', '0%'])",
            message: 'maxSurge and maxUnavailable may not both be 0: one of them must leave room to replace a pod',
          },
        ],
      },
    ),
    canary: optional(
      object('Steps of type Canary.', {
        steps: listOf(
          object('One step.', {
            weight: integer(
              'Share of the requests that the new version gets, 0 to 100 percent: through a Gateway exactly, elsewhere as its share of the pods.',
              { min: 0, max: 100 },
            ),
            pauseSeconds: integer('The step lasts at least so long, 0 to 86400 seconds.', {
              min: 0,
              max: 86_400,
              default: 60,
            }),
            autoPromote: flag('Go on by itself then; false waits for an order.', { default: true }),
            analysis: listOf(
              label('Name of an entry of spec.analysis.'),
              'Entries of spec.analysis that must pass before the next step; empty: all.',
              { max: 10, default: [] },
            ),
          }),
          'Traffic shares in order, at most 20.',
          {
            min: 1,
            max: 20,
            rules: [
              {
                rule: 'self.map(s, s.weight).isSorted()',
                message: 'weights must not fall from one step to the next, such as 10, 50, 100',
              },
            ],
          },
        ),
        match: optional(
          listOf(
            object(
              'A header or a cookie, and its value.',
              {
                header: optional(
                  textLike('Name of a header.', {
                    max: 63,
                    expression: '^[A-Za-z0-9-]+$',
                    message: 'must be letters, digits and "-", such as "X-Preview"',
                  }),
                ),
                cookie: optional(
                  textLike('Name of a cookie.', {
                    max: 63,
                    expression: '^[A-Za-z0-9_-]+$',
                    message: 'must be letters, digits, "_" and "-", such as "preview"',
                  }),
                ),
                value: textLike('Its value.', {
                  max: 63,
                  expression: '^[A-Za-z0-9_-]+$',
                  message: 'must be letters, digits, "_" and "-", such as "yes"',
                }),
              },
              { rules: [{ rule: 'has(self.header) != has(self.cookie)', message: 'must have header or cookie' }] },
            ),
            'Requests with one of these get the new version while a rollout lasts, whatever the weight, at most 4. Needs a Gateway.',
            { min: 1, max: 4 },
          ),
        ),
        stickySessions: optional(
          flag(
            'A client stays with the version that it has met, by a cookie, until a step moves it to the new one; then weights are shares of the clients. Needs a Gateway.',
          ),
        ),
      }),
    ),
    blueGreen: optional(
      object('Switch of type BlueGreen.', {
        autoPromote: flag('Switch as soon as all new pods are ready; false waits for an order.', { default: true }),
        scaleDownDelaySeconds: integer(
          'Old pods serve on beside the new ones for so long after the switch, 0 to 86400 seconds: an abort in that time starts nothing.',
          { min: 0, max: 86_400, default: 0 },
        ),
      }),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: "has(self.canary) == (self.type == 'Canary')",
        message: 'canary must be given with type Canary and only with it',
      },
      {
        rule: "!has(self.blueGreen) || self.type == 'BlueGreen'",
        message: 'blueGreen is accepted only with type BlueGreen',
      },
    ],
  },
);

const drain = object(
  'How a pod of an old version is retired without interrupting its connections.',
  {
    mode: choice(
      'Request lets the app finish its requests on SIGTERM; Connection waits for zero connections; Hook tells the app that it shall send its clients away, and then does the same; Auto is Connection.',
      ['Auto', 'Request', 'Connection', 'Hook'],
      { default: 'Auto' },
    ),
    quietSeconds: integer('No new connection for so long means clients have moved on, 0 to 60 seconds.', {
      min: 0,
      max: 60,
      default: 3,
    }),
    deadlineSeconds: integer('After so long the remaining connections are cut and counted, 1 to 86400 seconds.', {
      min: 1,
      max: 86_400,
      default: 300,
    }),
    maxDraining: integer('Pods that may drain at the same time before a rollout waits, 1 to 1000.', {
      min: 1,
      max: 1000,
      default: 10,
    }),
    hook: optional(
      object(
        'What mode Hook calls when no new client is sent to a pod that drains, until it is answered; it may be called again.',
        {
          path: textLike('Path of the POST request.', {
            max: 256,
            expression: '^/[!-~]*$',
            message: 'must start with "/" and have no spaces',
          }),
          portName: label('Name of the port of spec.ports to call.', 15),
        },
      ),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: 'self.deadlineSeconds >= self.quietSeconds',
        message: 'deadlineSeconds must be at least quietSeconds',
      },
      {
        rule: "has(self.hook) == (self.mode == 'Hook')",
        message: 'hook must be given with mode Hook and only with it',
      },
    ],
  },
);

const analysis = listBy(
  'name',
  object(
    'One measurement that a new version must pass.',
    {
      name: label('Name of the measurement, unique in the list.'),
      query: text(
        'PromQL query with one result. $revision is replaced by the hash of the new revision, which is in the names of its pods: {pod=~"shop-$revision-.*"}.',
        { max: 2048 },
      ),
      min: optional(decimal('Smallest accepted result, a decimal string.')),
      max: optional(decimal('Largest accepted result, a decimal string.')),
      maxOfStable: optional(
        decimal(
          'Largest accepted result as a multiple of what the same query gives for the revision before, such as "1.5".',
        ),
      ),
      samplesQuery: optional(
        text('PromQL query for how many samples are behind the result, such as the number of requests.', { max: 2048 }),
      ),
      minimumSamples: integer('With fewer samples than this the result does not count, 0 to 1000000.', {
        min: 0,
        max: 1_000_000,
        default: 100,
      }),
    },
    {
      rules: [
        {
          rule: 'has(self.min) || has(self.max) || has(self.maxOfStable)',
          message: 'must have min, max or maxOfStable: what result is accepted',
        },
      ],
    },
  ),
  'Measurements that decide whether a rollout in steps goes on, at most 10.',
  { max: 10 },
);

const specFields = {
  version: textLike('Version of the app, shown everywhere; changing it starts a rollout.', {
    max: 63,
    expression: '^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$',
    message: 'must be letters, digits, ".", "_" and "-", starting and ending with a letter or digit, such as "1.4.2"',
  }),
  image: textLike('Container image of the app; changing it starts a rollout.', {
    max: 512,
    expression: '^[A-Za-z0-9][A-Za-z0-9._:/@-]*$',
    message: 'must be an image reference without spaces, such as "registry.example/app:1.4.2"',
  }),
  replicas: integer('Number of pods, 0 to 1000; an autoscaler changes it.', { min: 0, max: 1000, default: 1 }),
  ports: listBy('name', port, 'Ports of the app; the first one is the main one. 1 to 16.', {
    min: 1,
    max: 16,
    rules: [
      {
        rule: 'self.all(p, self.exists_one(q, q.containerPort == p.containerPort))',
        message: 'containerPort must be different for each port',
      },
      {
        rule: 'self.all(p, self.exists_one(q, (has(q.servicePort) ? q.servicePort : q.containerPort) == (has(p.servicePort) ? p.servicePort : p.containerPort)))',
        message: 'servicePort (containerPort where it is absent) must be different for each port',
      },
    ],
  }),
  template: optional(
    object(
      'Pod template merged under the fields above, for when an image is not enough; the app’s container is named app.',
      {
        metadata: optional(
          object('Labels and annotations for the pods.', {
            labels: optional(stringMap('Labels for the pods, at most 32.', 32)),
            annotations: optional(stringMap('Annotations for the pods, at most 64.', 64)),
          }),
        ),
        spec: optional(
          foreign<Partial<NonNullable<Pod['spec']>>>(
            'A pod spec as in a Deployment; containers, volumes and the like are merged by name.',
          ),
        ),
      },
    ),
  ),
  strategy,
  drain,
  analysis: optional(analysis),
  rollback: optional(
    object(
      'What happens when a rollout fails. Absent: as with the defaults for Canary and BlueGreen, and nothing for Rolling.',
      {
        automatic: flag('Go back to the last good version when new pods crash, or do not get ready in time.', {
          default: true,
        }),
        onFailedAnalysis: choice('What a failed measurement does.', ['Rollback', 'Pause'], { default: 'Rollback' }),
      },
    ),
  ),
  minReadySeconds: integer(
    'A new version must last so long before it takes over, 0 to 3600 seconds: its pods get no request before they have run for it, and old pods stay until then.',
    { min: 0, max: 3600, default: 0 },
  ),
  progressDeadlineSeconds: integer(
    'A rollout without progress for so long is reported as stalled, 10 to 86400 seconds.',
    { min: 10, max: 86_400, default: 600 },
  ),
  autoscaling: optional(
    object(
      'Number of pods by load; makes a HorizontalPodAutoscaler.',
      {
        minReplicas: integer('Fewest pods, 1 to 1000.', { min: 1, max: 1000, default: 1 }),
        maxReplicas: integer('Most pods, 1 to 1000.', { min: 1, max: 1000 }),
        targetCPUUtilizationPercentage: integer('Target of CPU use in percent of the requests, 1 to 100.', {
          min: 1,
          max: 100,
          default: 60,
        }),
      },
      { rules: [{ rule: 'self.minReplicas <= self.maxReplicas', message: 'minReplicas must be at most maxReplicas' }] },
    ),
  ),
  disruption: object(
    'Pods that node maintenance may take away at the same time; makes a PodDisruptionBudget.',
    {
      enabled: flag('False makes no PodDisruptionBudget: for one of your own.', { default: true }),
      maxUnavailable: countOrPercent('Pods that may be away: a count, or a percentage of replicas rounded up.', {
        default: 1,
      }),
    },
    { default: {} },
  ),
  expose: optional(expose()),
  paused: flag('Hold the rollout where it is; pods that die are still replaced.', { default: false }),
  revisionHistoryLimit: integer('Old revisions kept to go back to, 0 to 100.', { min: 0, max: 100, default: 5 }),
};

const noSessions =
  '!has(self.strategy.canary) || !has(self.strategy.canary.stickySessions) || !self.strategy.canary.stickySessions';
const byGateway = 'has(self.expose) && has(self.expose.gatewayName)';

const spec = object('What should run and how it is replaced.', specFields, {
  rules: [
    {
      rule: '!has(self.drain.hook) || self.ports.exists(p, p.name == self.drain.hook.portName)',
      message: 'drain.hook.portName must be the name of one of the ports',
    },
    {
      rule: `!has(self.strategy.canary) || !has(self.strategy.canary.match) || (${byGateway})`,
      message: 'strategy.canary.match needs expose.gatewayName: a Service does not look into requests',
    },
    {
      rule: `${noSessions} || (${byGateway})`,
      message: 'strategy.canary.stickySessions needs expose.gatewayName: a Service sets no cookies',
    },
    {
      rule: `${noSessions} || size(self.strategy.canary.steps) <= 12`,
      message:
        'strategy.canary.stickySessions is accepted with at most 12 steps: each one is a rule of the HTTPRoute, which has 16',
    },
    {
      rule: `!has(self.strategy.canary) || self.strategy.canary.steps[0].weight > 0 || (${byGateway})`,
      message: 'a canary step of weight 0 needs expose.gatewayName: pods behind a Service get requests',
    },
    {
      rule: 'self.progressDeadlineSeconds > self.minReadySeconds',
      message: 'progressDeadlineSeconds must be greater than minReadySeconds',
    },
  ],
});

const count = (description: string) => integer(description, { min: 0, max: Number.MAX_SAFE_INTEGER });

const outcomes = object('How the connections of retired pods ended; of one pod: once it has ended.', {
  drained: count('Ended by themselves while the pod drained.'),
  closedByApp: count('Closed by the app after SIGTERM, within its grace.'),
  severedByDeadline: count('Cut because the deadline passed.'),
  severedByNode: count('Cut because the node went away.'),
  unknown: count('Not observed.'),
  podsWithoutReport: count('Pods that ended and left no report, so their connections are not in the counts.'),
});

const status = object('What the operator last observed.', {
  ...commonStatus(),
  updatedReplicas: optional(integer('Pods of the current revision.', { min: 0, max: 10_000 })),
  availableReplicas: optional(
    integer('Pods that have been ready for minReadySeconds without a crash.', { min: 0, max: 10_000 }),
  ),
  currentRevision: optional(text('Hash of the revision that spec describes.', { max: 63 })),
  stableRevision: optional(
    text('Hash of the revision whose rollout was completed last: an aborted one goes back to it.', { max: 63 }),
  ),
  handledRequest: optional(
    text('The annotation sluice.dev/rollout as it was when it was carried out last.', { max: 253 }),
  ),
  exposed: optional(exposed()),
  drainingPods: optional(integer('Pods that are draining now.', { min: 0, max: 10_000 })),
  openConnections: optional(count('Connections still open on draining pods.')),
  revisions: optional(
    listBy(
      'hash',
      object('One revision of the app.', {
        hash: text('Hash of the pod template.', { max: 63 }),
        version: text('Version of the revision.', { max: 63 }),
        image: text('Image of the revision.', { max: 512 }),
        weight: integer('Share of the traffic in percent.', { min: 0, max: 100 }),
        replicas: integer('Pods that are not being deleted.', { min: 0, max: 10_000 }),
        readyReplicas: integer('Pods that are ready.', { min: 0, max: 10_000 }),
        draining: optional(
          listBy(
            'pod',
            object('A pod that is draining.', {
              pod: text('Name of the pod.', { max: 253 }),
              openConnections: optional(count('Connections still open; absent while not yet observed.')),
              idleConnections: optional(count('Open connections on which no byte moved for the quiet period.')),
              oldestSeconds: optional(count('Age of the oldest open connection in seconds.')),
              deadlineTime: optional(time('When the remaining connections are cut.')),
              connections: optional(outcomes),
            }),
            'Pods that are draining, at most 100 are listed.',
            { max: 100 },
          ),
        ),
        connections: optional(outcomes),
      }),
      'Revisions that have pods, the current one first.',
      { max: 100 },
    ),
  ),
  lastRollout: optional(
    object('Report of the latest rollout.', {
      from: optional(text('Version that served most when it began; absent when none did.', { max: 63 })),
      to: text('Version after.', { max: 63 }),
      startTime: time('When it started.'),
      completionTime: optional(time('When the last old pod was gone; absent while it runs.')),
      durationSeconds: optional(count('Time from start to completion in seconds.')),
      steps: optional(count('Steps of its strategy; absent for one without steps.')),
      stepsDone: optional(count('Steps that are done.')),
      stepTime: optional(time('When all pods of the present step were there; absent until then.')),
      aborted: optional(
        object('Why it was given up: the revision before serves again until spec changes or somebody says retry.', {
          time: time('When.'),
          reason: text('Why, in one word.', { max: 63 }),
          message: text('Why, in a sentence.', { max: 1024 }),
        }),
      ),
      connections: outcomes,
    }),
  ),
});

type DefaultedSpec = Static<typeof spec>;
/** `minReadySeconds` and `disruption.enabled` are optional so that a spec written without them compiles. The API server defaults both. */
export type AppDeploymentSpec = Omit<DefaultedSpec, 'minReadySeconds' | 'disruption'> & {
  minReadySeconds?: number;
  disruption: Omit<DefaultedSpec['disruption'], 'enabled'> & { enabled?: boolean };
};
export type AppDeploymentStatus = Static<typeof status>;
export type ConnectionOutcomes = Static<typeof outcomes>;

export type AppDeployment = KubeObject & { spec: AppDeploymentSpec; status?: AppDeploymentStatus };
export const AppDeployment: Resource<AppDeployment> = {
  group: GROUP,
  version: VERSION,
  kind: 'AppDeployment',
  plural: 'appdeployments',
  namespaced: true,
};

export const appDeploymentKind: KindDefinition<AppDeployment> = {
  resource: AppDeployment,
  singular: 'appdeployment',
  shortName: 'appd',
  description: 'An app whose new versions roll out without interrupting connections to the old version.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: nameRules,
  conditions: {
    ...commonConditions,
    Progressing:
      'A rollout is complete or moves on. False when it has stalled, its pods are rejected or spec is not accepted; Unknown while it is paused.',
    ...exposedCondition,
  },
  columns: [
    { name: 'Version', type: 'string', jsonPath: '.spec.version', description: 'Version asked for.' },
    conditionColumn('Ready', 'Ready', 'status'),
    {
      name: 'Updated',
      type: 'integer',
      jsonPath: '.status.updatedReplicas',
      description: 'Pods of the current revision.',
    },
    { name: 'Draining', type: 'integer', jsonPath: '.status.drainingPods', description: 'Pods that are draining.' },
    {
      name: 'Open-Connections',
      type: 'integer',
      jsonPath: '.status.openConnections',
      description: 'Connections still open on draining pods.',
    },
    ageColumn,
    { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas', description: 'Pods asked for.', wide: true },
    { name: 'Image', type: 'string', jsonPath: '.spec.image', description: 'Image asked for.', wide: true },
    conditionColumn('Reason', 'Ready', 'reason', true),
  ],
};
