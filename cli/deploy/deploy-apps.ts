import { AppDeployment } from '@sluice/api';
import { systemClock } from '@sluice/runtime';
import { type AppManifest, readManifests } from './app-manifests.ts';
import { applyAll, requireNoDeployment, requireOperator } from './apply.ts';
import { type Destination, type DestinationRequest, openDestination } from './destination.ts';
import { type AppOutcome, follow } from './follow.ts';
import { buildImage, deliverImage, type Image, type ImageOptions } from './images.ts';
import { type Checkout, loadCheckout } from './load-checkout.ts';
import { inNamespace, planRelease, type Release, type ReleaseRequest, releaseObject } from './release.ts';

export type { AppOutcome };

export interface DeployOptions extends ReleaseRequest, DestinationRequest, ImageOptions {
  /** Directories that have a Dockerfile and a manifest, or names of sample apps. */
  readonly apps: readonly string[];
  /** Overrides the namespaces of the manifests. */
  readonly namespace?: string;
  /** If set, each resource is passed to this function instead of being applied, and no image is pushed or loaded. */
  readonly dryRun?: (object: object) => void;
  /** If false, return as soon as the resources are applied. */
  readonly wait?: boolean;
  /** Called with a summary line and one status line per app while work is in progress. */
  readonly report?: (line: string, byApp: ReadonlyMap<string, string>) => void;
  /** Called with notices about behavior that the user might not expect, and with the reasons why pods fail. */
  readonly note?: (line: string) => void;
  /** Stops waiting for the rollouts when it is aborted. The rollouts themselves continue. */
  readonly signal?: AbortSignal;
  /** If it is aborted before the first object is applied, the deployment rejects with its reason. */
  readonly cancel?: AbortSignal;
}

/**
 * Builds the images, applies the AppDeployments and waits until each rollout completes or fails. Every step that can
 * fail for a reason outside the cluster runs before the first apply. Rejects with DeployError for problems that the
 * user can fix. A rollout that fails or severs connections is reported as an outcome, not as an error.
 */
export async function deployApps(options: DeployOptions): Promise<AppOutcome[]> {
  const checkout = await loadCheckout();
  const apps = await readManifests(options.apps, checkout?.samples ?? new Map());
  const destination = await openDestination(options, checkout);
  try {
    await requireOperator(destination);
    const releases = await Promise.all(apps.map((app) => readRelease(destination, app, options)));
    return await rollOut(releases, { destination, checkout }, options);
  } finally {
    destination.cluster.close();
  }
}

async function readRelease(destination: Destination, app: AppManifest, options: DeployOptions): Promise<Release> {
  const namespace = options.namespace ?? app.object.metadata.namespace ?? destination.namespace;
  const running = await destination.cluster.client.get(AppDeployment, { namespace, name: app.name });
  if (running === undefined && app.convertedFrom !== undefined)
    await requireNoDeployment(destination.cluster.client, namespace, app.convertedFrom);
  return planRelease(app, namespace, running, options);
}

async function rollOut(
  releases: readonly Release[],
  surroundings: { readonly destination: Destination; readonly checkout: Checkout | undefined },
  options: DeployOptions,
): Promise<AppOutcome[]> {
  const { destination } = surroundings;
  const { cluster, context } = destination;
  const { note = () => {}, signal, dryRun } = options;
  const lines = new Map<string, string>();
  const report = (app: string, line: string): void => {
    lines.set(app, line);
    options.report?.([...lines].map(([name, text]) => `${name}: ${text}`).join('   '), lines);
  };
  const notWatched = (what: string): AppOutcome[] => {
    return releases.map(({ app, namespace, target }) => {
      return { app: app.name, namespace, succeeded: undefined, line: `${what} ${target.version}` };
    });
  };
  for (const { app, namespace, target } of releases) {
    if (!app.isSample || destination.local === undefined)
      note(`${app.name}: context ${context}, namespace ${namespace}`);
    for (const line of [...app.notes, ...target.notes]) note(line);
  }
  const images = new Map<Release, Image>();
  for (const release of releases) {
    options.cancel?.throwIfAborted();
    const reportBuild = (line: string): void => report(release.app.name, line);
    reportBuild('building');
    images.set(release, await buildImage(release, surroundings, options, reportBuild));
    reportBuild('built');
  }
  const isLoaded = options.registry === undefined;
  const apps = [...images].map(([release, { reference }]) => ({
    object: releaseObject(release, reference, isLoaded),
    configMaps: inNamespace(release.app.configMaps, release.namespace),
    routes: inNamespace(release.app.routes, release.namespace),
  }));
  if (dryRun !== undefined) {
    for (const { object, configMaps, routes } of apps)
      for (const one of [...configMaps, object, ...routes]) dryRun(one);
    return notWatched('not applied:');
  }
  for (const [{ app }, image] of images) {
    options.cancel?.throwIfAborted();
    await deliverImage(image, destination, options, (line) => report(app.name, line));
  }
  options.cancel?.throwIfAborted();
  await applyAll(cluster.client, apps, note);
  if (options.wait === false) return notWatched('not waiting; applied');
  return Promise.all(releases.map((one) => follow({ clock: systemClock, cluster, report, note, signal }, one)));
}
