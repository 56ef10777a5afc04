import { expect, test } from 'vitest';
import { countCalls, parseAuditLine } from './audit.ts';

const operator = 'system:serviceaccount:bench:operator';

function line(changes: Record<string, unknown>): string {
  return JSON.stringify({
    stage: 'ResponseComplete',
    verb: 'patch',
    user: { username: operator },
    requestReceivedTimestamp: '2026-01-01T00:00:01.000250Z',
    ...changes,
  });
}

const entries = (...lines: string[]) => lines.flatMap((text) => parseAuditLine(text) ?? []);
const second = Date.parse('2026-01-01T00:00:01Z');

test('a watch is counted when it opens, and any other request when it completes', () => {
  const counted = entries(
    line({ verb: 'watch', stage: 'ResponseStarted' }),
    line({ verb: 'watch' }),
    line({ stage: 'ResponseStarted' }),
    line({}),
  );
  expect(counted.map(({ verb }) => verb)).toEqual(['watch', 'patch']);
});

test('counts only the requests of the operator in the given interval', () => {
  const log = entries(
    line({}),
    line({ verb: 'create' }),
    line({ verb: 'get' }),
    line({ user: { username: 'admin' } }),
    line({ requestReceivedTimestamp: '2026-01-01T00:00:09.000000Z' }),
  );
  expect(countCalls(log, { operator, from: second, to: second + 5_000 })).toEqual({ all: 3, writes: 2 });
});
