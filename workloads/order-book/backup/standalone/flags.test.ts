import { expect, test } from 'vitest';
import { backupFromOptions } from './flags.ts';

test('plaintext backups need TLS off loopback', () => {
  const flags = {
    backupTarget: 's3://books',
    backupName: 'book',
    backupRetentionDays: 1,
    backupSecrets: import.meta.dirname,
  };
  const parse = (backupEndpoint: string) => backupFromOptions({ ...flags, backupEndpoint });
  expect(() => parse('http://store.example')).toThrow('store.example unencrypted');
  expect(parse('https://store.example')).toMatchObject({ encrypted: false });
});
