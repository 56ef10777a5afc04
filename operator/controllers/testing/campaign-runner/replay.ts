import { createPlayer } from './player.ts';

/** Runs one seed twice and prints its trace. Returns exit code 0 if it converged and both runs were identical. */
export async function replay(seed: number, isLifecycle: boolean): Promise<number> {
  const { scenario, failures, trace, digest } = await createPlayer(isLifecycle)(seed);
  const again = await createPlayer(isLifecycle)(seed);
  process.stdout.write(`${trace.join('\n')}\n\nSEED=${seed} ${scenario}, digest ${digest.slice(0, 16)}\n`);
  if (again.digest !== digest) {
    process.stdout.write(
      `FAILED: the run is not deterministic. Replaying the seed produced digest ${again.digest.slice(0, 16)}\n`,
    );
    return 1;
  }
  for (const failure of failures) process.stdout.write(`FAILED: ${failure}\n`);
  if (failures.length === 0) process.stdout.write('converged, and the replay produced an identical trace\n');
  return failures.length === 0 ? 0 : 1;
}
