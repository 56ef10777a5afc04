import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { encryptionKey, FORMAT, seal, unseal } from './seal.ts';

const content = Buffer.from('orders '.repeat(1_000));
const key = encryptionKey(Buffer.alloc(32, 7));
const otherKey = encryptionKey(Buffer.alloc(32, 8));
const id = { history: 'uid-1', name: 'log-1' };
const damaged = { code: 'SLUICE_BACKUP_DAMAGED' };

test.each([
  ['an encrypted', key],
  ['an unencrypted', undefined],
])('%s object is compressed, and any change to its bytes, name or history is detected', async (_, own) => {
  const sealed = await seal(id, content, own);
  expect(sealed.length).toBeLessThan(content.length / 10);
  expect(await unseal(id, sealed, [otherKey, key])).toEqual({ format: FORMAT, key: own, content });
  for (let at = 0; at < sealed.length; at++) {
    await expect(unseal(id, sealed.with(at, (sealed[at] ?? 0) ^ 1), [key]), `byte ${at}`).rejects.toMatchObject(
      damaged,
    );
    await expect(unseal(id, sealed.subarray(0, at), [key]), `${at} bytes`).rejects.toMatchObject(damaged);
  }
  await expect(unseal({ ...id, name: 'log-2' }, sealed, [key])).rejects.toMatchObject(damaged);
  await expect(unseal({ ...id, history: 'uid-2' }, sealed, [key])).rejects.toMatchObject(damaged);
});

test('a missing key is named by its ID', async () => {
  const sealed = await seal(id, Buffer.from('orders'), key);
  expect(Buffer.from(sealed).includes('orders')).toBe(false);
  await expect(unseal(id, sealed, [otherKey])).rejects.toMatchObject({
    code: 'SLUICE_BACKUP_SECRET',
    message: expect.stringMatching(`key ${key.id}, but the Secret has only ${otherKey.id}.*key-1 in .* --secrets`),
  });
});

test('a later format is refused', async () => {
  const sealed = Buffer.from(await seal(id, content, key));
  sealed.writeUInt8(FORMAT + 1, 4);
  sealed.writeUInt32LE(crc32(sealed.subarray(0, 14)), 14);
  await expect(unseal(id, sealed, [key])).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
});
