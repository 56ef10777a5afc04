import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { imageContents, writeContents } from '../../hack/build/images/contents.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { currentCommit, places } from './layout.ts';

export interface OperatorUnderTest {
  /** Name of the directory under operators/, and the key in the results. */
  readonly name: OperatorName;
  /** Resolves to the pinned version of the framework. */
  readonly version: () => Promise<string>;
  /** Builds the operator if necessary and returns the command that runs it as a single process. */
  readonly build: () => Promise<readonly string[]>;
}

export const operatorNames = ['sluice', 'controller-runtime'] as const;
export type OperatorName = (typeof operatorNames)[number];

// V8 sizes its heap to half of the pod's memory limit, which is 512 MiB for the Sluice operator.
const nodeInPod = ['--max-old-space-size=256'];

const folder = (name: OperatorName, ...path: string[]): string => join(places.operators, name, ...path);
const built = (name: OperatorName, ...path: string[]): string => join(places.builds, name, ...path);

/** Returns the first capture group of the first match of `pattern` in `file`, typically a version. */
async function pinned(file: string, pattern: RegExp): Promise<string> {
  const version = pattern.exec(await readFile(file, 'utf8'))?.[1];
  if (version === undefined) throw new Error(`${file} contains no version that matches ${pattern}`);
  return version;
}

const program = (name: OperatorName): string => join(places.results, 'programs', name, 'main.js');

/** Builds the bundle as for an image and returns a command with the Node flags of the operator image. */
async function buildOurs(): Promise<readonly string[]> {
  const source = { kind: 'node', entry: folder('sluice', 'main.ts'), dockerfile: 'operator/Dockerfile' } as const;
  const files = await imageContents(places.root, 'widgets', source, places.results);
  await writeContents(dirname(program('sluice')), files);
  const entrypoint = await pinned(
    join(places.root, source.dockerfile),
    /^ENTRYPOINT \["node",(.*)"\/app\/main\.js"\]/m,
  );
  const flags = entrypoint.split(',').map((flag) => flag.trim().replaceAll('"', ''));
  return [process.execPath, ...nodeInPod, ...flags.filter((flag) => flag !== ''), program('sluice')];
}

const go: OperatorUnderTest = {
  name: 'controller-runtime',
  version: () => pinned(folder('controller-runtime', 'go.mod'), /sigs\.k8s\.io\/controller-runtime v(\S+)/),
  async build() {
    const program = built('controller-runtime', 'widgets');
    await run('go', ['build', '-trimpath', '-o', program, '.'], {
      cwd: folder('controller-runtime'),
      env: { ...process.env, CGO_ENABLED: '0', GOWORK: 'off' },
    });
    return [program];
  },
};

/** The operators under test, in the order of the results table. */
export const operators: readonly OperatorUnderTest[] = [
  {
    name: 'sluice',
    version: currentCommit,
    build: buildOurs,
  },
  go,
];
