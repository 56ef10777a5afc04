import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { startOtlpReceiver } from '../../../test-harness/servers/otlp-receiver.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { bundles, writeContents } from './contents.ts';
import { imageSources } from './sources.ts';

const root = resolve(import.meta.dirname, '../../..');
const symbols = join(root, 'config/samples/symbols.yaml');
const order = { symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' };
const patience = { timeout: 60_000 };

test.for([
  { name: 'sequence-counter', flags: [], path: '/v1/next', body: {}, step: 'allocate' },
  { name: 'order-book', flags: ['--symbols', symbols], path: '/v1/orders', body: order, step: 'commit' },
] as const)(
  'the bundle of $name loads the SDK on demand, and exports spans',
  { tags: LONG_TAG, timeout: 900_000 },
  async ({ name, flags, path, body, step }) => {
    const receiver = await startOtlpReceiver();
    onTestFinished(() => receiver.stop());
    const cwd = await mkdtemp(join(tmpdir(), 'sluice-tracing-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    await writeContents(cwd, await bundles(root, name, imageSources[name]));
    expect(await readFile(join(cwd, 'main.js.map'), 'utf8')).not.toContain('@opentelemetry/sdk');

    const [port] = await freePorts(1);
    const env = {
      HOME: cwd,
      OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
      OTEL_SERVICE_NAME: 'spot',
      OTEL_BSP_SCHEDULE_DELAY: '20',
    };
    const child = spawn(process.execPath, ['main.js', '--data', 'data', '--port', `${port}`, ...flags], { cwd, env });
    const exit = once(child, 'exit');
    onTestFinished(() => void child.kill('SIGKILL'));
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const send = async () => (await fetch(`http://127.0.0.1:${port}${path}`, request)).ok;
    await expect.poll(send, patience).toBe(true);
    await expect.poll(receiver.spans, patience).toContainEqual(expect.objectContaining({ name: step }));
    expect(JSON.stringify((await receiver.spans())[0]?.resource)).toContain('"spot"');

    await receiver.stop();
    expect(await send()).toBe(true);
    child.kill('SIGTERM');
    expect(await exit).toEqual([0, null]);
  },
);
