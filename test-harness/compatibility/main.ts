/** `make api-check` and `make api-snapshot`: compares the public API with the committed snapshot. */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { readSnapshot, writeSnapshot } from './snapshot.ts';
import { decide } from './verdict.ts';

const USAGE = `Usage: node test-harness/compatibility/main.ts [--update [--accept <item>]...] [--snapshot <folder>]

Exits with 1 if a part of the public API was removed or narrowed since the snapshot was recorded.
  --update             record compatible changes; refuses to record a breaking change
  --accept <item>      with --update: record the intended breaking change of this item
  --snapshot <folder>  use another snapshot, such as that of a release (default: test-harness/compatibility/snapshot)`;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      update: { type: 'boolean', default: false },
      accept: { type: 'string', multiple: true, default: [] },
      snapshot: { type: 'string', default: join(import.meta.dirname, 'snapshot') },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  if (values.accept.length > 0 && !values.update) throw new Error('--accept requires --update.');
  const snapshot = readSnapshot(values.snapshot);
  // This import loads most of the product, so it waits until the arguments are known to be valid.
  const { extractSurface } = await import('./extract/surface.ts');
  const current = await extractSurface(resolve(import.meta.dirname, '../..'));
  const { passed, write, report } = decide(snapshot, current, values);
  if (write) writeSnapshot(values.snapshot, current);
  (passed ? console.log : console.error)(report);
  return passed ? 0 : 1;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(`Cannot check API compatibility: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
