import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import axe from 'axe-core';
import type { Browser, Locator, Page, Route } from 'playwright-core';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { launchChromium } from '../../../test-harness/servers/chromium.ts';
import { ADMIN_SCOPE } from '../api/rest/admin-routes.ts';
import { auth, bearer } from '../api/rest/testing/tokens.ts';
import { BookProcess } from '../testing/book-process.ts';

const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
const twoSymbols = [...symbols, { ...symbols[0], name: 'ETH-EUR' }];
const balances = {
  assets: [
    { name: 'BTC', decimals: 8 },
    { name: 'EUR', decimals: 6 },
  ],
};
const IN_AN_HOUR = Math.floor(Date.now() / 1_000) + 3_600;

let browser: Browser;
// The first run downloads the browser.
beforeAll(async () => {
  browser = await launchChromium();
  return () => browser.close();
}, 600_000);

async function openBook(settings: object = {}) {
  const book = new BookProcess({ symbols: JSON.stringify({ symbols, ...settings }) });
  onTestFinished(() => book.remove());
  await book.start();
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  page.setDefaultTimeout(60_000);
  const origins = new Set<string>();
  const faults: string[] = [];
  page.on('request', (request) => origins.add(new URL(request.url()).origin));
  page.on('pageerror', ({ message }) => faults.push(message));
  await page.goto(book.url);
  return { book, page, origins, faults };
}

const textOf = (page: Page, region: string) => async () =>
  (await page.getByRole('region', { name: region }).innerText()).replace(/\s+/g, ' ');

async function fillOrder(page: Page, side: string, price: string, quantity: string) {
  await page.getByText('Trading', { exact: true }).waitFor();
  await page.getByLabel('Side').selectOption(side);
  await page.getByLabel('Price', { exact: true }).fill(price);
  await page.getByLabel('Quantity').fill(quantity);
  return page.getByRole('button', { name: 'Place order' });
}

/** Resolves when the response is lost. The page already lists the order as unconfirmed while it waits for it. */
async function placeAndLoseResponse(page: Page, place: Locator): Promise<void> {
  await page.route('**/v1/orders', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await Promise.all([page.waitForEvent('requestfailed', (request) => request.method() === 'POST'), place.click()]);
}

async function signIn(page: Page, token = ''): Promise<void> {
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Sign in' }).click();
}

async function administer(book: BookProcess, line: string, body: object): Promise<void> {
  const [method = '', path] = line.split(' ');
  const headers = { ...bearer({ sub: 'admin', scope: ADMIN_SCOPE }), 'content-type': 'application/json' };
  expect((await fetch(`${book.url}${path}`, { method, headers, body: JSON.stringify(body) })).ok).toBe(true);
}

async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [
    ['light', 1280],
    ['dark', 360],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    const { violations, passes } = await page.evaluate<axe.AxeResults>('axe.run({ preload: false })');
    expect(violations).toEqual([]);
    expect(passes.map(({ id }) => id)).toContain('color-contrast');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  }
}

test('two orders on the page make a trade, and the page and its API reference pass axe', async () => {
  const { book, page, origins, faults } = await openBook();
  const account = textOf(page, 'Account');
  await page.getByLabel('Name').fill('seller');
  await (await fillOrder(page, 'Sell', '100.00', '0.5')).dblclick();
  await expect.poll(account).toContain('Sell 100.00 0.5000 Cancel');
  await page.getByLabel('Name').fill('buyer');
  await (await fillOrder(page, 'Buy', '101', '0.2')).click();
  await expect.poll(account).toMatch(/is filled\. Traded 0\.2000 of 0\.2000.*no open orders.*does not track balances/);
  await expect.poll(textOf(page, 'Trades')).toMatch(/last price 100\.00 One trade.* Buy 100\.00 0\.2000/);
  await expect.poll(textOf(page, 'Depth')).toContain('Ask 100.00 0.3000');
  await page.getByRole('img', { name: 'Price chart' }).waitFor();

  await page.getByLabel('Name').fill('seller');
  const cancel = page.getByRole('button', { name: /Cancel order/ });
  await cancel.waitFor();
  await expectAccessible(page);
  await cancel.click();
  await expect.poll(textOf(page, 'Depth')).toContain('no open orders');

  await page.getByRole('link', { name: 'API reference' }).click();
  await page.getByText('Place an order', { exact: true }).first().click();
  await page.getByRole('cell', { name: 'The symbol to trade, such as BTC-EUR.' }).first().waitFor();
  await expectAccessible(page);
  expect({ origins: [...origins], faults }).toEqual({ origins: [book.url], faults: [] });
});

