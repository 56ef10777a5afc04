import type { OrderBookStatus } from '@sluice/api';
import { expect, test } from 'vitest';
import { decodeTransition, encodeTransition } from './transition.ts';

const attempt = { id: '20260102-030405', replaces: 'uid-spot', timeline: 2 };
const source = { folder: 'ns/spot/uid-spot', toSequence: '20' };
const restore = { ...attempt, type: 'Restore', source, warnings: ['Canceled.'] } as const;
const demotion = { ...attempt, type: 'Demotion' } as const;

test.for([
  [undefined, undefined],
  ['Checking', { ...restore, phase: 'Checking' }],
  ['Pausing', { ...restore, phase: 'Pausing' }],
  ['Closing', { ...restore, phase: 'Pausing', closing: true }],
  ['DeletingVolumes', { ...restore, phase: 'DeletingVolumes' }],
  ['Recovering', { ...restore, phase: 'Recovering' }],
  ['Pausing', { ...demotion, phase: 'Pausing' }],
  ['Demoted', { ...demotion, phase: 'Demoted' }],
  ['Demoted', { ...demotion, phase: 'Demoted', source }],
  ['DeletingVolumes', { ...demotion, phase: 'DeletingVolumes', source }],
  ['Recovering', { ...demotion, phase: 'Recovering', source }],
] as const)('the step %s is stored in the released format: %j', ([step, transition]) => {
  const state = decodeTransition({ transition, recovery: { phase: 'Failed' } } as OrderBookStatus);
  expect(state?.step).toBe(step);
  expect(encodeTransition(state)).toStrictEqual(transition);
});
