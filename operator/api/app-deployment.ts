import type { KubeObject, Pod, Resource } from '@sluice/runtime';
import { activityQuery, activityStatus, idleCondition } from './activity.ts';
import { gateStatuses, gates, stepGates } from './app-deployment-gates.ts';
import { appImage, appReleaseStatus, appUpgradeFields, appUpgradeRule, appVersion } from './app-deployment-release.ts';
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
import { serviceSettings } from './pod-settings.ts';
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
  patternRule,
  type Static,
  stringMap,
  text,
  textLike,
  time,
} from './schema.ts';
import { schemaNode } from './schema-node.ts';
import { commonStatus, decimal, expose, exposed, label } from './shared-fields.ts';

/** The maximum length of `spec.configMaps`. */
export const MAX_CONFIG_MAPS = 10;

const port = object('A TCP port of the application.', {
  name: textLike('Name of the port. Must be unique in the list.', {
    max: 15,
    expression: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$',
    message: 'must be at most 15 lower-case letters, digits and "-", such as "http"',
    rules: [
      patternRule('[a-z]', 'must contain a letter'),
      {
        rule: "!self.startsWith('sluice-')",
        message: 'may not start with "sluice-": this prefix is reserved for the operator',
      },
    ],
  }),
  containerPort: integer('TCP port that the application container listens on, 1 to 65535.', { min: 1, max: 65535 }),
  servicePort: optional(
    integer('Port that the Service exposes, 1 to 65535. Defaults to containerPort.', { min: 1, max: 65535 }),
  ),
  appProtocol: optional(
    textLike(
      'Application protocol of the port, used by Gateways and service meshes. Use "kubernetes.io/h2c" for gRPC without TLS.',
      {
        max: 253,
        expression: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$',
        message: 'must be the name of a protocol, such as "http" or "kubernetes.io/h2c"',
      },
    ),
  ),
  drainMode: optional(
    choice(
      'Overrides drain.mode for this port. Connection and Request are as in drain.mode. Immediate reports the connections but never delays SIGTERM. Ignore is for scrapers and peers, whose connections are neither waited for nor reported as severed.',
      ['Connection', 'Request', 'Immediate', 'Ignore'],
    ),
  ),
});

