import { expect, test } from 'vitest';
import { type Evidence, type Verdict, verdictOn } from './verdict.ts';

const oneByOne = (...ids: bigint[]) => ids.map((value, index) => ({ value, start: 2 * index, end: 2 * index + 1 }));
const member = { openOrders: 11, trades: 1 };
const sound: Evidence = {
  answers: oneByOne(4n, 5n, 9n),
  resting: 10,
  notFound: 0,
  staleReads: 0,
  members: [member, member],
};

test.each<[string, Partial<Evidence>, Partial<Verdict>]>([
  ['nothing wrong', {}, {}],
  ['an order that one member took twice', { members: [member, { openOrders: 10, trades: 2 }] }, { doubled: 1 }],
  ['a trade that one member lacks', { members: [member, { openOrders: 11, trades: 0 }] }, { lost: 2 }],
  ['an order that was looked for in vain', { notFound: 1 }, { lost: 1 }],
  ['two answers with one id', { answers: oneByOne(4n, 4n, 9n) }, { doubled: 1 }],
  ['an answer from the past', { answers: oneByOne(4n, 9n, 5n) }, { staleAcks: 1 }],
])('the verdict on a book finds %s', (_name, change, found) => {
  const none = { members: 2, lost: 0, doubled: 0, staleAcks: 0, staleReads: 0 };
  expect(verdictOn({ ...sound, ...change })).toEqual({ ...none, ...found });
});
