import { expect, test } from 'vitest';
import { failureLine } from './failure-line.ts';

const stopped = '{"level":"info","msg":"stopped"}';
const logged = '{"level":"error","code":"SLUICE_LOG_DAMAGED","msg":"The log is damaged."}';

test.each([
  [['SLUICE_SYMBOL_CHANGED: Symbol A has tickSize 1.', 'a warning', stopped], 0],
  [[logged, '--symbols file: symbols must be a list', stopped], 1],
  [['TypeError: x is undefined', '    at start (main.js:1:1)', stopped], 0],
  [['g":"cut off"}', logged, stopped], 1],
  [['start', 'bad flag'], 1],
  [[stopped], 0],
])('of %j, line %i explains the exit', (lines, index) => {
  expect(failureLine(`${lines.join('\n')}\n`)).toBe(lines[index]);
});
