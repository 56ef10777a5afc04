/** What a pod must satisfy to get the drain agent. Each rule exists in TypeScript for the plugin and in CEL for admission. */

import { drainAgent } from '@sluice/contract';
import { analyzeDrain, type DrainChoices } from './analysis.ts';
import { DEADLINE_ANNOTATION, DRAIN_ANNOTATION, DRAIN_FOLDER, DRAIN_NAME, SKIPPED_ANNOTATION } from './names.ts';
import type { Template } from './pods.ts';
import type { Surroundings } from './port-facts.ts';
import type { PortMode } from './port-rules.ts';
import { preStopProblem } from './pre-stop.ts';

interface Setting {
  readonly key: string;
  /** A regular expression that is valid in both JavaScript and RE2. */
  readonly pattern: string;
  readonly accepts: string;
  readonly fallback: string;
}

const PORT = '([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])';
const PORT_MODE = `${PORT}=(${drainAgent.portModes.join('|')})`;

/** The annotations that configure the agent. They have the ranges and defaults of an AppDeployment's `spec.drain`. */
export const settings = {
  enabled: { key: DRAIN_ANNOTATION, pattern: '^true$', accepts: '"true" or "false"', fallback: 'true' },
  mode: {
    key: 'sluice.dev/drain-mode',
    pattern: '^(Auto|Request|Connection|Hook)$',
    accepts: 'Auto, Request, Connection or Hook',
    fallback: 'Auto',
  },
  deadline: {
    key: DEADLINE_ANNOTATION,
    pattern: '^([1-9][0-9]{0,3}|[1-7][0-9]{4}|8[0-5][0-9]{3}|86[0-3][0-9]{2}|86400)$',
    accepts: 'a quoted number from "1" to "86400"',
    fallback: '300',
  },
  quiet: {
    key: 'sluice.dev/drain-quiet-seconds',
    pattern: '^([1-5]?[0-9]|60)$',
    accepts: 'a quoted number from "0" to "60"',
    fallback: '3',
  },
  ports: {
    key: 'sluice.dev/drain-ports',
    pattern: `^(${PORT}(, ?${PORT}){0,15})?$`,
    accepts: 'up to 16 port numbers, such as "8080,8443"',
    fallback: '',
  },
  portModes: {
    key: 'sluice.dev/drain-port-modes',
    pattern: `^(${PORT_MODE}(, ?${PORT_MODE}){0,15})?$`,
    accepts:
      'up to 16 ports with the mode Connection, Request, Immediate or Ignore, such as "8080=Request,7946=Ignore"',
    fallback: '',
  },
  preStop: {
    key: 'sluice.dev/drain-pre-stop',
    pattern: '^(Auto|Before|After)$',
    accepts: 'Auto, Before or After',
    fallback: 'Auto',
  },
  hook: {
    key: 'sluice.dev/drain-hook',
    pattern: `^(http://localhost:${PORT}/[!-~]{0,255})?$`,
    accepts: 'a URL such as http://localhost:8080/drain',
    fallback: '',
  },
} as const satisfies Record<string, Setting>;

export function settingOf({ metadata }: Template, { key, fallback }: Setting): string {
  return metadata?.annotations?.[key] ?? fallback;
}

/** Reads the annotations of a template whose settings are valid. */
export function choicesOf(template: Template): DrainChoices {
  const entries = (setting: Setting): string[] => settingOf(template, setting).split(',').filter(Boolean);
  const portModes = entries(settings.portModes).map((entry) => {
    const [port, mode] = entry.split('=');
    return [Number(port), mode as PortMode] as const;
  });
  return {
    mode: settingOf(template, settings.mode),
    preStop: settingOf(template, settings.preStop),
    portModes: new Map(portModes),
    listed: entries(settings.ports).map(Number),
  };
}

export interface Requirement {
  /** Says why a pod that fails the requirement gets no agent, and what to do. */
  readonly message: string;
  readonly isMet: (template: Template, surroundings: Surroundings) => boolean;
  /** The same test for the variables of admission-policy.ts. */
  readonly cel: string;
}

