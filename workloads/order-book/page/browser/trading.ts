// The script of the trading page. It polls, because a browser cannot send a bearer token with a WebSocket upgrade.
import {
  clearAccount,
  ORDER_ROWS,
  showBalances,
  showOrderOutcome,
  showOrders,
  showOutcome,
  showSignIn,
  showUnconfirmed,
  showWaitingFor,
} from './account-view.ts';
import {
  accountOf,
  type Balance,
  type Depth,
  type Identity,
  type Order,
  type RequestError,
  request,
  type SymbolState,
  send,
  type Trade,
} from './api.ts';
import { byId, show, showNotice } from './elements.ts';
import { clearMarket, showDepth, showSymbols, showTrades } from './market-view.ts';
import { canonicalDecimal, confirmOrder, startAttempt, unconfirmedOrders } from './unconfirmed-orders.ts';

const REFRESH_MS = 1_000;
const DEPTH_LEVELS = 10;
const CHART_TRADES = 100;
const TOKEN_REQUIRED = 'This order book requires a token. Paste one to sign in.';

const field = (id: string): HTMLInputElement => byId<HTMLInputElement>(id);

let isSecured = false;
/** The token exists only in this variable, so it is gone when the page is closed or reloaded. */
let token: string | undefined;
/** Counts refreshes, so that a slow response cannot overwrite the result of a later one. */
let latestRefresh = 0;
/** The latest refresh that got the market data. */
let latestSuccess = 0;

function identity(): Identity | undefined {
  if (!isSecured) return { account: field('account').value.trim() };
  return token === undefined ? undefined : { token };
}

function askForToken(message: string): void {
  isSecured = true;
  token = undefined;
  showSignIn(undefined);
  clearAccount(message);
}

async function readMarket() {
  const viewer = token === undefined ? undefined : { token };
  const { symbols } = await request<{ symbols: SymbolState[] }>('GET', 'v1/symbols', viewer);
  const chosen = symbols.find(({ name }) => name === (field('symbol').value || sessionStorage.getItem('symbol')));
  const symbol = chosen ?? symbols.find(({ trading }) => trading) ?? symbols[0];
  if (symbol === undefined) throw new Error('The order book has no symbols yet.');
  const query = `symbol=${encodeURIComponent(symbol.name)}`;
  const [depth, { trades }] = await Promise.all([
    request<Depth>('GET', `v1/depth?${query}&limit=${DEPTH_LEVELS}`, viewer),
    request<{ trades: Trade[] }>('GET', `v1/trades?${query}&limit=${CHART_TRADES}`, viewer),
  ]);
  return { symbols, symbol, depth, trades };
}

async function readAccount(owner: Identity) {
  const path = `v1/orders?symbol=${encodeURIComponent(field('symbol').value)}&limit=${ORDER_ROWS + 1}`;
  const [{ orders }, ledger] = await Promise.all([
    request<{ orders: Order[] }>('GET', path, owner),
    request<{ balances: Balance[] }>('GET', 'v1/balances', owner).catch((error: RequestError) => {
      if (error.code !== 'SLUICE_BALANCES_DISABLED') throw error;
    }),
  ]);
  return { orders, balances: ledger?.balances };
}

async function refresh(): Promise<void> {
  const current = ++latestRefresh;
  const viewer = identity();
  showUnconfirmed(viewer === undefined ? [] : unconfirmedOrders(accountOf(viewer)));
  const market = await readMarket().catch((error: RequestError) => error);
  if (market instanceof Error) {
    // A later refresh may wait just as long for a book that hangs, so only its success hides a missing response.
    const isOutdated = market.status === 0 ? current < latestSuccess : current !== latestRefresh;
    if (isOutdated) return;
    if (market.status === 401) {
      reportUnauthenticated(market);
      clearMarket();
    }
    showNotice(
      'market-problem',
      market.status === 401 ? 'Sign in to see market data.' : `${market.message} This page is out of date.`,
    );
    return;
  }
  if (current !== latestRefresh) return;
  latestSuccess = current;
  showNotice('market-problem', undefined);
  showSymbols(market.symbols, market.symbol);
  showDepth(market.depth);
  showTrades(market.trades);

  const owner = identity();
  if (owner === undefined) return;
  const account = await readAccount(owner).catch((error: RequestError) => error);
  if (current !== latestRefresh) return;
  if (account instanceof Error) {
    if (account.status === 401) reportUnauthenticated(account);
    else clearAccount(account.message);
    return;
  }
  if (token !== undefined) showSignIn(token);
  showNotice('account-problem', undefined);
  showOrders(account.orders, cancelOrder);
  showBalances(account.balances);
}

