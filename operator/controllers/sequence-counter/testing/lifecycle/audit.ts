import { type SeriesKey, seriesId } from '../../../../../workloads/sequence-counter/gapless/series.ts';
import type { Clients } from './clients.ts';
import type { World } from './world.ts';

/** Lists the numbers of a series that the register has. */
export async function listNumbers(world: World, clients: Clients, target: SeriesKey): Promise<bigint[]> {
  const query = { ...target, after: { series: undefined, number: -1n }, limit: Number.POSITIVE_INFINITY };
  const entries = await world.complete(clients.callBook(target, (book) => book.listNumbers(query)));
  return entries.map(({ number }) => number);
}

/** Returns the numbers from `start` to the last one in the register that it lacks. */
export async function findGaps(
  world: World,
  clients: Clients,
  target: SeriesKey,
  { start, step }: { readonly start: number; readonly step: number },
): Promise<bigint[]> {
  const listed = await listNumbers(world, clients, target);
  const present = new Set(listed);
  const gaps: bigint[] = [];
  for (let number = BigInt(start); number < (listed.at(-1) ?? 0n); number += BigInt(step)) {
    if (!present.has(number)) gaps.push(number);
  }
  return gaps;
}

/** Records each number as Used if a client has it, and otherwise as Void. Returns the voided ones. */
export async function recordLostNumbers(
  world: World,
  clients: Clients,
  target: SeriesKey,
  gaps: readonly bigint[],
): Promise<bigint[]> {
  const responses = clients.responses.filter((one) => seriesId(one) === seriesId(target));
  const received = new Set(responses.flatMap(({ numbers }) => numbers));
  const settlements = gaps.map((number) => clients.settle(target, number, received.has(number) ? 'Used' : 'Void'));
  await world.complete(Promise.all(settlements));
  return gaps.filter((number) => !received.has(number));
}
