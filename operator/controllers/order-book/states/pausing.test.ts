import { reportKeys, transitionKeys } from '@sluice/contract';
import { expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { publishTo, specOf } from '../testing/world.ts';
import type { Transition } from '../transition/transition.ts';
import { finalSequence } from './pausing.ts';

test.each([
  ['8', { waiting: 'Waiting for the broker to acknowledge the last account events.' }],
  ['9', { done: 9n }],
])('a book that is paused at command 9 and has published the events of %s gives %o', (events, expected) => {
  const annotations = {
    [reportKeys.sequence]: '9',
    [reportKeys.epoch]: '1',
    [reportKeys.version]: '1.0.0',
    [reportKeys.publishState]: 'ok',
    [reportKeys.tradesWaiting]: '0',
    [reportKeys.eventsAcknowledged]: events,
  };
  const observed = {
    book: { metadata: { name: 'spot' }, spec: specOf({ replicas: 1, publish: publishTo('trades') }) },
    pods: [],
    members: [{ metadata: { name: 'spot-0', annotations: { [transitionKeys.paused]: 'id/9' } } }],
    lease: { metadata: { annotations }, spec: { holderIdentity: 'spot-0' } },
  };
  expect(finalSequence(observed as unknown as Observed, { id: 'id' } as Transition)).toEqual(expected);
});
