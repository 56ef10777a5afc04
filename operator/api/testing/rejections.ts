import type { KindName } from '../index.ts';

/** A spec that the API server must reject, and a substring of the expected error message. */
export interface Rejection {
  /** A description of what is invalid, used as the test title. */
  readonly wrong: string;
  readonly kind: KindName;
  readonly name?: string;
  readonly spec: unknown;
  /** If set, the resource is first created with this spec, and the update to `spec` must be rejected. */
  readonly before?: unknown;
  readonly message: string;
}

type Spec = Readonly<Record<string, unknown>>;

/** Returns builders for one kind's test cases. Each overrides fields of a valid spec; `undefined` removes a field. */
export function rejectionsOf(kind: KindName, good: Spec) {
  return {
    create: (wrong: string, change: Spec, message: string): Rejection => ({
      wrong,
      kind,
      spec: { ...good, ...change },
      message,
    }),
    update: (wrong: string, from: Spec, to: Spec, message: string): Rejection => ({
      wrong,
      kind,
      before: { ...good, ...from },
      spec: { ...good, ...to },
      message,
    }),
    named: (wrong: string, name: string, message: string): Rejection => ({ wrong, kind, name, spec: good, message }),
  };
}

/** Test cases for `spec.networkPolicy`, which SequenceCounter and OrderBook share. */
export function networkPolicyRejections(create: ReturnType<typeof rejectionsOf>['create']): readonly Rejection[] {
  return [
    create(
      'an unknown NetworkPolicy mode',
      { networkPolicy: { mode: 'Off' } },
      'supported values: "Managed", "Disabled"',
    ),
    create(
      'a client without selectors',
      { networkPolicy: { clients: [{}] } },
      'must have namespaceSelector, podSelector or both',
    ),
    create(
      'seventeen clients',
      { networkPolicy: { clients: Array.from({ length: 17 }, () => ({ podSelector: {} })) } },
      'must have at most 16 items',
    ),
  ];
}

/** Test cases for the pod, ServiceAccount and Service settings, which SequenceCounter and OrderBook share. */
export function podSettingsRejections(create: ReturnType<typeof rejectionsOf>['create']): readonly Rejection[] {
  const managed = 'may not set labels that the operator or the StatefulSet controller manages';
  const ours = 'may not set annotations under sluice.dev';
  const pod = (wrong: string, settings: Spec, message: string) => create(wrong, { pod: settings }, message);
  return [
    create(
      'a tracing endpoint with a password',
      { tracing: { endpoint: 'http://a:b@collector' } },
      'must be a URL without credentials',
    ),
    create(
      'a sampling ratio above 1',
      { tracing: { endpoint: 'http://collector', samplingRatio: '10' } },
      'must be a decimal from "0" to "1"',
    ),
    pod('a selector label', { labels: { 'app.kubernetes.io/instance': 'other' } }, managed),
    pod('the role label', { labels: { 'sluice.dev/role': 'leader' } }, managed),
    pod('the label of a metrics scraper', { labels: { 'metrics.sluice.dev/scraper': 'true' } }, managed),
    pod('the pod name label', { labels: { 'statefulset.kubernetes.io/pod-name': 'spot-0' } }, managed),
    pod('a label key with a space', { labels: { 'cost center': 'a' } }, 'keys must be names of at most 63 characters'),
    pod('a label value with a space', { nodeSelector: { pool: 'a b' } }, 'values must be letters, digits'),
    pod('the reclone annotation', { annotations: { 'sluice.dev/reclone': '' } }, ours),
    pod(
      'an AppArmor annotation',
      { annotations: { 'container.apparmor.security.beta.kubernetes.io/order-book': 'unconfined' } },
      'may not change the AppArmor or seccomp profile',
    ),
    pod('the root user', { securityContext: { runAsUser: 0 } }, 'should be greater than or equal to 1'),
    pod('a system priority', { priorityClassName: 'system-node-critical' }, 'may not be a system- class'),
    pod('memory in MB', { resources: { limits: { memory: '512MB' } } }, 'must be a quantity such as "512Mi"'),
    pod('a negative CPU request', { resources: { requests: { cpu: -1 } } }, 'must be a quantity such as "500m"'),
    pod('33 tolerations', { tolerations: Array.from({ length: 33 }, () => ({})) }, 'must have at most 32 items'),
    create(
      'a managed ServiceAccount label',
      { serviceAccount: { labels: { 'app.kubernetes.io/name': 'a' } } },
      managed,
    ),
    create('an adoption annotation', { service: { annotations: { 'sluice.dev/adopt-by': 'OrderBook/a' } } }, ours),
    create('an ExternalName Service', { service: { type: 'ExternalName' } }, 'supported values: "ClusterIP"'),
  ];
}
