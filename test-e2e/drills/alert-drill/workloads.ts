import type { KindName } from '@sluice/api';

/** A resource that the drill creates. */
export interface Workload {
  readonly kind: KindName;
  readonly namespace: string;
  readonly name: string;
  /** The spec, without the image of an app. */
  readonly spec: object;
  /** Whether the client pod sends requests to it. */
  readonly hasTraffic?: true;
}

export const EAST = 'drill-east';
const WEST = 'drill-west';
export const namespaces = [EAST, WEST] as const;

export const BACKUP_CLAIM = 'backups';
export const BROKER_SECRET = 'nats-login';
export const TLS_SECRET = 'listeners';

const stateful = { auth: { allowAnonymous: true }, deletionPolicy: 'Delete' };

/** Returns the pod template of the sample app. A missing image is never looked up in a registry. */
export function appTemplate(command?: readonly string[]): object {
  // Without a CPU request, the pod would barely run while other pods start.
  const resources = { requests: { cpu: '100m' } };
  return { spec: { containers: [{ name: 'app', resources, imagePullPolicy: 'Never', command }] } };
}

function app(namespace: string, name: string, spec: object): Workload {
  const ports = [
    { name: 'http', containerPort: 8080 },
    { name: 'metrics', containerPort: 9090 },
  ];
  return {
    kind: 'AppDeployment',
    namespace,
    name,
    spec: { version: '1.0.0', ports, template: appTemplate(), ...spec },
  };
}

function book(namespace: string, name: string, spec: object): Workload {
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  return { kind: 'OrderBook', namespace, name, spec: { ...stateful, symbols, ...spec } };
}

function counter(namespace: string, name: string, spec: object): Workload {
  return { kind: 'SequenceCounter', namespace, name, spec: { ...stateful, ...spec } };
}

function withTraffic(workload: Workload): Workload {
  return { ...workload, hasTraffic: true };
}

/** Each kind has a name that exists in both namespaces, which exposes expressions that ignore the namespace. */
export const workloads = {
  eastShop: withTraffic(app(EAST, 'shop', { replicas: 2, drain: { deadlineSeconds: 15 } })),
  westShop: withTraffic(app(WEST, 'shop', { replicas: 2 })),
  search: app(WEST, 'search', { replicas: 1, progressDeadlineSeconds: 60 }),
  eastSpot: withTraffic(
    book(EAST, 'spot', {
      replicas: 3,
      backup: { schedule: '0 * * * *', target: { volume: { claimName: BACKUP_CLAIM } } },
      publish: {
        addresses: ['nats://nats:4222'],
        subject: 'trades.spot',
        credentials: { secretName: BROKER_SECRET },
        allowPlaintext: true,
      },
    }),
  ),
  westSpot: withTraffic(book(WEST, 'spot', { replicas: 3 })),
  futures: book(WEST, 'futures', { replicas: 3 }),
  options: book(EAST, 'options', { replicas: 1, tls: { secretName: TLS_SECRET } }),
  bonds: book(WEST, 'bonds', { replicas: 1 }),
  eastInvoices: withTraffic(
    counter(EAST, 'invoices', {
      replicas: 2,
      counters: [{ name: 'default' }, { name: 'coupons', max: 100_000 }],
      // The drill calls this counter through a node port.
      networkPolicy: { mode: 'Disabled' },
    }),
  ),
  westInvoices: withTraffic(counter(WEST, 'invoices', { replicas: 1 })),
  tickets: counter(WEST, 'tickets', { replicas: 1 }),
} as const satisfies Record<string, Workload>;

/** Returns the labels by which an alert identifies the workload. */
export function labelsOf({ kind, namespace, name }: Workload): Record<string, string> {
  return { kind, namespace, name };
}

/** Returns the arguments by which kubectl identifies the workload. */
export function argumentsOf({ kind, namespace, name }: Workload): string[] {
  return [`${kind}/${name}`, '-n', namespace];
}
