import { isDeepStrictEqual } from 'node:util';
import type { OrderBook } from '@sluice/api';
import { currentHistory } from '@sluice/contract';
import type { Effective } from '../observed.ts';
import { adoptHistory, startTransition } from '../requests/start-transition.ts';
import { readRequest } from '../requests/validate-annotations.ts';
import { type Circumstances, ENDED } from '../transition/progress.ts';
import type { PreparingDemotion, PreparingRestore } from '../transition/transition.ts';
import { advanceClosing } from './closing.ts';
import { advanceDeletion } from './deleting-volumes.ts';
import { advanceDemotion } from './demoted.ts';
import { advanceRestore } from './pausing.ts';
import { advanceRecovering } from './restoring.ts';

/** Computes the next step of a restore in place or a demotion from the stored one. */
export function advanceTransition(observed: Effective, circumstances: Circumstances, nowMs: number) {
  const { book } = observed;
  const { transition: current } = book;
  if (current === undefined) return adoptHistory(observed, nowMs) ?? startTransition(observed, circumstances, nowMs);
  switch (current.step) {
    case 'Checking':
    case 'Pausing':
    case 'Demoted':
      if (!isStillRequested(book, current)) return startTransition(observed, circumstances, nowMs);
      if (current.type === 'Demotion') return advanceDemotion(observed, current, circumstances);
      return advanceRestore(observed, current, circumstances);
    case 'Closing':
      return advanceClosing(observed, current);
    case 'DeletingVolumes':
      return advanceDeletion(observed, current);
    case 'Recovering':
      return circumstances.isRecovering ? advanceRecovering(book, current) : ENDED;
  }
}

/** Until its point of no return, a transition continues only while the annotation requests the same thing. */
function isStillRequested(book: OrderBook, current: PreparingRestore | PreparingDemotion): boolean {
  const request = readRequest(book);
  if (current.replaces !== currentHistory(book)) return false;
  if (current.type === 'Demotion') return request?.type === 'Demotion';
  return request?.type === 'Restore' && isDeepStrictEqual(request.source, current.source);
}
