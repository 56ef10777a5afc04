import type { Pod } from '@sluice/runtime';
import { choice, foreign, integer, listBy, listOf, object, optional, type Static, text, textLike } from './schema.ts';
import { label } from './shared-fields.ts';

type EnvVar = NonNullable<NonNullable<Pod['spec']>['containers'][number]['env']>[number];

const MAX_GATES = 10;
const words = (description: string) => listOf(text('One argument.', { min: 0, max: 16_384 }), description, { max: 64 });

const job = object("Runs a Job from the revision's pod template. The gate passes if the container exits with 0.", {
  image: optional(text('Image to run. Defaults to spec.image.', { max: 512 })),
  command: optional(words("Entrypoint of the container. Defaults to the application's command, unless image is set.")),
  args: optional(words('Arguments of the entrypoint. $(NAME) is replaced by the value of an environment variable.')),
  env: optional(
    listOf(
      foreign<EnvVar>('An environment variable, as in a container.'),
      "Environment variables in addition to the application's. They replace those with the same name. At most 32.",
      { max: 32 },
    ),
  ),
});

const webhook = object(
  "Sends a POST request that describes the revision, from a pod with the revision's pod template. The gate passes if the response has a 2xx status.",
  {
    url: textLike('URL of the webhook.', {
      max: 2048,
      expression: '^https?://[!-~]+$',
      message: 'must start with http:// or https:// and have no spaces',
    }),
    headers: optional(
      listOf(
        object('An HTTP request header.', {
          name: textLike('Name of the header.', {
            max: 63,
            expression: '^[A-Za-z0-9-]+$',
            message: 'must be letters, digits and "-", such as "Authorization"',
          }),
          value: text(
            "Value of the header. $(NAME) is replaced by the value of one of the application's environment variables.",
            { max: 4096 },
          ),
        }),
        'Headers of the request. At most 8.',
        { max: 8 },
      ),
    ),
  },
);

const omit = object("Parts of the pod template that the gate's pod does not inherit.", {
  initContainers: optional(
    listOf(
      label('Name of an init container.'),
      'Init containers to leave out, such as one that waits for this migration.',
      { max: 16 },
    ),
  ),
  labels: optional(
    listOf(
      text('Key of a label.', { max: 317 }),
      "Labels to leave out, such as one by which the application's anti-affinity repels the pod. NetworkPolicies that select by them no longer apply.",
      { max: 16 },
    ),
  ),
});

const gate = object(
  'A check that a new revision must pass. Set exactly one of job and webhook.',
  {
    name: label('Name of the gate. Must be unique in the list.'),
    before: choice(
      'When the gate runs. Pods runs it once for new code, before the revision gets pods, and not for a configuration change. Traffic runs it when new pods are running but receive no traffic yet. NextStep runs it in each canary step that names it.',
      ['Pods', 'Traffic', 'NextStep'],
    ),
    timeoutSeconds: integer(
      'How long the gate may run before it fails, 1 to 86400 seconds. Its pod has spec.progressDeadlineSeconds to start.',
      {
        min: 1,
        max: 86_400,
        default: 600,
      },
    ),
    job: optional(job),
    webhook: optional(webhook),
    omit: optional(omit),
  },
  { rules: [{ rule: 'has(self.job) != has(self.webhook)', message: 'must have exactly one of job and webhook' }] },
);

export const gates = listBy(
  'name',
  gate,
  'Release gates, such as a database migration or a smoke test. Gates with the same "before" run one at a time, in order. A failed gate aborts the rollout. At most 10.',
  { max: MAX_GATES },
);

export const stepGates = listOf(
  label('Name of a gate in spec.gates whose "before" is NextStep.'),
  'Names of the gates that must pass before the rollout leaves this step.',
  { max: MAX_GATES },
);

const gateStatus = object('The latest run of a gate.', {
  name: text('Name of the gate.', { max: 63 }),
  job: text('Name of the Job that runs the gate.', { max: 63 }),
  phase: choice('State of the run.', ['Running', 'Passed', 'Failed']),
  message: optional(text('Why the gate failed, or why its pod does not start.', { max: 1024 })),
  log: optional(text('Last lines of the log of a failed gate.', { max: 2048 })),
});

export const gateStatuses = listBy('name', gateStatus, 'Gates that have started during the rollout.', {
  max: MAX_GATES,
});

export type Gate = Static<typeof gate>;
export type GateStatus = Static<typeof gateStatus>;
