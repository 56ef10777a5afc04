import type { Samples } from '../figures/catalog.ts';
import type { BinaryLoad } from '../order-book/binary/binary-orders.ts';
import { runBeside, startPinnedBook } from '../order-book/pinned-book.ts';
import type { RestLoad } from '../order-book/rest/rest-orders.ts';
import { compare, keep, natsServer } from './compare.ts';

const SECONDS = 5;

/** Compares the book's highest rate with and without account events. All its threads, the publisher's too, share one core. */
export async function measureBookCost(protocol: 'rest' | 'binary', rounds: number): Promise<Samples> {
  async function rateOf(seed: number, flags: readonly string[]): Promise<number> {
    await using cleanUp = new AsyncDisposableStack();
    const { url } = await natsServer(cleanUp);
    const book = keep(
      cleanUp,
      await startPinnedBook(['--binary-port=0', '--max-pending=20000', `--publish=${url}`, ...flags]),
    );
    const load: BinaryLoad | RestLoad =
      protocol === 'rest'
        ? { port: book.port, connections: 64, seconds: SECONDS, rate: 0, mix: 'flow', seed }
        : { port: book.binaryPort, connections: 4, seconds: SECONDS, rate: 0, depth: 3_000, seed };
    const { perSecond } = await runBeside<{ perSecond: number }>(`${protocol}/${protocol}-load.ts`, load);
    const { sequence, publisher } = (await (await fetch(`http://127.0.0.1:${book.port}/v1/status`)).json()) as {
      sequence: string;
      publisher: { eventsAcknowledged?: string };
    };
    if (flags.length > 0)
      console.error(`the broker has the events of ${publisher.eventsAcknowledged} of ${sequence} commands`);
    return perSecond;
  }
  return compare(`${protocol} commands per second, publishing trades and also account events`, rounds, async (seed) => [
    await rateOf(seed, []),
    await rateOf(seed, ['--publish-events-subject=events']),
  ]);
}
