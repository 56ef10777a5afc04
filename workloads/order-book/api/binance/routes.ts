import type { FastifyInstance } from 'fastify';
import { addBinanceAccount } from './account.ts';
import { addCancelReplace } from './cancel-replace.ts';
import { addBinanceHistory } from './history.ts';
import { addKeepPriority } from './keep-priority.ts';
import { addBinanceMarket } from './market.ts';
import { acceptMislabeledForms } from './mislabeled-forms.ts';
import { addOrderLists } from './order-lists.ts';
import { addBinanceOrders, type BinanceOrdersOptions } from './orders.ts';
import { checkRequests, refuseUnknownRoutes } from './unsupported.ts';

/** Adds the market data and history routes to a scope with the prefix `/api/v3`, and the checks for all its requests. */
export function addMarketRoutes(app: FastifyInstance, options: BinanceOrdersOptions): void {
  refuseUnknownRoutes(app);
  acceptMislabeledForms(app);
  checkRequests(app);
  addBinanceMarket(app, options);
  addBinanceHistory(app, options);
}

/** Adds the routes that read or change an account's state in the book. */
export function addAccountRoutes(app: FastifyInstance, options: BinanceOrdersOptions): void {
  addBinanceOrders(app, options);
  addBinanceAccount(app, options);
  addOrderLists(app, options);
  addCancelReplace(app, options);
  addKeepPriority(app, options);
}
