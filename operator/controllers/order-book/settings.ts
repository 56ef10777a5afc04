import {
  API_KEY_SECRET_KEY,
  CA_KEY,
  CREDENTIALS_KEY,
  isPreviousRelease,
  type OrderBook,
  type Publish,
} from '@sluice/api';
import {
  apiKeyVariables,
  BINARY_PORT,
  bookVariables,
  clientCertificateKeys,
  historyVariables,
  METRICS_PORT,
  publishVariables,
  SERVICE_PORT,
  variables,
  WEB_PAGE_VARIABLE,
} from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';
import { certificateParts } from '../children/certificate.ts';
import { digest } from '../children/service.ts';
import { tracingEnvironment } from '../children/tracing.ts';
import { quantityBytes } from './quantity.ts';

// Translates an OrderBook's spec into the configuration file, environment variables and Secret mounts of its process.

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;
type Volume = NonNullable<PodSpec['volumes']>[number];

const MEBIBYTE = 2 ** 20;
/**
 * The maximum size in MiB of the published trades that the outbox retains, in case the broker loses trades that it
 * acknowledged.
 */
const OUTBOX_KEEP = 64;

/** Returns the order book's configuration file as JSON, which is also valid YAML. */
export function configText({ spec }: OrderBook): string {
  const { symbols, delistedSymbols = [], limits, accounts, auth } = spec;
  // The previous release refuses the field, and cancels the orders without it.
  const isConsentOmitted = spec.balances !== undefined && isPreviousRelease(spec.version);
  const balances = isConsentOmitted ? { ...spec.balances, allowCancelOpenOrders: undefined } : spec.balances;
  const { maxOrdersPerAccount, ordersPerSecondPerAccount } = limits;
  const settings = {
    symbols: symbols.map(
      ({ name, tickSize, lotSize, risk, baseAsset, quoteAsset, fees, minQuantity, minNotional }) => ({
        name,
        tickSize,
        lotSize,
        ...(risk !== undefined && { risk }),
        ...(baseAsset !== undefined && { baseAsset }),
        ...(quoteAsset !== undefined && { quoteAsset }),
        ...(fees !== undefined && { fees }),
        ...(minQuantity !== undefined && { minQuantity }),
        ...(minNotional !== undefined && { minNotional }),
      }),
    ),
    limits: { maxOrdersPerAccount, ordersPerSecondPerAccount },
    ...(accounts !== undefined && { accounts }),
    ...(delistedSymbols.length > 0 && { delistedSymbols }),
    ...(auth?.jwt !== undefined && { auth: { jwt: auth.jwt } }),
    ...(balances !== undefined && { balances }),
  };
  return JSON.stringify(settings);
}

/** Returns the environment variables that depend on the spec. They contain no secrets, which are mounted as files. */
export function environment(book: OrderBook) {
  const { journal, limits, binary, publish, history, tls, accessLog, apiKeys, publicMarketData, webPage } = book.spec;
  const { snapshotEvery } = journal;
  const values: Record<string, string | number> = {
    [bookVariables.maxOpenOrders]: limits.maxOpenOrders,
    [bookVariables.maxPending]: limits.maxPending,
    ...(snapshotEvery !== undefined && { [bookVariables.snapshotEvery]: snapshotEvery }),
    ...(binary !== undefined && { [bookVariables.binaryPort]: BINARY_PORT }),
    ...(hasAddresses(publish) && publishEnvironment(publish)),
    ...(history !== undefined && { [historyVariables.url]: history.url }),
    ...(history?.caBundle !== undefined && { [historyVariables.ca]: history.caBundle }),
    ...(history?.allowPlaintext === true && { [historyVariables.allowPlaintext]: 'true' }),
    ...(accessLog === true && { [variables.accessLog]: 'true' }),
    ...(apiKeys !== undefined && { [apiKeyVariables.secret]: `${API_KEYS_FOLDER}/${API_KEYS_FILE}` }),
    ...(publicMarketData === true && { [apiKeyVariables.publicMarketData]: 'true' }),
    ...(webPage === true && { [WEB_PAGE_VARIABLE]: 'true' }),
  };
  const own = Object.entries(values).map(([name, value]) => ({ name, value: String(value) }));
  return [...own, ...certificateParts(tls).env, ...tracingEnvironment(book)];
}

