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
  const image = (await hasRegistry()) ? publishedImages.alertmanager : await ownImage(step);
  const folder = await writeOverlay({
    ...changes,
    name: 'alertmanager',
    base: 'config/alertmanager',
    images: { 'prom/alertmanager': image },
  });
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  await rolledOut(kubectl, MONITORING_NAMESPACE, 'deployment/alertmanager', step);
}

/** Builds an image from Debian's package and loads it into the nodes, for when no registry is reachable. */
async function ownImage(step: Step): Promise<string> {
  const dockerfile = `FROM scratch\nCOPY . /\nENTRYPOINT ["${ALERTMANAGER_PROGRAM}"]\n`;
  return loadOwnImage(step, `sluice/alertmanager:${ALERTMANAGER_VERSION}`, dockerfile, async () => {
    await ensureBinaries(['alertmanager'], (line) => step.update(line));
    return layout().alertmanager;
  });
}
