import { expect, it } from 'vitest';
import { REJECTIONS } from '../../rejections.ts';
import numbers from '../../testing/rejection-numbers.json' with { type: 'json' };
import { allCodes, codeNumber, errorOf, numberOfCode } from './codes.ts';

it('error numbers never change, because clients and journals store them', () => {
  // A new rejection adds a line to rejection-numbers.json. Existing lines must never change.
  expect(Object.fromEntries(allCodes().map(([number, { code }]) => [number, code]))).toEqual(numbers.binary);
  expect(Object.fromEntries(Object.entries(REJECTIONS).slice(1))).toEqual(numbers.record);
});

it('each rejection of a command record has a number', () => {
  // Only commands that have no record form cause these.
  const others = [
    'symbolChanged',
    'noLiquidity',
    'unknownAsset',
    'supplyTooLarge',
    'duplicateTransferId',
    'transferTooOld',
    'tooManyFundedAccounts',
    'balancesChanged',
    'keyNotFound',
    'tooManyKeys',
  ];
  for (const rejection of REJECTIONS) {
    if (rejection === undefined || others.includes(rejection)) continue;
    expect(errorOf(codeNumber(rejection))?.code).toMatch(/^SLUICE_/);
  }
});

it('maps error codes to numbers and back, and reports a code without a number as SLUICE_INTERNAL', () => {
  for (const [number, { code }] of allCodes()) {
    expect(numberOfCode(code)).toBe(number);
    expect(errorOf(number)?.code).toBe(code);
  }
  expect(errorOf(numberOfCode('SLUICE_JOURNAL_GAP'))?.code).toBe('SLUICE_INTERNAL');
  expect([errorOf(0), errorOf(999)]).toEqual([undefined, undefined]);
});
