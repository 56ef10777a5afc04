import { CodedError, codedErrorOf, createHealth, createProcessKey, createService, openPeerPort } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { sendBinanceError } from '../../api/binance/rejections.ts';
import { sendCoinbaseError } from '../../api/coinbase/rejections.ts';
import { errors } from '../../errors.ts';
import { forwardEverything } from '../testing/forward-everything.ts';
import { Forwarding } from './forwarding.ts';

const loopback = { host: '127.0.0.1', port: 0 };
const keys = { ...createProcessKey('book'), isPeer: () => true };
const formats = { native: undefined, binance: sendBinanceError, coinbase: sendCoinbaseError };
type Format = keyof typeof formats;
type Failure = keyof typeof errors;

/** Starts a member whose routes fail with `failures`, one after another, and then succeed. */
function createMember(failures: Failure[], { leads, port = 0 }: { leads: boolean; port?: number }) {
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'a', version: '1', log, registry: createRegistry(), health: createHealth() });
  onTestFinished(() => app.close());
  new Forwarding(app, {
    ...{ clock: systemClock, keys, hostOf: () => loopback.host, port },
    member: () => ({ id: 'book-0.a', leads, leader: 'book-1.a', others: [], isConnected: true }),
    ...forwardEverything,
    isRepeatable: ({ url }) => url.endsWith('?repeatable'),
  });
  for (const [format, send] of Object.entries(formats)) {
    app.register(async (scope) => {
      if (send) scope.setErrorHandler((error, request, reply) => send(codedErrorOf(error), request, reply));
      scope.post(`/${format}`, async () => {
        const failure = failures.shift();
        if (failure !== undefined) throw new CodedError(errors[failure]);
        return 'executed';
      });
    });
  }
  return app;
}

async function sendThroughFollower(path: string, failures: Failure[]) {
  const leader = createMember(failures, { leads: true });
  const { port, stopStep } = await openPeerPort(leader, { ...loopback, registry: createRegistry(), keys });
  onTestFinished(async () => void (await stopStep.run()));
  const response = await fetch(`${await createMember([], { leads: false, port }).listen(loopback)}/${path}`, {
    method: 'POST',
  });
  expect(response.headers.has('sluice-delivery')).toBe(false);
  return response.text();
}

const everyFormat = Object.keys(formats) as Format[];

test.for(everyFormat)('%s: a follower relays the rejection of a fenced or full order book at once', async (format) => {
  for (const failure of ['fenced', 'diskFull', 'historyUnreachable'] as const)
    expect(await sendThroughFollower(format, [failure])).toContain(errors[failure].title);
});

test.for(everyFormat)('%s: a follower retries only what is safe', async (format) => {
  expect(await sendThroughFollower(format, ['notLeader', 'stopping'])).toBe('executed');
  expect(await sendThroughFollower(`${format}?repeatable`, ['outcomeUnknown'])).toBe('executed');
  expect(await sendThroughFollower(format, ['outcomeUnknown'])).toContain('may or may not');
});

test.for(['fenced', 'overloaded', 'rateLimited'] as const)(
  'the outcome stays unknown if the retry is rejected as %s',
  async (failure) => {
    expect(await sendThroughFollower('native?repeatable', ['outcomeUnknown', failure])).toContain(
      'SLUICE_OUTCOME_UNKNOWN',
    );
  },
);