test('with authentication, the page asks for a token, shows its balances, and keeps text as text', async () => {
  const { book, page, faults } = await openBook({ auth, balances });
  const account = textOf(page, 'Account');
  await administer(book, 'POST /v1/transfers', {
    id: 'one',
    type: 'deposit',
    account: 'alice',
    asset: 'EUR',
    amount: '1000',
  });
  await expect.poll(account).toContain('requires a token');
  await signIn(page, 'wröng ✓');
  await expect.poll(account).toContain('Paste another token');

  await signIn(page, bearer({ sub: 'alice', exp: IN_AN_HOUR }).authorization);
  await (await fillOrder(page, 'Buy', '100', '1')).click();
  await expect.poll(account).toContain('EUR 900.000000 100.000000');
  expect(await page.evaluate('[location.href, document.cookie, localStorage.length, sessionStorage.length]')).toEqual([
    `${book.url}/`,
    '',
    0,
    0,
  ]);

  const markup = '<b id="markup">bold</b>';
  await page.route('**/v1/orders', (route) => route.fulfill({ status: 400, json: { detail: markup } }));
  await (await fillOrder(page, 'Buy', markup, '1')).click();
  await expect.poll(account).toContain(markup);

  await page.getByText('Signed in as alice').waitFor();
  await page.getByRole('button', { name: 'Sign out' }).click();
  expect(await account()).not.toMatch(/EUR|markup/);
  await signIn(page, bearer({ sub: markup, exp: IN_AN_HOUR }).authorization);
  await expect.poll(account).toContain(`Signed in as ${markup}`);
  expect({ elements: await page.locator('#markup').count(), faults }).toEqual({ elements: 0, faults: [] });
});

test('an order whose response was lost is placed once, and the page recovers from a restart', async () => {
  const { book, page } = await openBook();
  const account = textOf(page, 'Account');
  const place = await fillOrder(page, 'Buy', '100', '1');
  await placeAndLoseResponse(page, place);
  await expect.poll(account).toContain('Submit the same order again');

  await book.end('SIGKILL');
  await page.getByText('This page is out of date').waitFor();
  await book.start();
  await page.getByRole('alert').waitFor({ state: 'hidden' });
  await place.click();
  await expect.poll(account).toContain('is open');
  expect((await book.get('/v1/orders'))?.orders).toHaveLength(1);
});

test('an order that was rejected during a halt is placed afterward, and only once', async () => {
  const { book, page } = await openBook({ auth, symbols: twoSymbols });
  const account = textOf(page, 'Account');
  const alice = bearer({ sub: 'alice', exp: IN_AN_HOUR });
  await signIn(page, alice.authorization);
  const place = await fillOrder(page, 'Buy', '100', '0,5');
  await place.click();
  await expect.poll(account).toContain('instead of a comma');
  await page.getByLabel('Quantity').fill('1');
  await administer(book, 'PUT /v1/symbols/BTC-EUR/phase', { phase: 'halted' });
  await place.click();
  await expect.poll(account).toContain('halted');
  await administer(book, 'PUT /v1/symbols/BTC-EUR/phase', { phase: 'continuous' });
  await page.getByLabel('Quantity').press('Enter');
  await expect.poll(account).toContain('Buy 100.00 1.0000 Cancel');

  await page.getByLabel('Quantity').press('Enter');
  expect(await page.getByLabel('Quantity').inputValue()).toBe('');
  await page.getByLabel('Quantity').fill('1');
  await page.getByLabel('Symbol').selectOption('ETH-EUR');
  await page.getByLabel('Quantity').press('Enter');
  expect(await page.getByLabel('Price', { exact: true }).inputValue()).toBe('');
  expect(await (await fetch(`${book.url}/v1/orders`, { headers: alice })).json()).toMatchObject({
    orders: { length: 1 },
  });
});

