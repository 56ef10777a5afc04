import { every } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import type { LeaderRoute } from '../../members/forwarding/leader-route.ts';
import type { Position } from '../../publishing/events/account-event.ts';
import { AccountFeed } from './account-feed.ts';
import { Canceler, type CancelerOptions } from './canceler.ts';
import { openPeerChannel } from './peers.ts';
import { type Announcement, Presence } from './presence.ts';
import { type Subscriber, Subscription } from './subscription.ts';

const TICK_MS = 1_000;
/** A member that has known no leader for more ticks than this may be cut off from a book that still trades. */
const LEADERLESS_TICKS = 10;

export interface PrivateStreamsOptions extends Omit<CancelerOptions, 'member'> {
  readonly peers?: LeaderRoute | undefined;
}

/** The part of the private streams that does not depend on the client's protocol. */
export class PrivateStreams {
  readonly feed: AccountFeed;
  readonly presence: Presence;
  private readonly options: PrivateStreamsOptions;
  private readonly canceler: Canceler;
  private readonly subscriptions = new Set<Subscription>();
  private leaderlessTicks = 0;

  constructor(app: FastifyInstance, options: PrivateStreamsOptions) {
    const { clock, exchange, sequencer, peers } = options;
    this.options = options;
    const feed = new AccountFeed(clock, exchange);
    const canceler = new Canceler({ ...options, member: peers?.member });
    const send = openPeerChannel<Announcement>(app, options, '/peers/streams', (news) => this.presence.receive(news));
    const sender = `${peers?.member().id}/${clock.now()}`;
    this.presence = new Presence({ clock, sender, feed, canceler, broadcast: peers && send });
    this.feed = feed;
    this.canceler = canceler;
    sequencer.onApplied.add(feed.applied);
    let stopTicks: (() => void) | undefined;
    app.addHook('onReady', async () => {
      await canceler.recover();
      stopTicks = every(clock, TICK_MS, () => this.tick());
    });
    // This runs after the connections have been closed, and before the peer channel is.
    app.addHook('onClose', async () => {
      stopTicks?.();
      await this.presence.announced;
      await canceler.close();
    });
  }

  /** Subscribes to the events after `from`, by default to future ones. Throws SLUICE_TOO_MANY_CONNECTIONS. */
  subscribe(subscriber: Subscriber, from?: Position): Subscription {
    const { clock, log, exchange } = this.options;
    const onEnd = (): void => void this.subscriptions.delete(subscription);
    const options = { clock, log, feed: this.feed, onEnd };
    const subscription = new Subscription(options, subscriber, from ?? { sequence: exchange.sequence, index: 0 });
    this.subscriptions.add(subscription);
    return subscription;
  }

  private tick(): void {
    this.leaderlessTicks = this.options.peers?.member().leader === '' ? this.leaderlessTicks + 1 : 0;
    for (const subscription of this.subscriptions) {
      if (this.leaderlessTicks > LEADERLESS_TICKS) subscription.subscriber.connection.end('leaderless');
      else subscription.tick();
    }
    this.presence.tick();
    this.canceler.tick();
    this.feed.sweep();
  }
}
