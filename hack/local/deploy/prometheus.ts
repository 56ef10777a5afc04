import { dirname, resolve } from 'node:path';
import type { Step } from '../../../cli/screen/screen.ts';
import { clusterEnv, hasRegistry } from '../cluster/env.ts';
import { contentDigest } from '../cluster/files.ts';
import { imageId } from '../cluster/from-source/engine.ts';
import { goPrograms } from '../cluster/from-source/go-programs.ts';
import { PREBUILT_PROMETHEUS_VERSION, prebuiltPrometheus } from '../cluster/from-source/prebuilt-prometheus.ts';
import { loadProgramImage, programImage } from '../cluster/from-source/program-image.ts';
import { publishedImages } from '../cluster/published-images.ts';
import type { Kubectl } from './kubectl.ts';
import { type OverlayChanges, writeOverlay } from './overlay.ts';
import { loadOwnImage } from './own-image.ts';
import { rolledOut } from './rollout.ts';

export const MONITORING_NAMESPACE = 'sluice-monitoring';
/** URL of Prometheus as seen from the host. */
export const PROMETHEUS_URL = 'http://127.0.0.1:30084';

const RULES = resolve(import.meta.dirname, '../../../config/alerts/rules');

/**
 * Installs the Prometheus that the operator on the kind cluster queries. It scrapes every port named `metrics`. `image`
 * defaults to `prometheusImage`.
 */
export async function installPrometheus(
  kubectl: Kubectl,
  step: Step,
  changes: OverlayChanges = {},
  image?: string,
): Promise<void> {
  step.update('config/prometheus');
  const folder = await writeOverlay({
    ...changes,
    name: 'prometheus',
    base: 'config/prometheus',
    images: { 'prom/prometheus': image ?? (await prometheusImage(step)) },
    // The ConfigMap of the rules has a fixed name, so this annotation restarts Prometheus when they change.
    podTemplate: { ...changes.podTemplate, metadata: { annotations: { 'checksum/rules': contentDigest(RULES) } } },
  });
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  await rolledOut(kubectl, MONITORING_NAMESPACE, 'deployment/prometheus', step);
}

/** Returns the published image. Without a registry, it builds one on first use and loads it into the nodes. */
export async function prometheusImage(step: Step): Promise<string> {
  if (await hasRegistry()) return publishedImages.prometheus;
  return loadProgramImage(goPrograms.prometheus, (line) => step.update(line));
}

/** Builds an image with conda-forge's older Prometheus unless it exists, loads it into the nodes, and returns its reference. */
export async function prebuiltPrometheusImage(step: Step): Promise<string> {
  const dockerfile = 'FROM scratch\nCOPY prometheus /\nENTRYPOINT ["/prometheus"]\n';
  return loadOwnImage(step, `sluice/prometheus:${PREBUILT_PROMETHEUS_VERSION}`, dockerfile, async () =>
    dirname(await prebuiltPrometheus((line) => step.update(line))),
  );
}

/** Reports whether `prometheusImage` would first compile Prometheus, which takes minutes. */
export async function mustBuildPrometheus(): Promise<boolean> {
  if (await hasRegistry()) return false;
  return (await imageId(programImage(goPrograms.prometheus), (await clusterEnv()).env)) === undefined;
}

/** Deletes Prometheus with its data. Alertmanager and Grafana are deleted with their namespace. */
export async function uninstallMonitoring(kubectl: Kubectl): Promise<void> {
  await kubectl('delete', '-k', 'config/prometheus', '--ignore-not-found', '--timeout=120s');
}