test('while an order waits for its response, the form says so and accepts no other order', async () => {
  const { book, page } = await openBook();
  const account = textOf(page, 'Account');
  const response = Promise.withResolvers<void>();
  await page.route('**/v1/orders', (route) => response.promise.then(() => route.continue()), { times: 1 });
  const place = await fillOrder(page, 'Buy', '100', '1');
  await page.getByLabel('Quantity').press('Enter');
  await expect.poll(account).toContain('Waiting for the order book');
  for (const control of [place, ...['Quantity', 'Name', 'Symbol'].map((label) => page.getByLabel(label))]) {
    expect(await control.isDisabled()).toBe(true);
  }

  response.resolve();
  await expect.poll(account).toContain('is open');
  expect(await page.locator(':focus').getAttribute('id')).toBe('quantity');
  await (await fillOrder(page, 'Buy', '99', '2')).click();
  await expect.poll(() => book.get('/v1/status')).toMatchObject({ openOrders: 2 });
});

test('an unconfirmed order is placed once in another spelling, after other orders and after a reload', async () => {
  const { book, page } = await openBook();
  const account = textOf(page, 'Account');
  const submit = async (price: string, quantity: string, outcome: string): Promise<void> => {
    await (await fillOrder(page, 'Buy', price, quantity)).click();
    await expect.poll(account).toContain(outcome);
  };
  await placeAndLoseResponse(page, await fillOrder(page, 'Buy', '22', '0.5'));
  await expect.poll(account).toContain('Submit the same order again');
  await submit('21', '1', 'Traded 0.0000 of 1.0000');
  await page.getByLabel('Name').fill('another');
  await submit('22', '0.5', 'Traded 0.0000 of 0.5000');
  await page.getByLabel('Name').fill('default');
  await page.reload();
  await submit('022.00', '.50', 'Traded 0.0000 of 0.5000');
  expect((await book.get('/v1/orders'))?.orders).toHaveLength(2);
  expect(await account()).toContain('An earlier attempt placed this order');

  await (await fillOrder(page, 'Buy', '22', '0.5')).click();
  await expect.poll(async () => (await book.get('/v1/orders'))?.orders).toHaveLength(3);
});

test('an unconfirmed order is listed after a reload, and its terms are a new order once it is canceled', async () => {
  const { book, page } = await openBook();
  const account = textOf(page, 'Account');
  await placeAndLoseResponse(page, await fillOrder(page, 'Buy', '50', '1'));
  await expect.poll(account).toContain('does not respond');
  await page.reload();
  await expect.poll(account).toContain('Not confirmed: buy 1 BTC-EUR at 50.');

  await page.getByRole('button', { name: 'Cancel order' }).click();
  await expect.poll(account).toContain('was canceled');
  await expect.poll(account).not.toContain('Not confirmed');
  await (await fillOrder(page, 'Buy', '50', '1')).click();
  await expect.poll(async () => (await book.get('/v1/orders'))?.orders).toHaveLength(1);
});

test('an outage is shown although a later request is still waiting', async () => {
  const { page } = await openBook();
  await page.getByText('Trading', { exact: true }).waitFor();
  const waiting: Route[] = [];
  await page.route('**/v1/symbols', (route) => void waiting.push(route));
  await expect.poll(() => waiting).toHaveLength(1);
  await page.getByLabel('Name').fill('another');
  await expect.poll(() => waiting).toHaveLength(2);
  await waiting[0]?.abort();
  await expect.poll(() => page.getByText('This page is out of date').isVisible(), { timeout: 10_000 }).toBe(true);
});

test('during an outage, another account or symbol has empty panels', async () => {
  const { book, page } = await openBook({ symbols: twoSymbols });
  const main = () => page.getByRole('main').innerText();
  await administer(book, 'POST /v1/orders', { symbol: 'BTC-EUR', side: 'sell', price: '123', quantity: '2' });
  await administer(book, 'POST /v1/orders', { symbol: 'BTC-EUR', side: 'buy', price: '123', quantity: '1' });
  await expect.poll(main).toMatch(/last price 123.*Cancel/s);
  await book.end('SIGKILL');
  await page.getByText('This page is out of date').waitFor();

  await page.getByLabel('Name').fill('another');
  expect(await textOf(page, 'Account')()).not.toMatch(/123|does not track balances/);
  await page.getByLabel('Symbol').selectOption('ETH-EUR');
  expect(await main()).not.toContain('123');
  expect(await page.getByText('Trading', { exact: true }).isVisible()).toBe(false);
});

