import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '@sluice/runtime/clock';
import type { Exchange } from '../../exchange/exchange.ts';
import { balanceAt } from '../../exchange/ledger/ledger.ts';
import { captureBalances } from '../../log/capture-balances.ts';
import { runInSlices } from '../../log/steps.ts';
import { balanceView } from './views.ts';

const PIECE_LENGTH = 16_384;

/**
 * Returns all funded accounts and their balances after the last applied command, as JSON. The text can take tens of
 * megabytes, so it is produced in pieces, between which the order book keeps trading.
 */
export function streamAccounts(exchange: Exchange, clock: Clock): Readable {
  const head = `{"sequence":"${exchange.sequence}","timeline":"${exchange.lastRestore?.sequence ?? 0}","accounts":[`;
  const { balances, sortAccounts } = captureBalances(exchange);
  async function* pieces(): AsyncGenerator<string> {
    let text = head;
    let separator = '';
    for (const { name, rows } of await runInSlices(clock, sortAccounts())) {
      const owned = rows.filter(({ row }) => balances.total[row] !== 0n);
      const views = owned.map(({ row, asset }) => balanceView(balanceAt(balances, row, asset)));
      text += separator + JSON.stringify({ account: name, balances: views });
      separator = ',';
      if (text.length < PIECE_LENGTH) continue;
      yield text;
      text = '';
      await setImmediate();
    }
    yield `${text}]}`;
  }
  return Readable.from(pieces(), { objectMode: false });
}
