import { readFile } from 'node:fs/promises';
import { parse, stringify } from 'yaml';
import type { Step } from '../../../cli/screen/screen.ts';
import { installAlertmanager } from '../../../hack/local/deploy/alertmanager.ts';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import type { OverlayChanges } from '../../../hack/local/deploy/overlay.ts';
import { installPrometheus } from '../../../hack/local/deploy/prometheus.ts';
import { onControlPlane } from '../../fixtures/client-pod.ts';
import { withWebhook } from './receiver.ts';

/** The default of the Prometheus Operator. With the demo's shorter interval, alerts would seem faster than they are. */
export const SCRAPE_SECONDS = 30;

/** Installs the demo's Prometheus and Alertmanager out of reach of the faults. Notifications go to `webhookUrl`. */
export async function installMonitoring(kubectl: Kubectl, webhookUrl: string, step: Step): Promise<void> {
  const global = { scrape_interval: `${SCRAPE_SECONDS}s` };
  await installPrometheus(
    kubectl,
    step,
    await changesOf('prometheus', (text) => stringify({ ...parse(text), global })),
  );
  await installAlertmanager(kubectl, step, await changesOf('alertmanager', (text) => withWebhook(text, webhookUrl)));
}

async function changesOf(name: string, edit: (configuration: string) => string): Promise<OverlayChanges> {
  const file = `${name}.yml`;
  const shipped = await readFile(new URL(`../../../config/${name}/${file}`, import.meta.url), 'utf8');
  return { configMap: { name, files: { [file]: edit(shipped) } }, podTemplate: { spec: onControlPlane } };
}
