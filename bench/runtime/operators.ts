import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { imageContents, writeContents } from '../../hack/build/images/contents.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { contentDigest } from '../../hack/local/cluster/files.ts';
import { currentCommit, places } from './layout.ts';

export interface OperatorUnderTest {
  /** Name of the directory under operators/, and the key in the results. */
  readonly name: OperatorName;
  /** Resolves to the pinned version of the framework. */
  readonly version: () => Promise<string>;
  /** Builds the operator if necessary and returns the command that runs it as a single process. */
  readonly build: () => Promise<readonly string[]>;
}

export const operatorNames = ['sluice', 'controller-runtime', 'java-operator-sdk', 'kopf'] as const;
export type OperatorName = (typeof operatorNames)[number];

// Runtimes that size their heap from the pod's memory limit are configured as for 512 MiB, the limit of the Sluice
// operator. V8 uses half of that. A JVM uses a quarter and selects its garbage collector for small machines.
const nodeInPod = ['--max-old-space-size=256'];
const javaInPod = ['-XX:MaxRAM=512m'];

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

const python: OperatorUnderTest = {
  name: 'kopf',
  version: () => pinned(folder('kopf', 'requirements.txt'), /^kopf==(\S+)/m),
  async build() {
    const requirements = folder('kopf', 'requirements.txt');
    // Each set of requirements gets its own virtual environment, so an environment is never updated in place.
    const environment = built('kopf', contentDigest(requirements).slice(0, 16));
    const done = join(environment, 'bin', 'kopf');
    if (!existsSync(done)) {
      await mkdir(environment, { recursive: true });
      await run('python3', ['-m', 'venv', '--clear', environment]);
      await run(join(environment, 'bin', 'pip'), ['install', '-q', '--require-hashes', '-r', requirements]);
    }
    const flags = ['--standalone', '--all-namespaces'];
    return [join(environment, 'bin', 'python'), done, 'run', ...flags, folder('kopf', 'main.py')];
  },
};

const java: OperatorUnderTest = {
  name: 'java-operator-sdk',
  version: () => pinned(folder('java-operator-sdk', 'pom.xml'), /<josdk\.version>([^<]+)</),
  async build() {
    const target = built('java-operator-sdk', contentDigest(folder('java-operator-sdk')).slice(0, 16));
    const jar = join(target, 'widgets.jar');
    if (!existsSync(jar)) {
      const args = ['-q', '-B', `-Dbench.target=${target}`, 'package', 'dependency:copy-dependencies'];
      await run('mvn', args, { cwd: folder('java-operator-sdk') });
    }
    return ['java', ...javaInPod, '-cp', `${jar}:${join(target, 'dependency')}/*`, 'dev.sluice.bench.Main'];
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
  java,
  python,
];
