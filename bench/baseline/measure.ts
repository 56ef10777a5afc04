import { join } from 'node:path';
import type { HttpLoad } from '../load/http.ts';
import type { Figures as LoadFigures } from '../load/recorder.ts';
import { type PinnedServer, runBeside, startPinned, startPinnedBook } from '../order-book/pinned-book.ts';
import type { Figures, Round } from './compare.ts';

const WARM_UP_SECONDS = 5;
/** The request rate at which latency is measured. It is far below the peak, so that queueing does not dominate. */
const LATENCY_RATE = 2_000;

/** Runs one turn of load against a server. */
type Load = (change: Partial<HttpLoad>) => Promise<LoadFigures>;

/** Starts the control and both APIs, and measures them in alternating turns. Rejects if any request fails. */
export async function measureRounds(count: number, progress: (line: string) => void): Promise<Round[]> {
  await using servers = new AsyncDisposableStack();
  const warmUp = async (name: string, server: PinnedServer, generator: string, options: object): Promise<Load> => {
    servers.defer(server.stop);
    const turn: HttpLoad = { port: server.port, connections: 64, rate: 0, warmUpSeconds: 0.5, seconds: 1 };
    const load: Load = async (change) => {
      const figures = await runBeside<LoadFigures>(generator, { ...turn, ...options, ...change });
      const { done, failed, rejected } = figures;
      const answered = done + failed + rejected;
      if (answered === 0) throw new Error(`The ${name} sent no response during a turn. Use an idle machine.`);
      if (failed + rejected > 0) throw new Error(`The ${name} refused ${failed + rejected} of ${answered} requests.`);
      return figures;
    };
    progress(`warming up the ${name}`);
    await load({ seconds: WARM_UP_SECONDS });
    return load;
  };
  const orders = { mix: 'orders', seed: 1 };
  const fastify = await startPinned(join(import.meta.dirname, '../order-book/rest/rest-control.ts'), ['fastify']);
  const control = await warmUp('control', fastify, 'rest/rest-load.ts', orders);
  const book = await warmUp('order book', await startPinnedBook(), 'rest/rest-load.ts', orders);
  const numbers = await startPinned(join(import.meta.dirname, '../sequence-counter/server.ts'), ['sluice-token']);
  const [, token] = numbers.greeting.trim().split(' ');
  const counter = await warmUp('counter', numbers, '../sequence-counter/load.ts', { token });

  const rounds: Round[] = [];
  while (rounds.length < count) {
    const round = {
      'order-book': await measure(book),
      control: await measure(control),
      'sequence-counter': await measure(counter),
    };
    const rates = Object.entries(round).map(([name, { throughput }]) => `${name} ${throughput}/s`);
    progress(`round ${rounds.push(round)} of ${count}: ${rates.join(', ')}`);
  }
  return rounds;
}

async function measure(load: Load): Promise<Figures> {
  const { perSecond } = await load({});
  const { p50, p99 } = await load({ rate: LATENCY_RATE });
  return { throughput: perSecond, p50, p99 };
}
