import type { AppDeployment } from '@sluice/api';
import { APP_GRACE_SECONDS, MIN_APP_GRACE_SECONDS } from '@sluice/drain';
import { canonicalJson, isRecord } from '@sluice/runtime';
import { quantityValue } from '@sluice/runtime/kube';
import { APP_CONTAINER } from '../names.ts';
import { type PodDefaults, podDefaultsOf } from '../template/pod-defaults.ts';
import { defaultReadinessProbe, isDeclared } from '../template/pod-template.ts';

// Normalizes a pod template, so that an equivalent template does not trigger a rollout. Quantities are compared by
// value, default values are removed, and unordered lists are sorted by key. The pod spec is unvalidated input, so only
// fields with the expected API shape are normalized, and everything else is kept as written.

type Fields = Readonly<Record<string, unknown>>;
type Change = (fields: Fields) => Fields;
/** Normalizers by field name. A value of an unexpected type is kept as is, for the API server to reject. */
type Changes = Readonly<Record<string, (value: unknown) => unknown>>;

// Kubernetes defaults (k8s.io/kubernetes/pkg/apis/core/v1/defaults.go). `PodDefaults` takes precedence.
const podDefaults: Fields = {
  restartPolicy: 'Always',
  dnsPolicy: 'ClusterFirst',
  schedulerName: 'default-scheduler',
  preemptionPolicy: 'PreemptLowerPriority',
  serviceAccountName: '',
  terminationGracePeriodSeconds: APP_GRACE_SECONDS,
  enableServiceLinks: true,
  hostNetwork: false,
  hostPID: false,
  hostIPC: false,
  shareProcessNamespace: false,
  setHostnameAsFQDN: false,
};
const containerDefaults: Fields = {
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
  stdin: false,
  stdinOnce: false,
  tty: false,
  workingDir: '',
};
const containerSecurityDefaults: Fields = {
  privileged: false,
  readOnlyRootFilesystem: false,
  procMount: 'Default',
};
const probeDefaults: Fields = {
  initialDelaySeconds: 0,
  timeoutSeconds: 1,
  periodSeconds: 10,
  successThreshold: 1,
  failureThreshold: 3,
};
const mountDefaults: Fields = { readOnly: false, recursiveReadOnly: 'Disabled', mountPropagation: 'None', subPath: '' };
const spreadDefaults: Fields = { nodeAffinityPolicy: 'Honor', nodeTaintsPolicy: 'Ignore' };

/** Normalizes the spec fields that define a revision, so that equivalent specs produce equal values. */
export function normalizeSpec({ version, image, ports, template }: AppDeployment['spec']): unknown {
  const [main, ...others] = ports.map(({ name, containerPort }) => ({ name, containerPort }));
  const defaults = podDefaultsOf(template);
  return {
    version,
    image,
    ...(template?.podDefaults === 'Kubernetes' && { podDefaults: template.podDefaults }),
    // The first port is the main one, which a probe may use. The order of the others is irrelevant.
    ports: main === undefined ? [] : [main, ...others.sort((a, b) => (a.name < b.name ? -1 : 1))],
    ...withoutEmpty({
      metadata: withoutEmpty(isRecord(template?.metadata) ? template.metadata : {}),
      spec: isRecord(template?.spec) ? normalizePod(template.spec, { image, ports, defaults }) : {},
    }),
  };
}

/** The settings that do not come from the template's pod spec. */
interface AppFields {
  readonly image: string;
  /** The ports from `spec.ports`. The first is the app's main port. */
  readonly ports: AppDeployment['spec']['ports'];
  readonly defaults: PodDefaults;
}

function normalizePod(spec: Fields, app: AppFields): Fields {
  const containers = listOf((fields) => normalizeContainer(fields, app));
  // `serviceAccount` is the deprecated alias of `serviceAccountName`.
  const { serviceAccount, ...rest } = spec;
  const defaults = { ...podDefaults, ...app.defaults.pod };
  return normalizeFields(serviceAccount === spec.serviceAccountName ? rest : spec, defaults, {
    // Shorter grace periods are raised to this minimum when the drain agent is added to the template.
    terminationGracePeriodSeconds: (value) =>
      typeof value === 'number' && app.ports.length > 0 ? Math.max(MIN_APP_GRACE_SECONDS, value) : value,
    securityContext: mapOf((fields) => withoutDefaultsOrEmpty(fields, { ...app.defaults.podSecurity })),
    containers: (value) => appFirst(withoutBareApp(containers(value))),
    initContainers: containers,
    volumes: setOf(normalizeVolume, 'name'),
    imagePullSecrets: setOf((fields) => fields, 'name'),
    tolerations: setOf((fields) => withoutDefaults(fields, { operator: 'Equal', value: '' })),
    topologySpreadConstraints: listOf((fields) => withoutDefaults(fields, spreadDefaults)),
    overhead: mapOf(amounts),
  });
}

