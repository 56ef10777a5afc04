import { join } from 'node:path';
import { eventually, HopelessError } from '@sluice/runtime/clock';
import { run } from '../../../../hack/local/cluster/command.ts';
import { postgresProgram } from '../../../../test-harness/servers/postgres.ts';
import { leaderAmong } from '../../../order-book/members/testing/pods.ts';
import { parseSymbols } from '../../../order-book/service/symbols.ts';
import { connectToBook } from '../../connections/book-admin.ts';
import { type Environment, patience } from './environment.ts';

export const fundedBook = parseSymbols(`
symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001", fees: { maker: "0.075%", taker: "0.21%" } }]
limits: { ordersPerSecondPerAccount: 100000 }
balances: { assets: [{ name: BTC, decimals: 18 }, { name: EUR, decimals: 2 }] }`);

/** A restore blocks an account with an undone withdrawal, so the one that withdraws does not trade. */
const SAVER = 'saver';

export interface Audit {
  readonly transfers: number;
  readonly resent: number;
  /** Whether `reconcile` found no difference, and the book has the balance that the wallet's own record gives. */
  readonly isReconciled: boolean;
  readonly findsChangedRow: boolean;
}

/** Deposits and withdraws. It never sends an acknowledged transfer again, so only `reconcile` can repair a restore. */
export class Wallet {
  private readonly environment: Environment;
  private transfers = 0;
  private savedEuros = 0;

  constructor(environment: Environment) {
    this.environment = environment;
  }

  async fund(accounts: readonly string[]): Promise<void> {
    for (const account of accounts) for (const asset of ['BTC', 'EUR']) await this.send(account, asset, 1e10);
    await this.save(1e10);
  }

  /** Deposits an amount, or withdraws a negative one. */
  async save(euros: number): Promise<void> {
    await this.send(SAVER, 'EUR', euros);
    this.savedEuros += euros;
  }

  /** Runs the history's command. A failure is returned with its output and exit code. */
  reconcile(...flags: string[]): Promise<{ stdout: string; stderr: string; code?: number }> {
    const socket = `--admin-socket=${this.socketPath()}`;
    return this.environment.command('reconcile', socket, ...flags).catch((failure) => failure);
  }

  /** Runs `reconcile --resend`, then changes one row and runs `reconcile` again. */
  async audit(report: (line: string) => void): Promise<Audit> {
    const { postgres } = this.environment;
    const addToFirstDeposit = (amount: number): Promise<unknown> => {
      const statement = `UPDATE trade_history.transfers SET amount = amount + ${amount} WHERE transfer_id = 't1'`;
      return run(postgresProgram('psql'), ['-c', statement, `${postgres.url}/postgres?user=sluice`]);
    };
    const repaired = await this.reconcile('--resend');
    report(repaired.stderr + repaired.stdout.split('\n').slice(-4).join('\n'));
    const saved = (await this.book().accounts()).accounts.find(({ account }) => account === SAVER)?.balances[0];
    await addToFirstDeposit(1e-18);
    const changed = await this.reconcile();
    await addToFirstDeposit(-1e-18);
    const isClean = repaired.stdout.includes('Differences: 0. Unverified: 0. Undone transfers: 0.');
    return {
      transfers: this.transfers,
      resent: repaired.stdout.split('Sent again:').length - 1,
      isReconciled: isClean && Number(saved?.available) === this.savedEuros,
      findsChangedRow: changed.code === 3 && /The deposit t1 .*Differences: 1\./s.test(changed.stdout),
    };
  }

  private async send(account: string, asset: string, change: number): Promise<void> {
    const type = change > 0 ? 'deposit' : 'withdrawal';
    const body = { id: `t${++this.transfers}`, type, account, asset, amount: `${Math.abs(change)}` };
    await eventually('a transfer is acknowledged', patience, async () => {
      const refusal = await this.book().transfer(body);
      if (refusal !== undefined) throw new HopelessError(refusal);
      return true;
    });
  }

  private book(): ReturnType<typeof connectToBook> {
    return connectToBook({ url: new URL('http://localhost'), socketPath: this.socketPath() });
  }

  private socketPath(): string {
    return join(leaderAmong(this.environment.book.pods.members).directory, 'admin');
  }
}