/**
 * Reports whether `publish` has `addresses`. The field is required, but a stored object may lack it.
 */
export function hasAddresses(publish: Publish | undefined): publish is Publish {
  return publish?.addresses !== undefined;
}

function publishEnvironment(publish: Publish) {
  const { addresses, subject, credentials, ca, clientCertificate, stream, outboxSize, allowPlaintext } = publish;
  const outbox = mebibytes(outboxSize);
  return {
    [bookVariables.publish]: addresses.join(','),
    [bookVariables.publishSubject]: subject,
    ...(publish.accountEvents !== undefined && { [publishVariables.eventsSubject]: publish.accountEvents.subject }),
    ...(credentials !== undefined && { [bookVariables.publishCredentials]: secretFiles.credentials }),
    ...(ca !== undefined && { [bookVariables.publishCa]: secretFiles.ca }),
    ...(clientCertificate !== undefined && {
      [publishVariables.certificate]: secretFiles.certificate,
      [publishVariables.key]: secretFiles.key,
      [publishVariables.certificateMarker]: secretFiles.marker,
    }),
    ...(allowPlaintext === true && { [bookVariables.publishAllowPlaintext]: 'true' }),
    [bookVariables.publishReplicas]: stream.replicas,
    [bookVariables.publishKeep]: mebibytes(stream.size),
    [bookVariables.outboxLimit]: outbox,
    [bookVariables.outboxKeep]: Math.min(OUTBOX_KEEP, Math.ceil(outbox / 4)),
  };
}

function mebibytes(quantity: string): number {
  return Math.max(1, Math.floor((quantityBytes(quantity) ?? 0) / MEBIBYTE));
}

const SECRETS_FOLDER = '/etc/sluice-broker';
const secretFiles = {
  credentials: `${SECRETS_FOLDER}/credentials`,
  ca: `${SECRETS_FOLDER}/ca.crt`,
  certificate: `${SECRETS_FOLDER}/tls.crt`,
  key: `${SECRETS_FOLDER}/tls.key`,
  marker: `${SECRETS_FOLDER}/client-certificate-allowed`,
} as const;

interface SecretFile {
  readonly secretName: string;
  readonly key: string;
  readonly file: string;
}

/** One source of the projected volume. The kubelet reads all of its keys from the same version of the Secret. */
interface SecretSource {
  readonly secretName: string;
  readonly files: readonly Omit<SecretFile, 'secretName'>[];
}

function secretSources({ spec: { publish } }: OrderBook): readonly SecretSource[] {
  const { credentials, ca, clientCertificate } = publish ?? {};
  const single = (secret: typeof credentials, key: string, file: string): SecretSource[] =>
    secret === undefined ? [] : [{ secretName: secret.secretName, files: [{ key, file }] }];
  const certificateFiles = (['certificate', 'key', 'marker'] as const).map((part) => ({
    key: clientCertificateKeys[part],
    file: secretFiles[part],
  }));
  return [
    ...single(credentials, CREDENTIALS_KEY, secretFiles.credentials),
    ...single(ca, CA_KEY, secretFiles.ca),
    ...(clientCertificate === undefined ? [] : [{ secretName: clientCertificate.secretName, files: certificateFiles }]),
  ];
}

/** The Secret keys that the order book needs, and the files in which the program expects them. */
export function secretsOf(book: OrderBook): readonly SecretFile[] {
  return secretSources(book).flatMap(({ secretName, files }) =>
    files.map(({ key, file }) => ({ secretName, key, file })),
  );
}

/**
 * The volume with the broker's Secrets, and its mount. The Secrets are optional, so that a missing one delays publishing but does not
 * keep the pod from starting and accepting orders. The kubelet adds the files when the Secret appears.
 */
