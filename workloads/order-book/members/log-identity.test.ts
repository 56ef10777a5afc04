import { expect, test } from 'vitest';
import type { LogStatus } from '../log/replicated/protocol.ts';
import { judgeLog, recoveredLogId } from './log-identity.ts';
import type { RegisteredMember, Registry } from './membership.ts';

const groupOf = (...ids: string[]) => ids.map((member) => ({ member, address: '', votes: true }));
const unidentified = { member: 'spot-1.a', leader: '', last: 90, lastTerm: 2, members: groupOf('spot-0.a') };
const status = (changes: Partial<LogStatus> = {}) => ({ ...unidentified, ...changes }) as LogStatus;
const member = (ordinal: number, changes: Partial<RegisteredMember>) =>
  ({ ordinal, id: `spot-${ordinal}.a`, hasLog: true, follows: false, ...changes }) as RegisteredMember;
const recovered = recoveredLogId('new', status({ log: 'old' }));

const own = { type: 'Own' };
const foreign = { type: 'Foreign' };

test.for<[string, Partial<LogStatus>, Partial<Registry>, object]>([
  ['an empty volume', { last: 0 }, { logId: 'x' }, own],
  ['the recorded log', { log: 'x' }, { logId: 'x' }, own],
  ['another log, even on a voter', { log: 'y' }, { logId: 'x', voterIds: ['spot-1.a'] }, foreign],
  [
    'a survivor that ranked lower',
    { log: 'old', last: 95, lastTerm: 1 },
    { logId: recovered },
    { ...own, adopt: recovered },
  ],
  ['a volume with entries that a recovery has lost', { log: 'old', last: 91 }, { logId: recovered }, foreign],
  ['a shorter copy of an unrelated log', { log: 'y', last: 1 }, { logId: recovered }, foreign],
  ['a log that was recovered after the Lease was backed up', { log: recovered }, { logId: 'old' }, own],
  ['a 1.0.0 volume under a 1.0.0 leader of its group', {}, { voterIds: ['spot-0.a'] }, own],
  ['a 1.0.0 volume under a 1.0.0 leader of another group', {}, { voterIds: ['spot-0.b'] }, foreign],
  ['a 1.0.0 volume of the group', {}, { logId: 'x', voterIds: ['spot-0.a'] }, { ...own, adopt: 'x' }],
  ['a 1.0.0 volume of another group', {}, { logId: 'x', voterIds: ['spot-0.b'] }, foreign],
  ['no record, before pod 0 has reported', { log: 'y' }, { members: [member(1, { logId: 'y' })] }, { type: 'Unknown' }],
  ['no record, and another log on pod 0', { log: 'y' }, { members: [member(0, { logId: 'x' })] }, foreign],
  ['no record, and another 1.0.0 log on pod 0', {}, { members: [member(0, { id: 'spot-0.b' })] }, foreign],
  [
    'no record, and an empty pod 0',
    { log: 'y' },
    { members: [member(0, { hasLog: false }), member(1, { logId: 'y' })] },
    own,
  ],
  [
    'no record, and a running member',
    { log: 'y' },
    { members: [member(0, { logId: 'x' }), member(2, { logId: 'y', follows: true })] },
    own,
  ],
])('%s', ([, volume, registry, verdict]) => {
  expect(judgeLog(status(volume), { wanted: 3, first: undefined, members: [], ...registry })).toEqual(verdict);
});
