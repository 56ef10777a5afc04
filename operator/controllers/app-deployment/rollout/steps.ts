import { hash } from 'node:crypto';
import type { AppDeployment, Gate } from '@sluice/api';

type Spec = AppDeployment['spec'];

/** One step of a rollout, in which `pods` pods of the new revision run alongside `kept` old pods. */
export interface Step {
  /**
   * A hash that identifies the step by its weight and gates, regardless of its position, its duration and the replica
   * count.
   */
  readonly hash: string;
  readonly pods: number;
  readonly kept: number;
  /** The percentage of Gateway requests for the new pods. If undefined, traffic follows the share of pods. */
  readonly weight?: number;
  /** Whether the new pods start without receiving traffic. */
  readonly isHidden: boolean;
  /** Whether the new pods are meant to receive all traffic. */
  readonly takesOver: boolean;
  /** The minimum duration of the step. */
  readonly pauseSeconds: number;
  /** If false, the step ends only when a user promotes it. */
  readonly autoPromote: boolean;
  /** The names of the analysis metrics that must pass. */
  readonly analysis: readonly string[];
  /** The gates that run once the step's pods are up. */
  readonly gates: readonly Gate[];
  /** A description of the step for status messages. */
  readonly title: string;
}

/** The time allowed for a route change to reach every proxy, and for an endpoint change to reach every node. */
export const SPREAD_SECONDS = 5;

/** Whether a Gateway splits requests between revisions by weight. */
export function isSplit({ strategy, expose }: Pick<Spec, 'strategy' | 'expose'>): boolean {
  return strategy.type === 'Canary' && expose?.gatewayName !== undefined;
}

/**
 * Returns the steps that precede the full rollout, if any. `maxSurge` is the number of pods allowed above `desired`.
 */
export function stepsOf(
  spec: Pick<Spec, 'strategy' | 'analysis' | 'expose' | 'gates'>,
  desired: number,
  maxSurge: number,
): Step[] {
  const { strategy, analysis = [], gates = [] } = spec;
  const all = analysis.map(({ name }) => name);
  if (strategy.type === 'BlueGreen') {
    const { autoPromote = true, scaleDownDelaySeconds = 0 } = strategy.blueGreen ?? {};
    const both = { pods: desired, kept: desired };
    return [
      { ...previewStep(gates, autoPromote), ...both },
      {
        ...both,
        hash: stepHash('overlap', true),
        isHidden: false,
        takesOver: true,
        pauseSeconds: scaleDownDelaySeconds,
        autoPromote: true,
        analysis: all,
        gates: [],
        title: 'new pods receive traffic, and old pods are kept',
      },
    ];
  }
  const split = isSplit(spec);
  const canary = (strategy.canary?.steps ?? []).map(
    ({ weight, pauseSeconds, autoPromote, analysis: names, gates: gateNames = [] }): Step => ({
      ...(split ? splitShares(weight, desired) : sharesOf(weight, desired, maxSurge)),
      hash: stepHash(weight, autoPromote, names, gateNames),
      isHidden: false,
      takesOver: weight === 100,
      pauseSeconds: split && weight === 100 ? Math.max(pauseSeconds, SPREAD_SECONDS) : pauseSeconds,
      autoPromote,
      analysis: names.length === 0 ? all : names,
      gates: gates.filter(({ name }) => gateNames.includes(name)),
      title: `${weight}% of the ${split ? 'requests' : 'pods'}`,
    }),
  );
  const steps = [...smokeTestSteps(spec, desired, maxSurge), ...canary];
  // End with a step at 100%, so that old pods are deleted only after they stop receiving requests.
  if (!split || steps.at(-1)?.weight === 100) return steps;
  const last = {
    hash: stepHash('final', true),
    isHidden: false,
    takesOver: true,
    pauseSeconds: SPREAD_SECONDS,
    autoPromote: true,
    analysis: [],
    gates: [],
  };
  return [...steps, { ...splitShares(100, desired), ...last, title: '100% of the requests' }];
}

/** Returns the step in which one new pod is tested without traffic, if a gate needs it. A first rollout has no other step. */
export function smokeTestSteps({ gates = [] }: Pick<Spec, 'gates'>, desired: number, maxSurge: number): Step[] {
  const step = { ...previewStep(gates, true), pods: 1, kept: maxSurge > 0 ? desired : desired - 1 };
  return step.gates.length === 0 ? [] : [step];
}

function previewStep(all: readonly Gate[], autoPromote: boolean): Omit<Step, 'pods' | 'kept'> {
  const gates = all.filter(({ before }) => before === 'Traffic');
  const names = gates.map(({ name }) => name);
  return {
    hash: stepHash('preview', autoPromote, [], names),
    isHidden: true,
    takesOver: false,
    pauseSeconds: 0,
    autoPromote,
    analysis: [],
    gates,
    title: 'new pods receive no traffic',
  };
}

function stepHash(
  target: number | string,
  autoPromote: boolean,
  analysis: readonly string[] = [],
  gates: readonly string[] = [],
): string {
  const text = JSON.stringify([target, autoPromote, analysis.toSorted(), ...gates.toSorted()]);
  return hash('sha256', text).slice(0, 8);
}

/** Sizes the new revision for its traffic weight, and keeps all old pods so that an abort needs no new pods. */
export function splitShares(weight: number, desired: number): Required<Pick<Step, 'pods' | 'kept' | 'weight'>> {
  return { pods: Math.min(desired, Math.max(1, Math.ceil((desired * weight) / 100))), kept: desired, weight };
}

/** Returns the weight at which each pod of `one` gets twice its even share of the requests to both revisions. */
export function bearableWeight(one: { serving: number }, other: { serving: number }, desired: number): number {
  const pods = one.serving + Math.min(desired, other.serving);
  return Math.floor((200 * one.serving) / Math.max(1, pods));
}

/** Divides the pods by weight. Each revision gets at least one pod if the limits allow two pods. */
function sharesOf(weight: number, desired: number, maxSurge: number): Pick<Step, 'pods' | 'kept'> {
  if (weight === 100) return { pods: desired, kept: 0 };
  const most = Math.min(desired, Math.max(1, desired + maxSurge - 1));
  const pods = Math.min(most, Math.max(1, Math.round((desired * weight) / 100)));
  return { pods, kept: Math.min(Math.max(Math.min(1, desired), desired - pods), desired + maxSurge - pods) };
}
