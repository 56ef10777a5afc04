import { defineMetrics, type Metrics } from '@sluice/runtime/telemetry';

/** The number of price levels per side that the depth gauge covers, which bounds the cost of a scrape. */
export const DEPTH_LEVELS = 10;

/** Metrics of one book. Gauges are read when they are scraped. */
export const orderBookMetrics = defineMetrics({
  commands: {
    type: 'counter',
    name: 'sluice_orderbook_commands_total',
    help: 'Total number of commands acknowledged after being written durably, by kind (place, oco, cancel, replace) and result (accepted, repeated, rejected).',
    labels: ['kind', 'result'],
  },
  trades: {
    type: 'counter',
    name: 'sluice_orderbook_trades_total',
    help: 'Total number of trades executed since the process started, by symbol.',
    labels: ['symbol'],
  },
  openOrders: {
    type: 'gauge',
    name: 'sluice_orderbook_open_orders',
    help: 'Number of resting orders in the order book, by symbol.',
    labels: ['symbol'],
  },
  ledgerVersion: {
    type: 'gauge',
    name: 'sluice_orderbook_ledger_version',
    help: 'Version of the ledger: 0 without balances, and 1 until a leader has upgraded it to version 2.',
    labels: [],
  },
  transferIdsUsed: {
    type: 'gauge',
    name: 'sluice_orderbook_transfer_ids_used_ratio',
    help: 'Remembered transfer IDs, as a fraction of the capacity. From 1, the order book forgets the oldest ones.',
    labels: [],
  },
  undatedTransfers: {
    type: 'counter',
    name: 'sluice_orderbook_undated_transfers_total',
    help: 'Transfers that arrived without createdTime, which the order book needs after it has forgotten transfer IDs.',
    labels: [],
  },
  lastPrice: {
    type: 'gauge',
    name: 'sluice_orderbook_last_price',
    help: 'Price of the most recent trade, by symbol. Absent before the first trade.',
    labels: ['symbol'],
  },
  bestPrice: {
    type: 'gauge',
    name: 'sluice_orderbook_best_price',
    help: 'Highest bid and lowest ask, by symbol and side (bid, ask). Absent while that side is empty.',
    labels: ['symbol', 'side'],
  },
  depth: {
    type: 'gauge',
    name: 'sluice_orderbook_depth_quantity',
    help: `Visible quantity at the best ${DEPTH_LEVELS} price levels, by symbol and side (bid, ask).`,
    labels: ['symbol', 'side'],
  },
  sequence: {
    type: 'gauge',
    name: 'sluice_orderbook_sequence',
    help: 'Sequence number of the last command written durably to the journal.',
    labels: [],
  },
  epoch: {
    type: 'gauge',
    name: 'sluice_orderbook_epoch',
    help: 'Current epoch of the journal. It increases each time a new writer takes over, after a restart or a leader change.',
    labels: [],
  },
  leads: {
    type: 'gauge',
    name: 'sluice_orderbook_leads',
    help: 'Whether this member is the leader, which processes orders (1), or not (0).',
    labels: [],
  },
  replicationLag: {
    type: 'gauge',
    name: 'sluice_orderbook_replication_lag_entries',
    help: 'Number of committed log entries that a follower lacks, by its pod. An entry is a batch of commands. Only the leader reports it.',
    labels: ['follower'],
  },
  pending: {
    type: 'gauge',
    name: 'sluice_orderbook_pending_commands',
    help: 'Number of commands waiting to be written to the journal.',
    labels: [],
  },
  journalBytes: {
    type: 'counter',
    name: 'sluice_orderbook_journal_bytes_total',
    help: 'Total bytes of commands flushed to the journal since the process started.',
    labels: [],
  },
  commitCommands: {
    type: 'histogram',
    name: 'sluice_orderbook_commit_commands',
    help: 'Number of commands per group commit to the journal.',
    labels: [],
    buckets: [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_048, 4_096],
  },
  acknowledgeSeconds: {
    type: 'histogram',
    name: 'sluice_orderbook_acknowledge_duration_seconds',
    help: 'Latency in seconds from the arrival of a valid command to its acknowledgement, including the durable write.',
    labels: [],
    buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5],
  },
  rateLimited: {
    type: 'counter',
    name: 'sluice_orderbook_rate_limited_total',
    help: 'Total number of commands rejected because the account exceeded its rate limit.',
    labels: [],
  },
  journalUp: {
    type: 'gauge',
    name: 'sluice_orderbook_journal_up',
    help: 'Whether the journal accepts commands (1) or has stopped permanently after a failure (0).',
    labels: [],
  },
  volumeUsed: {
    type: 'gauge',
    name: 'sluice_orderbook_volume_used_ratio',
    help: 'Fraction of the data volume that is in use, from 0 to 1, as measured after the previous scrape.',
    labels: [],
  },
  binaryConnections: {
    type: 'gauge',
    name: 'sluice_orderbook_binary_connections',
    help: 'Number of open binary protocol connections.',
    labels: [],
  },
  binaryEnded: {
    type: 'counter',
    name: 'sluice_orderbook_binary_ended_total',
    help: 'Total number of closed binary protocol connections, by the error code sent to the client. The code is "none" if the client disconnected.',
    labels: ['code'],
  },
});

export type BookMetrics = Metrics<typeof orderBookMetrics>;
