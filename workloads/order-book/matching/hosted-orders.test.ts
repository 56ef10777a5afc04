import { expect, it } from 'vitest';
import { HostedOrders } from './hosted-orders.ts';

const ROOM = 300_000;

/** Orders in the book when its records were moved. */
function movesOf(count: number): { readonly moves: readonly number[]; readonly orders: HostedOrders } {
  const orders = new HostedOrders({ words: new Int32Array(count + 1), room: ROOM }, 0);
  const moves: number[] = [];
  for (let id = 1; id <= count; id++) {
    const { words } = orders;
    orders.add(id);
    if (orders.words !== words) moves.push(id);
  }
  return { moves, orders };
}

it('copies no more than 2 MiB at a time on the way to as many orders as its host has room for', () => {
  expect(movesOf(ROOM).moves.at(-1)).toBeLessThanOrEqual(65_536);
});

it('stays small with few orders, however much room its host has', () => {
  expect(movesOf(2_000).orders.words.byteLength).toBeLessThanOrEqual(65_536);
});

it('keeps all orders beyond the room of its host', () => {
  const { orders } = movesOf(2 * ROOM);
  const ids = [1, 65_536, ROOM, ROOM + 1, 2 * ROOM];
  expect(ids.map((id) => orders.ids[orders.find(id) >> 1])).toEqual(ids);
});
