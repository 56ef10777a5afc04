import { parseDrainReport, type Template } from '@sluice/drain';
import { expect, test } from 'vitest';
import { convertAll } from '../convert/convert-all.ts';
import { clientsText } from '../inventory/drain-clients.ts';
import { formatManifest, type Manifest, parseDocuments, parseManifests } from '../manifests/manifest-files.ts';
import { type Edit, injecting, rewriteDocuments, uninjecting } from './rewrite.ts';

const labels = { app: 'web' };

function workload(container: object, { kind = 'Deployment', spec = {}, pod = {}, annotations = {} } = {}) {
  const containers = [{ name: 'web', image: 'web:1', ...container }];
  const template = { metadata: { labels, annotations }, spec: { containers, ...pod } };
  return { apiVersion: 'apps/v1', kind, metadata: { name: 'web' }, spec: { ...spec, template } };
}

function service(ports: object[], spec = {}, name = 'web') {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name, labels }, spec: { selector: labels, ports, ...spec } };
}

const ports = (named: Record<string, number>) => ({
  ports: Object.entries(named).map(([name, containerPort]) => ({ name, containerPort })),
});

function rewrite(objects: object[], edit: Edit = injecting('drain:1')) {
  const { yaml, report } = rewriteDocuments(
    parseDocuments(Buffer.from(objects.map(formatManifest).join('')), 'in'),
    edit,
  );
  const [object] = parseManifests(Buffer.from(yaml), 'out') as (Manifest & { spec: { template: Template } })[];
  const spec = object?.spec.template.spec;
  const variable = (name: string) => spec?.initContainers?.[0]?.env?.find((one) => one.name === name)?.value;
  return {
    object,
    spec,
    report: report.join('\n'),
    modes: variable('SLUICE_PORT_MODES'),
    preStop: variable('SLUICE_PRE_STOP'),
  };
}

const converted = (objects: object[]) => convertAll(objects as Manifest[]).conversions[0];
const stateful = (replicas: number, annotations = {}) => ({ kind: 'StatefulSet', spec: { replicas }, annotations });
const monitor = {
  apiVersion: 'monitoring.coreos.com/v1',
  kind: 'ServiceMonitor',
  spec: { selector: { matchLabels: labels }, endpoints: [{ port: 'ops' }] },
};

test.each<[string, object[], string]>([
  [
    'a scraped port named http-metrics holds no drain',
    [workload(ports({ http: 80, 'http-metrics': 9090 }))],
    '80=Connection,9090=Ignore',
  ],
  [
    'a port that a ServiceMonitor scrapes holds no drain',
    [workload(ports({ http: 80, ops: 81 })), service([{ name: 'ops', port: 81 }]), monitor],
    '80=Connection,81=Ignore',
  ],
  [
    'a metrics Service does not hide the clients of its port',
    [workload(ports({ http: 80 })), service([{ name: 'metrics', port: 80 }])],
    '80=Connection',
  ],
  [
    'peers are ignored',
    [
      workload(ports({ http: 80, ring: 81, gossip: 82 })),
      service([{ port: 80 }]),
      service([{ port: 81 }], { clusterIP: 'None' }, 'peers'),
    ],
    '80=Connection,81=Ignore,82=Ignore',
  ],
  [
    'a port that only a Service knows is drained',
    [workload({}), service([{ name: 'ws', port: 80, targetPort: 3000 }])],
    '3000=Connection',
  ],
  ['a one-pod StatefulSet has no longer outage', [workload(ports({ http: 80 }), stateful(1))], '80=Immediate'],
  [
    'a one-pod StatefulSet waits if the user chose that',
    [workload(ports({ http: 80 }), stateful(1, { 'sluice.dev/drain-mode': 'Connection' }))],
    '80=Connection',
  ],
  [
    'a StatefulSet with more pods waits for streams but not for pools',
    [workload(ports({ ws: 80, redis: 6379 }), stateful(2))],
    '80=Connection,6379=Immediate',
  ],
  [
    'a Deployment that is recreated has no longer outage',
    [workload(ports({ http: 80 }), { spec: { strategy: { type: 'Recreate' } } })],
    '80=Immediate',
  ],
  [
    'listed ports are waited for, whatever their names',
    [workload(ports({ grpc: 80, metrics: 81 }), { annotations: { 'sluice.dev/drain-ports': '80,81' } })],
    '80=Connection,81=Connection',
  ],
  [
    'a malformed Service is no evidence',
    [workload(ports({ http: 80 })), service([], { ports: 'all' })],
    '80=Connection',
  ],
])('%s', (_, objects, modes) => {
  expect(rewrite(objects)).toMatchObject({ modes, report: expect.not.stringContaining('warning') });
});

