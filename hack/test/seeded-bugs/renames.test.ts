import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { cases } from '../tier.ts';
import { seededBugs } from './bugs.ts';
import { edited } from './edit.ts';
import { tokensOf } from './tokens.ts';

const root = resolve(import.meta.dirname, '../../..');
/** The property names of built-in objects. Like keywords, they are never renamed. */
const members = new Set(
  [Array, Map, Set, Promise, Object, Number, String, BigInt, Math, DataView, Uint8Array].flatMap((type) =>
    [type, 'prototype' in type ? type.prototype : {}].flatMap((one) => Object.getOwnPropertyNames(one)),
  ),
);

const namesIn = (text: string): string[] =>
  tokensOf(text).flatMap(({ text: word, name }) => {
    const isOurs = name !== undefined && !members.has(word) && tokensOf(word)[0]?.name !== undefined;
    return isOurs ? [word] : [];
  });

/** Returns `source` with every occurrence of the identifier `name` renamed, as a refactoring would. */
function renamed(source: string, name: string): string {
  return tokensOf(source).reduceRight((text, { text: word, start, end }) => {
    return word === name ? `${text.slice(0, start)}${name}Renamed${text.slice(end)}` : text;
  }, source);
}

it.each(seededBugs.map((bug) => [bug.name, bug] as const))(
  'the edit still applies after any identifier in it is renamed: %s',
  (_, { file, edits }) => {
    const source = readFileSync(resolve(root, file), 'utf8');
    const planted = edited(source, edits, file);
    const names = [...new Set(edits.flatMap(([from]) => namesIn(from)))];
    for (const name of names.slice(0, cases(names.length))) {
      expect(edited(renamed(source, name), edits, file) === renamed(planted, name), name).toBe(true);
    }
  },
);
