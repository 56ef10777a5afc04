/** `make ab`: runs ApacheBench against a counter, with one number per request, and prints its report. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureInstalled } from '../../hack/local/cluster/from-source/debian.ts';
import { countOf } from '../../test-harness/flags.ts';
import { startPinned } from '../order-book/pinned-book.ts';

const { values } = parseArgs({ options: { requests: { type: 'string', default: '100000' } } });
const requests = countOf('requests', values.requests, 100_000_000);
await ensureInstalled('ab', 'apache2-utils', { log: '/dev/null', signal: new AbortController().signal });
const server = await startPinned(join(import.meta.dirname, 'server.ts'), ['sluice', '']);
// -k enables keep-alive. -l accepts responses of varying length, which ab would otherwise count as failures.
const flags = ['-n', String(requests), '-c', '64', '-k', '-l', '-m', 'POST'];
const ab = spawn('ab', [...flags, `http://127.0.0.1:${server.port}/v1/next`], { stdio: 'inherit' });
const [code] = await once(ab, 'exit');
await server.stop();
process.exitCode = code ?? 1;
