import { expect, test } from 'vitest';
import { checkHistory, guarantees, lineOf } from './history.ts';
import { readHistory } from './read-history.ts';

/** Builds a history of sequential responses. Each is written as a session letter and a value, such as `a7`. */
const linesOf = (answers: string): string[] =>
  answers
    .split(' ')
    .map((one, at) => lineOf({ session: one.slice(0, 1), value: BigInt(one.slice(1)), start: at, end: at }));

test.each([
  ['a1 b2 a3', 1n, 'unique session strict gapless'],
  ['a9007199254740992 a9007199254740993', 1n, 'unique session strict gapless'],
  ['a10 a20 a30', 10n, 'unique session strict gapless'],
  ['a10 a25 a30', 10n, 'unique session strict'],
  ['a1 b2 a4', 1n, 'unique session strict'],
  ['a1 b3 a2', 1n, 'unique session'],
  ['a1 a3 a2', 1n, 'unique'],
  ['a1 b2 a2', 1n, ''],
])('the history %s with step %s meets these guarantees: %s', async (answers, step, kept) => {
  const verdict = checkHistory(await readHistory(linesOf(answers)), step);
  expect(guarantees.filter((one) => verdict[one]).join(' ')).toBe(kept);
});

test('a history may have a byte order mark, CRLF line endings and unknown fields', async () => {
  const lines = ['\ufeff{"value":7,"count":2,"start":0,"end":1,"session":3,"pod":"a"}\r', '\r'];
  expect(await readHistory(lines)).toEqual([{ value: 7n, count: 2, start: 0, end: 1, session: '3' }]);
});

test.each([
  ['{"value":1.00000000000000001,"start":0,"end":1}', 'line 2: "value" must hold integers'],
  ['{"value":"0x10","start":0,"end":1}', 'line 2: "value"'],
  ['null', 'line 2: "value"'],
  ['{"value":1,"count":0,"start":0,"end":1}', 'line 2: "count"'],
  ['{"value":1,"start":2,"end":1}', 'line 2: "start" and "end"'],
  ['{"value":1,"start":0,"end":1,"session":{}}', 'line 2: "session"'],
  ['{"value":1,', 'line 2: '],
  ['', 'the file contains no responses'],
])('the line %s is rejected', async (line, message) => {
  await expect(readHistory(['', line])).rejects.toThrow(message);
});

test.each([
  ['"value":"1","values":["1","2","3"]', '3', 1n, 1],
  ['"value":"1","ranges":[{"first":"1","count":1},{"first":"11","count":2}],"step":"10"', '21', 1n, 1],
  ['"value":10,"count":2', '20', 10n, 1],
  ['"value":9007199254740992', '9007199254740993', 1n, 0],
])('every number and digit of %s counts', async (fields, next, step, duplicates) => {
  const lines = [`{${fields},"start":0,"end":1}`, `{"value":${next},"start":2,"end":3}`];
  expect(checkHistory(await readHistory(lines, step), step)).toMatchObject({ duplicates });
});

test.each(['179850000000000000', '1798500000.00000000'])(
  'the nanoseconds after %s order the responses',
  async (time) => {
    const lines = [`{"value":2,"start":${time}1,"end":${time}2}`, `{"value":1,"start":${time}3,"end":${time}4}`];
    expect(checkHistory(await readHistory(lines))).toMatchObject({ inversions: 1 });
  },
);

test('a history that does not fit the heap is refused', async () => {
  const lines = Array(10_001).fill('{"value":1,"start":0,"end":1}');
  await expect(readHistory(lines, 1n, 2 ** 27)).rejects.toThrow('the limit for this heap');
});
