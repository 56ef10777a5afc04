import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ReplicaEnvironment } from '../../workloads/sequence-counter/testing/faults/replica-environment.ts';
import { LONG_TAG } from '../tier.ts';
import { checkDocument, python } from './check-document.ts';

const page = join(import.meta.dirname, '../../docs/sequence-counter/README.md');

test('a Gapless counter conforms to its OpenAPI document and works with a generated Python client', {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  await ReplicaEnvironment.with(
    { ordering: 'Gapless', leaseDurationSeconds: 2, outageBudgetSeconds: 60 },
    async (world) => {
      await world.addStore('Postgres');
      const load = await world.start({ count: 1, isKeyed: true });
      await load.end();
      const { folder } = world;
      const { url } = world.replicas.running(0);
      const text = (await readFile(page, 'utf8')).replaceAll('http://invoices:8080', url);
      const [, flags = '', example = ''] =
        /openapi-python-client (generate .+)\n[\s\S]+?```python\n([\s\S]+?)```/.exec(text) ?? [];
      await python(folder, '-m', 'openapi_python_client', ...flags.split(' '));
      // Run the Python example twice with the same idempotency key, which gets the same number.
      const keyed = example.replace('body=None', 'body=None, idempotency_key="order-4711"');
      for (let run = 0; run < 2; run++) expect(await python(folder, '-c', keyed)).toBe(`${load.numbers + 1}\n`);
      expect(await checkDocument(url, folder)).toMatch(/\d+ generated, \d+ passed/);
    },
  );
});
