import { resolve } from 'node:path';
import * as contract from '@sluice/contract';
import { expect, it } from 'vitest';
import { readProductSources } from './product-sources.ts';

/** The contract defines the keys. The other kinds use `PIN_KEY` and `sluice.dev/version` on their own objects. */
const EXEMPT = ['operator/contract/', 'operator/controllers/app-deployment/', 'workloads/sequence-counter/'];

const KEY_TABLE = /\b(?:(?:report|quorum|fence|standby|transition|dataLoss|backup|bookRequest)Keys|PIN_KEY)\b/g;
/** `keyOf` as an index or a computed property. In a message, it is allowed. */
const KEY_AS_PROPERTY = /\[\w+\.keyOf\([^)]*\)\]/g;
const COMMENT = /\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm;

const quotedKeys = Object.values(contract).flatMap((value) =>
  typeof value === 'object' && 'keyOf' in value ? Object.values(value.fields).map(({ key }) => `'${key}'`) : [],
);

function rawUses(text: string): string[] {
  const code = text.replace(COMMENT, '');
  const literals = quotedKeys.filter((key) => code.includes(key));
  return [...new Set([...(code.match(KEY_TABLE) ?? []), ...(code.match(KEY_AS_PROPERTY) ?? []), ...literals])];
}

it("only the codecs in operator/contract read and write an order book's annotations", () => {
  const found = readProductSources(resolve(import.meta.dirname, '../..'))
    .filter(({ path }) => !EXEMPT.some((prefix) => path.startsWith(prefix)))
    .flatMap(({ path, text }) => rawUses(text).map((use) => `${path}: ${use}`));
  expect(found).toEqual([]);
});

it.each([
  ['annotations[reportKeys.sequence]', ['reportKeys']],
  ["annotations['sluice.dev/pause']", ["'sluice.dev/pause'"]],
  ["{ [bookRequests.keyOf('demote')]: uid }", ["[bookRequests.keyOf('demote')]"]],
  ["'Remove ' + bookRequests.keyOf('demote')", []],
  ['/** See `reportKeys`. */', []],
])('finds the raw uses in %s', (code, uses) => {
  expect(rawUses(code)).toEqual(uses);
});
