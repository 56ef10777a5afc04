import { FleetUpgrade, RELEASE, SequenceCounter } from '@sluice/api';
import { eventually, Pod } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { killContainer } from '../../../hack/local/deploy/containers.ts';
import { leaderWith } from '../../fixtures/book.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { NAMESPACE as namespace, STANDBY_NAMESPACE } from './workloads.ts';

const patience = { limitMs: 1_200_000, everyMs: 2_000 };
export const PORTAL_VERSION = '1.5.0';
const pinnedBook = { namespace, name: 'pinned-book' };
const pinnedCounter = { namespace, name: 'pinned-numbers' };

/** Moves the application `portal` to a version that its spec does not name, as only the previous release can. */
export function releasePortal(drill: Drill, step: Step): Promise<void> {
  const release = { kinds: ['AppDeployment'], version: PORTAL_VERSION, image: drill.images['go-app'] };
  return runFleetUpgrade(drill, { ...release, namespaces: [namespace], soakSeconds: 0 }, step);
}

/** Moves every book and counter that has opted in to this release. */
export function upgradeFleet(drill: Drill, step: Step): Promise<void> {
  const pace = { soakSeconds: 10, allowUncheckedErrors: true, maxConcurrent: 1 };
  return runFleetUpgrade(drill, { version: RELEASE, namespaces: [namespace, STANDBY_NAMESPACE], ...pace }, step);
}

async function runFleetUpgrade({ client, kubectl }: Drill, spec: object, step: Step): Promise<void> {
  const metadata = { name: 'operator-upgrade' };
  await client.create(FleetUpgrade, {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'FleetUpgrade',
    metadata,
    spec,
  } as FleetUpgrade);
  const { failure } = await eventually('the FleetUpgrade completes or halts', patience, async () => {
    const status = (await client.get(FleetUpgrade, { namespace: '', ...metadata }))?.status;
    step.update(status?.conditions?.find(({ type }) => type === 'Ready')?.message ?? '');
    return (status?.completionTime ?? status?.failure) === undefined ? undefined : status;
  });
  await kubectl('delete', 'fleetupgrade', metadata.name);
  if (failure !== undefined) throw new Error(`the FleetUpgrade halted: ${JSON.stringify(failure)}`);
}

/** Returns the versions in the image tags of each book's and counter's pods, by the name of the resource. */
export async function runningVersions({ client }: Drill): Promise<Record<string, string[]>> {
  const { items } = await client.list(Pod, { namespace });
  const versions: Record<string, string[]> = {};
  for (const { metadata, spec } of items) {
    const [, version] = /\/(?:order-book|sequence-counter):([\d.]+)-/.exec(spec?.containers[0]?.image ?? '') ?? [];
    const name = metadata.labels?.['app.kubernetes.io/instance'];
    if (version === undefined || name === undefined || metadata.deletionTimestamp !== undefined) continue;
    versions[name] = [...new Set([...(versions[name] ?? []), version])];
  }
  return versions;
}

/**
 * Replaces the leader of the pinned book and the holder of the pinned counter, and waits until both have recovered. A
 * pod that is deleted hands over first. A killed one cannot, so the requests that it was serving fail.
 */
export async function failOverPinned({ client, kubectl }: Drill, fault: 'delete' | 'kill'): Promise<void> {
  const leaderOfBook = () => leaderWith(3, client, pinnedBook);
  const holderOfCounter = async () => {
    const { status } = (await client.get(SequenceCounter, pinnedCounter)) ?? {};
    return status?.readyReplicas === 2 ? status.holder?.split('/')[0] : undefined;
  };
  for (const read of [leaderOfBook, holderOfCounter]) {
    const name = await eventually('the pinned resource has all its pods', patience, read);
    const key = { namespace, name };
    const containerId = async () => (await client.get(Pod, key))?.status?.containerStatuses?.[0]?.containerID;
    const before = await containerId();
    if (fault === 'kill') await killContainer(client, key);
    else await kubectl('-n', namespace, 'delete', 'pod', name);
    await eventually(`${name} is replaced`, patience, async () => (await containerId()) !== before && read());
  }
}
