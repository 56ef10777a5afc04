import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { pythonWith } from '../python-env.ts';
import { byTier } from '../tier.ts';

/**
 * Schemathesis checks that do not apply. A request that matches the schema can still be rejected (a price may be off
 * its tick size, or an order may be unknown), and an undocumented method returns 404 rather than 405.
 */
const EXCLUDED = 'positive_data_acceptance,unsupported_method';
/** The private stream returns 503 SLUICE_MEMBER_BEHIND for a position that the book has not reached. */
const CONFIG = `[[operations]]
include-path = "/v1/stream"
checks.not_a_server_error.expected-statuses = ["2xx", "3xx", "4xx", "503"]
`;

/**
 * Runs Python with the validation tools, which are installed on first use. Resolves to its output. On failure, the
 * error includes the output.
 */
export async function python(cwd: string, ...args: string[]): Promise<string> {
  const program = pythonWith(join(import.meta.dirname, 'requirements.txt'));
  const { stdout } = await promisify(execFile)(program, args, { cwd, maxBuffer: 64 * 1024 * 1024 }).catch((error) => {
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout;
}

/**
 * Validates a running server's OpenAPI document against the specification and against the server's behavior. Resolves
 * to the Schemathesis report.
 */
export async function checkDocument(address: string, folder: string): Promise<string> {
  const document = join(folder, 'openapi.json');
  await writeFile(document, await (await fetch(`${address}/openapi.json`)).text());
  await python(folder, '-m', 'openapi_spec_validator', document);
  await writeFile(join(folder, 'schemathesis.toml'), CONFIG);
  const keys = ['-H', 'x-mbx-apikey: schemathesis', '-H', 'cb-access-key: schemathesis'];
  const size = byTier({
    short: ['--phases', 'examples,fuzzing', '--max-examples', '3'],
    long: ['--max-examples', '10'],
  });
  const checks = ['--checks', 'all', '--exclude-checks', EXCLUDED, ...size, '--seed', '1'];
  return python(folder, '-m', 'schemathesis.cli', 'run', document, '--url', address, ...checks, ...keys, '--no-color');
}
