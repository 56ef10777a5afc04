import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { allKinds } from '@sluice/api';
import type { Command } from 'commander';
import { parse } from 'yaml';
import { commandGroups } from '../../cli/command-groups.ts';
import { createPlugin } from '../../cli/plugin/plugin.ts';
import { readProductSources } from '../imports/product-sources.ts';
import { root } from './blocks.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Definition {
  readonly names: { readonly kind: string; readonly singular: string; readonly shortNames: readonly string[] };
  readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Schema } }[];
}

const definitions = globSync(join(root, 'crds/*.yaml')).flatMap((file): Definition[] =>
  [parse(readFileSync(file, 'utf8')).spec ?? []].flat(),
);

const makeTargets = globSync(['Makefile', 'make/*.mk'], { cwd: root })
  .flatMap((file) => readFileSync(join(root, file), 'utf8').match(/^[a-z0-9][\w -]*(?=:(?!=))/gm) ?? [])
  .flatMap((names) => names.split(' '));

const sources = readProductSources(root);

/** The sources that declare the flags of each program. These programs start when imported, so their text is searched. */
const flagSources: Readonly<Record<string, RegExp>> = {
  'sluice-orderbook': /^(workloads\/order-book|libraries\/kit)\//,
  'sluice-counter': /^(workloads\/sequence-counter|libraries\/kit)\//,
  'deploy-apps': /^cli\/main\.ts$/,
};

/** Whether the CRD of `kind` defines the field at `path`. The path consists of field names, without list indexes. */
export function hasField(kind: string, path: readonly string[]): boolean {
  let schema = definitions.find(({ names }) => names.kind === kind)?.versions[0]?.schema.openAPIV3Schema;
  for (const name of path) schema = (schema?.items ?? schema)?.properties?.[name];
  return schema !== undefined;
}

/** Returns the make targets, files, subcommands, flags, fields and conditions that a command names and that do not exist. */
export function unknownReferences(command: string): string[] {
  const text = command.replace(/\s+# .*/, '');
  return [
    ...(/\bmake ([\w -]+)(?![\w=])/.exec(text)?.[1]?.split(' ') ?? []).filter(
      (word) => /^[a-z]/.test(word) && !makeTargets.includes(word),
    ),
    ...(text.match(/\b(?:config|crds)\/[\w./-]*/g) ?? []).filter((path) => !existsSync(join(root, path))),
    ...unknownPluginInputs(text),
    ...unknownFlags(text),
    ...unknownStatus(text),
  ];
}

function flagsIn(call: string): string[] {
  return (call.match(/(?<= )--[\w-]+/g) ?? []).filter((flag) => flag !== '--help');
}

function unknownPluginInputs(command: string): string[] {
  const [call] = /(?<=kubectl sluice ).*/.exec(command) ?? [];
  if (call === undefined) return [];
  const words = call.split(' ');
  let current: Command = createPlugin(commandGroups).program;
  // A subcommand also accepts the flags of its parents.
  const options = [...current.options];
  for (const [index, word] of words.entries()) {
    if (current.commands.length === 0 || word.startsWith('-')) break;
    const subcommand = current.commands.find((one) => one.name() === word);
    if (subcommand === undefined) return [`kubectl sluice ${words.slice(0, index + 1).join(' ')}`];
    current = subcommand;
    options.push(...current.options);
  }
  return flagsIn(` ${call}`).filter((flag) => !options.some(({ long }) => long === flag));
}

function unknownFlags(command: string): string[] {
  return Object.entries(flagSources).flatMap(([program, paths]) => {
    const [call = ''] = new RegExp(`${program} .*`).exec(command) ?? [];
    return flagsIn(call).filter((flag) => {
      const declaration = new RegExp(`'(-\\w, )?${flag}( [<[]|')`);
      return !sources.some(({ path, text }) => paths.test(path) && declaration.test(text));
    });
  });
}

/** kubectl prints nothing for a misspelled field and waits for a misspelled condition, so running it proves neither. */
function unknownStatus(command: string): string[] {
  const words = command.split(/[\s/]/);
  const { kind = '' } =
    definitions.find(({ names }) => [names.singular, ...names.shortNames].some((name) => words.includes(name)))
      ?.names ?? {};
  const conditions = Object.entries(allKinds).find(([name]) => name === kind)?.[1].conditions;
  if (conditions === undefined) return [];
  const fields = command.replaceAll(/\[[^\]]*\]/g, '').match(/\.(?:spec|status)(?:\.\w+)+/g) ?? [];
  const types = command.match(/(?<=condition=|@\.type==")\w+/g) ?? [];
  return [
    ...fields.filter((field) => !hasField(kind, field.split('.').slice(1))),
    ...types.filter((type) => !(type in conditions)),
  ];
}
