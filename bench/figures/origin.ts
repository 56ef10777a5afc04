import { cpus, release, totalmem } from 'node:os';
import { currentCommit } from '../runtime/layout.ts';

/** Describes where a benchmark runs. */
export async function origin(): Promise<{ readonly commit: string; readonly machine: string }> {
  const memory = `${Math.round(totalmem() / 2 ** 30)} GB`;
  const machine = `${cpus().length} × ${cpus()[0]?.model ?? 'CPU'}, ${memory}, Linux ${release().split('-')[0]}`;
  return { commit: await currentCommit(), machine };
}
