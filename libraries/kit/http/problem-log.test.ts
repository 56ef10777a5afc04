import { type Clock, systemClock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { expect, it } from 'vitest';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { createProblemLog } from './problem-log.ts';

it('a retryable error is logged once per ten seconds, a server error always, and a client error never', () => {
  let now = 0;
  const clock: Clock = { now: () => now, monotonic: () => now, setTimer: () => () => undefined };
  const logged: string[] = [];
  const log = { error: (_fields: object, message: string) => logged.push(message) } as unknown as Logger;
  const problem = createProblemLog(log, clock);
  const request = { method: 'GET', url: '/' };
  const later = new CodedError(serviceErrors.keysUnavailable, 'later', { retryAfterSeconds: 2 });
  for (let i = 0; i < 1_000; i += 1) problem(later, request);
  problem(new CodedError(serviceErrors.unauthenticated, 'who?'), request);
  problem(new CodedError(serviceErrors.internal, 'bug'), request);
  problem(new CodedError(serviceErrors.internal, 'bug'), request);
  now += 10_000;
  problem(later, request);
  expect(logged).toEqual(['later', 'bug', 'bug', 'later']);
});

it('the query string is not logged', () => {
  const logged: object[] = [];
  const log = { error: (fields: object) => logged.push(fields) } as unknown as Logger;
  const request = { method: 'GET', url: '/v1/orders?access_token=secret' };
  createProblemLog(log, systemClock)(new CodedError(serviceErrors.internal, 'bug'), request);
  expect(logged).toMatchObject([{ url: '/v1/orders' }]);
});
