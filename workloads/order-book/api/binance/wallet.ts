import type { FastifyInstance } from 'fastify';
import { accountOf, optionalAccountOf } from '../streams/account.ts';
import { padAmount } from './amount.ts';
import { NO_FEES, rateText } from './commissions.ts';
import type { BinanceOrdersOptions } from './orders.ts';
import { about, parametersOf, symbolOf } from './parameters.ts';
import { binanceName } from './symbols.ts';

/** Only an administrator moves funds, and only orders hold them. */
const WITHOUT_NETWORKS = {
  depositAllEnable: false,
  withdrawAllEnable: false,
  networkList: [],
  isLegalMoney: false,
  trading: true,
  freeze: '0',
  withdrawing: '0',
  ipoing: '0',
  ipoable: '0',
  storage: '0',
};

/** Adds the routes of Binance's wallet API from which spot clients read fee rates and balances. */
export function addBinanceWallet(app: FastifyInstance, { exchange, symbols, secured }: BinanceOrdersOptions): void {
  app.get('/asset/tradeFee', about("list the account's fee rates by symbol", [], ['symbol']), async (request) => {
    const account = accountOf(request, secured, 'x-mbx-apikey');
    const { symbol } = parametersOf(request);
    const { ledger } = exchange;
    const markets = symbol ? [symbolOf(symbols, symbol)] : symbols.all();
    return markets.map(({ config, number }) => {
      const { maker, taker } = ledger.isOn ? ledger.fees.of(account, number) : NO_FEES;
      return { symbol: binanceName(config.name), makerCommission: rateText(maker), takerCommission: rateText(taker) };
    });
  });

  const { schema, config } = about("list the assets with the account's balances");
  app.get('/capital/config/getall', { schema, config: { ...config, ignoresAccount: true } }, async (request) => {
    const account = optionalAccountOf(request, secured, 'x-mbx-apikey');
    if (account === undefined) return [];
    return exchange.ledger.balancesOf(account).map(({ asset, available, held }) => ({
      coin: asset.name,
      name: asset.name,
      free: padAmount(asset.format(available)),
      locked: padAmount(asset.format(held)),
      ...WITHOUT_NETWORKS,
    }));
  });
}
