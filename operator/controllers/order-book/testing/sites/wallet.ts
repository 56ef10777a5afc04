import type { Command } from '../../../../../workloads/order-book/exchange/command.ts';
import type { Exchange, Outcome } from '../../../../../workloads/order-book/exchange/exchange.ts';
import { BUY, SELL, type Side } from '../../../../../workloads/order-book/matching/book.ts';
import type { Log } from './raft.ts';
import { BUCKET, REPLICA_BUCKET, type Store } from './stores.ts';

/** A withdrawal that a site has applied as command `sequence` of `log`. */
interface Payout {
  readonly site: string;
  readonly log: Log;
  readonly sequence: number;
}

/** The connection to a site that accepts commands. */
export interface Session {
  readonly site: string;
  readonly log: Log;
  readonly timeMs: number;
  submit(command: Command): Outcome | undefined;
  nextId(): string;
  fail(message: string): void;
}

interface Customer {
  readonly account: string;
  /** The bid that the customer has placed, if it is a buyer. */
  readonly bid?: { readonly orderId: number; readonly cancels: boolean };
  payout?: Payout | undefined;
}

/** In the assets' smallest units: 1,000 EUR and 1 BTC. The bid is for 1 BTC at 800 EUR, in ticks and lots. */
const DEPOSITS = { EUR: 10_000_000n, BTC: 10_000n };
const BID = { symbol: 'BTC-EUR', type: 'limit', postOnly: false, price: 80_000, quantity: 100 } as const;

/**
 * The customers of one order book, and the client's own record of what they were paid. Each customer deposits once,
 * trades or cancels, and withdraws all of its EUR. It keeps trying to spend whatever a site shows, so any withdrawal or
 * trade that succeeds after its payout uses the same money twice.
 */
export class Wallet {
  private readonly customers = new Map<string, Customer>();
  /** For each backup target that the order book could not reach when it left, the customers who were paid since. */
  private readonly paidElsewhere = new Map<string, Customer[]>();
  private unacknowledged: { readonly session: Session; readonly customer: Customer; readonly payout: Payout }[] = [];

  /** Takes every customer one step further, and adds a buyer if no bid rests. */
  visit(session: Session): void {
    const { exchange } = session.log;
    if (exchange.markets.get(BID.symbol)?.settlement === undefined) return;
    let hasBid = false;
    for (const customer of [...this.customers.values()]) {
      const { available, held } = eurosOf(exchange, customer.account);
      hasBid ||= held > 0n;
      if (held > 0n) this.closeBid(session, customer);
      else if (available > 0n) this.payOut(session, customer, available);
    }
    if (!hasBid) this.addBuyer(session);
  }

  /** Pays out the withdrawals that the members of `log` acknowledge when they learn that command `sequence` is archived. */
  acknowledge(log: Log, sequence: number, store: Store): void {
    const due = this.unacknowledged.filter(({ payout }) => payout.log === log && payout.sequence <= sequence);
    this.unacknowledged = this.unacknowledged.filter((one) => !due.includes(one));
    for (const { session, customer, payout } of due) {
      checkUnpaid(session, customer, 'pays it again');
      customer.payout = payout;
      for (const paid of this.paidElsewhere.values()) paid.push(customer);
    }
    this.paidElsewhere.set(store.description, []);
  }

  /** The backup pod could reach `store` while the order book left it. */
  leaves({ description }: Store): void {
    this.paidElsewhere.delete(description);
  }

  /** The user recovers from `store`. If the order book left that unseen, nothing there can show the later payouts. */
  returnsTo({ description }: Store): void {
    for (const customer of this.paidElsewhere.get(description.replace(REPLICA_BUCKET, BUCKET)) ?? [])
      customer.payout = undefined;
  }

  /** The requests that wait for `log` fail, because its members restart. */
  abandon(log: Log): void {
    this.unacknowledged = this.unacknowledged.filter(({ payout }) => payout.log !== log);
  }

  private addBuyer(session: Session): void {
    const account = this.open(session, 'EUR');
    const outcome = session.submit(order(session, account, BUY));
    if (outcome?.kind !== 'order') return;
    this.customers.set(account, {
      account,
      bid: { orderId: outcome.order.id, cancels: this.customers.size % 3 === 0 },
    });
  }

  private closeBid(session: Session, { account, bid, payout }: Customer): void {
    if (bid?.cancels === true && payout === undefined) {
      session.submit({ kind: 'cancel', timeMs: session.timeMs, account, orderId: bid.orderId });
      return;
    }
    const seller = this.open(session, 'BTC');
    this.customers.set(seller, { account: seller });
    const bidders = [...this.customers.values()].filter((one) => eurosOf(session.log.exchange, one.account).held > 0n);
    const outcome = session.submit(order(session, seller, SELL));
    for (const trade of outcome?.kind === 'order' ? outcome.trades : []) {
      const buyer = bidders.find((one) => one.bid?.orderId === trade.makerId);
      if (buyer !== undefined) checkUnpaid(session, buyer, 'fills its bid');
    }
  }

  private payOut(session: Session, customer: Customer, available: bigint): void {
    const { site, log, timeMs } = session;
    const { account } = customer;
    const id = `withdrawal-${session.nextId()}`;
    const amount = available / (log.exchange.ledger.assets.get('EUR')?.unit ?? 1n);
    const withdrawal = { kind: 'transfer', type: 'withdrawal', asset: 'EUR', isFinal: true } as const;
    const outcome = session.submit({ ...withdrawal, id, timeMs, account, amount });
    if (outcome?.kind === 'configured')
      this.unacknowledged.push({ session, customer, payout: { site, log, sequence: log.exchange.sequence } });
    else if (!log.exchange.blocked.has(account)) session.fail(`the wallet could not pay ${account} at ${site}`);
  }

  /** Opens an account with a deposit, and returns its name. */
  private open({ submit, timeMs, nextId }: Session, asset: keyof typeof DEPOSITS): string {
    const account = `customer-${nextId()}`;
    submit({ kind: 'transfer', type: 'deposit', id: account, timeMs, account, asset, amount: DEPOSITS[asset] });
    return account;
  }
}

function checkUnpaid({ site, fail }: Session, { account, payout }: Customer, deed: string): void {
  if (payout === undefined) return;
  fail(`money was paid out twice: ${payout.site} paid ${account} with command ${payout.sequence}, and ${site} ${deed}`);
}

function order({ timeMs }: Session, account: string, side: Side): Command {
  return { kind: 'place', timeMs, account, clientOrderId: '', side, timeInForce: side === BUY ? 'GTC' : 'IOC', ...BID };
}

function eurosOf({ ledger }: Exchange, account: string): { readonly available: bigint; readonly held: bigint } {
  const asset = ledger.assets.get('EUR');
  return asset === undefined ? { available: 0n, held: 0n } : ledger.balanceOf(account, asset);
}
