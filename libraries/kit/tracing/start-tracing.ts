import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { tracingSettings } from './settings.ts';
import { Tracing } from './tracing.ts';

/**
 * Loads the OpenTelemetry SDK if the `OTEL_*` variables enable tracing. Invalid variables only disable it, because a
 * platform may inject them into every pod.
 */
export async function startTracing(
  name: string,
  version: string,
  log: Logger,
  clock: Clock,
): Promise<Tracing | undefined> {
  const settings = tracingSettings(process.env);
  if (settings.kind === 'invalid') log.warn(`Tracing is disabled: ${settings.message}.`);
  if (settings.kind !== 'on') return undefined;
  const { createRecorder } = await import('./otel-sdk.ts');
  return new Tracing(createRecorder({ name, version, log, clock }), settings.sampling);
}
