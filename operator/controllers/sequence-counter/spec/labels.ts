import type { SequenceCounter } from '@sluice/api';
import type { ObjectMeta } from '@sluice/runtime';
import { childMetadata, managedByLabel, podLabels } from '../../children/labels.ts';

export function ledgerLabels(name: string): Record<string, string> {
  return { ...counterLabels(name), ...managedByLabel };
}

export function counterLabels(name: string): Record<string, string> {
  return podLabels('sequence-counter', name);
}

export function counterChild(counter: SequenceCounter, name: string): ObjectMeta {
  return childMetadata(counter, 'sequence-counter', name);
}
