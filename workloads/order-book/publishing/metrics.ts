import { defineMetrics } from '@sluice/runtime/telemetry';

/** Trade publishing metrics. An order book that does not publish its trades does not export these series. */
export const publisherMetrics = defineMetrics({
  up: {
    type: 'gauge',
    name: 'sluice_orderbook_publish_up',
    help: 'Whether the message broker is accepting trades and account events (1) or not (0).',
    labels: [],
  },
  lag: {
    type: 'gauge',
    name: 'sluice_orderbook_publish_lag_trades',
    help: 'Number of trades that the message broker has not yet acknowledged.',
    labels: [],
  },
  eventsLag: {
    type: 'gauge',
    name: 'sluice_orderbook_publish_events_lag_commands',
    help: 'Number of commands whose account events the message broker has not yet acknowledged, or 0 if none are published.',
    labels: [],
  },
  outboxBytes: {
    type: 'gauge',
    name: 'sluice_orderbook_outbox_bytes',
    help: 'Size in bytes of the on-disk outbox, including trades and account events that are retained after the broker acknowledged them.',
    labels: [],
  },
  failures: {
    type: 'counter',
    name: 'sluice_orderbook_publish_failures_total',
    help: 'Total number of message broker sessions that ended or could not be established, by error code.',
    labels: ['code'],
  },
  lostTrades: {
    type: 'counter',
    name: 'sluice_orderbook_publish_lost_trades_total',
    help: 'Total number of trades that were published again because the message broker lost them after acknowledging them.',
    labels: [],
  },
});
