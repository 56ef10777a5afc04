import { randomBytes } from 'node:crypto';
import { pause, systemClock } from '@sluice/runtime/clock';
import { median } from '../../../hack/test/statistics/statistics.ts';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import type { Figures } from '../../load/recorder.ts';
import { conditionsLine } from '../report.ts';
import { closedLoop, withLog } from './flows.ts';
import { jetStreamLog } from './jetstream-log.ts';
import type { Engine, LogUnderTest } from './log-under-test.ts';
import { raftLog } from './raft-log.ts';

// Measures the throughput of a three-member replicated log, and how long writes are unavailable after its leader is
// killed.

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
const flows = [
  { bytes: 4_000, underWay: 16 },
  { bytes: 40_000, underWay: 8 },
] as const;
const engines = [raftLog, jetStreamLog];

interface Trial {
  readonly engine: string;
  readonly flows: readonly Figures[];
  readonly silenceMs: number;
}

async function measure(engine: Engine): Promise<Trial> {
  const measured: Figures[] = [];
  await withLog(engine, false, async (log) => {
    for (const flow of flows) measured.push(await closedLoop(log, flow, seconds));
  });
  const silenceMs = await withLog(engine, true, measureSilence);
  return { engine: engine.name, flows: measured, silenceMs };
}

/**
 * Kills the leader with SIGKILL and returns the longest time between two acknowledgements, for a client that retries
 * immediately.
 */
async function measureSilence(log: LogUnderTest): Promise<number> {
  const batch = randomBytes(flows[0].bytes);
  let last = performance.now();
  let longest = 0;
  const answers = async (count: number): Promise<void> => {
    while (count > 0) {
      const isTaken = await log.write(batch).then(
        () => true,
        () => false,
      );
      if (isTaken) {
        longest = Math.max(longest, performance.now() - last);
        last = performance.now();
        count--;
      } else await pause(systemClock, 5);
    }
  };
  await answers(100);
  await Promise.all([log.killLeader(), answers(200)]);
  // The writes above may all have been acknowledged before the leader died.
  await answers(100);
  return longest;
}

function section(conditions: string, trials: readonly Trial[]): string {
  const rows = engines.map(({ name }) => {
    const group = trials.filter(({ engine }) => engine === name);
    const ofFlows = flows.flatMap((_, index) => {
      const middle = (value: (flow: Figures) => number): number =>
        median(group.flatMap((trial) => trial.flows.slice(index, index + 1).map(value)));
      return [
        Math.round(middle(({ perSecond }) => perSecond) / 1_000),
        middle(({ p50 }) => p50).toFixed(1),
        middle(({ p99 }) => p99).toFixed(0),
      ];
    });
    const silences = group.map(({ silenceMs }) => silenceMs / 1_000).sort((a, b) => a - b);
    return [name, ...ofFlows, silences.map((silence) => silence.toFixed(2)).join(', ')];
  });
  return [
    conditions,
    '',
    `Each figure is the median of ${rounds} interleaved rounds with new members. Three members and the client share one machine, and followers only`,
    `store the log. A batch is acknowledged when a majority has it on disk. Commands are ${RECORD_BYTES} bytes long. The last column lists, for each round,`,
    'the longest time without an acknowledgement after the leader receives SIGKILL, for a client that retries immediately.',
    '',
    `| Log | 4 kB × 16 in flight: thousand commands per second | p50 ms | p99 ms | 40 kB × 8: thousand commands per second | p50 ms | p99 ms | Interruption, s |`,
    '|---|--:|--:|--:|--:|--:|--:|---|',
    ...rows.map((row) => `| ${row.join(' | ')} |`),
  ].join('\n');
}

const conditions = await conditionsLine();
const trials: Trial[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const engine of engines) {
    const trial = await measure(engine);
    trials.push(trial);
    console.error(`round ${round}: ${JSON.stringify(trial)}`);
  }
}
const text = section(conditions, trials);
console.log(text);
