import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { allKinds } from '@sluice/api';
import { parse } from 'yaml';
import commands from '../compatibility/snapshot/commands.json' with { type: 'json' };
import makeTargets from '../compatibility/snapshot/make-targets.json' with { type: 'json' };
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
    ...unknownSubcommand(text),
    ...unknownFlags(text),
    ...unknownStatus(text),
  ];
}

function unknownSubcommand(command: string): string[] {
  const [call] = /^kubectl sluice (?:rollout )?\S+/.exec(command) ?? [];
  return call === undefined || call in commands ? [] : [call];
}

function unknownFlags(command: string): string[] {
  const [call] = /(?:sluice-orderbook|sluice-counter|kubectl sluice|deploy-apps)\b.*/.exec(command) ?? [];
  if (call === undefined) return [];
  // A subcommand also accepts the flags of its parents.
  const flags = Object.entries(commands).flatMap(([name, own]) =>
    `${call} `.startsWith(`${name} `) ? Object.keys(own) : [],
  );
  return (call.match(/(?<= )--[\w-]+/g) ?? []).filter((flag) => flag !== '--help' && !flags.includes(flag));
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
