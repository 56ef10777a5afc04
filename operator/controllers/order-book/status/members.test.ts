import { leaderReport, memberReport } from '@sluice/contract';
import { expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { throttledStatus } from './members.ts';

test.for([
  { caughtUp: ['spot-1'], ready: 'True', lag: '0' },
  { caughtUp: ['spot-1'], ready: 'False', lag: '300' },
  { caughtUp: undefined, ready: 'True', lag: '300' },
])('a follower whose last report is 300 commands old: %o', ({ caughtUp, ready, lag }) => {
  const name = 'spot-1';
  const observed = {
    book: { metadata: {}, spec: {} },
    pods: [{ metadata: { name }, status: { conditions: [{ type: 'Ready', status: ready }] } }],
    lease: { metadata: { annotations: leaderReport.write({ caughtUp }) } },
    members: [{ metadata: { name, annotations: memberReport.write({ sequence: 700n, version: '1.0.0' }) } }],
  } as unknown as Observed;
  const report = { holder: 'spot-0', epoch: '1', sequence: '1000', version: '1.0.0', publication: undefined };
  expect(throttledStatus(observed, report, undefined).status).toMatchObject({ lag, members: [{ name, lag }] });
});
