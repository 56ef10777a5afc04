// The source of Sluice's version. `make generate` writes it into the packages, charts, images and the image catalog.

/** The version of this release. */
export const RELEASE = '1.1.0';

/** The previous minor release. The operator rejects order books and counters with an earlier version. */
export const PREVIOUS_RELEASE = '1.0.0';

/** Whether `version` is the previous release or one of its patches. */
export function isPreviousRelease(version: string): boolean {
  return version.startsWith(PREVIOUS_RELEASE.replace(/\d+$/, ''));
}

/** The releases whose images are in the default image catalog, oldest first. */
export const supportedReleases: readonly string[] = [PREVIOUS_RELEASE, RELEASE];
