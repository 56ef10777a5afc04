import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readReplicaConfig } from './replica-config.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

const good = {
  name: 'tickets',
  ordering: 'Strict',
  counters: [{ name: 'default', start: 1, step: 2 }],
  leaseDurationSeconds: 15,
  outageBudgetSeconds: 30,
};

function read(config: unknown) {
  const file = join(folder, 'config.json');
  writeFileSync(file, JSON.stringify(config));
  return readReplicaConfig(file);
}

test('counter values are parsed as bigint, and durations as milliseconds', async () => {
  const config = await read(good);
  expect(config).toMatchObject({ counters: [{ name: 'default', start: 1n, step: 2n }], leaseMs: 15_000 });
});

test.each([
  ['a list', [], 'the file must be an object'],
  ['a field missing', { ...good, name: undefined }, 'name is required'],
  ['an unknown ordering', { ...good, ordering: 'Loose' }, 'ordering must be Unique or Strict'],
  ['a step of 0', { ...good, counters: [{ name: 'a', start: 1, step: 0 }] }, 'counters[0].step must be >= 1'],
])('%s is rejected with the path of the invalid field', async (_case, config, message) => {
  await expect(read(config)).rejects.toThrow(message);
});
