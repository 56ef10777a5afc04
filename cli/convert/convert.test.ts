import type { AppDeployment } from '@sluice/api';
import { analyzeApp } from '@sluice/drain';
import { describe, expect, test } from 'vitest';
import { templateRejection } from '../../operator/controllers/app-deployment/template/pod-template.ts';
import type { Manifest } from '../manifests/manifest-files.ts';
import { chartManifests, chartNames } from '../testing/charts.ts';
import { type ConvertRequest, convertAll } from './convert-all.ts';

interface Changes {
  readonly metadata?: object;
  readonly spec?: object;
  readonly podMetadata?: object;
  readonly pod?: object;
  readonly container?: object;
}

const labels = { app: 'shop' };
const web = {
  name: 'web',
  image: 'registry.example:5000/shop:1.4.2',
  ports: [{ name: 'http', containerPort: 8080 }],
  readinessProbe: { tcpSocket: { port: 'http' } },
};

function deployment({ metadata, spec, podMetadata, pod, container }: Changes = {}): Manifest {
  const template = { metadata: { labels, ...podMetadata }, spec: { containers: [{ ...web, ...container }], ...pod } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'shop', ...metadata },
    spec: { template, ...spec },
  };
}

function service(spec: object = {}, metadata: object = {}): Manifest {
  const base = { selector: labels, ports: [{ port: 80, targetPort: 'http' }] };
  return { apiVersion: 'v1', kind: 'Service', metadata: { name: 'shop', ...metadata }, spec: { ...base, ...spec } };
}

function convert(manifests: readonly Manifest[], request?: ConvertRequest) {
  const { conversions, ...result } = convertAll(manifests, request);
  const findings = conversions.flatMap((one) => one.findings);
  const codes = (severity: string) => findings.filter((one) => one.severity === severity).map(({ code }) => code);
  return {
    ...result,
    app: conversions[0]?.object as AppDeployment,
    errors: codes('error'),
    warnings: codes('warning'),
  };
}

test('a Deployment and its Service become an AppDeployment with the defaults of a Deployment', () => {
  const { app, errors, warnings, report } = convert([deployment({ metadata: { namespace: 'team' } }), service()]);
  expect(app).toEqual({
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'AppDeployment',
    metadata: { name: 'shop', namespace: 'team' },
    spec: {
      version: '1.4.2',
      image: web.image,
      replicas: 1,
      ports: [{ name: 'http', containerPort: 8080, servicePort: 80 }],
      strategy: { type: 'Rolling', rolling: { maxSurge: '25%', maxUnavailable: '25%' } },
      revisionHistoryLimit: 10,
      template: {
        podDefaults: 'Kubernetes',
        metadata: { labels },
        spec: { containers: [{ name: 'app', readinessProbe: web.readinessProbe }] },
      },
    },
  });
  expect([...errors, ...warnings]).toEqual([]);
  expect(report).toContain('kubectl -n team annotate service shop sluice.dev/adopt-by=AppDeployment/shop');
});

test('all unsupported settings are reported at once, and the other Deployments are converted', () => {
  const changes = {
    spec: { strategy: { type: 'Recreate' }, replicas: 2000 },
    pod: { hostNetwork: true, shareProcessNamespace: true, os: { name: 'windows' } },
    container: { ports: [{ name: 'http', containerPort: 8080, hostPort: 80 }] },
  };
  const fine = deployment({ metadata: { name: 'other' }, podMetadata: { labels: {} } });
  const { errors, yaml, refused, report } = convert([deployment(changes), service(), fine]);
  expect(errors).toEqual(['InvalidValue', 'HostNetwork', 'SharedProcessNamespace', 'Windows', 'Strategy', 'HostPort']);
  expect(report).toContain('spec.replicas must be <= 1000, but is 2000');
  expect([yaml?.match(/^ {2}name: .*/gm), refused]).toEqual([['  name: other'], ['shop']]);
});

test.each<[string, Changes]>([
  ['HostNetwork', { pod: { hostNetwork: true } }],
  ['SharedProcessNamespace', { pod: { shareProcessNamespace: true } }],
  ['ReservedName', { podMetadata: { annotations: { 'sluice.dev/a': 'b' } } }],
  ['ReservedName', { podMetadata: { labels: { ...labels, 'app.kubernetes.io/name': 'order-book' } } }],
  ['ReservedName', { pod: { volumes: [{ name: 'sluice-drain', emptyDir: {} }] } }],
  ['PreStop', { container: { lifecycle: { preStop: { tcpSocket: { port: 80 } } } } }],
  ['RootForbidden', { container: { securityContext: { runAsUser: 0, runAsNonRoot: true } } }],
])('%s is an error, as it is for the controller: %j', (code, changes) => {
  const { app, errors } = convert([deployment(changes), service()]);
  expect(errors).toEqual([code]);
  expect(templateRejection('shop', app.spec)).toBeDefined();
});