const strategy = object(
  'Rollout strategy used to replace old pods with pods of a new revision.',
  {
    type: choice(
      'Type of rollout. Rolling replaces pods incrementally. Canary shifts traffic to the new revision in the steps listed in canary.steps. BlueGreen switches traffic to the new revision once all of its pods are ready.',
      ['Rolling', 'Canary', 'BlueGreen'],
      { default: 'Rolling' },
    ),
    rolling: object(
      'Rolling update parameters for the Rolling strategy.',
      {
        maxSurge: countOrPercent(
          'Maximum number of pods above spec.replicas during a rollout, as a count or as a percentage of spec.replicas (rounded up).',
          {
            default: '25%',
          },
        ),
        maxUnavailable: countOrPercent(
          'Maximum number of unavailable pods during a rollout, as a count or as a percentage of spec.replicas (rounded down).',
          { default: 0 },
        ),
      },
      {
        default: {},
        rules: [
          {
            rule: "!(string(self.maxSurge) in ['0', '0%'] && string(self.maxUnavailable) in ['0', '0%'])",
            message: 'maxSurge and maxUnavailable may not both be 0: the rollout could not replace any pod',
          },
        ],
      },
    ),
    canary: optional(
      object('Parameters of the Canary strategy. Required when type is Canary, and not allowed otherwise.', {
        steps: listOf(
          object('A step of a canary rollout.', {
            weight: integer(
              'Percentage of traffic sent to the new revision during this step, 0 to 100. With spec.expose.gatewayName, this is the exact share of requests through the Gateway. Otherwise it is approximated by the share of pods.',
              { min: 0, max: 100 },
            ),
            pauseSeconds: integer('Minimum duration of the step, 0 to 86400 seconds.', {
              min: 0,
              max: 86_400,
              default: 60,
            }),
            autoPromote: flag(
              'Whether the rollout continues automatically once pauseSeconds has elapsed and the analysis has passed. If false, it waits for manual promotion ("kubectl sluice rollout promote").',
              { default: true },
            ),
            analysis: listOf(
              label('Name of an analysis metric in spec.analysis.'),
              'Names of the metrics in spec.analysis that must pass before the rollout continues to the next step. If empty, all metrics must pass.',
              { max: 10, default: [] },
            ),
            gates: optional(stepGates),
          }),
          'Steps of the canary rollout, in order. At most 20.',
          {
            min: 1,
            max: 20,
            rules: [
              {
                rule: 'self.map(s, s.weight).isSorted()',
                message: 'weights must not decrease from one step to the next (valid example: 10, 50, 100)',
              },
            ],
          },
        ),
        match: optional(
          listOf(
            object(
              'Matches requests by the value of a header or a cookie. Set exactly one of header and cookie.',
              {
                header: optional(
                  textLike('Name of the request header to match.', {
                    max: 63,
                    expression: '^[A-Za-z0-9-]+$',
                    message: 'must be letters, digits and "-", such as "X-Preview"',
                  }),
                ),
                cookie: optional(
                  textLike('Name of the cookie to match.', {
                    max: 63,
                    expression: '^[A-Za-z0-9_-]+$',
                    message: 'must be letters, digits, "_" and "-", such as "preview"',
                  }),
                ),
                value: textLike('Value that the header or cookie must have.', {
                  max: 63,
                  expression: '^[A-Za-z0-9_-]+$',
                  message: 'must be letters, digits, "_" and "-", such as "yes"',
                }),
              },
              {
                rules: [
                  {
                    rule: 'has(self.header) != has(self.cookie)',
                    message: 'must have exactly one of header and cookie',
                  },
                ],
              },
            ),
            'Routes requests that match any of these headers or cookies to the new revision during a rollout, regardless of the step weight. At most 4. Requires spec.expose.gatewayName.',
            { min: 1, max: 4 },
          ),
        ),
        stickySessions: optional(
          flag(
            'Enables cookie-based session affinity during a rollout: a client stays on the revision that first served it until a later step moves it to the new revision. Step weights are then percentages of clients instead of requests. Requires spec.expose.gatewayName.',
          ),
        ),
      }),
    ),
    blueGreen: optional(
      object('Parameters of the BlueGreen strategy. Allowed only when type is BlueGreen.', {
        autoPromote: flag(
          'Whether traffic switches to the new revision as soon as all of its pods are ready. If false, the rollout waits for manual promotion ("kubectl sluice rollout promote").',
          { default: true },
        ),
        scaleDownDelaySeconds: integer(
          'How long old pods keep running after new connections have switched to the new pods, 0 to 86400 seconds. Aborting the rollout during this period does not need to start any pods.',
          { min: 0, max: 86_400, default: 0 },
        ),
        previewService: optional(
          textLike('Name of an additional Service that selects the newest revision, also before it is promoted.', {
            max: 63,
            expression: '^[a-z]([-a-z0-9]*[a-z0-9])?$',
            message: 'must be lower-case letters, digits and "-", starting with a letter, such as "shop-preview"',
          }),
        ),
      }),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: "has(self.canary) == (self.type == 'Canary')",
        message: 'canary is required when type is Canary and is not allowed otherwise',
      },
      {
        rule: "!has(self.blueGreen) || self.type == 'BlueGreen'",
        message: 'blueGreen is allowed only when type is BlueGreen',
      },
    ],
  },
);