test.each([
  ['its protocol is unknown', workload(ports({ game: 7777 }))],
  ['it is scraped too', workload(ports({ http: 7777 }), { annotations: { 'prometheus.io/port': '7777' } })],
])('a port is protected, with a warning and the setting that overrides it, if %s', (reason, object) => {
  const { modes, report } = rewrite([object]);
  expect(modes).toBe('7777=Connection');
  expect(report).toMatch(
    new RegExp(`warning: Port 7777 .* because ${reason}.*\n.*sluice.dev/drain-port-modes: "7777=Connection"`),
  );
});

test('clients that enter through a native sidecar are drained before its own hook runs', () => {
  const lifecycle = { preStop: { exec: { command: ['nginx', '-s', 'quit'] } } };
  const proxy = { name: 'proxy', image: 'nginx', restartPolicy: 'Always', lifecycle, ...ports({ https: 443 }) };
  const { spec, object = {} } = rewrite([workload(ports({ http: 80 }), { pod: { initContainers: [proxy] } })]);
  for (const container of [spec?.containers[0], spec?.initContainers?.[1]])
    expect(container?.lifecycle?.preStop?.exec?.command?.join(' ')).toContain('wait --port 80 --port 443');
  expect(rewrite([object], uninjecting).spec?.initContainers).toEqual([proxy]);
});

test('a hook that fails over starts with the drain, and another one after it', () => {
  const hooked = (command: string, more = {}) =>
    rewrite([workload({ ...ports({ redis: 6379 }), lifecycle: { preStop: { exec: { command: [command] } } } }, more)])
      .preStop;
  expect([hooked('/failover.sh'), hooked('/stop.sh', stateful(3)), hooked('/stop.sh')]).toEqual([
    'Before',
    'Before',
    'After',
  ]);
  expect(hooked('/stop.sh', stateful(3, { 'sluice.dev/drain-pre-stop': 'After' }))).toBe('After');
});

test('inject and convert make the same choice for a gRPC server that only its Service reveals', () => {
  const objects = [workload(ports({ server: 7000 })), service([{ name: 'grpc', port: 7000 }])];
  expect(rewrite(objects).modes).toBe('7000=Request');
  expect(converted(objects)?.object.spec).toMatchObject({ ports: [{ name: 'server', drainMode: 'Request' }] });
});

test.each([60, 300, 400])('an application keeps a grace period that was set to %i s after the injection', (seconds) => {
  const { object = {}, spec } = rewrite([workload(ports({ http: 80 }))]);
  Object.assign(spec ?? {}, { terminationGracePeriodSeconds: seconds });
  const periods = [rewrite([object], uninjecting), rewrite([object])].map(
    (one) => one.spec?.terminationGracePeriodSeconds,
  );
  expect(periods).toEqual([seconds, seconds + 300]);
});

test('a pod whose drain waits for nothing keeps its grace period, until it gets more replicas', () => {
  const { object, spec } = rewrite([workload(ports({ http: 80 }), stateful(1))]);
  const scaled = rewrite([{ ...object, spec: { ...object?.spec, replicas: 2 } }]);
  expect([spec?.terminationGracePeriodSeconds, scaled.spec?.terminationGracePeriodSeconds]).toEqual([31, 330]);
});

test('the agent complies with a policy that requires a read-only root filesystem', () => {
  expect(
    rewrite([workload(ports({ http: 80 }))]).spec?.initContainers?.[0]?.securityContext?.readOnlyRootFilesystem,
  ).toBe(true);
});

test('an injected Deployment converts, and keeps its drain settings', () => {
  const annotations = { 'sluice.dev/drain-deadline-seconds': '60', 'sluice.dev/drain-port-modes': '80=Request' };
  const { object = {} } = rewrite([workload(ports({ http: 80 }), { annotations })]);
  const conversion = converted([object, service([{ port: 80 }])]);
  expect(conversion?.findings.filter(({ severity }) => severity === 'error')).toEqual([]);
  expect(conversion?.object.spec).toMatchObject({ drain: { deadlineSeconds: 60 }, ports: [{ drainMode: 'Request' }] });
  expect(JSON.stringify(conversion?.object.spec)).not.toContain('sluice');
});

test('the holders of a drain are bounded and named, and a forged address is dropped', () => {
  const clients = ['1,status.phase=x', '10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4'].map((address) => ({
    address,
    port: 80,
    connections: 1,
  }));
  const counts = { drained: 0, closedByApp: 0, open: 5, idle: 0, oldestSeconds: 1 };
  const report = parseDrainReport(JSON.stringify({ sluiceDrain: 1, phase: 'holding', ...counts, clients }));
  expect(clientsText(report?.clients ?? [], new Map([['10.0.0.1', 'monitoring/prometheus-0']]))).toBe(
    'pod monitoring/prometheus-0 (10.0.0.1) on port 80, 10.0.0.2 on port 80, 10.0.0.3 on port 80',
  );
});
