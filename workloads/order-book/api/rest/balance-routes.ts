import { CodedError } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { ledgerOf } from '../../admission/rejections.ts';
import { errors } from '../../errors.ts';
import type { Asset } from '../../exchange/ledger/asset.ts';
import type { BalanceLedger } from '../../exchange/ledger/ledger.ts';
import { streamAccounts } from './account-list.ts';
import { ADMIN_SCOPE, type AdminRoutesOptions } from './admin-routes.ts';
import { accountHeader, accountOf, accountParameter, namedAccount } from './request.ts';
import { accountsResponse, assetsResponse, balancesResponse } from './responses.ts';
import { accountErrors } from './route-errors.ts';
import { addTransferRoutes } from './transfer-routes.ts';
import { balanceView } from './views.ts';

const readErrors = [...accountErrors, errors.balancesDisabled];

/** Adds the routes with which accounts read their balances, and administrators read and change all of them. */
export function addBalanceRoutes(app: FastifyInstance, options: AdminRoutesOptions): void {
  const { clock, exchange, secured } = options;
  const balancesOf = (name: string): object => ({
    account: name,
    balances: ledgerOf(exchange).balancesOf(name).map(balanceView),
  });
  app.get(
    '/v1/balances',
    {
      schema: { summary: "Get the account's balance in every asset", response: { 200: balancesResponse } },
      config: { headers: secured ? {} : accountHeader, errors: readErrors, readsOrders: true },
    },
    async (request) => balancesOf(accountOf(request, secured)),
  );
  app.get<{ Params: { account: string } }>(
    '/v1/accounts/:account/balances',
    {
      schema: {
        summary: 'Get the balances of any account',
        params: Type.Object({ account: accountParameter }),
        response: { 200: balancesResponse },
      },
      config: { scope: ADMIN_SCOPE, errors: readErrors, readsOrders: true },
    },
    async ({ params }) => balancesOf(namedAccount(params.account, secured)),
  );
  app.get(
    '/v1/assets',
    {
      schema: { summary: 'List the assets and their totals', response: { 200: assetsResponse } },
      config: { scope: ADMIN_SCOPE, errors: [errors.balancesDisabled], readsOrders: true },
    },
    async () => {
      const ledger = ledgerOf(exchange);
      return { assets: Array.from(ledger.assets.values(), assetView), transferIds: transferIdsView(ledger) };
    },
  );
  app.get(
    '/v1/accounts',
    {
      schema: { summary: 'List the funded accounts and their balances', response: { 200: accountsResponse } },
      config: { scope: ADMIN_SCOPE, errors: [errors.balancesDisabled], readsOrders: true },
    },
    async (_request, reply) => {
      if (!exchange.ledger.isOn) throw new CodedError(errors.balancesDisabled);
      return reply.type('application/json; charset=utf-8').send(streamAccounts(exchange, clock));
    },
  );
  addTransferRoutes(app, options);
}

function transferIdsView({ transfers: { remembered, capacity, forgottenThroughMs } }: BalanceLedger): object {
  const forgottenThrough = forgottenThroughMs === 0 ? undefined : new Date(forgottenThroughMs).toISOString();
  return { remembered, capacity, forgottenThrough };
}

function assetView(asset: Asset): object {
  return { name: asset.name, decimals: asset.decimals, total: asset.format(asset.total) };
}
