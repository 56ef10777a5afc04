import { systemClock } from '@sluice/runtime/clock';
import { pino } from 'pino';
import { type AccessFields, AccessLog } from '../http/access-log.ts';

/** Returns an access log that appends its parsed lines to `lines`. The logger's level is `silent`, which it must ignore. */
export function recordAccess(): { readonly accessLog: AccessLog; readonly lines: AccessFields[] } {
  const lines: AccessFields[] = [];
  const log = pino({ level: 'silent' }, { write: (line) => lines.push(JSON.parse(line) as AccessFields) });
  return { accessLog: new AccessLog(log, systemClock), lines };
}