export function secretsVolume(book: OrderBook) {
  const sources = secretSources(book).map(({ secretName, files }) => {
    const items = files.map(({ key, file }) => ({ key, path: file.slice(SECRETS_FOLDER.length + 1) }));
    return { secret: { name: secretName, optional: true, items } };
  });
  if (sources.length === 0) return { volumes: [], volumeMounts: [] };
  const volume: Volume = { name: 'broker', projected: { defaultMode: 0o440, sources } };
  return { volumes: [volume], volumeMounts: [{ name: 'broker', mountPath: SECRETS_FOLDER, readOnly: true }] };
}

const API_KEYS_FOLDER = '/etc/sluice-api-keys';
const API_KEYS_FILE = 'secret';

/** The volume with the root secret of the API keys, and its mount. Clients with tokens can trade while it is missing. */
export function apiKeysVolume({ spec: { apiKeys } }: OrderBook) {
  if (apiKeys === undefined) return { volumes: [], volumeMounts: [] };
  const items = [{ key: API_KEY_SECRET_KEY, path: API_KEYS_FILE }];
  const secret = { secretName: apiKeys.secretName, optional: true, defaultMode: 0o440, items };
  const volume: Volume = { name: 'api-keys', secret };
  return { volumes: [volume], volumeMounts: [{ name: volume.name, mountPath: API_KEYS_FOLDER, readOnly: true }] };
}

const SOCKET_FOLDER = '/run/sluice';

/** Enables the admin socket of an OrderBook without token authentication. Access to it requires `kubectl exec`. */
export const adminSocketVariable = { name: variables.adminSocket, value: `${SOCKET_FOLDER}/admin.sock` } as const;

/** An emptyDir volume for Unix sockets, and its mount. */
export const socketFolder = {
  volumes: [{ name: 'run', emptyDir: { sizeLimit: '1Mi' } }],
  volumeMounts: [{ name: 'run', mountPath: SOCKET_FOLDER }],
} as const;

/**
 * Returns a digest of the configuration file, environment, Secret references and TLS settings. A StatefulSet with a
 * different digest is out of date.
 */
export function settingsDigest(book: OrderBook): string {
  const { tls, apiKeys } = book.spec;
  const parts = [
    configText(book),
    environment(book),
    secretsOf(book),
    ...[tls, apiKeys].filter((part) => part !== undefined),
  ];
  return digest(JSON.stringify(parts));
}

/** Returns the Service ports other than HTTP. */
export function extraPorts({ spec: { binary } }: OrderBook) {
  return binary === undefined
    ? []
    : [{ name: 'binary', port: binary.port, targetPort: 'binary', protocol: 'TCP' as const }];
}

export function containerPorts({ spec: { binary } }: OrderBook) {
  const port = (name: string, containerPort: number) => ({ name, containerPort, protocol: 'TCP' as const });
  return [
    port('http', SERVICE_PORT),
    port('metrics', METRICS_PORT),
    ...(binary === undefined ? [] : [port('binary', BINARY_PORT)]),
  ];
}

/** The number of open orders that the base memory limit of 512 MiB covers. */
const ORDERS_INCLUDED = 250_000;
/**
 * The memory allowance per open order, which is enough for typical orders. docs/order-book/resources.md lists the cases
 * that need more.
 */
const BYTES_PER_ORDER = 1_024;

/** The allowances for 100,000 funded accounts and the remembered transfers, and for 100,000 API keys. */
const BALANCES_MIB = 256;
const API_KEYS_MIB = 128;

/** Returns the memory limit of the order-book container. */
export function memoryLimit({ spec: { limits, balances, apiKeys } }: OrderBook): string {
  const base = 512 + (balances === undefined ? 0 : BALANCES_MIB) + (apiKeys === undefined ? 0 : API_KEYS_MIB);
  const more = Math.max(0, limits.maxOpenOrders - ORDERS_INCLUDED) * BYTES_PER_ORDER;
  return `${base + Math.ceil(more / MEBIBYTE)}Mi`;
}