function reportUnauthenticated({ message }: RequestError): void {
  if (token !== undefined) askForToken(`${message} Paste another token to sign in.`);
  else if (!isSecured) askForToken(TOKEN_REQUIRED);
}

async function placeOrder(owner: Identity): Promise<void> {
  const value = (id: string): string => field(id).value.trim();
  const order = {
    symbol: value('symbol'),
    side: value('side'),
    type: value('type'),
    quantity: canonicalDecimal(value('quantity')),
    ...(value('type') === 'limit' && { price: canonicalDecimal(value('price')) }),
  };
  const clientOrderId = startAttempt(accountOf(owner), order);
  try {
    const { status, content } = await send<Order>('POST', 'v1/orders', owner, { ...order, clientOrderId });
    confirmOrder(clientOrderId);
    showOrderOutcome(content, status === 200);
    // The field is required, so pressing Enter again places no second order.
    field('quantity').value = '';
  } catch (error) {
    const { status, message } = error as RequestError;
    const isUnknown = status < 400 || status === 408 || status >= 500;
    // A rejected order uses up its ID. After 401 or 429, an earlier attempt may still have been placed.
    if (!isUnknown && status !== 401 && status !== 429) confirmOrder(clientOrderId);
    showOutcome('bad', message);
  }
}

async function cancelOrder(id: string): Promise<void> {
  showOutcome('busy', `Canceling order ${id}…`);
  try {
    const order = await request<Order>('DELETE', `v1/orders/${encodeURIComponent(id)}`, identity());
    confirmOrder(order.clientOrderId);
    showOrderOutcome(order);
  } catch (error) {
    showOutcome('bad', (error as RequestError).message);
  }
  await refresh();
}

async function poll(): Promise<void> {
  try {
    if (!document.hidden && field('live').checked) await refresh();
  } finally {
    setTimeout(poll, REFRESH_MS);
  }
}

byId('order').onsubmit = async (event) => {
  event.preventDefault();
  const owner = identity();
  if (owner === undefined) return showOutcome('bad', TOKEN_REQUIRED);
  await showWaitingFor(placeOrder(owner));
  await refresh();
};
byId('place').onclick = (event) => {
  // The second click of a double click can arrive after the response to the first.
  if (event.detail > 1) event.preventDefault();
};
byId('identity').onsubmit = (event) => {
  event.preventDefault();
  const pasted = field('token')
    .value.trim()
    .replace(/^Bearer\s+/i, '');
  field('token').value = '';
  if (pasted !== '') token = pasted;
  showNotice('outcome', undefined);
  void refresh();
};
byId('type').onchange = () => {
  field('price').disabled = field('type').value === 'market';
};
byId('sign-out').onclick = () => {
  askForToken(TOKEN_REQUIRED);
  showNotice('outcome', undefined);
  void refresh();
};
byId('account').oninput = () => {
  sessionStorage.setItem('account', field('account').value);
  clearAccount();
  showNotice('outcome', undefined);
  void refresh();
};
byId('symbol').onchange = () => {
  sessionStorage.setItem('symbol', field('symbol').value);
  clearMarket();
  show('orders');
  for (const id of ['price', 'quantity']) field(id).value = '';
  showNotice('outcome', undefined);
  void refresh();
};
field('account').value = sessionStorage.getItem('account') ?? field('account').value;
void refresh().finally(() => setTimeout(poll, REFRESH_MS));
