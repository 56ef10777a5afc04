/** `make bench NAME=runtime`: compares the same operator on two frameworks. See README.md for the method. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { imageContents, writeContents } from '../../hack/build/images/contents.ts';
import { readDockerfile } from '../../hack/build/images/dockerfile.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { choiceVariable, countVariable } from '../../test-e2e/fixtures/variables.ts';
import type { Samples } from '../figures/catalog.ts';
import { recordFigures } from '../figures/record.ts';
import { compareSetups } from '../order-book/report.ts';
import { type TrialFigures, trial } from './trial.ts';

const RECORDED_RESOURCES = 1_000;
const resources = countVariable('RESOURCES', RECORDED_RESOURCES, 100_000);
const rounds = countVariable('ROUNDS', 3, 100);
const only = choiceVariable('ONLY', ['both', 'sluice', 'controller-runtime']);
const root = join(import.meta.dirname, '../..');
const cache = join(root, '.cache/bench/runtime');

/** Each function builds an operator, and returns the command that runs it. */
const builders = {
  async sluice(): Promise<string[]> {
    const dockerfile = 'operator/Dockerfile';
    const source = { kind: 'node', entry: 'bench/runtime/operators/sluice/main.ts', dockerfile } as const;
    await writeContents(cache, await imageContents(root, 'widgets', source, cache));
    const { Entrypoint = [] } = readDockerfile(await readFile(join(root, dockerfile), 'utf8'), {}).config;
    // V8 sizes its heap to half of the pod's memory limit, which is 512 MiB for the Sluice operator.
    return [process.execPath, '--max-old-space-size=256', ...Entrypoint.slice(1, -1), join(cache, 'main.js')];
  },
  async 'controller-runtime'(): Promise<string[]> {
    const program = join(cache, 'widgets');
    const cwd = join(import.meta.dirname, 'operators/controller-runtime');
    await run('go', ['build', '-trimpath', '-o', program, '.'], { cwd, env: { ...process.env, CGO_ENABLED: '0' } });
    return [program];
  },
};

const setups: Record<string, () => Promise<TrialFigures>> = {};
for (const [name, build] of Object.entries(builders)) {
  if (only !== 'both' && only !== name) continue;
  const command = await build();
  setups[name] = () => trial(command, resources, join(cache, `${name}.log`));
}
const results = await compareSetups(setups, rounds, {
  'All Ready, s': ({ readySeconds }) => readySeconds,
  'CPU, s': ({ cpuSeconds }) => cpuSeconds,
  'Peak RSS, MB': ({ peakRssMb }) => peakRssMb,
});

function compared(figure: keyof TrialFigures): Samples {
  const valuesOf = (name: string): number[] => (results[name] ?? []).map((one) => one[figure]);
  return { ours: valuesOf('sluice'), peer: valuesOf('controller-runtime') };
}
if (resources === RECORDED_RESOURCES)
  await recordFigures('runtime', { ready: compared('readySeconds'), memory: compared('peakRssMb') });
