import { afterAll, beforeAll, describe, test } from 'vitest';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { startBrokerOf } from './testing/brokers.ts';
import { checks, tradeChecks } from './testing/publisher-checks.ts';

let streams = 0;

for (const [kind, start] of Object.entries(startBrokerOf)) {
  describe(kind, kind === 'kafka' ? { tags: LONG_TAG, timeout: 600_000 } : {}, () => {
    let broker: BrokerServer;
    beforeAll(async () => {
      broker = await start();
    }, 600_000);
    afterAll(() => broker?.stop());

    test.each(Object.entries({ ...checks, ...tradeChecks }))('%s', (_, check) =>
      check({ broker, content: 'trades', subject: `trades.s${++streams}` }),
    );

    test.each(Object.entries(checks))('account events: %s', { tags: LONG_TAG }, (_, check) =>
      check({ broker, content: 'account events', subject: `events.s${++streams}` }),
    );
  });
}
