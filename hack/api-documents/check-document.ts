import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pythonWith } from '../python-env.ts';
import { byTier } from '../test/tier.ts';

/**
 * Left out: whether every request that fits the schema is taken (a price may be off its tick, an order unknown), and whether a method
 * that is not described is 405 (it is 404 here).
 */
const EXCLUDED = 'positive_data_acceptance,unsupported_method';

/** Runs a Python that has the tools, which are installed on first use. Resolves to what it printed, and rejects with that too. */
export async function python(cwd: string, ...args: string[]): Promise<string> {
  const program = pythonWith(join(import.meta.dirname, 'requirements.txt'));
  const { stdout } = await promisify(execFile)(program, args, { cwd, maxBuffer: 64 * 1024 * 1024 }).catch((error) => {
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout;
}

/** Holds the OpenAPI document of a running program against the standard and against the program. Resolves to the report of schemathesis. */
export async function checkDocument(address: string, folder: string): Promise<string> {
  const document = join(folder, 'openapi.json');
  await writeFile(document, await (await fetch(`${address}/openapi.json`)).text());
  await python(folder, '-m', 'openapi_spec_validator', document);
  const keys = ['-H', 'x-mbx-apikey: schemathesis', '-H', 'cb-access-key: schemathesis'];
  const size = byTier({
    short: ['--phases', 'examples,fuzzing', '--max-examples', '3'],
    long: ['--max-examples', '10'],
  });
  const checks = ['--checks', 'all', '--exclude-checks', EXCLUDED, ...size, '--seed', '1'];
  return python(folder, '-m', 'schemathesis.cli', 'run', document, '--url', address, ...checks, ...keys, '--no-color');
}
