import { startNats } from '../../test-harness/servers/nats.ts';
import type { BrokerServer } from '../../test-harness/servers/server.ts';
import { median } from '../../test-harness/statistics/statistics.ts';
import type { Samples } from '../figures/catalog.ts';
import { ratiosText } from '../order-book/report.ts';

/** Runs `measure`, which returns the control's figure and the changed one, and prints a row of the table. */
export async function compare(
  title: string,
  rounds: number,
  measure: (round: number) => Promise<readonly [number, number]>,
): Promise<Samples> {
  const format = (value: number): string =>
    value.toLocaleString('en-US', { maximumFractionDigits: value < 1_000 ? 1 : 0 });
  const pairs: (readonly [number, number])[] = [];
  for (let round = 1; round <= rounds; round++) {
    pairs.push(await measure(round));
    console.error(`${title}, round ${round} of ${rounds}: ${pairs.at(-1)?.map(format).join(' and ')}`);
  }
  const medians = ([0, 1] as const).map((at) => format(median(pairs.map((pair) => pair[at]))));
  console.log(
    `| ${title} | ${medians.join(' | ')} | ${ratiosText(pairs.map(([control, changed]) => changed / control))} |`,
  );
  return { ours: pairs.map(([, changed]) => changed), peer: pairs.map(([control]) => control) };
}

export function keep<T extends { stop(): Promise<void> }>(cleanUp: AsyncDisposableStack, part: T): T {
  return cleanUp.adopt(part, () => part.stop());
}

export async function natsServer(cleanUp: AsyncDisposableStack): Promise<BrokerServer> {
  const [nats] = await startNats();
  if (nats === undefined) throw new Error('no NATS server was started');
  return keep(cleanUp, nats);
}
