import { startBrokerOf } from '../../workloads/order-book/publishing/testing/brokers.ts';
import { startBookScenario } from './book-scenario.ts';
import { startCounterScenario } from './counter-scenario.ts';
import { startOperatorScenario } from './operator-scenario.ts';
import type { RunOptions } from './run-scenario.ts';
import type { Size } from './scenario.ts';

interface ScenarioDefinition extends Pick<RunOptions, 'start'> {
  /** The number of warm-up rounds for each size of leak check. Even the `short` warm-up fills every bounded cache. */
  readonly warmUpRounds: Readonly<Record<Size, number>>;
}

export const scenarios = {
  'book-redis': {
    start: (context) => startBookScenario(context, startBrokerOf.redis),
    warmUpRounds: { short: 10, full: 100 },
  },
  'book-nats': {
    start: (context) => startBookScenario(context, startBrokerOf.nats),
    warmUpRounds: { short: 10, full: 70 },
  },
  counter: { start: startCounterScenario, warmUpRounds: { short: 1, full: 10 } },
  operator: { start: startOperatorScenario, warmUpRounds: { short: 1, full: 2 } },
} as const satisfies Record<string, ScenarioDefinition>;

export type ScenarioName = keyof typeof scenarios;
