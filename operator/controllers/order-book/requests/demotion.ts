import { standbyCheck } from '@sluice/api';
import { backupReport, bookRequests } from '@sluice/contract';
import type { Effective } from '../observed.ts';
import { type Circumstances, halt } from '../transition/progress.ts';
import type { Transition } from '../transition/transition.ts';

/** Returns why a demotion is refused, or has to wait, before anything is paused. */
export function refuseDemotion({ book, backup }: Effective, { failedCheck }: Circumstances, { type }: Transition) {
  if (type !== 'Demotion') return undefined;
  const failed = failedCheck('demote');
  if (failed?.needsUser === true) return halt(undefined, 'DemotionRefused', `Nothing was paused. ${failed.problem}`);
  const noStandby = standbyCheck(book, backupReport.read(backup.lease))?.problem;
  if (noStandby !== undefined) {
    const withdrawal = `The demotion starts once a standby is found. To cancel it, remove the annotation ${bookRequests.keyOf('demote')}.`;
    return halt(undefined, 'DemotionRefused', `Nothing was paused. ${noStandby}\n${withdrawal}`);
  }
  if (failed === undefined) return undefined;
  return { ...halt(undefined, 'DemotionWaits', `Nothing was paused. ${failed.problem}`), isAboutToStart: true };
}