test.each<[string, Changes]>([
  ['spec.image must be an image reference', { container: { image: '$IMAGE' } }],
  ['spec.replicas must be an integer, but is "3"', { spec: { replicas: '3' } }],
  ['labels.tier must be a string, but is 1', { podMetadata: { labels: { ...labels, tier: 1 } } }],
  ['maxSurge must be a count', { spec: { strategy: { rollingUpdate: { maxSurge: 'all' } } } }],
  ['metadata.name must be at most 40 characters', { metadata: { name: 'a'.repeat(41) } }],
  ['metadata.name must be lower-case letters', { metadata: { name: 'shop.v2' } }],
])('the schema rejects the result with "%s"', (message, changes) => {
  const { report, yaml } = convert([deployment(changes)]);
  expect(report).toContain(message);
  expect(yaml).toBeUndefined();
});

test('a preStop hook that sleeps is kept, and the report says when it is still needed', () => {
  const lifecycle = { preStop: { sleep: { seconds: 25 } } };
  const { report, yaml } = convert([deployment({ container: { lifecycle } }), service()]);
  expect(yaml).toContain('seconds: 25');
  expect(report.replaceAll(/\s+/g, ' ')).toContain(
    'Keep a hook that sleeps if a load balancer sends to the pods directly',
  );
});

const owner = (kind: string) => ({ ownerReferences: [{ kind, name: 'shop', controller: true }] });
const required = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'kubernetes.io/hostname' }] };

test.each<[string, Changes]>([
  ['NoReadinessProbe', { container: { readinessProbe: undefined } }],
  ['Paused', { spec: { paused: true } }],
  ['NoReplicas', { spec: { replicas: 0 } }],
  ['UnknownField', { spec: { replica: 3 } }],
  ['ValueAdjusted', { spec: { progressDeadlineSeconds: 2 ** 31 - 1 } }],
  ['SpareNodes', { pod: { affinity: { podAntiAffinity: required } } }],
  ['SharedVolume', { pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } }],
  ['SharedImage', { pod: { initContainers: [{ name: 'migrate', image: web.image }] } }],
  ['ContainerReference', { podMetadata: { annotations: { 'ad.datadoghq.com/web.logs': '[]' } } }],
  ['DrainPort', { container: { ports: [...web.ports, { containerPort: 29_090 }] } }],
  ['Controlled', { metadata: owner('Database') }],
])('%s is a warning', (code, changes) => {
  expect(convert([deployment(changes), service()])).toMatchObject({ errors: [], warnings: [code] });
});

test.each([
  ['shop:v2_rc-', {}, 'v2_rc'],
  ['registry.example:5000/shop', {}, 'latest'],
  ['shop:latest', { 'app.kubernetes.io/version': '3.1' }, '3.1'],
  [`shop@sha256:${'ab'.repeat(32)}`, {}, 'abababababab'],
  [`shop:1.0@sha256:${'ab'.repeat(32)}`, {}, '1.0'],
])('the version of %s with the labels %j is %s', (image, podLabels, version) => {
  expect(convert([deployment({ container: { image }, podMetadata: { labels: podLabels } })]).app.spec.version).toBe(
    version,
  );
});

describe('Services', () => {
  test('--name leaves the Service alone', () => {
    const { app, warnings, report } = convert([deployment(), service()], { name: 'next' });
    expect([app.metadata.name, warnings]).toEqual(['next', ['ServiceNotAdopted']]);
    expect(report).not.toContain('adopt-by');
  });

  test('a Service in another namespace, of another API group or without a selector is not used', () => {
    const others = [
      service({}, { namespace: 'b' }),
      { ...service(), apiVersion: 'serving.knative.dev/v1' },
      service({ selector: {} }),
    ];
    const { app, warnings } = convert([deployment({ metadata: { namespace: 'a' } }), ...others]);
    expect([app.spec.ports, warnings]).toEqual([[], ['NoService']]);
  });

  test('a Service is not taken from another Deployment, from its controller or from an AppDeployment', () => {
    const canary = deployment({ metadata: { name: 'canary' } });
    expect(convert([deployment(), canary, service()], { deployment: 'shop' }).errors).toEqual(['SharedService']);
    expect(convert([deployment(), service({}, owner('Database'))]).errors).toEqual(['ServiceControlled']);
    const adopted = service({ selector: { 'sluice.dev/app-deployment': 'shop' } }, owner('AppDeployment'));
    expect(convert([deployment(), adopted]).errors).toEqual(['AlreadyMigrated']);
  });

  test('a metrics port under another name is not drained', () => {
    const ports = [...web.ports, { name: 'http-metrics', containerPort: 9090 }];
    const published = service({
      ports: [
        { name: 'a', port: 8080 },
        { name: 'metrics', port: 9090 },
      ],
    });
    const { app, warnings } = convert([deployment({ container: { ports } }), published]);
    expect(analyzeApp(app.spec).ports.map(({ mode }) => mode)).toEqual(['Connection', 'Ignore']);
    expect(warnings).toEqual(['PortRenamed', 'PortRenamed']);
  });

  test('the labels and port names that only an adopted Service keeps are reported', () => {
    const published = service({ ports: [{ name: 'web', port: 80, targetPort: 'http' }] }, { labels });
    const { warnings, report } = convert([deployment(), published]);
    expect(warnings).toEqual(['PortRenamed', 'ServiceSettings']);
    expect(report).toContain('is named http instead of web');
    expect(report).toContain('not converted: labels');
  });
});

