import type { Rejection } from '../../framework/acceptance.ts';
import { firstResult } from '../../framework/checks.ts';
import { statefulRejection } from '../../framework/stateful-kind.ts';
import { targetChangeRejection } from '../backup/target-change.ts';
import { backupClaimRejection } from '../backup/target-claim.ts';
import { conversionRejection } from '../file-journal/conversion.ts';
import { spreadRejection } from '../members/spread.ts';
import type { Effective } from '../observed.ts';
import type { Recovery } from '../states/state.ts';
import { scheduleRejection } from './backup-schedule.ts';
import { balancesRejection, enablingRejection } from './balances.ts';
import { publishRejection } from './publishing.ts';
import { limitsRejection } from './risk-limits.ts';
import { symbolsRejection } from './symbols.ts';

/** The checks that a spec must pass, in the order in which their problems are reported. */
const specChecks: readonly ((observed: Effective, recovery: Recovery) => Rejection | undefined)[] = [
  ({ book, statefulSet, images }) => statefulRejection(book, statefulSet, images),
  ({ book }) => symbolsRejection(book),
  ({ written }) => limitsRejection(written),
  ({ book }) => balancesRejection(book),
  ({ book }) => scheduleRejection(book),
  ({ book }) => publishRejection(book),
  enablingRejection,
  spreadRejection,
  backupClaimRejection,
  targetChangeRejection,
  (_, recovery) => recovery.rejection,
  (observed, recovery) => conversionRejection(observed, recovery.isRunning),
];

/** Returns why the spec cannot be applied, for reasons that the API server cannot check. */
export function rejectionOf(observed: Effective, recovery: Recovery): Rejection | undefined {
  return firstResult(specChecks, observed, recovery);
}