const drain = object(
  'Connection draining: how a terminating pod is kept running until its open connections finish.',
  {
    mode: choice(
      'What a terminating pod waits for before the application receives SIGTERM. Connection waits until all connections have closed. Request does not wait for open connections, and relies on the application to finish its requests after SIGTERM. Hook calls drain.hook so that the application can ask its clients to disconnect, then waits like Connection. Auto decides for each port: Request for gRPC and data stores, no draining for scrapers and peers, and otherwise Connection.',
      ['Auto', 'Request', 'Connection', 'Hook'],
      { default: 'Auto' },
    ),
    preStop: optional(
      choice(
        "When the containers' own preStop hooks run. Before starts them with the drain, and After when it has ended. Auto, which applies if this field is unset, is Before for a hook that fails over in drain mode Auto, and otherwise After.",
        ['Auto', 'Before', 'After'],
      ),
    ),
    quietSeconds: integer(
      'How long a terminating pod must receive no new connections before it is considered out of load balancing, 0 to 60 seconds.',
      {
        min: 0,
        max: 60,
        default: 3,
      },
    ),
    deadlineSeconds: integer(
      'Maximum duration of a drain, measured from the deletion of the pod, 1 to 86400 seconds. At the deadline the application receives SIGTERM, and connections that are still open are reported as severedByDeadline, unless the application closes them before it exits.',
      {
        min: 1,
        max: 86_400,
        default: 300,
      },
    ),
    abortDeadlineSeconds: optional(
      integer(
        'Maximum duration of a drain for the pods of an aborted revision, 1 to 86400 seconds. It applies if it is shorter than deadlineSeconds. If unset, 30.',
        { min: 1, max: 86_400 },
      ),
    ),
    maxDraining: integer(
      'Maximum number of pods that drain at the same time, 1 to 1000. A rollout waits while this many pods are draining.',
      {
        min: 1,
        max: 1000,
        default: 10,
      },
    ),
    hook: optional(
      object(
        'HTTP endpoint of the application that is called with POST once a draining pod no longer receives new connections. The call is retried until it gets a response and may be repeated, so the endpoint must be idempotent. Required when mode is Hook, and not allowed otherwise.',
        {
          path: textLike('URL path of the POST request to the drain hook.', {
            max: 256,
            expression: '^/[!-~]*$',
            message: 'must start with "/" and have no spaces',
          }),
          portName: label('Name of the port in spec.ports that serves the drain hook.', 15),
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
        message: 'hook is required when mode is Hook and is not allowed otherwise',
      },
    ],
  },
);

const analysis = listBy(
  'name',
  object(
    'An analysis metric: a Prometheus query and the thresholds that a new revision must meet.',
    {
      name: label('Name of the analysis metric. Must be unique in the list.'),
      query: text(
        'PromQL query that returns a single value. $revision is replaced with the hash of the new revision, which is part of its pod names, for example {pod=~"shop-$revision-.*"}.',
        { max: 2048 },
      ),
      min: optional(decimal('Lowest query result that passes the analysis, as a decimal string.')),
      max: optional(decimal('Highest query result that passes the analysis, as a decimal string.')),
      maxOfStable: optional(
        decimal(
          'Highest query result that passes the analysis, as a multiple of the result of the same query for the stable revision, for example "1.5".',
        ),
      ),
      samplesQuery: optional(
        text(
          'PromQL query that returns the number of samples behind the result of query, for example the number of requests. It is compared with minimumSamples.',
          { max: 2048 },
        ),
      ),
      minimumSamples: integer(
        'Minimum value that samplesQuery must return, 0 to 1000000. With fewer samples the analysis is inconclusive and the step keeps waiting. Ignored without samplesQuery.',
        {
          min: 0,
          max: 1_000_000,
          default: 100,
        },
      ),
      failureLimit: optional(
        integer(
          'Number of results out of bounds that each step tolerates before the metric fails, 0 to 1000. The metric is evaluated 12 times a minute, and the step waits while it is out of bounds. Defaults to 0.',
          { min: 0, max: 1000 },
        ),
      ),
      timeoutSeconds: optional(
        integer(
          'How long the metric may stay inconclusive, for example without data, before it fails, 1 to 86400 seconds. By default, the step waits indefinitely.',
          { min: 1, max: 86_400 },
        ),
      ),
    },
    {
      rules: [
        {
          rule: 'has(self.min) || has(self.max) || has(self.maxOfStable)',
          message: 'must have min, max or maxOfStable: an analysis metric needs at least one threshold',
        },
      ],
    },
  ),
  'Prometheus metrics that decide whether a rollout continues or is rolled back. They are evaluated during Canary steps, and for BlueGreen before the old pods are deleted. The operator does not accept them with the Rolling strategy. At most 10.',
  { max: 10 },
);

const specFields = {
  version: appVersion('Application version, shown in status, events and pod labels. Changing it starts a rollout.'),
  image: appImage('Container image of the application. Changing it starts a rollout.'),
  ...appUpgradeFields,
  replicas: integer('Desired number of pods, 0 to 1000. When autoscaling is set, the autoscaler manages this field.', {
    min: 0,
    max: 1000,
    default: 1,
  }),
  ports: listBy(
    'name',
    port,
    'Ports that the Service publishes and whose connections are drained, at most 16. The first port is used by expose and by the default readiness probe. Declare private ports in the template instead. Set an empty list for a worker, which gets no Service.',
    {
      max: 16,
      rules: [
        {
          rule: 'self.all(p, self.exists_one(q, q.containerPort == p.containerPort))',
          message: 'containerPort must be different for each port',
        },
        {
          rule: 'self.all(p, self.exists_one(q, (has(q.servicePort) ? q.servicePort : q.containerPort) == (has(p.servicePort) ? p.servicePort : p.containerPort)))',
          message: 'servicePort (which defaults to containerPort) must be different for each port',
        },
      ],
    },
  ),
  template: optional(
    object(
      'Additional pod settings. The application container is named "app"; spec.image and spec.ports take precedence.',
      {
        metadata: optional(
          object('Labels and annotations to add to the pods.', {
            labels: optional(stringMap('Labels to add to the pods. At most 32.', 32)),
            annotations: optional(stringMap('Annotations to add to the pods. At most 64.', 64)),
          }),
        ),
        podDefaults: optional(
          choice(
            'Defaults for the fields that the pod spec omits. Restricted, which applies if this field is unset, meets the restricted Pod Security Standard with user 65532, mounts no service account token and adds a TCP readiness probe. Kubernetes adds none of these, so the pods behave like those of a Deployment.',
            ['Restricted', 'Kubernetes'],
          ),
        ),
        spec: optional(
          foreign<Partial<NonNullable<Pod['spec']>>>(
            'Pod spec, as in a Deployment. Containers, volumes and similar lists are merged by name with those that the operator generates.',
          ),
        ),
      },
    ),
  ),
  strategy,
  drain,
  analysis: optional(analysis),
  gates: optional(gates),
  configMaps: optional(
    listBy(
      'name',
      object('A ConfigMap that the template refers to.', {
        name: textLike('Name of the ConfigMap.', {
          max: 253,
          expression: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
          message: 'must be the name of a ConfigMap, such as "shop-config"',
        }),
      }),
      `ConfigMaps whose content is part of the revision. Changing one starts a rollout, and a rollback restores its earlier content. At most ${MAX_CONFIG_MAPS}.`,
      { max: MAX_CONFIG_MAPS },
    ),
  ),
  activityQuery: optional(activityQuery()),
  rollback: optional(
    object(
      'Rollback policy for failed rollouts. If unset, Canary and BlueGreen use the defaults of these fields, and Rolling does so only with upgrade Fleet.',
      {
        automatic: flag(
          'Whether to roll back to the stable revision when new pods crash repeatedly or do not become ready within progressDeadlineSeconds.',
          {
            default: true,
          },
        ),
        restartThreshold: optional(
          integer(
            'Number of restarts after which a container in CrashLoopBackOff fails the rollout, 0 to 100. If unset, 3 for init containers and 0 for other containers.',
            { min: 0, max: 100 },
          ),
        ),
        onFailedAnalysis: choice(
          'Action to take when an analysis metric fails. Rollback aborts the rollout and returns to the stable revision. Pause holds the rollout at its current step.',
          ['Rollback', 'Pause'],
          { default: 'Rollback' },
        ),
      },
    ),
  ),
  rollbackWindow: optional(
    object('Lets a return to a recent revision skip the Canary and BlueGreen steps.', {
      revisions: integer(
        'Number of completed revisions before the stable one that are rolled out without steps, 1 to 9.',
        { min: 1, max: 9 },
      ),
    }),
  ),
  minReadySeconds: integer(
    'How long a pod of a new revision must run before it receives traffic and replaces an old pod, 0 to 3600 seconds.',
    { min: 0, max: 3600, default: 0 },
  ),
  progressDeadlineSeconds: integer(
    'How long a rollout may make no progress before it is reported as ProgressDeadlineExceeded, 10 to 86400 seconds. Time spent paused or waiting at a step does not count.',
    { min: 10, max: 86_400, default: 600 },
  ),
  autoscaling: optional(
    object(
      'Scales the number of pods by CPU utilization, and optionally by memory utilization. The operator creates a HorizontalPodAutoscaler.',
      {
        minReplicas: integer('Minimum number of pods that the autoscaler keeps, 1 to 1000.', {
          min: 1,
          max: 1000,
          default: 1,
        }),
        maxReplicas: integer('Maximum number of pods that the autoscaler scales up to, 1 to 1000.', {
          min: 1,
          max: 1000,
        }),
        targetCPUUtilizationPercentage: integer(
          'Target average CPU utilization of the pods, as a percentage of their CPU requests, 1 to 100.',
          {
            min: 1,
            max: 100,
            default: 60,
          },
        ),
        targetMemoryUtilizationPercentage: optional(
          integer(
            'Target average memory utilization of the pods, as a percentage of their memory requests, 1 to 100. The target that needs more pods decides.',
            { min: 1, max: 100 },
          ),
        ),
      },
      { rules: [{ rule: 'self.minReplicas <= self.maxReplicas', message: 'minReplicas must be at most maxReplicas' }] },
    ),
  ),
  disruption: object(
    'PodDisruptionBudget that limits voluntary evictions of the pods, for example during a node drain.',
    {
      enabled: flag('Whether the operator creates a PodDisruptionBudget. Set to false to manage your own.', {
        default: true,
      }),
      maxUnavailable: countOrPercent(
        'Maximum number of pods that may be unavailable after an eviction, as a count or as a percentage of spec.replicas (rounded up).',
        {
          default: 1,
        },
      ),
    },
    { default: {} },
  ),
  service: optional(serviceSettings()),
  expose: optional(expose()),
  paused: flag('Pauses the rollout at its current state. Failed pods are still replaced.', { default: false }),
  revisionHistoryLimit: integer('Number of old revisions (ReplicaSets) to retain for rollback, 0 to 100.', {
    min: 0,
    max: 100,
    default: 5,
  }),
};

const noSessions =
  '!has(self.strategy.canary) || !has(self.strategy.canary.stickySessions) || !self.strategy.canary.stickySessions';
const byGateway = 'has(self.expose) && has(self.expose.gatewayName)';

const spec = object('Desired state of the application: what to run and how to roll out new versions.', specFields, {
  rules: [
    {
      rule: '!has(self.drain.hook) || self.ports.exists(p, p.name == self.drain.hook.portName)',
      message: 'drain.hook.portName must be the name of one of the ports',
    },
    {
      rule: `!has(self.strategy.canary) || !has(self.strategy.canary.match) || (${byGateway})`,
      message: 'strategy.canary.match requires expose.gatewayName: a Service cannot route by header or cookie',
    },
    {
      rule: `${noSessions} || (${byGateway})`,
      message: 'strategy.canary.stickySessions requires expose.gatewayName: a Service cannot set cookies',
    },
    {
      rule: `${noSessions} || size(self.strategy.canary.steps) <= 12`,
      message:
        'strategy.canary.stickySessions allows at most 12 steps: each step uses one of the 16 rules that an HTTPRoute can have',
    },
    {
      rule: `!has(self.strategy.canary) || self.strategy.canary.steps[0].weight > 0 || (${byGateway})`,
      message: 'a canary step of weight 0 requires expose.gatewayName: a Service sends traffic to every ready pod',
    },
    {
      rule: 'self.progressDeadlineSeconds > self.minReadySeconds',
      message: 'progressDeadlineSeconds must be greater than minReadySeconds',
    },
    appUpgradeRule,
  ],
});

const count = (description: string) => integer(description, { min: 0, max: Number.MAX_SAFE_INTEGER });

const outcomes = object(
  'Connections of terminated pods, counted by how they ended. For a single pod, this is set once the pod has terminated.',
  {
    drained: count('Number of connections that closed normally while the pod was draining.'),
    closedByApp: count(
      'Number of connections that the application closed after SIGTERM, within its termination grace period.',
    ),
    severedByDeadline: count('Number of connections that were still open when the drain deadline expired.'),
    severedByNode: count(
      'Number of connections that were cut because the pod was lost or killed during its drain, for example by a node failure, an eviction or a forced deletion.',
    ),
    severedByApp: optional(
      count('Number of connections that were still open when SIGTERM ended an application that does not handle it.'),
    ),
    unknown: count('Number of connections whose outcome could not be observed.'),
    notDrained: optional(
      count(
        'Number of connections to ports that are not drained, such as those of scrapers, that were open when the drain ended.',
      ),
    ),
    // The default completes a status that was stored without this field. Kubernetes 1.30 would reject every update of it.
    podsWithoutReport: {
      ...count(
        'Number of pods that terminated without a drain report. The outcomes of their connections are not known.',
      ),
      default: 0,
    },
  },
);

const status = object('Most recently observed state of the AppDeployment.', {
  ...commonStatus(),
  activity: optional(activityStatus('a result of spec.activityQuery other than 0')),
  version: optional(
    text(
      'Version that serves all traffic. During a rollout, it is set only once the new pods are available and have replaced all others.',
      { max: 63 },
    ),
  ),
  ...appReleaseStatus,
  servingReplicas: optional(
    integer(
      'Number of pods that receive traffic when they are ready, without the extra pods of a rollout. The scale subresource reports it.',
      { min: 0, max: 10_000 },
    ),
  ),
  updatedReplicas: optional(integer('Number of pods that run the current revision.', { min: 0, max: 10_000 })),
  availableReplicas: optional(
    integer('Number of pods that have been ready for at least minReadySeconds without crashing.', {
      min: 0,
      max: 10_000,
    }),
  ),
  currentRevision: optional(text('Hash of the revision that the current spec describes.', { max: 63 })),
  stableRevision: optional(
    text(
      'Hash of the last revision that was rolled out completely, or that received all traffic before a newer one was released. An aborted rollout returns to this revision.',
      {
        max: 63,
      },
    ),
  ),
  completedRevisions: optional(
    listOf(
      text('Hash of a revision.', { max: 63 }),
      'Revisions whose rollout completed and that have not been aborted since, newest first. "kubectl sluice rollout undo" selects from this list. At most 10.',
      { max: 10 },
    ),
  ),
  ports: optional(
    listBy(
      'name',
      object('A port, and how new pods drain it.', {
        name: text('Name of the port.', { max: 63 }),
        drainMode: text('Connection, Request, Immediate or Ignore.', { max: 63 }),
      }),
      'The drain mode of each port in spec.ports.',
      { max: 100 },
    ),
  ),
  handledRequest: optional(
    text(
      'Last value of the sluice.dev/rollout annotation that the operator handled. Each value is handled only once.',
      { max: 253 },
    ),
  ),
  configMaps: optional(
    listBy(
      'name',
      object('A ConfigMap as the operator last read it.', {
        name: text('Name of the ConfigMap.', { max: 253 }),
        resourceVersion: text('Version of the ConfigMap that this status reflects.', { max: 253 }),
      }),
      'The ConfigMaps in spec.configMaps that exist.',
      { max: 10 },
    ),
  ),
  lastReload: optional(
    object('The last change of a Secret or ConfigMap that Reloader reported.', {
      digest: text("Digest of Reloader's record of the change.", { max: 63 }),
      time: time('Pods that were created before this time are replaced.'),
    }),
  ),
  exposed: optional(exposed()),
  drainingPods: optional(integer('Number of pods that are currently draining connections.', { min: 0, max: 10_000 })),
  openConnections: optional(count('Number of connections that are still open on draining pods.')),
  revisions: optional(
    listBy(
      'hash',
      object('Status of one revision of the application.', {
        hash: text('Hash of the pod template that identifies the revision.', { max: 63 }),
        version: text('Application version of the revision.', { max: 63 }),
        image: text('Container image of the revision.', { max: 512 }),
        weight: integer(
          'Percentage of traffic that the revision receives: through the Gateway if there is one, and otherwise through the Service.',
          { min: 0, max: 100 },
        ),
        serviceWeight: optional(
          integer(
            "Percentage of new connections to the application's Service that the revision receives. Set only if it differs from weight, as it does while a Gateway splits requests.",
            { min: 0, max: 100 },
          ),
        ),
        replicas: integer('Number of non-terminating pods of the revision.', { min: 0, max: 10_000 }),
        readyReplicas: integer('Number of ready pods of the revision.', { min: 0, max: 10_000 }),
        draining: optional(
          listBy(
            'pod',
            object('Drain progress of one terminating pod.', {
              pod: text('Name of the pod.', { max: 253 }),
              openConnections: optional(
                count(
                  'Number of connections that are still open on the pod. Unset until the operator has observed it.',
                ),
              ),
              idleConnections: optional(
                count('Number of open connections that have transferred no data for spec.drain.quietSeconds.'),
              ),
              oldestSeconds: optional(count('Age of the oldest open connection, in seconds.')),
              clients: optional(
                listOf(
                  object('A peer whose connections the drain waits for.', {
                    address: text('IP address of the peer.', { max: 45 }),
                    port: integer('Port of the draining pod that the peer is connected to.', { min: 1, max: 65535 }),
                    connections: count('Number of open connections of the peer to that port.'),
                  }),
                  'The peers with the most connections that hold the drain. At most 3.',
                  { max: 3 },
                ),
              ),
              deadlineTime: optional(
                time('Time at which the drain deadline expires and the remaining connections are cut.'),
              ),
              shutdownTime: optional(
                time('Time at which the drain ended. From then on, the pod waits for its application to exit.'),
              ),
              connections: optional(outcomes),
            }),
            'Pods of the revision that are draining connections. At most 100 are listed.',
            { max: 100 },
          ),
        ),
        connections: optional(outcomes),
      }),
      'Revisions that have pods, starting with the current revision.',
      { max: 100 },
    ),
  ),
  lastRollout: optional(
    object('Progress and result of the most recent rollout.', {
      from: optional(
        text('Version that had the most ready pods when the rollout started. Unset if no pod was ready.', { max: 63 }),
      ),
      to: text('Target version of the rollout.', { max: 63 }),
      startTime: time('Time at which the rollout started.'),
      completionTime: optional(
        time('Time at which the last old pod was removed. Unset while the rollout is in progress.'),
      ),
      durationSeconds: optional(count('Duration of the rollout from start to completion, in seconds.')),
      withoutPods: optional(
        flag(
          'True if the application had no replicas during the rollout. The revision does not become stable, and its rollout starts again when the application is scaled up.',
        ),
      ),
      steps: optional(count('Total number of steps in the rollout. Unset if the strategy has no steps.')),
      stepsDone: optional(count('Number of completed rollout steps.')),
      stepHashes: optional(
        listOf(
          text('Hash of the weight and the gates of a step.', { max: 63 }),
          'Identifies the steps that stepsDone refers to, so that editing the steps during a rollout skips none of them.',
          { max: 22 },
        ),
      ),
      stepTime: optional(
        time(
          'Time at which the current step reached its target number of pods; pauseSeconds counts from this time. Unset until then.',
        ),
      ),
      gates: optional(gateStatuses),
      analysis: optional(
        listBy(
          'name',
          object('What counts toward the failureLimit and timeoutSeconds of an analysis metric.', {
            name: text('Name of the analysis metric.', { max: 63 }),
            failures: optional(count('Number of results that were out of bounds during the current step.')),
            lastFailureTime: optional(time('Time of the last result that was counted in failures.')),
            inconclusiveTime: optional(time('Time since which the metric has been inconclusive.')),
          }),
          'Analysis metrics of the current step that are approaching their failureLimit or timeoutSeconds.',
          { max: 10 },
        ),
      ),
      deadlineStartTime: optional(
        time(
          'Time since which the rollout has been waiting for new pods. progressDeadlineSeconds counts from this time or from the last progress, whichever is later. Unset while the rollout waits for anything else, such as a promotion.',
        ),
      ),
      aborted: optional(
        object(
          'Set if the rollout was aborted. The stable revision serves until the spec describes other code or the rollout is retried ("kubectl sluice rollout retry").',
          {
            time: time('Time at which the rollout was aborted.'),
            reason: text('Machine-readable reason for the abort, in CamelCase.', { max: 63 }),
            message: text('Human-readable explanation of the abort.', { max: 1024 }),
          },
        ),
      ),
      connections: outcomes,
    }),
  ),
});

export type AppDeploymentSpec = Static<typeof spec>;
export type AppDeploymentStatus = Static<typeof status>;
export type Rollout = NonNullable<AppDeploymentStatus['lastRollout']>;
export type RevisionStatus = NonNullable<AppDeploymentStatus['revisions']>[number];
export type DrainEntry = NonNullable<RevisionStatus['draining']>[number];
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
  description:
    'AppDeployment runs a replicated application and rolls out new versions without interrupting connections to the old version.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: nameRules,
  conditions: {
    ...commonConditions,
    ...idleCondition,
    Progressing:
      'The rollout is making progress or is complete. False when it has stalled or was aborted, when its pods are rejected, or when the spec is not accepted. Unknown while it is paused.',
    Reconciling: 'The rollout has not finished, or pods are missing. Present only while True, as kstatus expects.',
    Stalled: 'The rollout has failed and needs user action. Present only while True, as kstatus expects.',
    UpToDate: 'The version in the spec is in effect. Present only when spec.upgrade is set.',
    DrainLimited: 'A service mesh proxy in the pods exits before the drain deadline. Present only while True.',
    ...exposedCondition,
  },
  columns: [
    {
      name: 'Version',
      type: 'string',
      jsonPath: '.status.revisions[?(@.readyReplicas>0)].version',
      description: 'Version that has ready pods. During a rollout, the new one as soon as it has any.',
    },
    conditionColumn('Ready', 'Ready', 'status'),
    {
      name: 'Updated',
      type: 'integer',
      jsonPath: '.status.updatedReplicas',
      description: 'Number of pods that run the current revision.',
    },
    {
      name: 'Draining',
      type: 'integer',
      jsonPath: '.status.drainingPods',
      description: 'Number of pods that are draining connections.',
    },
    {
      name: 'Open-Connections',
      type: 'integer',
      jsonPath: '.status.openConnections',
      description: 'Number of connections that are still open on draining pods.',
    },
    ageColumn,
    {
      name: 'Replicas',
      type: 'integer',
      jsonPath: '.spec.replicas',
      description: 'Desired number of pods.',
      wide: true,
    },
    { name: 'Image', type: 'string', jsonPath: '.spec.image', description: 'Desired container image.', wide: true },
    conditionColumn('Reason', 'Ready', 'reason', true),
    {
      name: 'Desired',
      type: 'string',
      jsonPath: '.spec.version',
      description: 'Desired application version.',
      wide: true,
    },
  ],
};
