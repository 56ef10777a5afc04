/** Adds the drain agent to the pod template of any workload, as configured by its annotations. */
import { watchedPorts, withDrainAgent, withoutDrainAgent, withoutEmpty, withProbeGrace } from './agent.ts';
import { analyzeDrain, type DrainPlan } from './analysis.ts';
import { AGENT_LABEL, APP_GRACE_SECONDS, DRAIN_ANNOTATION } from './names.ts';
import type { Template } from './pods.ts';
import type { Surroundings } from './port-facts.ts';
import { choicesOf, requirements, settingOf, settings } from './requirements.ts';

export type Injection<T> =
  | { readonly kind: 'injected'; readonly template: T; readonly plan: DrainPlan }
  /** The template declines the agent, or cannot have it and does not request it. */
  | { readonly kind: 'skipped'; readonly template: T; readonly why: string }
  | { readonly kind: 'unsupported'; readonly why: string };

/** Adds the agent with the given image. An agent that the template already has is replaced. */
export function inject<T extends Template>(given: T, image: string, surroundings: Surroundings = {}): Injection<T> {
  const template = withoutDrainAgent(given);
  const annotations = template.metadata?.annotations ?? {};
  if (annotations[DRAIN_ANNOTATION] === 'false') {
    return { kind: 'skipped', template: uninject(template), why: `The annotation ${DRAIN_ANNOTATION} is "false".` };
  }
  const why = requirements.find(({ isMet }) => !isMet(template, surroundings))?.message;
  const isRequested = Object.keys(annotations).some((key) => key.startsWith(DRAIN_ANNOTATION));
  if (why !== undefined) return isRequested ? { kind: 'unsupported', why } : { kind: 'skipped', template, why };
  const { metadata, spec } = template;
  const plan = analyzeDrain(template, choicesOf(template), surroundings);
  const ports = watchedPorts(plan);
  const app = spec.containers.find((one) => one.ports?.some(({ containerPort }) => ports.includes(containerPort)));
  const graceSeconds = spec.terminationGracePeriodSeconds ?? APP_GRACE_SECONDS;
  const prepared = {
    ...template,
    metadata: { ...metadata, labels: { ...metadata?.labels, [AGENT_LABEL]: 'injected' } },
    spec: { ...spec, containers: spec.containers.map((one) => withProbeGrace(one, Math.max(1, graceSeconds))) },
  };
  const injected = withDrainAgent(prepared, {
    image,
    container: (app ?? spec.containers[0])?.name ?? '',
    plan,
    mode: settingOf(template, settings.mode),
    quietSeconds: Number(settingOf(template, settings.quiet)),
    deadlineSeconds: Number(settingOf(template, settings.deadline)),
    hookUrl: settingOf(template, settings.hook) || undefined,
    graceSeconds,
  });
  return { kind: 'injected', template: injected, plan };
}

/** Removes the agent, its label, and the annotations that request and configure it. */
export function uninject<T extends Template>(given: T): T {
  const { metadata: { labels = {}, annotations = {}, ...others } = {}, ...rest } = withoutDrainAgent(given);
  const isOurs = ([key, value]: [string, string]): boolean =>
    key === AGENT_LABEL || (key.startsWith(DRAIN_ANNOTATION) && value !== 'false');
  const users = (map: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(map).filter((one) => !isOurs(one)));
  const metadata = { ...others, ...withoutEmpty({ labels: users(labels), annotations: users(annotations) }) };
  return { ...withoutEmpty({ metadata }), ...rest } as T;
}
