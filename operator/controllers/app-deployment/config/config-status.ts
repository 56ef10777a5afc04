import type { AppDeploymentStatus } from '@sluice/api';
import type { Observed } from '../observe.ts';
import { restartAtMs } from '../rollout/pod-restart.ts';
import { CONFIG_POLL_MS } from './pin-config.ts';
import { lastReloadOf } from './reloader.ts';

/** Returns the status fields that say which configuration the operator has observed. */
export function configStatusFields(
  observed: Observed,
  nowMs: number,
): Pick<AppDeploymentStatus, 'configMaps' | 'lastReload'> {
  const sources = observed.config.sources.map(({ source }) => source.metadata);
  const configMaps = sources.map(({ name, resourceVersion = '0' }) => ({ name, resourceVersion }));
  const lastReload = lastReloadOf(observed, nowMs);
  return { ...(configMaps.length > 0 && { configMaps }), ...(lastReload && { lastReload }) };
}

/** Returns the delays until the ConfigMaps are read again and until a requested restart begins. */
export function configDelays({ app }: Observed, status: AppDeploymentStatus, nowMs: number): number[] {
  const restartMs = restartAtMs({ ...app, status }) - nowMs;
  return [...(app.spec.configMaps?.length ? [CONFIG_POLL_MS] : []), ...(restartMs > 0 ? [restartMs] : [])];
}
