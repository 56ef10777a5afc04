import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { type BookPhase, bookPhases } from '@sluice/api';
import type { Generator } from './generator.ts';
import { table } from './markdown.ts';

const PROCEDURES = 'operator/controllers/order-book/testing/procedures/main.ts';

const meanings: Readonly<Record<BookPhase, string>> = {
  Deleting:
    'The operator applies `spec.deletionPolicy` to the volumes, and releases the resource. The status is not updated.',
  Rejected: 'The spec is not accepted. The pods keep running the last accepted one.',
  DeletingVolumes: 'The members stop, and their volumes are deleted.',
  Closing: 'A restore in place closes the backup history, so that no standby can be promoted from it.',
  Hibernated: 'The pods are stopped, and the volumes are kept.',
  Fenced: 'Another order book has taken over the history. The members reject all commands.',
  DataLost: 'The volumes lack acknowledged commands, or may. The members wait for a decision.',
  Pausing: 'The members reject commands, and the last ones are archived and published.',
  Demoted: 'The backups hold the last command. The order book waits for the promotion of its standby.',
  Promoting: 'The standby waits for the lease of its primary to expire, and restores the last backups.',
  Standby: 'One pod follows the backups of a primary, and accepts no orders.',
  Restoring: 'The first member restores backups and starts. The others follow.',
  VolumeFull: 'The leader rejects orders until its volume has free space.',
  CheckingFence: 'The leader rejects commands until the backup pod has checked that no standby was promoted.',
  Progressing: 'Members are starting or being replaced. The order book may accept orders meanwhile.',
  Serving: 'All members run the spec, and the leader accepts orders.',
};

export const lifecycleGenerator: Generator = {
  name: 'lifecycle',
  directories: [],
  files: () => [{ path: 'docs/order-book/lifecycle.md', content: page(simulateProcedures()) }],
};

/** Returns the phases that the real controller passes through, by the title of the procedure. */
function simulateProcedures(): Record<string, BookPhase[]> {
  const program = join(import.meta.dirname, '../../..', PROCEDURES);
  return JSON.parse(execFileSync(process.execPath, [program], { encoding: 'utf8' }));
}

function page(paths: Record<string, BookPhase[]>): string {
  const phases = bookPhases.map((phase) => [`\`${phase}\``, meanings[phase]]);
  const procedures = Object.entries(paths).map(([title, path]) => [title, path.join(' → ')]);
  const arrows = Object.values(paths).flatMap((path) => path.slice(1).map((to, from) => `    ${path[from]} --> ${to}`));
  return [
    '# Lifecycle phases',
    '',
    `Generated from \`${PROCEDURES}\` by \`make generate\`; do not edit.`,
    '',
    'An order book is in exactly one phase, which `status.phase` shows. The operator derives it again in every reconcile, as the',
    'first row of this table that applies. `Ready` is `True` only in `Serving`. In any other phase, the message of `Ready` says what',
    'the order book waits for, or what you can do.',
    '',
    ...table(['Phase', 'Meaning'], phases),
    '',
    '## Transitions',
    '',
    'These transitions are recorded from the operator, in a simulation of an order book with one member and backups. A short phase',
    'can pass between two reconciles, and a fault or the deletion of the resource can interrupt any phase.',
    '',
    ...table(['Procedure', 'Phases'], procedures),
    '',
    '```mermaid',
    'stateDiagram-v2',
    ...new Set(arrows),
    '```',
    '',
    'See [Point-in-time recovery](recovery.md), [Disaster recovery](../operations/disaster-recovery.md) and',
    '[Lost volumes and lost quorum](data-loss.md) for the procedures.',
    '',
  ].join('\n');
}
