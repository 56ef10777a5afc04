import type { Container, PodSpec, Template } from '../pods.ts';

const web: Container = { name: 'web', image: 'nginx:1', ports: [{ name: 'http', containerPort: 8080 }] };
const pod = (container: Partial<Container>, spec: Partial<PodSpec> = {}): Template => ({
  spec: { containers: [{ ...web, ...container }], ...spec },
});
const hooked = (preStop: object): Template => pod({ lifecycle: { preStop } });
const set = (annotations: Record<string, string>, template = pod({})): Template => ({
  ...template,
  metadata: {
    annotations: Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`sluice.dev/${key}`, value])),
  },
});
const probe = { tcpSocket: { port: 8080 } };
const sidecars: Container[] = [
  { name: 'setup', image: 'setup:1', ports: [{ containerPort: 1 }] },
  { name: 'logs', image: 'logs:1', restartPolicy: 'Always', ports: [{ name: 'metrics', containerPort: 2020 }] },
  {
    name: 'proxy',
    image: 'nginx:1',
    restartPolicy: 'Always',
    ports: [{ name: 'https', containerPort: 8443 }],
    livenessProbe: { tcpSocket: { port: 8443 } },
    lifecycle: { preStop: { exec: { command: ['nginx', '-s', 'quit'] } } },
  },
];

/** Pod templates that can have the drain agent. */
export const injectable = {
  'one port': pod({}),
  'a sidecar that comes first, and metrics and UDP ports': {
    spec: {
      containers: [
        { name: 'exporter', image: 'exporter:1', ports: [{ name: 'metrics', containerPort: 9113 }] },
        {
          ...web,
          ports: [{ containerPort: 80 }, { containerPort: 53, protocol: 'UDP' }, { containerPort: 443 }],
          resources: { requests: { cpu: '100m' }, limits: { memory: '64Mi', 'example.com/gpu': '1' } },
        },
      ],
    },
  },
  'only a metrics port': pod({ ports: [{ name: 'metrics', containerPort: 9113 }] }),
  'every setting': set({
    'drain-mode': 'Hook',
    'drain-hook': 'http://localhost:8080/drain?now=1',
    'drain-deadline-seconds': '86400',
    'drain-quiet-seconds': '0',
    'drain-ports': '6379, 65535',
  }),
  'existing volumes, init containers and metadata': {
    metadata: {
      labels: { app: 'web' },
      annotations: { 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes': 'cache' },
    },
    ...pod(
      {
        volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
        terminationMessagePath: '/tmp/why',
        lifecycle: { postStart: { exec: { command: ['warm'] } } },
      },
      { volumes: [{ name: 'cache', emptyDir: {} }], initContainers: [{ name: 'setup', image: 'setup:1' }] },
    ),
  },
  'probes and no grace period': pod(
    { livenessProbe: probe, readinessProbe: probe, startupProbe: { ...probe, terminationGracePeriodSeconds: 7 } },
    { terminationGracePeriodSeconds: 0 },
  ),
  'a root user': pod({}, { securityContext: { runAsUser: 0, seccompProfile: { type: 'Unconfined' } } }),
  'an exec hook': hooked({ exec: { command: ['sh', '-c', 'echo "é\\a\t$(HOME)" >&2\nnginx -s quit'] } }),
  'a sleep hook': hooked({ sleep: { seconds: 5 } }),
  'an HTTP hook on a named port': hooked({
    httpGet: { port: 'http', path: '/quit', httpHeaders: [{ name: 'X-Why', value: '"stop"' }] },
  }),
  'ports of every kind': pod({
    ports: ['web', 'http-metrics', 'healthz', 'tcp-gossip', 'grpc', 'grpc-web', 'tcp-redis', 'custom'].map(
      (name, index) => ({ name, containerPort: 7000 + index }),
    ),
  }),
  'names that only resemble those of scrapers and peers': pod({
    ports: ['http', 'stats-api', 'order-stats', 'grpc-telemetry', 'redis-sentinel'].map((name, index) => ({
      name,
      containerPort: 7000 + index,
    })),
  }),
  'a gRPC probe, a scraped port and an exporter': {
    metadata: { annotations: { 'prometheus.io/port': '9102' } },
    spec: {
      containers: [
        { ...web, ports: [{ containerPort: 7000 }, { containerPort: 9102 }], readinessProbe: { grpc: { port: 7000 } } },
        { name: 'nginx-exporter', image: 'exporter:1', ports: [{ containerPort: 9113 }] },
      ],
    },
  },
  'native sidecars with and without a hook': pod({}, { initContainers: sidecars }),
  'a mode, a port mode and native sidecars': set(
    { 'drain-mode': 'Request', 'drain-port-modes': '8080=Connection, 7946=Ignore', 'drain-pre-stop': 'Before' },
    pod({}, { initContainers: sidecars }),
  ),
  'a member of a StatefulSet with a hook': {
    metadata: { labels: { 'statefulset.kubernetes.io/pod-name': 'db-0' } },
    ...pod({ ports: [{ containerPort: 5432 }], lifecycle: { preStop: { exec: { command: ['/stop.sh'] } } } }),
  },
  'a hook that fails over': hooked({ exec: { command: ['/scripts/Failover.sh'] } }),
  'an HTTPS hook on another host': hooked({ httpGet: { host: 'peer', port: 8443, scheme: 'HTTPS' } }),
} satisfies Record<string, Template>;

/** Valid pod templates that cannot have the agent, each with words from the explanation. */
export const unsupported: Record<string, [Template, string]> = {
  'a misspelled request': [set({ drain: 'yes' }), 'sluice.dev/drain must be "true" or "false"'],
  'a misspelled annotation': [set({ 'drain-deadline': '60' }), 'is unknown'],
  'an unknown mode': [set({ 'drain-mode': 'request' }), 'Auto, Request'],
  'a deadline with a unit': [set({ 'drain-deadline-seconds': '5m' }), 'drain-deadline-seconds must be'],
  'a deadline that is too long': [set({ 'drain-deadline-seconds': '86401' }), 'drain-deadline-seconds must be'],
  'a port that is too high': [set({ 'drain-ports': '65536' }), 'drain-ports must be'],
  'a hook on another host': [
    set({ 'drain-mode': 'Hook', 'drain-hook': 'http://localhost:1@peer/' }),
    'drain-hook must be',
  ],
  'an unknown port mode': [set({ 'drain-port-modes': '8080=Wait' }), 'drain-port-modes must be'],
  'Hook mode without a hook': [set({ 'drain-mode': 'Hook' }), 'required in Hook mode'],
  'no port': [pod({ ports: [] }), 'no TCP port'],
  'the host network': [pod({}, { hostNetwork: true }), 'hostNetwork'],
  'a shared process namespace': [pod({}, { shareProcessNamespace: true }), 'shareProcessNamespace'],
  'a Windows node': [pod({}, { nodeSelector: { 'kubernetes.io/os': 'windows' } }), 'only on Linux'],
  "a volume with the agent's name": [pod({}, { volumes: [{ name: 'sluice-drain', emptyDir: {} }] }), 'reserved'],
  "a mount at the agent's path": [
    pod({ volumeMounts: [{ name: 'own', mountPath: '/sluice-drain' }] }, { volumes: [{ name: 'own', emptyDir: {} }] }),
    'reserved',
  ],
  'a TCP hook': [hooked({ tcpSocket: { port: 8080 } }), 'preStop hook'],
  'a hook on an unknown port': [hooked({ httpGet: { port: 'admin' } }), 'preStop hook'],
};
