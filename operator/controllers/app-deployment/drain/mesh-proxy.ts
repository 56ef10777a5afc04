import { type Container, DEADLINE_ANNOTATION } from '@sluice/drain';
import type { ConditionInput, Pod } from '@sluice/runtime';

// Istio adds its proxy to a pod after the operator has rendered the template, so the proxy has no drain hook. As a
// regular container it receives SIGTERM when the drain starts and exits after `terminationDrainDuration`, which closes
// every connection (istio/istio#34855). As a native sidecar, it is an init container and outlives the app.

const PROXY_CONTAINER = 'istio-proxy';
/** Istio's default for `terminationDrainDuration`. */
const DEFAULT_PROXY_SECONDS = 5;

/** Returns the `DrainLimited` condition if the proxy of one of the pods exits before the drain deadline. */
export function drainLimited(pods: readonly Pod[]): ConditionInput | undefined {
  for (const { metadata, spec } of pods) {
    const proxy = spec?.containers.find(({ name }) => name === PROXY_CONTAINER);
    if (proxy === undefined || metadata.deletionTimestamp !== undefined) continue;
    const seconds = lifetimeSeconds(proxy);
    const deadline = Number(metadata.annotations?.[DEADLINE_ANNOTATION] ?? 0);
    if (!(seconds < deadline)) continue;
    return {
      type: 'DrainLimited',
      status: 'True',
      reason: 'ProxyExitsEarly',
      message: `The Istio proxy exits ${seconds} s into a drain of up to ${deadline} s and closes all connections. Set the annotation sidecar.istio.io/nativeSidecar: "true" in spec.template.metadata.`,
    };
  }
  return undefined;
}

/** Returns how long the proxy keeps running after its pod is deleted. A preStop hook is assumed to wait long enough. */
function lifetimeSeconds({ env = [], lifecycle }: Container): number {
  const variable = (name: string): string | undefined => env.find((one) => one.name === name)?.value;
  if (lifecycle?.preStop !== undefined || variable('EXIT_ON_ZERO_ACTIVE_CONNECTIONS') === 'true') return Infinity;
  // The injector writes the effective proxy configuration to this variable as JSON, with durations in seconds.
  const configured = /"terminationDrainDuration":\s*"(\d{1,9}(?:\.\d{1,9})?)s"/.exec(variable('PROXY_CONFIG') ?? '');
  return Number(configured?.[1] ?? DEFAULT_PROXY_SECONDS);
}
