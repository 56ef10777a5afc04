import { OrderBook, type OrderBookSpec } from '@sluice/api';
import { eventually, type KubeClient, Node, Service } from '@sluice/runtime';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import { applyBook } from '../../fixtures/book.ts';
import type { Bucket } from '../../fixtures/bucket.ts';
import { applyCounter } from '../../fixtures/counter.ts';

export const patience = { limitMs: 300_000, everyMs: 500 } as const;
/** The clients run on the host, so that they outlive either cluster. */
const exposed = {
  auth: { allowAnonymous: true, allowAnonymousExposure: true },
  service: { type: 'NodePort' },
  networkPolicy: { mode: 'Disabled' },
} as const;

/** The drill's namespace in one of the two clusters. */
export class Site {
  private readonly client: KubeClient;
  private readonly namespace: string;
  readonly kubectl: Kubectl;

  constructor({ client, kubectl }: { readonly client: KubeClient; readonly kubectl: Kubectl }, namespace: string) {
    this.namespace = namespace;
    this.client = client;
    this.kubectl = (...args) => kubectl('-n', this.namespace, ...args);
  }

  /** Creates the backup Secret, and a counter that issues the numbers in `range`. */
  async prepare(bucket: Bucket, range: { readonly start: number; readonly max: number }): Promise<void> {
    await this.kubectl('label', 'namespace', this.namespace, 'sluice.dev/external-services=allowed');
    await bucket.createSecret(this.kubectl, this.namespace);
    const spec = { replicas: 1, counters: [{ name: 'default', step: 1, ...range }], ...exposed };
    await applyCounter(this.client, { namespace: this.namespace, name: 'invoices' }, spec);
  }

  applyBook(name: string, spec: Partial<OrderBookSpec>): Promise<void> {
    return applyBook(
      this.client,
      { namespace: this.namespace, name },
      { storage: { size: '500Mi' }, ...exposed, ...spec },
    );
  }

  /** Waits until a condition of the order book has `reason`. */
  until(name: string, reason: string): Promise<OrderBook> {
    return eventually(`ob/${name} reports ${reason}`, patience, async () => {
      const book = await this.client.get(OrderBook, { namespace: this.namespace, name });
      return book?.status?.conditions?.some((one) => one.reason === reason) ? book : undefined;
    });
  }

  urlOf(name: string): Promise<string> {
    return eventually(`Service ${name} has a node port`, patience, async () => {
      const [node] = (await this.client.list(Node, {})).items;
      const address = node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
      const port = (await this.client.get(Service, { namespace: this.namespace, name }))?.spec?.ports?.[0]?.nodePort;
      return port === undefined ? undefined : `http://${address}:${port}`;
    });
  }
}