describe('input', () => {
  test('all malformed fields are reported', () => {
    const broken = [deployment({ pod: { containers: [{ name: 'web', ports: 80 }] } }), service({ selector: 'app' })];
    expect(() => convert(broken)).toThrow(
      /image is required\n.*ports must be a list, but is 80\n.*Service shop: spec.selector must be an object/,
    );
  });

  test.each<[ConvertRequest, string]>([
    [{ deployment: 'cart' }, 'found no Deployment cart. Use one of: shop, mail'],
    [{ name: 'next' }, '--name and --container apply to a single Deployment'],
    [{ deployment: 'shop', container: 'db' }, 'has no container db. Use one of: web'],
  ])('%j is rejected', (request, message) => {
    expect(() => convert([deployment(), deployment({ metadata: { name: 'mail' } })], request)).toThrow(message);
  });

  test('--namespace selects one environment, and a repeated object counts once', () => {
    const inProd = deployment({ metadata: { namespace: 'prod' } });
    const { yaml } = convert([deployment({ metadata: { namespace: 'dev' } }), inProd, inProd, service()], {
      namespace: 'prod',
    });
    expect(yaml?.match(/namespace: .*/g)).toEqual(['namespace: prod']);
  });
});

describe('charts', () => {
  const converted = (name: string) => convert(chartManifests(name));

  test('there are ten', () => expect(chartNames).toHaveLength(10));

  test.each(chartNames)('%s converts to a template that the controller accepts', (name) => {
    const { app, errors } = converted(name);
    expect(errors).toEqual([]);
    expect(templateRejection(app.metadata.name, app.spec)).toBeUndefined();
  });

  test('ports that the Service does not publish stay private', () => {
    const { ports, template } = converted('ingress-controller').app.spec;
    expect(ports.map(({ name }) => name)).toEqual(['http', 'https']);
    expect(template?.spec?.containers?.[0]?.ports?.map(({ name }) => name)).toEqual(['webhook', 'metrics']);
  });

  test("the AppDeployment has the Service's name, and references follow the renamed container", () => {
    const { metadata, spec } = converted('controller-manager').app;
    expect(metadata.name).toBe('widgets-webhook');
    expect(spec.template?.spec?.containers?.[0]?.env?.[0]?.valueFrom?.resourceFieldRef?.containerName).toBe('app');
    const { image, template } = converted('dashboard').app.spec;
    expect(image).toBe('sluice/go-app:1.0.0');
    expect(template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container']).toBe('app');
  });

  test('an autoscaler gets a command that retargets it, and a disruption budget is not duplicated', () => {
    const { app, report } = converted('autoscaled-api');
    expect(app.spec.disruption).toEqual({ enabled: false });
    expect(app.spec.ports.map(({ name }) => name)).toEqual(['http', 'metrics']);
    expect(report).toContain(
      `kubectl patch horizontalpodautoscaler api --type merge -p '{"spec":{"scaleTargetRef":{"apiVersion":"sluice.dev/v1alpha1","kind":"AppDeployment","name":"api"}}}'`,
    );
  });

  test('fields that the server or Helm set are removed', () => {
    const { yaml, warnings } = converted('exported-list');
    expect(yaml).not.toMatch(
      /annotations|creationTimestamp|generation|status|termination|scheduler|Policy|scheme|defaultMode/,
    );
    expect(warnings).toEqual(['PortRenamed', 'PortNotConverted']);
  });
});

test('a Deployment whose only Service is for metrics keeps its name, and has no drained port', () => {
  const { app, report } = convert([deployment(), service({}, { name: 'shop-metrics' })]);
  expect([app.metadata.name, app.spec.ports]).toEqual(['shop', []]);
  expect(report).toContain('Service shop-metrics is not adopted');
});

test.for([
  [{ appProtocol: 'kubernetes.io/h2c' }, 'Request'],
  [{ appProtocol: 'grpc' }, 'Request'],
  [{ name: 'grpc-api' }, 'Request'],
  [{ name: 'grpc-web' }, 'Connection'],
  [{ name: 'http' }, 'Connection'],
] as const)('the Service port %j gets the drain mode %s', ([port, mode]) => {
  const { app } = convert([deployment(), service({ ports: [{ port: 80, targetPort: 'http', ...port }] })]);
  expect(analyzeApp(app.spec).ports[0]?.mode).toBe(mode);
});

test('empty and zero fields are read as the API server defaults them', () => {
  const published = service({ ports: [{ port: 8080, targetPort: 0, protocol: '' }] });
  const { app, errors, warnings } = convert([deployment({ spec: { strategy: { type: '' } } }), published]);
  expect([app.spec.ports, errors, warnings]).toEqual([[{ name: 'http', containerPort: 8080 }], [], []]);
});