/** Removes an app container entry that has only a name, because that container is always created. */
function withoutBareApp(containers: unknown): unknown {
  const isBare = (one: unknown): boolean =>
    isRecord(one) && one.name === APP_CONTAINER && Object.keys(one).length === 1;
  return Array.isArray(containers) ? containers.filter((one) => !isBare(one)) : containers;
}

/** Moves the app container to the front, because its position in the list is irrelevant. */
function appFirst(containers: unknown): unknown {
  const rank = (one: unknown): number => (isRecord(one) && one.name === APP_CONTAINER ? 0 : 1);
  return Array.isArray(containers) ? containers.toSorted((a, b) => rank(a) - rank(b)) : containers;
}

function normalizeContainer(container: Fields, app: AppFields): Fields {
  const isApp = container.name === APP_CONTAINER;
  // The app container's image always comes from `spec.image`.
  const { image = '', ...rest } = container;
  const { probeGraceSeconds, containerSecurity, addsReadinessProbe } = app.defaults;
  const hasDefaultProbe = isApp && addsReadinessProbe && app.ports.length > 0;
  const pullPolicy = pullPolicyOf(isApp ? app.image : image);
  const restart = mapOf((fields) =>
    normalizeHandler(withoutDefaults(fields, { ...probeDefaults, terminationGracePeriodSeconds: probeGraceSeconds })),
  );
  return normalizeFields(
    isApp ? withoutPorts(rest, app.ports) : container,
    {
      ...containerDefaults,
      imagePullPolicy: pullPolicy,
      ...(hasDefaultProbe ? { readinessProbe: defaultReadinessProbe(app.ports[0]?.name) } : {}),
    },
    {
      securityContext: mapOf((fields) =>
        withoutDefaultsOrEmpty(fields, { ...containerSecurity, ...containerSecurityDefaults }),
      ),
      ports: setOf((fields) => withoutDefaults(fields, { protocol: 'TCP', hostIP: '' }), 'containerPort'),
      env: normalizeVariables,
      envFrom: listOf((fields) => withoutDefaults(replaced(fields, references), { prefix: '' })),
      lifecycle: mapOf((fields) =>
        replaced(fields, { postStart: mapOf(normalizeHandler), preStop: mapOf(normalizeHandler) }),
      ),
      resources: mapOf(normalizeResources),
      volumeMounts: setOf((fields) => withoutDefaults(fields, mountDefaults), 'mountPath'),
      readinessProbe: mapOf((fields) => normalizeHandler(withoutDefaults(fields, probeDefaults))),
      livenessProbe: restart,
      startupProbe: restart,
    },
  );
}

/** Removes the container ports that `spec.ports` also declares, because `spec.ports` takes precedence. */
function withoutPorts(container: Fields, declared: AppFields['ports']): Fields {
  const { ports } = container;
  if (!Array.isArray(ports)) return container;
  return { ...container, ports: ports.filter((port) => !(isRecord(port) && isDeclared(declared, port))) };
}

/** Returns the API server's default pull policy: `Always` for the tag "latest" or no tag, unless there is a digest. */
function pullPolicyOf(image: unknown): string {
  if (typeof image !== 'string') return 'IfNotPresent';
  const name = image.slice(image.lastIndexOf('/') + 1);
  return !name.includes('@') && (!name.includes(':') || name.endsWith(':latest')) ? 'Always' : 'IfNotPresent';
}

/** Sorts environment variables by name, unless one references another with `$(…)`, which makes the order matter. */
function normalizeVariables(value: unknown): unknown {
  const refers = (one: unknown): boolean => isRecord(one) && String(one.value).includes('$(');
  return Array.isArray(value) && value.some(refers)
    ? listOf(normalizeVariable)(value)
    : setOf(normalizeVariable, 'name')(value);
}

function normalizeVariable(variable: Fields): Fields {
  return normalizeFields(variable, { value: '' }, { valueFrom: mapOf((fields) => replaced(fields, references)) });
}

const optional = mapOf((fields) => withoutDefaults(fields, { optional: false }));
/** Normalizers for the fields that reference the source of a value. */
const references: Changes = {
  fieldRef: mapOf((fields) => withoutDefaults(fields, { apiVersion: 'v1' })),
  resourceFieldRef: mapOf((fields) => withoutDefaults(replaced(fields, { divisor: amount }), { divisor: 0 })),
  secretKeyRef: optional,
  configMapKeyRef: optional,
  secretRef: optional,
  configMapRef: optional,
};

