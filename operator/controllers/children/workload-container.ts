import type { StatefulSet } from '@sluice/runtime';

// Admission controllers add containers to a StatefulSet and rewrite its images, for example to a mirror or a digest.
// The operator therefore records the image that it requested.

export const IMAGE_ANNOTATION = 'sluice.dev/image';

/** Returns the image that the operator requested for the workload container. */
export function requestedImage(statefulSet: StatefulSet | undefined): string | undefined {
  return statefulSet?.metadata.annotations?.[IMAGE_ANNOTATION];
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
