import { folders } from '../../../test-harness/imports/folders.ts';
import type { Generator } from './generator.ts';

const COLORS = {
  plain: { fill: '#fff', stroke: '#d0d7de' },
  pure: { fill: '#ddf4ff', stroke: '#54aeff' },
  schemas: { fill: '#dafbe1', stroke: '#4ac26b' },
} as const;

interface Card {
  readonly about: string;
  readonly color?: keyof typeof COLORS;
  /** Default: the path without the prefix of its column. */
  readonly title?: string;
}

interface Column {
  readonly title: string;
  readonly prefix: string;
  /** The keys are folders of the import rules, which determine the order. */
  readonly cards: Readonly<Record<string, Card>>;
}

const columns: readonly Column[] = [
  {
    title: 'cli and operator',
    prefix: 'operator/',
    cards: {
      cli: { about: 'kubectl plugin and deploy-apps' },
      operator: { title: 'main.ts', about: 'flags and composition' },
      'operator/controllers/order-book': {
        title: 'controllers/&lt;kind&gt;',
        about: 'observe, assess and plan for one kind',
        color: 'pure',
      },
      'operator/controllers/framework': { about: 'the shared reconcile loop' },
      'operator/controllers/children': { about: 'builders of common child objects' },
      'operator/drain': { about: 'adds the drain agent, reads its reports' },
      'operator/api': { about: 'schemas for types, CRDs and docs', color: 'schemas' },
      'operator/runtime': { about: 'API client, caches, queue, election' },
      'operator/contract': { about: 'names shared with the workloads', color: 'pure' },
    },
  },
  {
    title: 'workloads/order-book',
    prefix: 'workloads/order-book/',
    cards: {
      'workloads/order-book': { title: 'main.ts, service', about: 'flags and composition' },
      'workloads/order-book/history': { about: 'exports for the trade history' },
      'workloads/order-book/backup': { about: 'archives, recovery and standbys' },
      'workloads/order-book/page': { about: 'the web page' },
      'workloads/order-book/api': { about: 'client protocols, streams, API keys' },
      'workloads/order-book/publishing': { about: 'trades and account events' },
      'workloads/order-book/admission': { about: 'validation and rate limits' },
      'workloads/order-book/members': { about: 'membership and forwarding' },
      'workloads/order-book/log': { about: 'journal, replicated log, snapshots' },
      'workloads/order-book/exchange': { about: 'orders, balances, risk limits', color: 'pure' },
      'workloads/order-book/matching': { about: 'price-time-priority matching engine', color: 'pure' },
    },
  },
  {
    title: 'other workloads and libraries',
    prefix: 'workloads/',
    cards: {
      'libraries/sequence-counter-client': { about: 'client library' },
      'libraries/order-book-client': { about: 'client library' },
      'libraries/http-client': { about: 'code that the client libraries share' },
      'workloads/trade-history': { about: 'fills, statements and candles' },
      'workloads/sequence-counter': { title: 'sequence-counter/main.ts', about: 'flags and composition' },
      'workloads/sequence-counter/stream': { about: 'WebSocket and peer connections' },
      'workloads/sequence-counter/gateway': { about: 'HTTP API' },
      'workloads/sequence-counter/gapless': { about: 'recorded numbers and series' },
      'workloads/sequence-counter/ledger': { about: 'compare-and-swap in each store' },
      'workloads/sequence-counter/core': { about: 'blocks, epochs, high-water marks', color: 'pure' },
      'libraries/kit': { about: 'HTTP server, auth, metrics, shutdown' },
    },
  },
];

/** Single files, parts of a card, samples and tools. Every other folder of the import rules needs a card. */
const OMITTED = [
  /\.ts$/,
  /^(?:cli|operator\/runtime|operator\/controllers|libraries\/kit|workloads\/order-book\/page)\//,
  /^workloads\/(?:issuer|node-app)$/,
  /^(?:config|hack|test-harness|test-e2e|bench)\b/,
];

const MARGIN = 24;
const TOP = 60;
const CARD = { width: 286, height: 50 };
const STEP = { x: CARD.width + MARGIN, y: CARD.height + 10 };

function drawColumn({ title, prefix, cards }: Column, x: number, highestFirst: readonly string[]): string[] {
  const ordered = Object.entries(cards).sort(([a], [b]) => highestFirst.indexOf(a) - highestFirst.indexOf(b));
  const drawn = ordered.flatMap(([path, card], row) => {
    const y = TOP + row * STEP.y;
    const { fill, stroke } = COLORS[card.color ?? 'plain'];
    return [
      `<rect x="${x}" y="${y}" width="${CARD.width}" height="${CARD.height}" rx="8" fill="${fill}" stroke="${stroke}"/>`,
      `<text x="${x + 14}" y="${y + 21}" font-weight="600">${card.title ?? path.replace(prefix, '')}</text>`,
      `<text x="${x + 14}" y="${y + 39}" font-size="12.5" fill="#57606a">${card.about}</text>`,
    ];
  });
  return [`<text x="${x}" y="${TOP - 16}" font-size="15" font-weight="600">${title}</text>`, ...drawn];
}

/** Draws the folders, given with the lowest layer first. Throws unless they match the cards. */
export function drawFolders(paths: readonly string[]): string {
  const described = columns.flatMap(({ cards }) => Object.keys(cards));
  const missing = paths.filter((path) => !described.includes(path) && !OMITTED.some((pattern) => pattern.test(path)));
  if (missing.length > 0) throw new Error(`Add a card for ${missing.join(', ')} to folder-diagram.ts.`);
  const obsolete = described.filter((path) => !paths.includes(path));
  if (obsolete.length > 0) throw new Error(`Remove the card for ${obsolete.join(', ')} from folder-diagram.ts.`);

  const rows = Math.max(...columns.map(({ cards }) => Object.keys(cards).length));
  const width = MARGIN + columns.length * STEP.x;
  const height = TOP + rows * STEP.y + 14;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="system-ui, 'DejaVu Sans', sans-serif" font-size="14" fill="#1f2328" stroke-width="1.5">`,
    '<title>The folders of Sluice, each above the folders that it imports</title>',
    `<rect width="${width}" height="${height}" fill="#f6f8fa" rx="10"/>`,
    ...columns.flatMap((column, index) => drawColumn(column, MARGIN + index * STEP.x, paths.toReversed())),
    '</svg>\n',
  ].join('\n');
}

export const folderDiagramGenerator: Generator = {
  name: 'folder diagram',
  directories: [],
  files: () => [{ path: 'docs/images/folders.svg', content: drawFolders(Object.keys(folders)) }],
};
