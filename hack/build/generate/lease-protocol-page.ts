import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Field } from '../../../operator/contract/protocol/codec.ts';
import {
  backupDirectives,
  backupReport,
  leaderDirectives,
  leaderReport,
  leaderRequests,
  memberReport,
} from '../../../operator/contract/protocol/index.ts';
import type { Generator } from './generator.ts';
import { table } from './markdown.ts';

export const leaseProtocolGenerator: Generator = {
  name: 'lease-protocol',
  directories: [],
  files: () => [{ path: 'docs/development/lease-protocol.md', content: page() }],
};

const sections = {
  'Leader Lease, written by the members or a standby': leaderReport,
  'Leader Lease, written by the operator': leaderDirectives,
  'Leader Lease, written by a user': leaderRequests,
  'Member Lease, written by that member': memberReport,
  'Backup Lease, written by the backup pod': backupReport,
  'Backup Lease, written by the operator': backupDirectives,
};

/** Maps each annotation key to the doc comment above its declaration. */
function readComments(): Map<string, string> {
  const cwd = join(import.meta.dirname, '../../../operator/contract');
  const comments = new Map<string, string>();
  for (const file of globSync(['*.ts', 'protocol/*-lease.ts'], { cwd }).sort()) {
    const source = readFileSync(join(cwd, file), 'utf8');
    for (const [, comment = '', key = ''] of source.matchAll(
      /\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n.*'(sluice\.dev\/[\w-]+)'/g,
    )) {
      if (!comments.has(key)) comments.set(key, comment.replaceAll(/\s*\n\s*\*?\s*/g, ' ').trim());
    }
  }
  return comments;
}

function page(): string {
  const comments = readComments();
  const rowOf = ({ key, isVolatile }: Field<unknown>): string[] => {
    // The heading already names the Lease and the writer.
    const meaning = comments
      .get(key)
      ?.replace(/^(?:On [^:,]*Lease(?:, by [^:,]*)?|Written by the \w+): (.)/, (_, first: string) =>
        first.toUpperCase(),
      );
    if (meaning === undefined) throw new Error(`The declaration of ${key} in operator/contract needs a doc comment.`);
    return [`\`${key}\`${isVolatile ? ' (volatile)' : ''}`, meaning];
  };
  return [
    '# Lease protocol',
    '',
    'Generated from `operator/contract` by `make generate`; do not edit.',
    '',
    "The operator and an order book's pods [coordinate](architecture.md#contract-between-the-operator-and-its-workloads)",
    'through these annotations. A change to a volatile one alone causes neither a write nor a reconcile. For the',
    'annotations that users set, see [Labels and annotations](../operations/labels-and-annotations.md).',
    ...Object.entries(sections).flatMap(([title, { fields }]) => [
      '',
      `## ${title}`,
      '',
      ...table(['Annotation', 'Meaning'], Object.values(fields).map(rowOf)),
    ]),
    '',
  ].join('\n');
}