function normalizeHandler(probe: Fields): Fields {
  return replaced(probe, {
    httpGet: mapOf((fields) => withoutDefaults(fields, { scheme: 'HTTP', path: '/' })),
    grpc: mapOf((fields) => withoutDefaults(fields, { service: '' })),
  });
}

/** Normalizes resource requirements. A request that equals its limit is removed, because that is the default. */
function normalizeResources(resources: Fields): Fields {
  const limits = isRecord(resources.limits) ? amounts(resources.limits) : {};
  const requests = mapOf((fields) => withoutDefaults(amounts(fields), limits));
  return normalizeFields(resources, {}, { limits: mapOf(amounts), requests });
}

function normalizeVolume(volume: Fields): Fields {
  const items = listOf((fields) => replaced(fields, references));
  const files = mapOf((fields) =>
    withoutDefaults(replaced(fields, { items, sources: listOf(normalizeSource) }), {
      defaultMode: 0o644,
      optional: false,
    }),
  );
  // Keep empty fields, because `emptyDir: {}` specifies the volume type.
  return replaced(volume, {
    emptyDir: mapOf((fields) => withoutDefaults(replaced(fields, { sizeLimit: amount }), { medium: '' })),
    hostPath: mapOf((fields) => withoutDefaults(fields, { type: '' })),
    secret: files,
    configMap: files,
    projected: files,
    downwardAPI: files,
    ephemeral: mapOf((fields) => replaced(fields, { volumeClaimTemplate: mapOf(normalizeClaim) })),
  });
}

/** Normalizes one source of a projected volume. */
function normalizeSource(source: Fields): Fields {
  const items = listOf((fields) => replaced(fields, references));
  return replaced(source, {
    secret: optional,
    configMap: optional,
    downwardAPI: mapOf((fields) => replaced(fields, { items })),
    serviceAccountToken: mapOf((fields) => withoutDefaults(fields, { expirationSeconds: 3600 })),
  });
}

function normalizeClaim(claim: Fields): Fields {
  const resources = mapOf(normalizeResources);
  const spec = mapOf((fields) => withoutDefaults(replaced(fields, { resources }), { volumeMode: 'Filesystem' }));
  return replaced(claim, { spec });
}

function amounts(quantities: Fields): Fields {
  return Object.fromEntries(Object.entries(quantities).map(([name, quantity]) => [name, amount(quantity)]));
}

/** Converts a quantity to a number with 15 digits, the precision of a double, so that `0.010` equals `10m`. */
function amount(quantity: unknown): unknown {
  const value = quantityValue(quantity);
  return value === undefined ? quantity : Number(value.toPrecision(15));
}

/** Applies the normalizers in `changes`, then removes default and empty values. */
function normalizeFields(fields: Fields, defaults: Fields, changes: Changes): Fields {
  return withoutDefaultsOrEmpty(replaced(fields, changes), defaults);
}

function withoutDefaultsOrEmpty(fields: Fields, defaults: Fields): Fields {
  return withoutEmpty(withoutDefaults(fields, defaults), defaults);
}

function replaced(fields: Fields, changes: Changes): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      const change = Object.hasOwn(changes, name) ? changes[name] : undefined;
      return [name, change === undefined ? value : change(value)];
    }),
  );
}

function mapOf(change: Change): (value: unknown) => unknown {
  return (value) => (isRecord(value) ? change(value) : value);
}

function listOf(change: Change): (value: unknown) => unknown {
  const each = mapOf(change);
  return (value) => (Array.isArray(value) ? value.map(each) : value);
}

/** Returns a normalizer for an unordered list. It sorts elements by the field `key`, or by their whole content. */
function setOf(change: Change, key?: string): (value: unknown) => unknown {
  const list = listOf(change);
  const keyOf = (one: unknown): string =>
    isRecord(one) ? canonicalJson(key === undefined ? one : (one[key] ?? null)) : '';
  return (value) => {
    const changedList = list(value);
    if (!Array.isArray(changedList)) return changedList;
    const keyed = changedList.map((one) => ({ one, key: keyOf(one) }));
    return keyed.toSorted((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)).map(({ one }) => one);
  };
}

function withoutDefaults(fields: Fields, defaults: Fields): Fields {
  return Object.fromEntries(
    Object.entries(fields).filter(
      ([name, value]) => !(Object.hasOwn(defaults, name) && canonicalJson(value) === canonicalJson(defaults[name])),
    ),
  );
}

/** Removes null, `[]` and `{}`, except from fields with a default, where an empty value overrides that default. */
function withoutEmpty(fields: Fields, defaults: Fields = {}): Fields {
  return Object.fromEntries(
    Object.entries(fields).filter(([name, value]) => {
      if (Object.hasOwn(defaults, name)) return true;
      if (Array.isArray(value)) return value.length > 0;
      return isRecord(value) ? Object.keys(value).length > 0 : value !== null;
    }),
  );
}
