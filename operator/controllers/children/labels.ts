import { type KindName, kindNames, type Slug, slugOf } from '@sluice/api';
import {
  controllerOf,
  controllerReference,
  type KubeObject,
  keyText,
  type LabelSelector,
  type ObjectKey,
  type ObjectMeta,
  selectsLabels,
  type WatchOptions,
} from '@sluice/runtime';

/** The value of `app.kubernetes.io/name` on all objects that belong to resources of one kind. */
export type AppName = Slug<KindName> | 'order-book-backup';

export const NAME_LABEL = 'app.kubernetes.io/name';
export const INSTANCE_LABEL = 'app.kubernetes.io/instance';
/** The prefix of the label and annotation keys that are reserved for Sluice. */
export const OUR_PREFIX = 'sluice.dev/';
/** The label on every object that the operator creates. It is never part of a pod selector. */
export const managedByLabel = { 'app.kubernetes.io/managed-by': 'sluice' } as const;

const kindOfApp = new Map<string, string>(kindNames.map((kind) => [slugOf(kind), kind]));

/**
 * Returns the Sluice resource that an object's labels identify as its owner, if the object has no controller reference.
 * Labels alone do not prove ownership.
 */
export function labeledOwner(object: KubeObject): { readonly kind: string; readonly name: string } | undefined {
  const { labels = {} } = object.metadata;
  if (controllerOf(object) !== undefined || !selectsLabels(managedByLabel, labels)) return undefined;
  const kind = kindOfApp.get(labels[NAME_LABEL] ?? '');
  const name = labels[INSTANCE_LABEL];
  return kind === undefined || name === undefined ? undefined : { kind, name };
}

/** The index of children without a controller, by `namespace/name` of their `labeledOwner`. */
export const BY_LABELED_OWNER = 'labeledOwner';

function labeledOwnerKeys(object: KubeObject): string[] {
  const owner = labeledOwner(object);
  return owner === undefined ? [] : [keyText({ namespace: object.metadata.namespace ?? '', name: owner.name })];
}

/**
 * The watch options for children. Foreign objects are never cached, regardless of their number and size. The
 * controllers use the same options, so they share one watch per resource type.
 */
export const ourChildren = {
  labels: managedByLabel,
  orphanOf: labeledOwner,
  indexes: { [BY_LABELED_OWNER]: labeledOwnerKeys },
} satisfies WatchOptions<KubeObject>;

/** Returns the watch options for pods and volumes, which have the labels of their template but not `managedByLabel`. */
export function childrenOfKind(app: AppName): { labels: LabelSelector } {
  return { labels: { [NAME_LABEL]: app } };
}

/** Returns the pod labels of the resource `name`, which its Services select. They never change. */
export function podLabels(app: AppName, name: string): Record<string, string> {
  return { [NAME_LABEL]: app, [INSTANCE_LABEL]: name };
}

/** Formats labels as `key=value,…` for `status.selector`, which the scale subresource exposes to autoscalers. */
export function selectorText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}

/** Returns the metadata of a child: labels to find it by, and an owner reference for garbage collection. */
export function childMetadata(owner: KubeObject, app: AppName, name: string): ObjectMeta {
  return {
    name,
    namespace: owner.metadata.namespace ?? '',
    labels: { ...podLabels(app, owner.metadata.name), ...managedByLabel },
    ownerReferences: [controllerReference(owner)],
  };
}

/** Adds a user's labels and annotations to the metadata of a child. The operator's own take precedence. */
export function withUserMetadata(
  metadata: ObjectMeta,
  { labels, annotations }: Pick<ObjectMeta, 'labels' | 'annotations'>,
): ObjectMeta {
  return {
    ...metadata,
    ...(labels !== undefined && { labels: { ...labels, ...metadata.labels } }),
    ...(annotations !== undefined && { annotations: { ...annotations, ...metadata.annotations } }),
  };
}

/**
 * Returns a function that maps an object to the key of the resource that its labels name. It is meant for pods and
 * volumes, which are owned by another child or have no owner.
 */
export function ownerByLabels(app: AppName): (object: KubeObject) => ObjectKey[] {
  return ({ metadata: { namespace = '', labels } }) => {
    const name = labels?.[INSTANCE_LABEL];
    return labels?.[NAME_LABEL] === app && name !== undefined ? [{ namespace, name }] : [];
  };
}
