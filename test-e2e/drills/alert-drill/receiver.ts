import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { Clock } from '@sluice/runtime';
import { parse, stringify } from 'yaml';
import type { Labels } from '../../../hack/local/deploy/prometheus-api.ts';

/** A firing alert that Alertmanager delivered. */
interface Notification {
  /** The name of the receiver that the route selected. */
  readonly receiver: string;
  readonly labels: Labels;
  /** The monotonic time of its arrival. */
  readonly atMs: number;
}

export interface WebhookReceiver extends Disposable {
  readonly url: string;
  readonly notifications: readonly Notification[];
}

interface Payload {
  readonly receiver: string;
  readonly alerts: readonly { readonly labels: Labels }[];
}

/** Listens for the webhook requests of Alertmanager on a free port of `host`. */
export async function startReceiver(clock: Clock, host: string): Promise<WebhookReceiver> {
  const notifications: Notification[] = [];
  const server = createServer(async (request, response) => {
    try {
      const { receiver, alerts } = (await json(request)) as Payload;
      notifications.push(...alerts.map(({ labels }) => ({ receiver, labels, atMs: clock.monotonic() })));
    } catch {
      response.statusCode = 400;
    }
    response.end();
  });
  await once(server.listen(0, host), 'listening');
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  return { url, notifications, [Symbol.dispose]: () => server.close().closeAllConnections() };
}

/** Adds a webhook for firing alerts to every receiver of an Alertmanager configuration, and changes nothing else. */
export function withWebhook(configuration: string, url: string): string {
  const parsed = parse(configuration) as { receivers: object[] };
  const receivers = parsed.receivers.map((one) => ({ ...one, webhook_configs: [{ url, send_resolved: false }] }));
  return stringify({ ...parsed, receivers });
}

export function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}
