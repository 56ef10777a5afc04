import type { Depth, Level, Side, SymbolState, Trade } from './api.ts';
import { byId, element, row, show, table } from './elements.ts';

const TRADE_ROWS = 12;
const SVG = 'http://www.w3.org/2000/svg';
const PHASES = {
  continuous: { label: 'Trading', tone: 'good' },
  call: { label: 'Auction', tone: 'busy' },
  halted: { label: 'Halted', tone: 'bad' },
  closed: { label: 'Not listed', tone: 'bad' },
} as const;

export function showSymbols(symbols: readonly SymbolState[], selected: SymbolState): void {
  show('symbol', ...symbols.map(({ name }) => new Option(name, name)));
  const select = byId<HTMLSelectElement>('symbol');
  if (select.value !== selected.name) select.value = selected.name;
  const { label, tone } = PHASES[selected.trading ? selected.phase : 'closed'];
  Object.assign(byId('phase'), { hidden: false, className: `badge ${tone}`, textContent: label });
  byId<HTMLInputElement>('price').placeholder = `multiple of ${selected.tickSize}`;
  byId<HTMLInputElement>('quantity').placeholder = `multiple of ${selected.lotSize}`;
}

/** Removes everything that describes the previous symbol. */
export function clearMarket(): void {
  for (const id of ['depth', 'trades', 'last-price', 'chart']) show(id);
  for (const id of ['price', 'quantity']) byId<HTMLInputElement>(id).placeholder = '';
  byId('phase').hidden = true;
}

/** Shows the asks above the bids, so that the best prices meet in the middle. */
export function showDepth({ bids, asks }: Depth): void {
  const largest = Math.max(...[...bids, ...asks].map(([, quantity]) => Number(quantity)));
  const levelRow = (side: Side, [price, quantity]: Level): HTMLElement => {
    const level = row([side === 'buy' ? 'Bid' : 'Ask', price, quantity], `level ${side}`);
    level.style.setProperty('--share', `${Math.round((100 * Number(quantity)) / largest)}%`);
    return level;
  };
  const rows = [...asks.toReversed().map((ask) => levelRow('sell', ask)), ...bids.map((bid) => levelRow('buy', bid))];
  show('depth', table(['Side', 'Price', 'Quantity'], rows, 'There are no open orders in this symbol.'));
}

/** `trades` has the newest trade first. */
export function showTrades(trades: readonly Trade[]): void {
  const takers = { buy: 'Buy', sell: 'Sell', none: 'Auction' };
  const rows = trades
    .slice(0, TRADE_ROWS)
    .map(({ takerSide, price, quantity, time }) => row([takers[takerSide], price, quantity, timeOf(time)], takerSide));
  show('trades', table(['Taker', 'Price', 'Quantity', 'Time'], rows, 'There are no trades in this symbol yet.'));
  show('last-price', trades[0] === undefined ? '' : `last price ${trades[0].price}`);
  show('chart', trades.length === 0 ? '' : priceChart(trades.toReversed()));
}

function timeOf(time: string): string {
  return new Date(time).toLocaleTimeString(undefined, { hour12: false });
}

/** Draws the prices of `trades`, oldest first and evenly spaced. */
function priceChart(trades: readonly Trade[]): HTMLElement {
  const byPrice = trades.map(({ price }) => price).sort((a, b) => Number(a) - Number(b));
  const lowest = Number(byPrice[0]);
  const range = Number(byPrice.at(-1)) - lowest;
  const heights = trades.map(({ price }) => (range === 0 ? 0.5 : 1 - (Number(price) - lowest) / range));
  // A line needs two points.
  if (heights.length === 1) heights.push(0.5);
  const line = document.createElementNS(SVG, 'polyline');
  line.setAttribute('points', heights.map((y, index) => `${index / (heights.length - 1)},${y}`).join(' '));
  const chart = document.createElementNS(SVG, 'svg');
  const attributes = { viewBox: '0 0 1 1', preserveAspectRatio: 'none', role: 'img', 'aria-label': 'Price chart' };
  for (const [name, value] of Object.entries(attributes)) chart.setAttribute(name, value);
  chart.append(line);
  const subject = trades.length === 1 ? 'One trade' : `Last ${trades.length} trades`;
  return element(
    'figure',
    '',
    chart,
    element('figcaption', '', `${subject}: low ${byPrice[0]}, high ${byPrice.at(-1)}`),
  );
}
