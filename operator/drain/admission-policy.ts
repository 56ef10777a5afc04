/**
 * The MutatingAdmissionPolicy that does for annotated pods what `inject` does for manifests.
 * admission-policy.integration.test.ts checks that both give the same pod.
 */
import { drainAgent } from '@sluice/contract';
import type { KubeObject } from '@sluice/runtime';
import {
  agentMount,
  agentVolume,
  installerFields,
  NO_WAIT_SECONDS,
  restartingProbes,
  sharedResources,
} from './agent.ts';
import {
  AGENT_LABEL,
  APP_GRACE_ANNOTATION,
  DEADLINE_ANNOTATION,
  DRAIN_ANNOTATION,
  DRAIN_NAME,
  DRAIN_PROGRAM,
  METRICS_PORT_NAME,
  SAFE_TO_EVICT_ANNOTATION,
  SKIPPED_ANNOTATION,
} from './names.ts';
import {
  clientlessRules,
  clientRules,
  HANDOVER_HOOK,
  memberPort,
  type PortRule,
  portRuleVariables,
} from './port-rules.ts';
import { requirements, settings, UNUSABLE_HOOK } from './requirements.ts';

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
const ownHooks = (containers: string): string => `${containers}.map(container,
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

/** Splits a list of comma-separated lists into its items. This CEL environment has no `flatten`. */
const flat = (lists: string): string => `${lists}.join(',').split(',').map(item, item.trim()).filter(item, item != '')`;
/** Evaluates `value` for each TCP `port` of each `container`. */
const eachPort = (containers: string, value: string): string =>
  flat(
    `${containers}.map(container, container.?ports.orValue([]).map(port, port.protocol == 'TCP', ${value}).join(','))`,
  );
const byRules = (rules: readonly PortRule[], otherwise: string): string =>
  `${rules.flatMap(({ cel, mode }) => (cel === undefined ? [] : `(${cel}) ? '${mode}' :\n`)).join('')}${otherwise}`;

const IS_SIDECAR = "container.?restartPolicy.orValue('') == 'Always'";
const PORT_NAME = "port.?name.orValue('')";
const decided = (mode: string): string => `string(port.containerPort) + '=' + (${mode})`;
const portOf = (entry: string): string => `${entry}.split('=')[0]`;

/** The counterpart of `analyzeDrain`. `decisions` is a list of entries such as `8080=Connection`. */
const analysis: Readonly<Record<string, string>> = {
  ...portRuleVariables,
  sidecars: `variables.initContainers.filter(container, ${IS_SIDECAR})`,
  general: "variables.mode == 'Request' ? 'Request' : 'Connection'",
  hasClientPort: `${eachPort('object.spec.containers', `string(${PORT_NAME} != '${METRICS_PORT_NAME}')`)}.exists(item, item == 'true')`,
  overridden: flat('[variables.portModes]'),
  derived: `variables.ports != '' ? ${flat('[variables.ports]')}.map(port, port + '=' + variables.general) :
    variables.mode == 'Auto' ?
      ${eachPort('(object.spec.containers + variables.sidecars)', decided(byRules([...clientlessRules, ...clientRules], "'Connection'")))} :
    ${eachPort('object.spec.containers', decided(`${PORT_NAME} == '${METRICS_PORT_NAME}' && variables.hasClientPort ? 'Ignore' : variables.general`))} +
      ${eachPort('variables.sidecars', decided(byRules(clientlessRules, 'variables.general')))}`,
  decisions: `variables.overridden + variables.derived.filter(entry, !variables.overridden.exists(other, ${portOf('other')} == ${portOf('entry')}))`,
  watched: "variables.decisions.filter(entry, !entry.endsWith('=Ignore'))",
  drainedPorts: `(size(variables.watched) > 0 ? variables.watched : variables.decisions).map(entry, ${portOf('entry')})`,
  longestDrain: `size(variables.watched) > 0 && variables.watched.all(entry, entry.endsWith('=Immediate')) ? '${NO_WAIT_SECONDS}' : variables.deadline`,
  isStoreMember: `variables.isStateful && ${eachPort('(object.spec.containers + variables.sidecars)', `string(${memberPort.cel})`)}.exists(item, item == 'true')`,
  preStopFirst: `variables.preStop != 'Auto' || variables.mode != 'Auto' ? variables.preStop == 'Before' :
    variables.ownHooks.exists(hook, hook != '' && (variables.isStoreMember || hook.matches('(?i)${HANDOVER_HOOK}')))`,
};

const variables: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.entries(settings).map(([name, { key, fallback }]) => [
      name,
      `string(object.metadata.annotations[?'${key}'].orValue('${fallback}'))`,
    ]),
  ),
  initContainers: 'object.spec.?initContainers.orValue([])',
  ownHooks: ownHooks('object.spec.containers'),
  sidecarHooks: ownHooks('variables.initContainers'),
  ...analysis,
  rejection: `${requirements.map(({ cel, message }) => `!(${cel}) ? ${literal(message)} :\n`).join('')}''`,
  app: `(object.spec.containers.filter(container,
    container.?ports.orValue([]).exists(port, string(port.containerPort) in variables.drainedPorts)) + object.spec.containers)[0]`,
  graceSeconds: 'int(object.spec.terminationGracePeriodSeconds)',
  probePeriods: `(object.spec.containers + variables.initContainers).map(container, has(container.readinessProbe),
    string(container.readinessProbe.periodSeconds)).join(',')`,
  restartGrace: `(${restartingProbes
    .map((probe) =>
      when(
        `has(variables.app.${probe})`,
        `[string(variables.app.${probe}.?terminationGracePeriodSeconds.orValue([1, variables.graceSeconds].max()))]`,
      ),
    )
    .join(' + ')}).join(',')`,
};

const { flags } = drainAgent;
const command = (
  hooks: string,
): string => `['${DRAIN_PROGRAM}', '${drainAgent.wait}'] + variables.drainedPorts.map(port, '${flags.port},' + port).join(',').split(',') +
  ['${flags.mode}', variables.mode.lowerAscii(), '${flags.quiet}', variables.quiet + 's', '${flags.deadline}', variables.longestDrain + 's',
    '${flags.message}', string(container.terminationMessagePath)] +
  ${when('container.name == variables.app.name', `['${flags.live}', ':${drainAgent.livePort}'] + ${when("variables.hook != ''", `['${flags.hook}', variables.hook]`)}`)} +
  ${when(`${hooks}[index] != ''`, `['${flags.preStop}', ${hooks}[index]]`)}`;

/** Makes the agent the preStop hook of the containers in a list that are `selected`. `hooks` has their own hooks. */
function hookPatches(list: string, containers: string, hooks: string, selected: string): string[] {
  const setField = (field: string, value: string, condition = 'true'): string =>
    `${containers}.transformList(index, container, ${selected} && ${condition},\n  ${add(`'/spec/${list}/' + string(index) + '/${field}'`, value)})`;
  return [
    setField('volumeMounts', '[]', '!has(container.volumeMounts)'),
    setField('volumeMounts/-', literal(agentMount)),
    setField('lifecycle', '{}', '!has(container.lifecycle)'),
    setField('lifecycle/preStop', `{'exec': {'command': ${command(hooks)}}}`),
    ...restartingProbes.map((probe) =>
      setField(
        `${probe}/terminationGracePeriodSeconds`,
        '[1, variables.graceSeconds].max()',
        `has(container.${probe}) && !has(container.${probe}.terminationGracePeriodSeconds)`,
      ),
    ),
  ];
}

const HAS_SIDECAR_HOOK = `variables.sidecarHooks[index] != '' && !variables.sidecarHooks[index].matches(${UNUSABLE_HOOK})`;

function podPatches(image: string): string[] {
  const installer = '/spec/initContainers/0';
  const setVariable = (name: string, value: string): string =>
    when(`${value} != ''`, set(`${installer}/env/-`, `{'name': '${name}', 'value': ${value}}`));
  const evictable = `object.metadata.annotations[?'${SAFE_TO_EVICT_ANNOTATION}'].orValue('')`;
  return [
    setLabel('injected'),
    setKey('annotations', DEADLINE_ANNOTATION, 'variables.deadline'),
    setKey('annotations', APP_GRACE_ANNOTATION, 'string(variables.graceSeconds)'),
    setKey('annotations', SAFE_TO_EVICT_ANNOTATION, `(${evictable} == '' ? '' : ${evictable} + ',') + '${DRAIN_NAME}'`),
    set('/spec/terminationGracePeriodSeconds', 'int(variables.longestDrain) + variables.graceSeconds'),
    when('!has(object.spec.volumes)', set('/spec/volumes', '[]')),
    set('/spec/volumes/-', literal(agentVolume)),
    // The installer shifts the indexes of the init containers, so their patches come first.
    ...hookPatches('initContainers', 'variables.initContainers', 'variables.sidecarHooks', HAS_SIDECAR_HOOK),
    when('!has(object.spec.initContainers)', set('/spec/initContainers', '[]')),
    set(installer, literal({ ...installerFields, image, resources: {} })),
    setVariable(drainAgent.portModesVariable, "variables.decisions.join(',')"),
    setVariable(drainAgent.preStopVariable, "(variables.preStopFirst ? 'Before' : 'After')"),
    setVariable(drainAgent.probePeriodsVariable, 'variables.probePeriods'),
    setVariable(drainAgent.restartGraceVariable, 'variables.restartGrace'),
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
    ...hookPatches('containers', 'object.spec.containers', 'variables.ownHooks', 'true'),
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
