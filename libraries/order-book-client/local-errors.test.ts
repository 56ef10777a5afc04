import { inspect } from 'node:util';
import { expect, test, vi } from 'vitest';
import { OrderBookClient } from './client.ts';

// No request leaves the process.
test.each([
  [{ addresses: 'http://127.0.0.1:1' }, 'secret\n', 'the token contains a line break'],
  [{ addresses: 'https://127.0.0.1:1' }, 'secret\nmore', 'the token contains a line break'],
  [{ addresses: 'http://127.0.0.1:1', account: 'a\r' }, 'secret', 'the sluice-account header'],
  [{ addresses: 'spot:8080' }, 'secret', '"spot:8080" is not a URL'],
])('%j with the token %j fails at once and names the cause', async (options, value, message) => {
  const token = vi.fn(() => value);
  const error = await new OrderBookClient({ ...options, token }).cancelAll().catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'SLUICE_INVALID_OPTION', message: expect.stringContaining(message) });
  expect(inspect(error)).not.toContain('secret');
  expect(token).toHaveBeenCalledOnce();
});
