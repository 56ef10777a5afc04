/**
 * The MutatingAdmissionPolicy that does for annotated pods what `inject` does for manifests.
 * admission-policy.integration.test.ts checks that both give the same pod.
 */
import { drainAgent } from '@sluice/contract';
import type { KubeObject } from '@sluice/runtime';
import { agentMount, agentVolume, installerFields, restartingProbes, sharedResources } from './agent.ts';
import {
  AGENT_LABEL,
  DEADLINE_ANNOTATION,
  DRAIN_ANNOTATION,
  DRAIN_NAME,
  DRAIN_PROGRAM,
  METRICS_PORT_NAME,
  SAFE_TO_EVICT_ANNOTATION,
  SKIPPED_ANNOTATION,
} from './names.ts';
import { requirements, settings } from './requirements.ts';

/** Kubernetes serves v1 from version 1.36. Versions 1.34 and 1.35 serve v1beta1 if it is enabled. */
export const policyVersions = ['v1', 'v1beta1'] as const;
export type PolicyVersion = (typeof policyVersions)[number];

/** Formats a value as a CEL literal. `dyn` lets the values of a map have different types. */
function literal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, item]) => `"${key}": dyn(${literal(item)})`)
    .join(', ')}}`;
}

/** A JSON Patch operation. `path` and `value` are CEL expressions. */
const add = (path: string, value: string): string => `JSONPatch{op: 'add', path: ${path}, value: ${value}}`;
const set = (path: string, value: string): string => `[${add(`'${path}'`, value)}]`;
const when = (condition: string, list: string): string => `(${condition} ? ${list} : [])`;
const setKey = (map: string, key: string, value: string): string =>
  set(`/metadata/${map}/${key.replace('/', '~1')}`, value);
const setLabel = (value: string): string =>
  `${when('!has(object.metadata.labels)', set('/metadata/labels', '{}'))} + ${setKey('labels', AGENT_LABEL, `'${value}'`)}`;

/** Each container's own preStop hook as JSON, '' if it has none, or 'invalid'. CEL has no JSON encoder. */
const ownHooks = `object.spec.containers.map(container,
  !container.?lifecycle.?preStop.hasValue() ? '' : [container.lifecycle.preStop].map(hook,
    size(hook.?exec.?command.orValue([])) > 0 ?
      '{"exec":{"command":[' + hook.exec.command.map(word, strings.quote(word)).join(',') + ']}}' :
    has(hook.sleep) ? '{"sleep":{"seconds":' + string(hook.sleep.seconds) + '}}' :
    !has(hook.httpGet) ? 'invalid' :
    ((type(hook.httpGet.port) == int ? [hook.httpGet.port] :
      container.?ports.orValue([]).filter(port, port.?name.orValue('') == hook.httpGet.port).map(port, port.containerPort)
    ).map(port, '{"httpGet":{' +
      (has(hook.httpGet.host) ? '"host":' + strings.quote(hook.httpGet.host) + ',' : '') +
      '"port":' + string(port) + ',"path":' + strings.quote(hook.httpGet.path) + ',"scheme":' + strings.quote(hook.httpGet.scheme) +
      (!has(hook.httpGet.httpHeaders) ? '' : ',"httpHeaders":[' + hook.httpGet.httpHeaders.map(header,
        '{"name":' + strings.quote(header.name) + ',"value":' + strings.quote(header.value) + '}').join(',') + ']') +
      '}}') + ['invalid'])[0])[0])`;

/** The TCP ports of all containers that meet a condition, as strings. This CEL environment has no `flatten`. */
const declaredPorts = (condition: string): string => `object.spec.containers.map(container, container.?ports.orValue([])
  .map(port, port.protocol == 'TCP' && ${condition}, string(port.containerPort)).join(',')).join(',').split(',').filter(port, port != '')`;

const variables: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(settings).map(([name, { key, fallback }]) => [
      name,
      `string(object.metadata.annotations[?'${key}'].orValue('${fallback}'))`,
    ]),
  ),
  servedPorts: declaredPorts(`port.?name.orValue('') != '${METRICS_PORT_NAME}'`),
  drainedPorts: `variables.ports != '' ? variables.ports.split(',').map(port, port.trim()) :
    size(variables.servedPorts) > 0 ? variables.servedPorts : ${declaredPorts('true')}`,
  ownHooks,
  rejection: `${requirements.map(({ cel, message }) => `!(${cel}) ? ${literal(message)} :\n`).join('')}''`,
  app: `(object.spec.containers.filter(container,
    container.?ports.orValue([]).exists(port, string(port.containerPort) in variables.drainedPorts)) + object.spec.containers)[0]`,
  graceSeconds: 'int(object.spec.terminationGracePeriodSeconds)',
};

const { flags } = drainAgent;
const command = `['${DRAIN_PROGRAM}', '${drainAgent.wait}'] + variables.drainedPorts.map(port, '${flags.port},' + port).join(',').split(',') +
  ['${flags.mode}', variables.mode.lowerAscii(), '${flags.quiet}', variables.quiet + 's', '${flags.deadline}', variables.deadline + 's',
    '${flags.message}', string(container.terminationMessagePath)] +
  ${when('container.name == variables.app.name', `['${flags.live}', ':${drainAgent.livePort}'] + ${when("variables.hook != ''", `['${flags.hook}', variables.hook]`)}`)} +
  ${when("variables.ownHooks[index] != ''", `['${flags.preStop}', variables.ownHooks[index]]`)}`;

/** Sets a field in each container that meets the condition. */
const setInContainers = (field: string, value: string, condition = 'true'): string =>
  `object.spec.containers.transformList(index, container, ${condition},\n  ${add(`'/spec/containers/' + string(index) + '/${field}'`, value)})`;

const containerPatches = [
  setInContainers('volumeMounts', '[]', '!has(container.volumeMounts)'),
  setInContainers('volumeMounts/-', literal(agentMount)),
  setInContainers('lifecycle', '{}', '!has(container.lifecycle)'),
  setInContainers('lifecycle/preStop', `{'exec': {'command': ${command}}}`),
  ...restartingProbes.map((probe) =>
    setInContainers(
      `${probe}/terminationGracePeriodSeconds`,
      '[1, variables.graceSeconds].max()',
      `has(container.${probe}) && !has(container.${probe}.terminationGracePeriodSeconds)`,
    ),
  ),
];

function podPatches(image: string): string[] {
  const installer = '/spec/initContainers/0';
  const evictable = `object.metadata.annotations[?'${SAFE_TO_EVICT_ANNOTATION}'].orValue('')`;
  return [
    setLabel('injected'),
    setKey('annotations', DEADLINE_ANNOTATION, 'variables.deadline'),
    setKey('annotations', SAFE_TO_EVICT_ANNOTATION, `(${evictable} == '' ? '' : ${evictable} + ',') + '${DRAIN_NAME}'`),
    set('/spec/terminationGracePeriodSeconds', 'int(variables.deadline) + variables.graceSeconds'),
    when('!has(object.spec.volumes)', set('/spec/volumes', '[]')),
    set('/spec/volumes/-', literal(agentVolume)),
    when('!has(object.spec.initContainers)', set('/spec/initContainers', '[]')),
    set(installer, literal({ ...installerFields, image, resources: {} })),
    ...['requests', 'limits'].map((amounts) =>
      set(
        `${installer}/resources/${amounts}`,
        `variables.app.?resources.?${amounts}.orValue({}).transformMap(name, amount, name in ${literal(sharedResources)}, amount)`,
      ),
    ),
    when(
      '!object.spec.?securityContext.?runAsNonRoot.hasValue() && object.spec.?securityContext.?runAsUser.orValue(1) != 0',
      set(`${installer}/securityContext/runAsNonRoot`, 'true'),
    ),
    when(
      '!object.spec.?securityContext.?seccompProfile.hasValue()',
      set(`${installer}/securityContext/seccompProfile`, "{'type': 'RuntimeDefault'}"),
    ),
    ...containerPatches,
  ];
}

/**
 * Returns the policy and its binding. The policy never rejects a pod: one that cannot have the agent is created without
 * it, with an annotation that says why. The change is a single patch, so an error leaves the pod as it was.
 */
export function drainPolicy(image: string, version: PolicyVersion): KubeObject[] {
  const head = (kind: string): KubeObject => ({
    apiVersion: `admissionregistration.k8s.io/${version}`,
    kind,
    metadata: { name: DRAIN_NAME, labels: { 'app.kubernetes.io/part-of': 'sluice' } },
  });
  const skipped = `${setLabel('skipped')} + ${setKey('annotations', SKIPPED_ANNOTATION, 'variables.rejection')}`;
  const expression = `variables.rejection != '' ?\n${skipped} :\n${podPatches(image).join(' +\n')}`;
  const spec = {
    failurePolicy: 'Ignore',
    reinvocationPolicy: 'Never',
    matchConstraints: {
      resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    },
    matchConditions: [
      {
        name: 'requested',
        expression: `object.metadata.?annotations[?'${DRAIN_ANNOTATION}'].orValue('false') != 'false'`,
      },
      {
        name: 'has-no-agent',
        expression: `!object.spec.containers.exists(container, '${DRAIN_PROGRAM}' in container.?lifecycle.?preStop.?exec.?command.orValue([]))`,
      },
    ],
    variables: Object.entries(variables).map(([name, text]) => ({ name, expression: text })),
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
  };
  const objects = [
    { ...head('MutatingAdmissionPolicy'), spec },
    { ...head('MutatingAdmissionPolicyBinding'), spec: { policyName: DRAIN_NAME } },
  ];
  return objects;
}
