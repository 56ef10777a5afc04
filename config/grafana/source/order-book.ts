import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { backupMetrics } from '../../../workloads/order-book/backup/metrics.ts';
import { DEPTH_LEVELS, orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { publisherMetrics } from '../../../workloads/order-book/publishing/metrics.ts';
import { bookFailovers } from './annotations.ts';
import { type DashboardDefinition, labeled, lines, needing, number, stacked } from './dashboard.ts';
import { healthPanels, processRow, resourceVariables, serviceRow } from './parts.ts';
import { orZero, promql, type Query, queriesOf, state } from './promql.ts';
import { backupPods, bookPods, leadersOf } from './sources.ts';

const book = orderBookMetrics;
const backup = backupMetrics;
const publisher = publisherMetrics;
const { quantile, rate, value } = queriesOf(bookPods);
const leads = value(book.leads, 'max', { by: ['namespace', 'pod'] });
const followerLag = value(book.replicationLag, 'max', { by: ['namespace', 'follower'] });
const ofLeader = queriesOf(leadersOf(bookPods, book.leads));
const ofBackup = queriesOf(backupPods);
const perBook = { by: ['namespace', 'name'] } as const;

const perSymbol = ['cluster', 'namespace', 'name', 'symbol'] as const;
const best = (side: 'bid' | 'ask'): Query =>
  ofLeader.value(book.bestPrice, 'max', { by: perSymbol, where: { side: `="${side}"` } });

export const orderBookDashboard: DashboardDefinition = {
  uid: 'sluice-order-book',
  title: 'Sluice / OrderBook',
  description: 'Prices, trading activity, journal, replication, publishing and backups of OrderBooks.',
  ...resourceVariables('OrderBook'),
  annotations: [bookFailovers],
  rows: [
    {
      title: 'Overview',
      panels: [
        ...healthPanels('OrderBook'),
        number(
          'Journals up',
          'Whether every journal accepts commands. A journal stops after a write failure.',
          'flag',
          value(book.journalUp, 'min'),
        ),
        number(
          'Open orders',
          'Total number of resting orders in the selected order books.',
          'count',
          ofLeader.value(book.openOrders, 'sum'),
        ),
      ],
    },
    {
      title: 'Market',
      panels: needing(
        'trading',
        lines('Last price', 'Price of the most recent trade at each scrape, by symbol.', 'price', [
          ofLeader.value(book.lastPrice, 'max', { by: perSymbol }),
        ]),
        lines('Spread', 'Lowest ask minus highest bid, by symbol. It is absent while a side is empty.', 'short', [
          promql`${best('ask')} - ${best('bid')}`,
        ]),
        lines(
          'Depth',
          `Visible quantity at the best ${DEPTH_LEVELS} price levels of each side that has orders.`,
          'short',
          [promql`${ofLeader.value(book.depth, 'max', { by: [...perSymbol, 'side'] })} > 0`],
        ),
      ),
    },
    {
      title: 'Trading',
      panels: [
        lines('Commands', 'Commands (such as orders or cancellations) acknowledged per second, by kind.', 'ops', [
          rate(book.commands, { by: ['kind'] }),
        ]),
        lines('Command results', 'Commands acknowledged per second, by result.', 'ops', [
          rate(book.commands, { by: ['result'] }),
        ]),
        lines('Trades', 'Trades per second, by symbol.', 'ops', [
          ofLeader.rate(book.trades, { by: ['namespace', 'name', 'symbol'] }),
        ]),
        lines('Open orders', 'Number of resting orders, by symbol.', 'count', [
          ofLeader.value(book.openOrders, 'max', { by: ['namespace', 'name', 'symbol'] }),
        ]),
        lines(
          'Acknowledgement latency',
          'Median and 99th percentile of the time from the arrival of a valid command to its acknowledgement, including the durable write.',
          's',
          [
            labeled(quantile(0.5, book.acknowledgeSeconds, perBook), 'p50'),
            labeled(quantile(0.99, book.acknowledgeSeconds, perBook), 'p99'),
          ],
        ),
        lines(
          'Rate-limited requests',
          'Requests per second that were rejected because the account exceeded its rate limit.',
          'ops',
          [rate(book.rateLimited, perBook)],
        ),
      ],
    },
    {
      title: 'Replication',
      panels: [
        stacked(
          'Leader',
          'One band per order book, in the color of the member that leads it. After a leader change, two bands can overlap until the next scrape.',
          [leads],
        ),
        lines(
          'Replication lag',
          'Number of committed log entries that each member lacks, according to the leader. An entry is a batch of commands.',
          'count',
          [
            {
              query: orZero(
                promql`max by (namespace, pod) (label_replace(${followerLag}, "pod", "$1", "follower", "(.+)"))`,
                promql`(${leads} == 1)`,
              ),
              legend: '{{namespace}}/{{pod}}',
            },
          ],
        ),
        lines('Failure tolerance', 'Number of voting members that can fail before the quorum is lost.', 'count', [
          state(resourceMetrics.failureTolerance, 'min', perBook),
        ]),
        lines('Volume used', 'Share of the volume of each member that is in use.', 'percentunit', [
          value(book.volumeUsed, 'max', { by: ['namespace', 'pod'] }),
        ]),
      ],
    },
    {
      title: 'Journal',
      isCollapsed: true,
      panels: [
        lines(
          'Commands per commit',
          'Median and 99th percentile of the number of commands in one group commit to the journal.',
          'short',
          [
            labeled(promql`ceil(${quantile(0.5, book.commitCommands, perBook)})`, 'p50'),
            labeled(promql`ceil(${quantile(0.99, book.commitCommands, perBook)})`, 'p99'),
          ],
        ),
        lines('Pending commands', 'Number of commands waiting to be written to the journal.', 'count', [
          value(book.pending, 'sum', perBook),
        ]),
        lines('Write throughput', 'Bytes of commands flushed to the journal per second.', 'Bps', [
          rate(book.journalBytes, perBook),
        ]),
        lines('Sequence number', 'Sequence number of the last durable command. It never decreases.', 'count', [
          value(book.sequence, 'max', perBook),
        ]),
        lines('Epoch', 'Epoch of the journal. It increases after each restart or leader change.', 'count', [
          value(book.epoch, 'max', perBook),
        ]),
      ],
    },
    {
      title: 'Publishing',
      isCollapsed: true,
      panels: needing(
        'publishing',
        lines('Broker accepts trades', 'Whether the message broker accepts the trades of the leader.', 'flag', [
          ofLeader.value(publisher.up, 'min', perBook),
        ]),
        lines('Unpublished trades', 'Number of trades that the broker has not acknowledged.', 'count', [
          ofLeader.value(publisher.lag, 'max', perBook),
        ]),
        lines(
          'Outbox size',
          'Size of the largest outbox. It grows on the volume while the broker is unavailable.',
          'bytes',
          [value(publisher.outboxBytes, 'max', perBook)],
        ),
        lines(
          'Publishing failures',
          'Broker sessions per second that failed. The Published condition gives the cause.',
          'ops',
          [orZero(rate(publisher.failures, perBook), value(publisher.up, 'max', perBook))],
        ),
        lines('Republished trades', 'Trades per second that were sent again because the broker lost them.', 'ops', [
          rate(publisher.lostTrades, perBook),
        ]),
      ),
    },
    {
      title: 'Backups',
      isCollapsed: true,
      panels: [
        lines(
          'Backup lag',
          'Number of commands that are not backed up yet and would be lost if all members lost their volumes.',
          'count',
          [ofBackup.value(backup.lag, 'max', perBook)],
        ),
        lines('Backup delay', 'Time for which the oldest command that is not backed up has been waiting.', 's', [
          ofBackup.value(backup.lagSeconds, 'max', perBook),
        ]),
        lines('Backup gaps', 'Number of intervals in the recovery window that cannot be restored.', 'count', [
          ofBackup.value(backup.gaps, 'max', perBook),
        ]),
        lines('Backup objects', 'Number of objects in the current backup history.', 'count', [
          ofBackup.value(backup.objects, 'max', perBook),
        ]),
        lines('Restore duration', 'Duration of the most recent restore that verified a backup.', 's', [
          ofBackup.value(backup.restoreSeconds, 'max', perBook),
        ]),
        lines(
          'Backup failures',
          'Backup failures per second, by error code. Examples are an unavailable backup target or a restore that does not match the order book.',
          'ops',
          [
            orZero(
              promql`${ofBackup.rate(backup.failures, { by: ['namespace', 'name', 'code'] })} > 0`,
              ofBackup.rate(backup.failures, perBook),
            ),
          ],
        ),
      ],
    },
    serviceRow(bookPods),
    processRow(bookPods),
  ],
};
