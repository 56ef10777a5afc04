import assert from 'node:assert/strict';
import { seededRandom } from '@sluice/runtime/testing';
import { EngineMatcher, ORDER_STORES } from './engine-matcher.ts';
import { HIGHEST, type Message, parseMessage, type SelfTrade } from './message.ts';
import { ReferenceMatcher } from './reference-matcher.ts';
import type { Sequence } from './sequences.ts';

/** Throws at the first step of `sequence` whose events or resulting book differ from the expected ones. */
export function checkSequence(sequence: Omit<Sequence, 'invariant'>): void {
  for (const store of ORDER_STORES) checkSequenceOf(new EngineMatcher(store), sequence);
}

function checkSequenceOf(matcher: EngineMatcher, { name, steps }: Omit<Sequence, 'invariant'>): void {
  for (const [message, events, book] of steps) {
    expectEqual(`${name}: ${message}`, matcher.send(parseMessage(message)).join('; '), events);
    const { bids, asks } = matcher.depth();
    expectEqual(`${name}: book after ${message}`, `${bids.join(' ')} | ${asks.join(' ')}`.trim(), book);
    matcher.audit();
  }
}

/**
 * Sends `messages` to the reference matcher and to a book with each kind of order store, and throws at the first
 * difference. Events are compared after every message. Depth is compared, and each book is audited, after every
 * `depthEvery` messages.
 */
export function checkAgainstReference(messages: Iterable<Message>, depthEvery = 1): void {
  const books = ORDER_STORES.map((store) => new EngineMatcher(store));
  const reference = new ReferenceMatcher();
  let index = 0;
  for (const message of messages) {
    const context = `message ${index} ${JSON.stringify(message)}`;
    const expected = reference.send(message).join('; ');
    for (const book of books) expectEqual(context, book.send(message).join('; '), expected);
    if (index++ % depthEvery !== 0) continue;
    const depth = JSON.stringify(reference.depth());
    for (const book of books) {
      expectEqual(`book after ${context}`, JSON.stringify(book.depth()), depth);
      book.audit();
    }
  }
}

/** Checks that a single order fills `makers` resting orders at one price, and that all their IDs are then free. */
export function checkSweep(makers: number): void {
  for (const store of ORDER_STORES) checkSweepOf(new EngineMatcher(store), makers);
}

function checkSweepOf(matcher: EngineMatcher, makers: number): void {
  for (let id = 1; id <= makers; id++) {
    matcher.send({ type: 'place', id, side: 'sell', price: 100, quantity: 2, mode: 'gtc' });
  }
  const events = matcher.send({ type: 'place', id: 0, side: 'buy', price: 100, quantity: 2 * makers, mode: 'gtc' });
  expectEqual('reports of the sweep', String(events.length), String(makers + 1));
  expectEqual('last trade', events.at(-1) ?? '', `trade 2@100 ${makers}<0`);
  for (let id = 1; id <= makers; id++) {
    expectEqual(`cancel ${id}`, matcher.send({ type: 'cancel', id }).join(), `no-cancel ${id}`);
  }
  matcher.audit();
}

/**
 * Generates `count` messages from a seed. Most prices fall in a few clusters, some are far away, and order IDs are
 * reused. Some messages refer to closed orders and must be rejected.
 */
export function* messageFlow(seed: number, count: number): Generator<Message> {
  const random = seededRandom(seed);
  const pick = (size: number): number => Math.floor(random() * size);
  for (let index = 0; index < count; index++) {
    // The price clusters cover one word of the price ladder, two words of one ladder page, and other pages. Distant
    // prices make the ladder allocate and free pages.
    const centre = [1_000, 1_040, 1_090, 1_300][pick(4)] ?? 1_000;
    const price = random() < 0.05 ? 1 + pick(2_147_483_646) : centre + pick(12);
    const id = 1 + pick(120);
    const quantity = 1 + pick(9);
    const kind = random();
    if (kind < 0.2) yield { type: 'cancel', id };
    else if (kind < 0.4) {
      yield {
        type: 'replace',
        id,
        price,
        quantity,
        mode: (['move', 'move', 'keep', 'post'] as const)[pick(4)] ?? 'move',
      };
    } else {
      const mode = (['gtc', 'gtc', 'gtc', 'ioc', 'fok', 'post'] as const)[pick(6)] ?? 'gtc';
      yield { type: 'place', id, side: random() < 0.5 ? 'buy' : 'sell', price, quantity, mode };
    }
  }
}

