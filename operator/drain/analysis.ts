/** Decides how a pod is drained. `inject`, `convert` and the operator all use this analysis. */
import type { AppDeployment } from '@sluice/api';
import { METRICS_PORT_NAME } from './names.ts';
import type { Container, Template } from './pods.ts';
import { isSidecar, type PortFacts, portFactsOf, type Surroundings } from './port-facts.ts';
import { clientlessRules, clientRules, HANDOVER_HOOK, memberPort, type PortMode, type PortRule } from './port-rules.ts';

/** The user's settings, which take precedence over the rules. */
export interface DrainChoices {
  readonly mode: string;
  readonly preStop: string;
  readonly portModes: ReadonlyMap<number, PortMode>;
  /** If not empty, exactly these ports are drained, in addition to those in `portModes`. */
  readonly listed: readonly number[];
}

export interface PortDecision {
  readonly port: number;
  readonly name: string | undefined;
  readonly mode: PortMode;
  readonly reason: string;
  /** Whether the port may keep its pod until the drain deadline although the user did not choose that. */
  readonly isDoubtful: boolean;
}

export interface DrainPlan {
  readonly ports: readonly PortDecision[];
  /** Whether the containers' own preStop hooks start with the drain instead of after it. */
  readonly preStopFirst: boolean;
}

export function analyzeDrain(template: Template, choices: DrainChoices, surroundings: Surroundings = {}): DrainPlan {
  const facts = portFactsOf(template, surroundings);
  const { mode, portModes, listed } = choices;
  const chosen = (port: number, portMode: PortMode, reason: string): PortDecision => {
    const { name } = facts.find(({ number }) => number === port) ?? {};
    return { port, name, mode: portMode, reason, isDoubtful: false };
  };
  const general = mode === 'Request' ? 'Request' : 'Connection';
  const hasClientPort = facts.some((one) => !one.isSidecar && one.name !== METRICS_PORT_NAME);
  const decide = (port: PortFacts): PortDecision => {
    if (mode === 'Auto') {
      const decision = byRules([...clientlessRules, ...clientRules], port, surroundings);
      return decision ?? { ...chosen(port.number, 'Connection', 'its protocol is unknown'), isDoubtful: true };
    }
    const ignored = port.isSidecar ? byRules(clientlessRules, port, surroundings) : undefined;
    if (ignored !== undefined) return ignored;
    if (port.name === METRICS_PORT_NAME && hasClientPort) return chosen(port.number, 'Ignore', 'it serves scrapers');
    return chosen(port.number, general, `the drain mode is ${mode}`);
  };
  const rest = listed.length > 0 ? listed.map((port) => chosen(port, general, 'it is listed')) : facts.map(decide);
  const overridden = [...portModes].map(([port, portMode]) => chosen(port, portMode, 'it is set explicitly'));
  return {
    ports: [...overridden, ...rest.filter(({ port }) => !portModes.has(port))],
    preStopFirst: runsPreStopFirst(template, choices, surroundings.isStateful === true && facts.some(memberPort.test)),
  };
}

function byRules(rules: readonly PortRule[], port: PortFacts, surroundings: Surroundings): PortDecision | undefined {
  for (const { mode, reason: reasonOf, isDoubtful = false } of rules) {
    const reason = reasonOf(port, surroundings);
    if (reason) return { port: port.number, name: port.name, mode, reason, isDoubtful };
  }
  return undefined;
}

function runsPreStopFirst({ spec }: Template, { mode, preStop }: DrainChoices, isStoreMember: boolean): boolean {
  if (preStop !== 'Auto' || mode !== 'Auto') return preStop === 'Before';
  const hooks = spec.containers.flatMap(({ lifecycle }) => lifecycle?.preStop ?? []);
  return hooks.some((hook) => isStoreMember || new RegExp(HANDOVER_HOOK, 'i').test(JSON.stringify(hook)));
}

/** The fields of an AppDeployment that the analysis reads. */
export type DrainedApp = Pick<AppDeployment['spec'], 'ports' | 'template'> & {
  readonly drain?: Partial<Pick<AppDeployment['spec']['drain'], 'mode' | 'preStop'>>;
};

/** Analyzes the ports in `spec.ports`. The template's own ports are private, and are not drained. */
export function analyzeApp({ ports, template, drain = {} }: DrainedApp): DrainPlan {
  const { containers = [], initContainers = [] } = template?.spec ?? {};
  const all = [...containers, ...initContainers.filter(isSidecar)];
  // The probes of a proxy say as much about a published port as those of the app.
  const listenerOf = (number: number): Container | undefined =>
    all.find((one) => one.ports?.some(({ containerPort }) => containerPort === number)) ??
    containers.find(({ name }) => name === 'app');
  const listeners = ports.map(({ name, containerPort }) => ({
    ...(listenerOf(containerPort) ?? { name: 'app' }),
    ports: [{ name, containerPort }],
  }));
  const published = ports.map(({ containerPort, appProtocol }) => ({
    target: containerPort,
    names: appProtocol === undefined ? [] : [appProtocol],
    isHeadless: false,
  }));
  const choices: DrainChoices = {
    mode: drain.mode ?? 'Auto',
    preStop: drain.preStop ?? 'Auto',
    portModes: new Map(
      ports.flatMap(({ containerPort, drainMode }) => (drainMode ? [[containerPort, drainMode]] : [])),
    ),
    listed: [],
  };
  const others = containers.map(({ ports: _, ...container }) => container);
  const pod = { metadata: template?.metadata ?? {}, spec: { containers: [...listeners, ...others] } };
  return analyzeDrain(pod, choices, { published });
}

const effects: Readonly<Record<PortMode, string>> = {
  Connection: 'waits for its connections to close',
  Request: 'waits until no new connections arrive',
  Immediate: 'does not delay the shutdown',
  Ignore: 'is not drained',
};

/** Describes a decision, such as `Port 9090 (metrics) is not drained (Ignore), because …`. */
export function decisionText({ port, name, mode, reason, isDoubtful }: PortDecision): string {
  const risk = isDoubtful ? ' A client that never disconnects keeps each pod until the drain deadline.' : '';
  return `Port ${port}${name === undefined ? '' : ` (${name})`} ${effects[mode]} (${mode}), because ${reason}.${risk}`;
}
