import { copyFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt, outputTail, run } from '../cluster/command.ts';
import { clusterEnv, hasRegistry, loadImages } from '../cluster/env.ts';
import { goEnvironment, goModules, moduleSources } from '../cluster/from-source/go-programs.ts';
import { buildProgramImage } from '../cluster/from-source/program-image.ts';
import { imageName } from '../cluster/from-source/system-images.ts';
import { layout } from '../cluster/layout.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { gateway } from './install.ts';

const module = 'gateway-conformance';
const folder = join(goModules, module);
const suite = 'sigs.k8s.io/gateway-api/conformance';
/** The features that the weight and filter tests require and that Traefik claims to support. */
const features = [
  'Gateway',
  'HTTPRoute',
  'HTTPRouteBackendRequestHeaderModification',
  'HTTPRouteHostRewrite',
  'HTTPRoutePathRedirect',
  'HTTPRoutePathRewrite',
  'HTTPRoutePortRedirect',
  'HTTPRouteResponseHeaderModification',
  'HTTPRouteSchemeRedirect',
];

/** Results of the Gateway API conformance tests for weights and filters, as lists of test names. */
export interface Conformance {
  readonly passed: readonly string[];
  readonly failed: readonly string[];
}

/** Compiles the suite and loads its images. With an empty Go cache, this takes longer than the suite runs. */
export async function prepareConformance(): Promise<void> {
  if (!(await hasRegistry())) await loadImages(await ownImages());
  await run('go', ['test', '-run=^$', '.'], { cwd: folder, env: goEnvironment() });
}

/**
 * Runs the conformance tests against the kind cluster's Gateway. The suite's resources are kept for the next run until
 * `endConformance` is called.
 */
export async function runConformanceTests(): Promise<Conformance> {
  const { env } = await clusterEnv();
  const flags = [`-gateway-class=${gateway.class}`, `-supported-features=${features}`, '-cleanup-base-resources=false'];
  const result = await attempt('go', ['test', '-json', '-count=1', '-timeout=9m', '.', '-args', ...flags], {
    cwd: folder,
    env: { ...goEnvironment(env), GATEWAY_ADDRESS: `127.0.0.1:${gateway.port}` },
  });
  const events = result.stdout.split('\n').flatMap(eventOf);
  const testsThat = (end: string): string[] =>
    events
      .filter(({ Action, Test = '' }) => Action === end && Test.split('/').length === 2)
      .map(({ Test = '' }) => Test);
  const found = { passed: testsThat('pass').map(shortName), failed: testsThat('fail').map(shortName) };
  if (result.code !== 0 && found.failed.length === 0) {
    const output = events.map(({ Output = '' }) => Output).join('');
    throw new Error(`the Gateway API conformance suite failed to start: ${outputTail({ ...result, stdout: output })}`);
  }
  return found;
}

export async function endConformance(kubectl: Kubectl): Promise<void> {
  const namespaces = ['infra', 'app-backend', 'web-backend'].map((name) => `gateway-conformance-${name}`);
  await kubectl('delete', 'namespace', ...namespaces, '--ignore-not-found', '--wait=false');
}

/** A line of `go test -json`. */
interface TestEvent {
  readonly Action: string;
  readonly Test?: string;
  readonly Output?: string;
}

function eventOf(line: string): TestEvent[] {
  return line.startsWith('{') ? [JSON.parse(line) as TestEvent] : [];
}

function shortName(test: string): string {
  return test.split('/')[1] ?? '';
}

/** Builds the suite's server images under the names that its manifests use, for when no registry is reachable. */
async function ownImages(): Promise<string[]> {
  const manifests = await readFile(join(await moduleSources(module, suite), 'base/manifests.yaml'), 'utf8');
  const refs = [...new Set([...manifests.matchAll(/image: (\S+)/g)].map(([, ref = '']) => ref))];
  for (const ref of refs) await ownImage(ref);
  return refs;
}

function ownImage(ref: string): Promise<void> {
  const name = imageName(ref);
  return buildProgramImage(ref, (program) => {
    // The other binaries, such as coredns, have already been built for the cluster.
    if (name !== 'echo-basic') return copyFile(join(layout().bin, name), program);
    return run('go', ['build', '-o', program, `${suite}/${name}`], { cwd: folder, env: goEnvironment() });
  });
}