/** Generates a few short-lived orders across many ladder pages, so that pages and blocks are reclaimed and reused. */
export function* wideFlow(seed: number, count: number): Generator<Message> {
  const random = seededRandom(seed);
  const pick = (size: number): number => Math.floor(random() * size);
  for (let index = 0; index < count; index++) {
    const id = 1 + pick(100);
    if (random() < 0.45) {
      yield { type: 'cancel', id };
    } else {
      const side = random() < 0.5 ? 'buy' : 'sell';
      // Split the price range into thirds: bids only, both sides, and asks only. The steps between prices are one block
      // of the price ladder (32 prices) and many ladder pages.
      const third = side === 'buy' ? pick(2) : 1 + pick(2);
      const price = 1 + pick(3) + 32 * pick(40) + 100_000 * third * (1 + pick(3));
      yield { type: 'place', id, side, price, quantity: 1 + pick(9), mode: 'gtc' };
    }
  }
}

/**
 * Generates messages that use every order feature: self-trades, cascading stops, OCO pairs, auctions, halts and price
 * bands.
 */
export function* fullFlow(seed: number, count: number): Generator<Message> {
  const random = seededRandom(seed);
  const pick = (size: number): number => Math.floor(random() * size);
  const one = <T>(values: readonly [T, ...T[]]): T => values[pick(values.length)] ?? values[0];
  const selfTrade = (): { selfTrade?: SelfTrade } =>
    random() < 0.6 ? { selfTrade: one(['newest', 'oldest', 'both', 'decrement'] as const) } : {};
  for (let index = 0; index < count; index++) {
    const price = 1_000 + pick(14);
    const id = 1 + pick(60);
    const quantity = 1 + pick(12);
    const kind = random();
    if (kind < 0.15) yield { type: 'cancel', id };
    else if (kind < 0.3) {
      yield {
        type: 'replace',
        id,
        price,
        quantity,
        mode: one(['move', 'keep', 'keep', 'post'] as const),
        ...selfTrade(),
      };
    } else if (kind < 0.34) {
      yield { type: 'phase', phase: one(['continuous', 'continuous', 'call', 'halted'] as const) };
    } else if (kind < 0.36) {
      const lowest = random() < 0.5 ? 1 : 1_000 + pick(5);
      yield { type: 'band', lowest, highest: random() < 0.5 ? HIGHEST : 1_008 + pick(6) };
    } else {
      const side = random() < 0.5 ? 'buy' : 'sell';
      const market = random() < 0.1;
      yield {
        type: 'place',
        id,
        side,
        price: market ? (side === 'buy' ? HIGHEST : 1) : price,
        quantity,
        mode: market ? one(['ioc', 'fok'] as const) : one(['gtc', 'gtc', 'gtc', 'gtc', 'ioc', 'fok', 'post'] as const),
        ...(market && { market }),
        owner: pick(4),
        ...selfTrade(),
        ...(random() < 0.15 && { stop: 1_000 + pick(14) }),
        ...(random() < 0.2 && { peak: 1 + pick(4) }),
        ...(random() < 0.1 && { partner: 1 + pick(60) }),
      };
    }
  }
}

function expectEqual(context: string, actual: string, expected: string): void {
  assert.equal(actual, expected, `${context}\n  expected ${expected}\n  got      ${actual}`);
}
