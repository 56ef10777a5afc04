import { build } from '@sluice/contract';
import { createCommand, runProgram } from '@sluice/kit';
import { addIngestCommand } from './commands/ingest.ts';
import { addReconcileCommand } from './commands/reconcile.ts';
import { addRewindCommands } from './commands/rewind.ts';
import { addServeCommand } from './commands/serve.ts';

const version = process.env.APP_VERSION ?? build.release;

await runProgram(async () => {
  const program = createCommand('sluice-history', 'Stores and serves the trade history of an order book.', version);
  addIngestCommand(program);
  addServeCommand(program, version);
  addRewindCommands(program);
  addReconcileCommand(program);
  await program.parseAsync(process.argv.length > 2 ? process.argv : [...process.argv, '--help']);
});