test('the account and the symbol stay after a reload and after a visit to the API reference', async () => {
  const { page } = await openBook({ symbols: twoSymbols });
  const selection = () => Promise.all(['Name', 'Symbol'].map((label) => page.getByLabel(label).inputValue()));
  await page.getByLabel('Name').fill('alice');
  await page.getByLabel('Symbol').selectOption('ETH-EUR');
  await page.reload();
  await expect.poll(selection).toEqual(['alice', 'ETH-EUR']);
  await page.getByRole('link', { name: 'API reference' }).click();
  await page.getByRole('link', { name: 'Order book' }).click();
  await expect.poll(selection).toEqual(['alice', 'ETH-EUR']);
});

test('an amount may start or end with its decimal point', async () => {
  const { page } = await openBook();
  await (await fillOrder(page, 'Buy', '100.', '.5')).click();
  await expect.poll(textOf(page, 'Account')).toContain('Buy 100.00 0.5000 Cancel');
});

test('on a phone, an outage is visible at the bottom of the page', async () => {
  const { book, page } = await openBook();
  await page.setViewportSize({ width: 390, height: 400 });
  await page.getByText('There are no trades').waitFor();
  await book.end('SIGKILL');
  await page.getByRole('alert').waitFor();
  await page.getByText('There are no trades').scrollIntoViewIfNeeded();
  expect(await page.evaluate('scrollY')).toBeGreaterThan(200);
  expect((await page.getByRole('alert').boundingBox())?.y).toBe(0);
});

test('on a phone, the API reference breaks no field name, and its example order can be placed', async () => {
  const { book, page } = await openBook();
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByRole('link', { name: 'API reference' }).click();
  await page.getByText('Place an order', { exact: true }).first().click();
  const operation = page.locator('details[open]').first();
  await operation.getByText('201', { exact: true }).click();
  const names = await operation.locator('td code:visible').evaluateAll((all) => {
    return all.map((name) => ({ name: name.textContent, lines: name.getClientRects().length }));
  });
  expect(names).toContainEqual({ name: 'displayQuantity', lines: 1 });
  expect(names.filter(({ lines }) => lines > 1)).toEqual([]);

  await administer(book, 'POST /v1/orders', JSON.parse(await operation.locator('pre').innerText()));
  expect(await book.get('/v1/status')).toMatchObject({ openOrders: 1 });
});

test('at 390 px, the order form is on the first screen, and an amount with 18 decimals is on one line', async () => {
  const assets = [{ name: 'BTC', decimals: 18 }, balances.assets[1]];
  const { book, page } = await openBook({ auth, balances: { assets } });
  const amount = '1234567.123456789012345678';
  await administer(book, 'POST /v1/transfers', { id: 'one', type: 'deposit', account: 'alice', asset: 'BTC', amount });
  await page.setViewportSize({ width: 390, height: 664 });
  await signIn(page, bearer({ sub: 'alice', exp: IN_AN_HOUR }).authorization);
  const cell = await page.getByRole('cell', { name: amount }).boundingBox();
  const heading = await page.getByRole('columnheader', { name: 'Asset' }).boundingBox();
  const button = await page.getByRole('button', { name: 'Place order' }).boundingBox();
  expect(cell?.height).toBeLessThan(1.5 * (heading?.height ?? 0));
  expect((cell?.x ?? 390) + (cell?.width ?? 0)).toBeLessThan(390);
  expect(button?.y).toBeLessThan(600);
  await expectAccessible(page);
});

test('another site can neither frame the page nor place an order', async () => {
  const { book, page } = await openBook();
  const site = createServer((_request, response) =>
    response.setHeader('content-type', 'text/html').end(`<iframe src="${book.url}/"></iframe>`),
  );
  await once(site.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => site.close().closeAllConnections());
  await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
  expect(await page.frameLocator('iframe').locator('#order').count()).toBe(0);

  const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' });
  const attempts = [
    ['/v1/orders', { body, headers: { 'content-type': 'application/json' } }],
    ['/v1/orders', { body, mode: 'no-cors' }],
    ['/api/v3/order?symbol=BTCEUR&side=BUY&type=LIMIT&timeInForce=GTC&price=100&quantity=1', { mode: 'no-cors' }],
  ] as const;
  const outcomes = [];
  for (const [path, options] of attempts) {
    const send = `fetch('${book.url}${path}', ${JSON.stringify({ method: 'POST', ...options })})`;
    outcomes.push(await page.evaluate(`${send}.then(({ type }) => type, () => 'blocked')`));
  }
  expect(outcomes).toEqual(['blocked', 'opaque', 'opaque']);
  expect(await book.get('/v1/status')).toMatchObject({ openOrders: 0 });
});
