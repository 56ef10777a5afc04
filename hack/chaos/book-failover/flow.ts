/**
 * The program of the client pod. Eight clients send orders to an order book's Service (BOOK), each with one order in
 * flight and at most RATE per second in total. Every 500 ms it prints the number of acknowledged orders and the longest
 * interruption, both of the order book and, as a control, of the cluster DNS.
 *
 * Each order is looked up one minute after its acknowledgement, because an order book eventually discards closed
 * orders. When the file END appears, the remaining orders are looked up on every member and the program exits.
 *
 * Before trading, it places RESTING orders that stay open. Every member must still have them at the end.
 */
import { subscribe } from 'node:diagnostics_channel';
import { lookup, resolve4 } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { OrderBookClient } from '../../../workloads/order-book-client/client.ts';
import type { Observation } from '../../../workloads/sequence-counter/load/checkers.ts';
import { placeResting } from './resting.ts';
import { verifyOrders } from './verify-orders.ts';

const { BOOK = '', END = '', RESTING = '0', RATE = '' } = process.env;
const { hostname, port } = new URL(BOOK);
const patience = { retryTimeoutMs: 120_000 };
const client = new OrderBookClient({ addresses: BOOK, ...patience });
/** One in this many orders is read back immediately after it is acknowledged. */
const READ_EVERY = 10;
const CLIENTS = 8;
const PAUSE_MS = (1_000 * CLIENTS) / Number(RATE);
/** Delay between the DNS queries that serve as a control measurement. They compete with the order book for CPU. */
const CONTROL_MS = 50;
const LOOK_BACK_MS = 60_000;
/** Acknowledged orders that have not been looked up yet, oldest first. */
const acknowledged = new Map<string, { readonly id: string; readonly atMs: number }>();
const answers: Observation[] = [];
let notFound = 0;
/** Number of error responses, which the client hides by retrying. */
let rejected = 0;
let connectionErrors = 0;
let lastResponseAt = performance.now();
let silenceMs = 0;
/** Longest response time of the cluster DNS, which shares the same CPUs. */
let controlMs = 0;
/** Number of reads that did not return an already acknowledged order. */
let staleReads = 0;

subscribe('http.client.response.finish', (message) => {
  if ((message as { response: { statusCode: number } }).response.statusCode >= 400) rejected++;
});
subscribe('http.client.request.error', () => connectionErrors++);

function recordResponse(): void {
  const now = performance.now();
  silenceMs = Math.max(silenceMs, now - lastResponseAt);
  lastResponseAt = now;
}

async function trade(number: number): Promise<void> {
  for (let index = 0; !existsSync(END); index++) {
    const clientOrderId = `${number}-${index}`;
    const side = index % 2 === 0 ? 'sell' : 'buy';
    const order = { symbol: 'BTC-EUR', side, price: '100.00', quantity: '0.001', clientOrderId } as const;
    const start = performance.now();
    const { id } = await client.place({ ...order, selfTrade: 'allow' });
    acknowledged.set(clientOrderId, { id, atMs: performance.now() });
    answers.push({ value: BigInt(id), start, end: performance.now() });
    recordResponse();
    if (index % READ_EVERY === 0 && (await client.orderOf(clientOrderId))?.id !== id) staleReads++;
    await verifyOldestOrder();
    await pause(PAUSE_MS);
  }
}

/**
 * Looks up the oldest unverified order, if it is old enough. This runs once per order placed, because a slower pace
 * would fall behind, and the order book keeps only the last 100,000 closed orders.
 */
async function verifyOldestOrder(): Promise<void> {
  const [oldest] = acknowledged;
  if (oldest === undefined || performance.now() - oldest[1].atMs < LOOK_BACK_MS) return;
  const [clientOrderId, { id }] = oldest;
  acknowledged.delete(clientOrderId);
  if ((await client.orderOf(clientOrderId))?.id !== id) notFound++;
}

async function control(): Promise<void> {
  while (!existsSync(END)) {
    const before = performance.now();
    await resolve4('kubernetes.default.svc.cluster.local').catch(() => undefined);
    await pause(CONTROL_MS);
    // Count any overrun of the pause toward the DNS response time, because this process can also stall while it pauses.
    controlMs = Math.max(controlMs, performance.now() - before - CONTROL_MS);
  }
}

function printProgress(more: object = {}): void {
  // Include an interruption that is still in progress.
  const longest = Math.max(silenceMs, performance.now() - lastResponseAt);
  const times = { silenceMs: Math.round(longest), controlMs: Math.round(controlMs) };
  console.log(
    JSON.stringify({ atMs: Date.now(), answers: answers.length, rejected, connectionErrors, ...times, ...more }),
  );
  silenceMs = 0;
  controlMs = 0;
}

const timer = setInterval(printProgress, 500);
await placeResting(hostname, Number(RESTING), (resting) => printProgress({ resting }));
await Promise.all([control(), ...Array.from({ length: CLIENTS }, (_, number) => trade(number))]);
clearInterval(timer);
// An order's ID is its position in the replicated log, so IDs and their ordering are the same on all members.
const { sequence } = client;
const members = (await lookup(`${hostname}-members`, { all: true, family: 4 })).map(
  ({ address }) => `http://${address}:${port}`,
);
const copies = members.map((addresses) => {
  return new OrderBookClient({ addresses, consistency: 'session', sequence, ...patience });
});
const left = acknowledged.entries();
const verifyRemaining = async (): Promise<void> => {
  for (const [clientOrderId, { id }] of left) {
    const found = await Promise.all(copies.map((copy) => copy.orderOf(clientOrderId)));
    if (found.some((order) => order?.id !== id)) notFound++;
  }
};
await Promise.all(Array.from({ length: 32 }, verifyRemaining));
const holdings = await Promise.all(
  copies.map(async (copy, index) => {
    const [latest] = await copy.trades('BTC-EUR', 1);
    const { openOrders } = (await (await fetch(`${members[index]}/v1/status`)).json()) as {
      readonly openOrders: number;
    };
    return { openOrders, trades: Number(latest?.sequence ?? 0) };
  }),
);
// Time spent looking up orders does not count as an interruption.
lastResponseAt = performance.now();
printProgress({
  verdict: verifyOrders({ answers, resting: Number(RESTING), notFound, staleReads, members: holdings }),
});