/** A CEL pattern for a hook that is invalid, or has control characters that CEL's `quote` does not escape as JSON requires. */
export const UNUSABLE_HOOK = String.raw`r'^invalid$|[\x00-\x1f]|(^|[^\\])(\\\\)*\\[av]'`;

const settingKeys: readonly string[] = Object.values(settings).map(({ key }) => key);
const knownKeys = [...settingKeys, SKIPPED_ANNOTATION];

const validSettings = Object.entries(settings).map(
  ([name, setting]): Requirement => ({
    message: `The annotation ${setting.key} must be ${setting.accepts}.`,
    isMet: (template) => {
      const value: unknown = settingOf(template, setting);
      return typeof value === 'string' && new RegExp(setting.pattern).test(value);
    },
    cel: `variables.${name}.matches('${setting.pattern}')`,
  }),
);

/** The requirements in the order in which they are checked. Each may assume that the earlier ones are met. */
export const requirements: readonly Requirement[] = [
  {
    message: `An annotation that starts with ${DRAIN_ANNOTATION} is unknown. Use one of: ${settingKeys.join(', ')}.`,
    isMet: ({ metadata }) =>
      Object.keys(metadata?.annotations ?? {}).every(
        (key) => !key.startsWith(DRAIN_ANNOTATION) || knownKeys.includes(key),
      ),
    cel: `object.metadata.annotations.all(key, !key.startsWith('${DRAIN_ANNOTATION}') || key in ${JSON.stringify(knownKeys)})`,
  },
  ...validSettings,
  {
    message: `The annotation ${settings.hook.key} is required in Hook mode, and is not allowed otherwise.`,
    isMet: (template) =>
      (settingOf(template, settings.mode) === 'Hook') === (settingOf(template, settings.hook) !== ''),
    cel: "(variables.mode == 'Hook') == (variables.hook != '')",
  },
  {
    message: `The pod declares no TCP port. List its ports in the annotation ${settings.ports.key}.`,
    isMet: (template, surroundings) => analyzeDrain(template, choicesOf(template), surroundings).ports.length > 0,
    cel: 'size(variables.drainedPorts) > 0',
  },
  {
    message: "With hostNetwork, the drain agent cannot distinguish the pod's connections from those of its node.",
    isMet: ({ spec }) => spec.hostNetwork !== true,
    cel: '!object.spec.?hostNetwork.orValue(false)',
  },
  {
    message: 'With shareProcessNamespace or hostPID, the drain agent cannot detect when the application exits.',
    isMet: ({ spec }) => spec.shareProcessNamespace !== true && spec.hostPID !== true,
    cel: '!object.spec.?shareProcessNamespace.orValue(false) && !object.spec.?hostPID.orValue(false)',
  },
  {
    message: 'The drain agent runs only on Linux.',
    isMet: ({ spec }) => ![spec.os?.name, spec.nodeSelector?.['kubernetes.io/os']].includes('windows'),
    cel: "object.spec.?os.?name.orValue('') != 'windows' && object.spec.?nodeSelector[?'kubernetes.io/os'].orValue('') != 'windows'",
  },
  {
    message: `The name ${DRAIN_NAME} and the path ${DRAIN_FOLDER} are reserved for the drain agent. Rename the container, volume or mount.`,
    isMet: ({ spec: { containers, initContainers = [], volumes = [] } }) =>
      [...containers, ...initContainers, ...volumes].every(({ name }) => name !== DRAIN_NAME) &&
      containers.every(({ volumeMounts = [] }) => volumeMounts.every(({ mountPath }) => mountPath !== DRAIN_FOLDER)),
    cel: `(object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?volumes.orValue([])).all(one, one.name != '${DRAIN_NAME}') &&
      object.spec.containers.all(container, container.?volumeMounts.orValue([]).all(mount, mount.mountPath != '${DRAIN_FOLDER}'))`,
  },
  {
    message:
      "The drain agent cannot run a container's preStop hook. Use exec, sleep, or httpGet with a port that the container declares.",
    isMet: ({ spec }) => spec.containers.every((container) => preStopProblem(container) === undefined),
    cel: `variables.ownHooks.all(hook, !hook.matches(${UNUSABLE_HOOK}))`,
  },
];
