import { accountOf, type Balance, type Order } from './api.ts';
import { byId, element, note, row, show, showNotice, table } from './elements.ts';
import type { Terms } from './unconfirmed-orders.ts';

export const ORDER_ROWS = 100;
/** The characters of amounts that fit in one row of the narrowest card. */
const ROW_DIGITS = 26;

/** Shows the first `ORDER_ROWS` orders, each with a button that calls `cancel`. */
export function showOrders(orders: readonly Order[], cancel: (id: string) => void): void {
  const rows = orders.slice(0, ORDER_ROWS).map(({ id, side, price = 'Market', remaining }) => {
    const button = element('button', '', 'Cancel');
    // By the second click of a double click, the next order can have moved under the pointer.
    const onclick = ({ detail }: MouseEvent): void => (detail > 1 ? undefined : cancel(id));
    Object.assign(button, { id: `cancel-${id}`, ariaLabel: `Cancel order ${id}`, onclick });
    return row([side === 'buy' ? 'Buy' : 'Sell', price, remaining, button], side);
  });
  show(
    'orders',
    table(['Side', 'Price', 'Remaining', 'Action'], rows, 'This account has no open orders in this symbol.'),
    orders.length > ORDER_ROWS ? note(`Only the oldest ${ORDER_ROWS} orders are shown.`) : '',
  );
}

/** `balances` is undefined if the order book has no balances. */
export function showBalances(balances: readonly Balance[] | undefined): void {
  if (balances?.some(({ available, held }) => available.length + held.length > ROW_DIGITS)) {
    const amounts = balances.flatMap(({ asset, available, held }) => [
      row([asset, available]),
      row([`${asset} held`, held]),
    ]);
    show('balances', table(['Asset', 'Available or held'], amounts, ''));
    return;
  }
  const rows = (balances ?? []).map(({ asset, available, held }) => row([asset, available, held]));
  show('balances', table(['Asset', 'Available', 'Held'], rows, 'This order book does not track balances.'));
}

/** Removes the data of the previous account, and shows `problem` if that is why the account cannot be read. */
export function clearAccount(problem?: string): void {
  showNotice('account-problem', problem);
  show('orders');
  show('balances');
}

/** Shows the subject of a token that the order book has accepted, or else the field for a token. */
export function showSignIn(token: string | undefined): void {
  byId('account-field').hidden = true;
  byId<HTMLInputElement>('account').disabled = true;
  byId('token-field').hidden = token !== undefined;
  byId('sign-in').hidden = token !== undefined;
  byId('sign-out').hidden = token === undefined;
  showNotice('subject', token === undefined ? undefined : `Signed in as ${accountOf({ token })}`);
}

/** Disables the controls that describe an order until `placing` settles, so that its outcome belongs to what they show. */
export async function showWaitingFor(placing: Promise<void>): Promise<void> {
  const focused = document.activeElement as HTMLElement;
  const controls = document.querySelectorAll<HTMLFieldSetElement | HTMLSelectElement>('fieldset, #symbol');
  for (const control of controls) control.disabled = true;
  showOutcome('busy', 'Waiting for the order book…');
  try {
    await placing;
  } finally {
    for (const control of controls) control.disabled = false;
    // A control loses the focus when it is disabled.
    if (document.activeElement === document.body) focused.focus({ preventScroll: true });
  }
}

export function showOutcome(tone: 'good' | 'busy' | 'bad', message: string): void {
  byId('outcome').className = `notice ${tone}`;
  showNotice('outcome', message);
}

/** Lists the orders that may or may not have been placed. */
export function showUnconfirmed(orders: readonly Terms[]): void {
  const list = orders.map(
    ({ side, quantity, symbol, price = 'market' }) => `${side} ${quantity} ${symbol} at ${price}`,
  );
  const message = `Not confirmed: ${list.join('; ')}. Submit the same order again: it is placed only once.`;
  showNotice('unconfirmed', orders.length === 0 ? undefined : message);
}

export function showOrderOutcome({ id, status, reason, filled, quantity }: Order, wasPlacedBefore = false): void {
  const state = { open: 'is open', filled: 'is filled', cancelled: 'was canceled', rejected: 'was rejected' }[status];
  const words = reason?.replace(/(?<=[a-z])[A-Z]/g, ' $&').toLowerCase();
  const cause = words === undefined || reason === 'ByRequest' ? '' : ` (${words})`;
  const repetition = wasPlacedBefore ? 'An earlier attempt placed this order. ' : '';
  showOutcome(
    cause === '' ? 'good' : 'bad',
    `${repetition}Order ${id} ${state}${cause}. Traded ${filled} of ${quantity}.`,
  );
}
