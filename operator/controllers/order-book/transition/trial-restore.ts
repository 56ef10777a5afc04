import { hash } from 'node:crypto';
import type { OrderBook } from '@sluice/api';
import { assetsOf } from '@sluice/api/internal/units';
import { backupReport, type DataShape, type RestoreCheck, type RestoreCheckResult } from '@sluice/contract';
import { describeProblem } from '../../children/backup-report.ts';
import type { Observed } from '../observed.ts';
import type { Transition } from './transition.ts';

// Before any volume is deleted, the backup pod restores the source in memory and compares it with the spec.

/** Either a result, or a sentence that says what is missing. */
export type Awaited<T> = { readonly done: T } | { readonly waiting: string; readonly isRefused?: boolean };

/** The outcome of the backup pod's trial restore. */
export interface Trial extends Pick<RestoreCheckResult, 'folder' | 'warnings' | 'canceledOrders'> {
  /** The last restored command. */
  readonly sequence: string;
}

/** Returns the trial restore that the transition needs. Its ID changes with the source and the spec, which repeats the trial. */
export function restoreCheckOf(book: OrderBook, transition: Transition): RestoreCheck | undefined {
  if (!('source' in transition)) return undefined;
  const { id, source } = transition;
  const shape = dataShapeOf(book);
  const digest = hash('sha256', JSON.stringify([source.folder, shape])).slice(0, 8);
  return { id: `${id}-${digest}`, ...source, shape };
}

export function trialOf(observed: Observed, transition: Transition): Awaited<Trial> {
  const { restoreChecked } = backupReport.read(observed.backup.lease);
  const isCurrent = restoreChecked?.id === restoreCheckOf(observed.book, transition)?.id;
  const { restored, problem, isFinal, ...details } = (isCurrent ? restoreChecked : undefined) ?? {};
  if (restored !== undefined) return { done: { ...details, sequence: String(restored.sequence) } };
  if (problem === undefined) return { waiting: 'Waiting for the backup pod to try the restore.' };
  return { waiting: describeProblem(problem), isRefused: isFinal === true };
}

/** Returns the settings that a standby or a trial restore compares with the backups. */
export function dataShapeOf({ spec: { symbols, balances } }: OrderBook): DataShape {
  const sizesOf = ({ tickSize, lotSize }: (typeof symbols)[number]) => ({ tickSize, lotSize });
  if (balances === undefined) return { symbols: symbols.map((symbol) => ({ name: symbol.name, ...sizesOf(symbol) })) };
  const settled = symbols.map((symbol) => ({ ...assetsOf(symbol), ...sizesOf(symbol) }));
  return { symbols: settled, assets: balances.assets.map(({ name, decimals }) => ({ name, decimals })) };
}
