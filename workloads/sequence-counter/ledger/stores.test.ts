import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connectionUrlIn } from './stores.ts';

async function read(type: 'Redis' | 'Etcd', url: string): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'sluice-store-'));
  await writeFile(join(folder.path, 'url'), `${url}\n`);
  return await connectionUrlIn(folder.path, type);
}

test.for([
  ['Redis', 'redis://user:se,cret@db.example:6379'],
  ['Redis', 'redis://db.example:6379?allowPlaintext=false'],
  ['Etcd', 'HTTP://db.example:6379'],
  ['Etcd', 'https://a.example, http://user:secret@db.example:6379'],
] as const)('%s at %s needs TLS or consent', async ([type, url]) => {
  await expect(read(type, url)).rejects.toMatchObject({
    code: 'SLUICE_LEDGER_INVALID_URL',
    message: expect.stringMatching(/sent to db.example:6379 unencrypted.*allowPlaintext=true/),
  });
});

test.for([
  ['Redis', 'rediss://db.example'],
  ['Redis', 'redis://localhost'],
  ['Redis', 'redis://db.example?allowPlaintext=true'],
  ['Etcd', 'https://a.example,http://[::1]:2379'],
  ['Etcd', 'http://a.example,http://b.example?allowPlaintext=true'],
] as const)('%s at %s is accepted', async ([type, url]) => expect(await read(type, url)).toBe(url));
