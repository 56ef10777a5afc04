import { catalogKindNames, slugOf } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import type { PodTemplate } from './pod-settings.ts';

// Admission controllers add containers to a StatefulSet and rewrite its images, for example to a mirror or a digest.
// These functions read back what the operator requested.

type Container = NonNullable<PodTemplate['spec']>['containers'][number];

const IMAGE_ANNOTATION = 'sluice.dev/image';
const WORKLOAD_CONTAINERS: readonly string[] = catalogKindNames.map(slugOf);

/** Returns the container that runs the image from the catalog. */
export function workloadContainer(statefulSet: StatefulSet | undefined): Container | undefined {
  const containers = statefulSet?.spec?.template.spec?.containers;
  return containers?.find(({ name }) => WORKLOAD_CONTAINERS.includes(name)) ?? containers?.[0];
}

/** Returns the image that the operator requested for the workload container. */
export function requestedImage(statefulSet: StatefulSet | undefined): string | undefined {
  return statefulSet?.metadata.annotations?.[IMAGE_ANNOTATION] ?? workloadContainer(statefulSet)?.image;
}

/** Records `image` on a StatefulSet, except on one from an earlier operator version that already runs it. */
export function withRequestedImage(
  metadata: StatefulSet['metadata'],
  image: string,
  live: StatefulSet | undefined,
): StatefulSet['metadata'] {
  if (live?.metadata.annotations?.[IMAGE_ANNOTATION] === undefined && requestedImage(live) === image) return metadata;
  return { ...metadata, annotations: { ...metadata.annotations, [IMAGE_ANNOTATION]: image } };
}

/** Returns the catalog without the digest on the image that the StatefulSet runs, so that pinning it restarts no pod. */
export function withRunningImage(
  images: Readonly<Record<string, string>>,
  statefulSet: StatefulSet | undefined,
): Readonly<Record<string, string>> {
  const running = requestedImage(statefulSet);
  const pinned = Object.keys(images).filter((version) => images[version]?.startsWith(`${running}@`));
  return running === undefined ? images : { ...images, ...Object.fromEntries(pinned.map((one) => [one, running])) };
}
