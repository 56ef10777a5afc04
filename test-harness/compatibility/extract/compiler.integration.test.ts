import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { compareTypes } from '../compare/types.ts';
import { withProgram } from './compiler.ts';
import { extractPackages } from './packages.ts';
import { findReasons } from './reasons.ts';

/** A test case: a module's source, an edit of it, and the expected report. A compatible edit has no report. */
type Case = readonly [name: string, source: string, from: string, to: string, report?: string];

const run = `
  interface Options { name?: string; mode: 'fast' | 'safe' }
  export interface Result { id: string; state: 'open' | 'done'; next: Result | undefined }
  export declare function run(options: Options, done?: (result: Result) => void): Promise<Result>;`;
const client = `
  export class Client { private token = ''; send(id: string | number): void {} }
  export declare function close(client: Client): void;`;
const generic = `
  export interface Box<T> { value: T; map<U>(change: (value: T) => U): Box<U> }
  export declare function open(): Box<{ size: number }>;`;
const variants = `
  export type Event = { kind: 'added'; id: string } | { kind: 'deleted'; id: string; at: number };
  export declare function next(): Event;`;
const settings = `
  export interface Settings { name: string } export declare const defaults: Settings;
  export declare function apply(settings: Settings): void;`;
const constants = `export const limits = { help: 'Some prose.', max: 40, names: ['a', 'b'] } as const;`;
const table = `export declare const keys: { readonly id: 'a' };`;

const cases: readonly Case[] = [
  ['a removed export', run, 'export interface', 'interface', 'export lib Result: was removed or renamed'],
  ['a required input property', run, 'name?', 'name', 'type Options.name: is now required'],
  ['a removed optional property', run, 'name?: string;', '', 'type Options.name: was removed or renamed'],
  ['a narrowed input', run, "'fast' | ", '', 'type Options.mode: no longer accepts "fast"'],
  ['a required parameter', run, 'done?', 'done', 'export lib run: now requires 2 arguments instead of 1'],
  ['a nullable output', run, 'id: string', 'id: string | null', 'type Result.id: can now be null, but was string'],
  ['an optional output member', run, 'id: string', 'id?: string', 'type Result.id: may now be absent'],
  ['a new key of a table', table, 'id:', "ca: 'b', id:", 'export lib keys.ca: widens the keys of a constant table'],
  ['a removed output value', run, "'open' | ", '', 'type Result.state: can no longer be "open"'],
  ['a narrowed method', client, 'string | number', 'string', 'type Client.send(parameter 1): no longer accepts number'],
  ['a method that became private', client, 'send', 'private send', 'type Client.send: was removed or renamed'],
  ['a changed type argument', generic, 'size', 'length', 'type Box.value.size: was removed or renamed'],
  [
    'a new constraint',
    generic,
    '<U>(',
    '<U extends string>(',
    'type Box.map<type parameter 1>: no longer accepts unknown',
  ],
  ['a member removed from a variant', variants, '; at: number', '', 'type Event.at: was removed or renamed'],
  ['a removed variant', variants, "{ kind: 'added'; id: string } | ", '', 'type Event.kind: can no longer be "added"'],
  ['a name removed from a list', constants, "'a', ", '', 'export lib limits.names: can no longer be "a"'],
  [
    'a class exported as a type',
    'class A {} export { A };',
    'export',
    'export type',
    'export lib A: is no longer exported as a value',
  ],
  ['an optional property that a constant provided', settings, 'name', 'name?', 'type Settings.name: may now be absent'],
  [
    'an optional property that a constant still provides',
    settings,
    ': string } export declare const defaults: Settings',
    '?: string } export declare const defaults: Required<Settings>',
    'type Settings.name: may now be absent',
  ],
  ['a new export', run, 'interface Options', 'export interface Options'],
  ['a new optional input property', run, 'name?', 'limit?: number; name?'],
  ['a widened input', run, "'fast' | 'safe'", 'string'],
  ['a new optional parameter', run, '=> void', '=> void, limit?: number'],
  ['a new argument of a callback', run, 'result: Result', 'result: Result, count: number'],
  ['a new output member', run, 'id: string', 'id: string; count: number'],
  ['a new output value', run, "'done'", "'done' | 'failed'"],
  ['a renamed internal type', run, 'Options', 'Settings'],
  ['a new overload', run, 'export declare', 'export declare function run(): void; export declare'],
  ['a new method of a class that is passed back', client, 'send', 'stop(): void {} send'],
  ['a renamed private member', client, 'token', 'secret'],
  ['a renamed type parameter', generic, 'T', 'Value'],
  ['a more specific argument of a callback', generic, '(value: T)', '(value: T & Error)'],
  ['a new variant', variants, 'Event =', "Event = { kind: 'moved'; id: string } |"],
  ['reworded prose and a tuned constant', constants, "prose.', max: 40", "other prose.', max: 63"],
  ['a new key of a table without literals', table.replace("'a'", 'string'), 'id:', 'ca: string, id:'],
  ['a name added to a list', constants, "'a', ", "'c', 'a', "],
];

const controller = `
  const reasons = { idle: 'FromConstant', unused: 'Unused' } as const;
  const byCode: Record<string, string> = { gap: 'FromTable' };
  function reasonOf(code: number): string { return code === 1 ? 'FromReturn' : 'lowercase'; }
  export function conditions(code: string) {
    const no = (reason: string, message: string) => ({ status: 'False', reason, message });
    return [
      { type: 'Ready', reason: 'Literal' },
      { reason: reasons.idle },
      { reason: byCode[code] ?? 'Fallback' },
      { reason: reasonOf(1) },
      no('FromArgument', 'Message'),
      { reason: 'OfEvent', action: 'Reconcile', note: '' },
    ];
  }`;

const root = mkdtempSync(join(tmpdir(), 'sluice-compatibility-'));
const reports = new Map<string, string[]>();
let reasons: string[] = [];

// One compiler process serves all cases.
beforeAll(() => {
  const files: Record<string, string> = { 'controller.ts': controller };
  for (const [index, [, source, from, to]] of cases.entries()) {
    expect(source).toContain(from);
    files[`before-${index}.ts`] = source;
    files[`after-${index}.ts`] = source.replaceAll(from, to);
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  withProgram(root, Object.keys(files), (program) => {
    const extract = (lib: string) => extractPackages(root, program, { lib });
    for (const [index, [name]] of cases.entries()) {
      const changes = compareTypes(extract(`before-${index}.ts`), extract(`after-${index}.ts`));
      reports.set(
        name,
        changes.map(({ item, problem }) => `${item}: ${problem}`),
      );
    }
    const file = program.getSourceFile(join(root, 'controller.ts'));
    const found = findReasons(program.getProject().checker, file === undefined ? [] : [file]);
    reasons = found.map(({ of, name, file }) => `${basename(file)} ${of} ${name}`);
  });
});
afterAll(() => rmSync(root, { recursive: true }));

test.for(cases)('exported types: %s', ([name, , , , report]) => {
  if (report === undefined) expect(reports.get(name)).toEqual([]);
  else expect(reports.get(name)).toContain(report);
});

test('reasons are traced through constants, tables, returns and arguments', () => {
  const conditions = ['Fallback', 'FromArgument', 'FromConstant', 'FromReturn', 'FromTable', 'Literal'];
  expect(reasons.toSorted()).toEqual([
    ...conditions.map((name) => `controller.ts condition ${name}`),
    'controller.ts event OfEvent',
  ]);
});
