/** Relates pods and other children to the Sluice resources that they belong to. */
import { kindNames, slugOf } from '@sluice/api';
import { APP_LABEL, GATE_OF_LABEL } from '@sluice/contract';
import { type KubeClient, type KubeObject, Pod } from '@sluice/runtime';

export const NAME_LABEL = 'app.kubernetes.io/name';
const INSTANCE_LABEL = 'app.kubernetes.io/instance';
const BACKUP_APP = 'order-book-backup';

/** The owner's kind, by the value of `NAME_LABEL`. */
const ownerKinds = new Map<string, string>(kindNames.map((kind) => [slugOf(kind), kind])).set(BACKUP_APP, 'OrderBook');

/** Selects the children of all resources, except for the pods of apps that set their own `NAME_LABEL`. */
export const CHILD_SELECTOR = `${NAME_LABEL} in (${[...ownerKinds.keys()].join(',')})`;

export type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];
type PodCondition = NonNullable<NonNullable<Pod['status']>['conditions']>[number];

export function ownerOf({ metadata: { labels = {} } }: KubeObject): { kind: string; name: string } | undefined {
  if (labels[GATE_OF_LABEL] !== undefined) return undefined;
  const app = labels[APP_LABEL];
  if (app !== undefined) return { kind: 'AppDeployment', name: app };
  const [kind, name] = [ownerKinds.get(labels[NAME_LABEL] ?? ''), labels[INSTANCE_LABEL]];
  return kind === undefined || name === undefined ? undefined : { kind, name };
}

/** A Backup maps to the backup pod of its order book, which takes the snapshot. */
type Owner = KubeObject & { readonly spec: object | { readonly orderBookName: string } };

function instanceOf({ metadata, spec }: Owner): string {
  return 'orderBookName' in spec ? spec.orderBookName : metadata.name;
}

/** Indexes `children`, and returns a function that looks up those of one resource. */
export function indexByOwner<T extends KubeObject>(children: readonly T[]): (owner: Owner) => T[] {
  const groups = Map.groupBy(children, (child) => {
    const owner = ownerOf(child);
    return `${child.metadata.namespace}/${owner?.kind}/${owner?.name}`;
  });
  return (owner) => {
    const ofKind = (kind: string): T[] => groups.get(`${owner.metadata.namespace}/${kind}/${instanceOf(owner)}`) ?? [];
    return owner.kind === 'Backup' ? ofKind('OrderBook').filter(isBackupChild) : ofKind(owner.kind);
  };
}

/** Lists the pods of `owners` with two requests, however many owners there are. */
export async function listPods(client: KubeClient, namespace: string, owners: readonly Owner[]): Promise<Pod[]> {
  const value = owners.length === 1 && owners[0] !== undefined ? `=${instanceOf(owners[0])}` : '';
  const selectors = [`${APP_LABEL}${value}`, `!${APP_LABEL},${CHILD_SELECTOR},${INSTANCE_LABEL}${value}`];
  const lists = await Promise.all(selectors.map((labelSelector) => client.list(Pod, { namespace, labelSelector })));
  return [...new Set(owners.flatMap(indexByOwner(lists.flatMap(({ items }) => items))))];
}

export function isBackupChild({ metadata }: KubeObject): boolean {
  return metadata.labels?.[NAME_LABEL] === BACKUP_APP;
}

export function podCondition({ status }: Pod, type: string): PodCondition | undefined {
  return status?.conditions?.find((one) => one.type === type);
}

export function isServing(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && podCondition(pod, 'Ready')?.status === 'True';
}

/** Returns the statuses of init containers, sidecars and other containers, in the order in which they start. */
export function containersOf({ status }: Pod): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}
