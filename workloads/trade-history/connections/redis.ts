import { createClient } from '@redis/client';
import { BROKER_TIMEOUT_MS, redisOptions } from '@sluice/order-book/streams';
import type { Clock } from '@sluice/runtime/clock';
import { type Endpoint, firstUrlOf, readAccess } from './endpoint.ts';

interface Session {
  send(words: readonly string[]): Promise<unknown>;
  close(): void;
}

/** A connection that is opened on demand, and replaced after any failure. */
export class Redis {
  private readonly endpoint: Endpoint;
  private readonly clock: Clock;
  private session: Promise<Session> | undefined;

  constructor(endpoint: Endpoint, clock: Clock) {
    this.endpoint = endpoint;
    this.clock = clock;
  }

  async send<Reply>(words: readonly string[]): Promise<Reply> {
    this.session ??= this.open();
    const { session } = this;
    const timeout = Promise.withResolvers<never>();
    const cancel = this.clock.setTimer(BROKER_TIMEOUT_MS, () => timeout.reject(new Error('the request timed out')));
    try {
      return (await Promise.race([session.then(({ send }) => send(words)), timeout.promise])) as Reply;
    } catch (cause) {
      if (this.session === session) this.close();
      throw new Error(`A request to Redis at ${firstUrlOf(this.endpoint).host} failed`, { cause });
    } finally {
      cancel();
    }
  }

  close(): void {
    this.session?.then(({ close }) => close()).catch(() => undefined);
    this.session = undefined;
  }

  private async open(): Promise<Session> {
    const client = createClient(redisOptions(await readAccess(this.endpoint)));
    // The failing command reports the same error.
    client.on('error', () => undefined);
    let connected: Promise<unknown> | undefined;
    return {
      send: async (words) => {
        connected ??= client.connect();
        await connected;
        return client.sendCommand(words);
      },
      close: () => client.destroy(),
    };
  }
}
