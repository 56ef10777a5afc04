import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { programPath } from '../programs.ts';
import { byTier } from '../tier.ts';
import { checkDocument, python } from './check-document.ts';

// Uses third-party tools to validate the OpenAPI documents of both programs, and to test the running programs against
// them.

const root = resolve(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'sluice-api-'));

beforeAll(async () => {
  await python(folder, '--version');
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true }));

const book = ['the order book', 'order-book', ['--symbols', join(root, 'config/samples/symbols.yaml')]] as const;
const counter = ['the sequence counter', 'sequence-counter', []] as const;
// In both tiers, the REST tests of the order book check each response against its document.
const programs = byTier<readonly (typeof book | typeof counter)[]>({ short: [counter], long: [book, counter] });

test.for(programs)(
  '%s: the OpenAPI document is valid, and the responses conform to it',
  { timeout: 240_000 },
  async ([, name, flags]) => {
    const data = mkdtempSync(join(folder, 'data-'));
    const child = spawn(process.execPath, [programPath(name), '--port', '0', '--data', join(data, 'book'), ...flags], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exited = once(child, 'exit');
    try {
      const address = await addressOf(child.stdout);
      expect(await checkDocument(address, data)).toMatch(/\d+ generated, \d+ passed/);
    } finally {
      child.kill();
      // The program writes to its data directory during shutdown, which must end before the directory is removed.
      await exited;
    }
  },
);

/**
 * Returns the listen address that the program logs. Keeps reading the output afterward, because the program would exit
 * if it could not write its logs.
 */
function addressOf(output: Readable): Promise<string> {
  let text = '';
  return new Promise((resolve, reject) => {
    output.on('data', (chunk) => {
      text += String(chunk);
      const [address] = /http:\/\/127\.0\.0\.1:\d+/.exec(text) ?? [];
      if (address !== undefined) resolve(address);
    });
    output.on('end', () => reject(new Error(`the program exited: ${text}`)));
  });
}
