/** The commit of a program that runs from source. The build replaces this text in images and packages. */
export const UNKNOWN_COMMIT = 'unknown-working-tree';

/** Identifies the code. Unlike the version in the image catalog, it never decides whether a pod is replaced. */
export const build: { readonly release: string; readonly commit: string } = {
  release: '1.1.0',
  commit: UNKNOWN_COMMIT,
};

export const buildMetrics = {
  info: {
    type: 'gauge',
    name: 'sluice_build_info',
    help: 'Always 1. The labels give the release and the commit from which the program was built.',
    labels: ['release', 'commit'],
  },
} as const;

/** Returns the output of `--version`. */
export function describeVersion(version: string): string {
  return `${version} (release ${build.release}, commit ${build.commit})`;
}
