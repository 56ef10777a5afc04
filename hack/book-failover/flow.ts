/**
 * The program of a pod: eight clients behind the Service of a book (BOOK), each with one order at a time, and
 * together at most RATE a second. Every 500 ms it says how many orders
 * were answered, and the longest silence: that of the book, and that of the DNS of the cluster as a control. Each order is looked for a minute
 * after its answer, for a book forgets orders that are closed; when the file END appears, those that are left are looked for at every member,
 * and it ends.
 * Before it begins it places RESTING orders that stay open, which every member must have in the end.
 */
import { subscribe } from 'node:diagnostics_channel';
import { lookup, resolve4 } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { OrderBookClient } from '../../workloads/order-book-client/client.ts';
import type { Observation } from '../../workloads/sequence-counter/load/checkers.ts';
import { placeResting } from './resting.ts';
import { verdictOn } from './verdict.ts';

const { BOOK = '', END = '', RESTING = '0', RATE = '' } = process.env;
const { hostname, port } = new URL(BOOK);
const patience = { patienceMs: 120_000 };
const client = new OrderBookClient({ addresses: BOOK, ...patience });
/** Orders that are read as soon as they are answered. */
const READ_EVERY = 10;
const CLIENTS = 8;
const PAUSE_MS = (1_000 * CLIENTS) / Number(RATE);
/** Between two questions to the DNS, which are work for the same processors. */
const CONTROL_MS = 50;
const LOOK_BACK_MS = 60_000;
/** Orders that were answered and not looked for since, oldest first. */
const told = new Map<string, { readonly id: string; readonly atMs: number }>();
const answers: Observation[] = [];
let notFound = 0;
/** Answers with an error, which the client hides by asking again. */
let rejected = 0;
let lastAnswer = performance.now();
let silenceMs = 0;
/** Longest answer of another service on the same processors. */
let controlMs = 0;
/** Reads that did not show an order that was answered before. */
let staleReads = 0;

subscribe('http.client.response.finish', (message) => {
  if ((message as { response: { statusCode: number } }).response.statusCode >= 400) rejected++;
});

function answered(): void {
  const now = performance.now();
  silenceMs = Math.max(silenceMs, now - lastAnswer);
  lastAnswer = now;
}

async function trade(number: number): Promise<void> {
  for (let index = 0; !existsSync(END); index++) {
    const clientOrderId = `${number}-${index}`;
    const side = index % 2 === 0 ? 'sell' : 'buy';
    const order = { symbol: 'BTC-EUR', side, price: '100.00', quantity: '0.001', clientOrderId } as const;
    const start = performance.now();
    const { id } = await client.place({ ...order, selfTrade: 'allow' });
    told.set(clientOrderId, { id, atMs: performance.now() });
    answers.push({ value: BigInt(id), start, end: performance.now() });
    answered();
    if (index % READ_EVERY === 0 && (await client.orderOf(clientOrderId))?.id !== id) staleReads++;
    await lookBack();
    await pause(PAUSE_MS);
  }
}

/** One for each that is placed: whoever looks more slowly finds that a book keeps the last 100,000 closed orders only. */
async function lookBack(): Promise<void> {
  const [oldest] = told;
  if (oldest === undefined || performance.now() - oldest[1].atMs < LOOK_BACK_MS) return;
  const [clientOrderId, { id }] = oldest;
  told.delete(clientOrderId);
  if ((await client.orderOf(clientOrderId))?.id !== id) notFound++;
}

async function control(): Promise<void> {
  while (!existsSync(END)) {
    const before = performance.now();
    await resolve4('kubernetes.default.svc.cluster.local').catch(() => undefined);
    await pause(CONTROL_MS);
    // This process may stand still in the pause too.
    controlMs = Math.max(controlMs, performance.now() - before - CONTROL_MS);
  }
}

function say(more: object = {}): void {
  // Also while it lasts.
  const longest = Math.max(silenceMs, performance.now() - lastAnswer);
  const times = { silenceMs: Math.round(longest), controlMs: Math.round(controlMs) };
  console.log(JSON.stringify({ atMs: Date.now(), answers: answers.length, rejected, ...times, ...more }));
  silenceMs = 0;
  controlMs = 0;
}

const timer = setInterval(say, 500);
await placeResting(hostname, Number(RESTING), (resting) => say({ resting }));
await Promise.all([control(), ...Array.from({ length: CLIENTS }, (_, number) => trade(number))]);
clearInterval(timer);
// An order has its place in the log as its id: the same at all members, and for all of them in one order.
const { sequence } = client;
const members = (await lookup(`${hostname}-members`, { all: true, family: 4 })).map(
  ({ address }) => `http://${address}:${port}`,
);
const copies = members.map((addresses) => {
  return new OrderBookClient({ addresses, consistency: 'session', sequence, ...patience });
});
const left = told.entries();
const look = async (): Promise<void> => {
  for (const [clientOrderId, { id }] of left) {
    const found = await Promise.all(copies.map((copy) => copy.orderOf(clientOrderId)));
    if (found.some((order) => order?.id !== id)) notFound++;
  }
};
await Promise.all(Array.from({ length: 32 }, look));
const holdings = await Promise.all(
  copies.map(async (copy, index) => {
    const [latest] = await copy.trades('BTC-EUR', 1);
    const { openOrders } = (await (await fetch(`${members[index]}/v1/status`)).json()) as {
      readonly openOrders: number;
    };
    return { openOrders, trades: Number(latest?.sequence ?? 0) };
  }),
);
// Looking for orders is no silence.
lastAnswer = performance.now();
say({ verdict: verdictOn({ answers, resting: Number(RESTING), notFound, staleReads, members: holdings }) });
