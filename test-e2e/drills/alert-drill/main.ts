/**
 * `make alert-drill`: injects faults on the kind cluster, and follows each from its alert to its remedy. Prints one JSON
 * line. See docs/development/alert-drill.md.
 */
import { parseArgs } from 'node:util';
import { oneOf } from '../../../hack/test/flags.ts';
import { parts, runDrill } from './drill.ts';
import { DrillEnvironment, TRANSCRIPTS } from './drill-environment.ts';
import type { Verdict } from './verdict.ts';

const { values } = parseArgs({ options: { only: { type: 'string' } } });
const selected = values.only?.split(',').map((name) => oneOf('only', parts, name)) ?? parts;

function interruption(): Promise<never> {
  return new Promise((_, reject) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => reject(new Error(`stopped by ${signal}`)));
  });
}

function fail({ message }: { readonly message: string }): undefined {
  console.error(`✗ ${message}`);
  process.exitCode = 1;
}

const cleanUp = new AsyncDisposableStack();
const running = DrillEnvironment.prepare(cleanUp).then((drill) => runDrill(drill, selected));
const verdict: Verdict | undefined = await Promise.race([running, interruption()]).catch(fail);
await cleanUp.disposeAsync().catch(fail);
if (verdict !== undefined) {
  for (const message of verdict.failures) fail({ message });
  console.error(`The commands and their output are in ${TRANSCRIPTS}`);
  console.log(JSON.stringify(verdict.summary));
}
// Exit explicitly, because the faults of an interrupted run are still waiting.
process.exit();
