import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { trackFaults } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ApiKeys } from '../../exchange/api-keys.ts';
import { KeyVerifier, storedIdOf } from './key-verifier.ts';
import { RootSecret } from './root-secret.ts';
import { monitorRootSecret } from './secret-monitor.ts';
import { startSecuredBook } from './testing/secured-book.ts';
import { createRootSecret } from './testing/signing.ts';

const SECRET = 'a'.repeat(64);

/** A member that has issued 250 keys under `first`. */
function memberWith(first: string) {
  const { file } = createRootSecret();
  writeFileSync(file, first);
  const clock = new VirtualClock();
  const log = createLogger('test', 'silent');
  const faults = trackFaults(log, clock);
  const exchange = { keys: new ApiKeys() };
  const secret = new RootSecret(file, clock);
  const verifier = new KeyVerifier({ clock, exchange, secret });
  function issue(): string {
    const id = verifier.newId(randomBytes(16).toString('hex'));
    exchange.keys.add({
      id: storedIdOf(id),
      account: 'a',
      publicKey: '',
      readOnly: false,
      description: '',
      createdMs: 0,
    });
    return id;
  }
  const [id = ''] = Array.from({ length: 250 }, issue);
  onTestFinished(monitorRootSecret({ clock, log, secret, exchange }));
  async function faultsWith(content: string | undefined): Promise<string> {
    if (content === undefined) rmSync(file);
    else writeFileSync(file, content);
    await clock.advance(30_000);
    return faults().join();
  }
  return { issue, faultsWith, keyWorks: () => verifier.find(id) !== undefined };
}

test('rotate the API key root secret to 24 characters: it is reported, and the previous secret stays in use', async () => {
  const { faultsWith, keyWorks } = memberWith(SECRET);
  expect(await faultsWith('b'.repeat(24))).toMatch(/^SLUICE_API_KEY_SECRET: .* is too short\. The previous secret/);
  expect(keyWorks()).toBe(true);
  expect(await faultsWith(undefined)).toContain('cannot be read (ENOENT)');
  expect(await faultsWith(SECRET)).toBe('');
});

test('copy the API key root secret with a trailing newline: the newline is reported', async () => {
  const { faultsWith, keyWorks } = memberWith(SECRET);
  expect(await faultsWith(`${SECRET}\n`)).toContain('Remove its trailing newline');
  expect(await faultsWith(SECRET)).toBe('');
  expect(keyWorks()).toBe(true);
});

test('keys from a root secret that ends with a newline keep working, and its loss is reported', async () => {
  const { faultsWith, keyWorks } = memberWith(`${SECRET}\n`);
  expect(await faultsWith(`${SECRET}\n`)).toBe('');
  expect(keyWorks()).toBe(true);
  expect(await faultsWith(SECRET)).toContain('when it ended with one newline');
});

test('a root secret that matches none of the stored keys is reported until it has issued one', async () => {
  const { faultsWith, issue } = memberWith(SECRET);
  expect(await faultsWith('b'.repeat(64))).toContain('matches none of the stored API keys');
  issue();
  expect(await faultsWith('b'.repeat(64))).toBe('');
});

test('a book checks its root secret without receiving a request', async () => {
  const log = createLogger('test', 'silent');
  const error = vi.spyOn(log, 'error');
  const clock: Clock = { ...systemClock, setTimer: (ms, run) => systemClock.setTimer(Math.min(ms, 100), run) };
  writeFileSync((await startSecuredBook({ log, clock })).secretFile, 'short');
  const fields = expect.objectContaining({ code: 'SLUICE_API_KEY_SECRET' });
  await vi.waitFor(() => expect(error).toHaveBeenCalledWith(fields, expect.stringContaining('too short')), 10_000);
});
