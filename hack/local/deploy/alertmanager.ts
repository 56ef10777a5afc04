import type { Step } from '../../../cli/screen/screen.ts';
import { hasRegistry } from '../cluster/env.ts';
import { ALERTMANAGER_PROGRAM, ALERTMANAGER_VERSION } from '../cluster/from-source/alertmanager.ts';
import { ensureBinaries } from '../cluster/from-source/binaries.ts';
import { layout } from '../cluster/layout.ts';
import { publishedImages } from '../cluster/published-images.ts';
import type { Kubectl } from './kubectl.ts';
import { type OverlayChanges, writeOverlay } from './overlay.ts';
import { loadOwnImage } from './own-image.ts';
import { MONITORING_NAMESPACE } from './prometheus.ts';
import { rolledOut } from './rollout.ts';

/** Installs config/alertmanager in the kind cluster. Prometheus must be installed first. */
export async function installAlertmanager(kubectl: Kubectl, step: Step, changes: OverlayChanges = {}): Promise<void> {
  step.update('config/alertmanager');
  const folder = await writeOverlay({
    ...changes,
    name: 'alertmanager',
    base: 'config/alertmanager',
    images: { 'prom/alertmanager': await alertmanagerImage(step) },
  });
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  await rolledOut(kubectl, MONITORING_NAMESPACE, 'deployment/alertmanager', step);
}

/** Returns the published image. Without a registry, it builds one from Debian's package and loads it into the nodes. */
export async function alertmanagerImage(step: Step): Promise<string> {
  if (await hasRegistry()) return publishedImages.alertmanager;
  const dockerfile = `FROM scratch\nCOPY . /\nENTRYPOINT ["${ALERTMANAGER_PROGRAM}"]\n`;
  return loadOwnImage(step, `sluice/alertmanager:${ALERTMANAGER_VERSION}`, dockerfile, async () => {
    await ensureBinaries(['alertmanager'], (line) => step.update(line));
    return layout().alertmanager;
  });
}
