import { createHash } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { errors } from '../../errors.ts';
import { accountOf, optionalAccountOf } from '../streams/account.ts';
import { padAmount } from './amount.ts';
import { commissionView, ratesView } from './commissions.ts';
import type { BinanceOrdersOptions } from './orders.ts';
import { about, flagOf, parametersOf, required, symbolOf } from './parameters.ts';
import { binanceName } from './symbols.ts';

const SPOT_ACCOUNT = {
  buyerCommission: 0,
  sellerCommission: 0,
  canWithdraw: false,
  canDeposit: false,
  brokered: false,
  requireSelfTradePrevention: false,
  preventSor: false,
  accountType: 'SPOT',
  permissions: ['SPOT'],
};

/** Adds the Binance-compatible routes for the balances and fee rates of an account. */
export function addBinanceAccount(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { clock, exchange, symbols, secured } = options;
  const accountOfRequest = (request: FastifyRequest): string => accountOf(request, secured, 'x-mbx-apikey');

  const { schema, config } = about("get the account's balances and fee rates", [], ['omitZeroBalances']);
  app.get('/account', { schema, config: { ...config, ignoresAccount: true } }, async (request) => {
    const { ledger } = exchange;
    // Without balances the list is empty. A bot with a signed API key would take that for an account without funds.
    if (!ledger.isOn && request.apiKey !== undefined) throw new CodedError(errors.balancesDisabled);
    const account = ledger.isOn
      ? accountOfRequest(request)
      : (optionalAccountOf(request, secured, 'x-mbx-apikey') ?? '');
    const omitsZero = flagOf(parametersOf(request), 'omitZeroBalances') === true;
    const balances = ledger.balancesOf(account).filter(({ available, held }) => !omitsZero || available + held > 0);
    // Rates differ by symbol. A client that reserves the highest ones never underestimates a fee.
    const rates = symbols.all().map(({ number }) => ledger.fees.of(account, number));
    const maker = Math.max(0, ...rates.map((rate) => rate.maker));
    const taker = Math.max(0, ...rates.map((rate) => rate.taker));
    return {
      ...SPOT_ACCOUNT,
      uid: createHash('sha256').update(account).digest().readUIntBE(0, 6),
      // The book does not record when an account last changed.
      updateTime: clock.now(),
      makerCommission: Math.ceil(maker / 100),
      takerCommission: Math.ceil(taker / 100),
      commissionRates: ratesView({ maker, taker }),
      canTrade: request.apiKey?.readOnly !== true && !exchange.blocked.has(account),
      balances: balances.map(({ asset, available, held }) => ({
        asset: asset.name,
        free: padAmount(asset.format(available)),
        locked: padAmount(asset.format(held)),
      })),
    };
  });

  app.get('/account/commission', about("get the account's fee rates in a symbol", ['symbol']), async (request) => {
    const { config, number } = symbolOf(symbols, required(parametersOf(request), 'symbol'));
    const { ledger } = exchange;
    if (!ledger.isOn) throw new CodedError(errors.balancesDisabled);
    return { symbol: binanceName(config.name), ...commissionView(ledger.fees.of(accountOfRequest(request), number)) };
  });
}
