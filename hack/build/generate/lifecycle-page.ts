import { phaseRules } from '../../../operator/controllers/order-book/lifecycle/phases.ts';
import type { Generator } from './generator.ts';
import { table } from './markdown.ts';

export const lifecycleGenerator: Generator = {
  name: 'lifecycle',
  directories: [],
  files: () => [{ path: 'docs/order-book/lifecycle.md', content: page() }],
};

function page(): string {
  const arrows = phaseRules
    .toReversed()
    .flatMap(({ phase, next }) => Object.entries(next).map(([to, event]) => `    ${phase} --> ${to}: ${event}`));
  const rows = phaseRules.map(({ phase, meaning }) => [`\`${phase}\``, meaning]);
  return [
    '# Lifecycle phases',
    '',
    'Generated from `operator/controllers/order-book/lifecycle/phases.ts` by `make generate`; do not edit.',
    '',
    'An order book is in exactly one phase, which `status.phase` shows. The operator derives it again in every reconcile, as the',
    'first row of this table that applies. `Ready` is `True` only in `Serving`. In any other phase, the message of `Ready` says what',
    'the order book waits for, or what you can do.',
    '',
    ...table(['Phase', 'Meaning'], rows),
    '',
    'The diagram shows the usual transitions. A fault, such as a lost volume, or the deletion of the resource can interrupt any phase.',
    '',
    '```mermaid',
    'stateDiagram-v2',
    '    [*] --> Progressing: create',
    '    [*] --> Restoring: create from backups',
    '    [*] --> Standby: create a standby',
    ...arrows,
    '```',
    '',
    'See [Point-in-time recovery](recovery.md), [Disaster recovery](../operations/disaster-recovery.md) and',
    '[Lost volumes and lost quorum](data-loss.md) for the procedures.',
    '',
  ].join('\n');
}
