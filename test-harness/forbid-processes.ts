/**
 * Setup file of the `unit` project. Starting a process fails the test, so that `make unit` needs nothing but Node.js: no Go, no Python
 * and no server.
 */
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';

function refuse(command: unknown): never {
  throw new Error(`A unit test cannot start a process (${command}). Rename the file to *.integration.test.ts.`);
}

for (const name of ['spawn', 'spawnSync', 'exec', 'execSync', 'execFile', 'execFileSync', 'fork']) {
  Reflect.set(childProcess, name, refuse);
}
syncBuiltinESMExports();
