import { isPreviousRelease, type OrderBook, type Publish } from '@sluice/api';
import {
  apiKeyVariables,
  BINARY_PORT,
  bookVariables,
  historyVariables,
  publishVariables,
  variables,
  WEB_PAGE_VARIABLE,
} from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';
import { certificateParts } from '../../children/certificate.ts';
import { CONFIG_ANNOTATION, digest } from '../../children/service.ts';
import { tracingEnvironment } from '../../children/tracing.ts';
import { requestedImage } from '../../children/workload-container.ts';
import { MEBIBYTE, quantityBytes } from './quantity.ts';
import { brokerSecrets, secretFiles } from './secret-mounts.ts';

// Translates an OrderBook's spec into the configuration file and the environment variables of its process.

/** How many MiB of published trades the outbox retains at most, in case the broker loses what it has acknowledged. */
const OUTBOX_KEEP = 64;

/** Returns the order book's configuration file as JSON, which is also valid YAML and omits undefined values. */
export function configText({ spec }: OrderBook): string {
  const { limits, accounts, delistedSymbols = [], auth } = spec;
  // The previous release refuses the field, and cancels the orders without it.
  const isConsentOmitted = spec.balances !== undefined && isPreviousRelease(spec.version);
  const symbols = spec.symbols.map((symbol) => {
    const { name, tickSize, lotSize, risk, baseAsset, quoteAsset, fees, minQuantity, minNotional } = symbol;
    return { name, tickSize, lotSize, risk, baseAsset, quoteAsset, fees, minQuantity, minNotional };
  });
  const { maxOrdersPerAccount, ordersPerSecondPerAccount } = limits;
  return JSON.stringify({
    symbols,
    limits: { maxOrdersPerAccount, ordersPerSecondPerAccount },
    accounts,
    delistedSymbols: delistedSymbols.length === 0 ? undefined : delistedSymbols,
    auth: auth?.jwt && { jwt: auth.jwt },
    balances: isConsentOmitted ? { ...spec.balances, allowCancelOpenOrders: undefined } : spec.balances,
  });
}

/** Returns a container's `env`. A variable whose value is undefined or false is not set. */
export function variablesOf(values: Record<string, string | number | boolean | undefined>) {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined && value !== false);
  return entries.map(([name, value]) => ({ name, value: String(value) }));
}

/** Returns the environment variables that depend on the spec. They contain no secrets, which are mounted as files. */
export function environment(book: OrderBook) {
  const { journal, limits, binary, publish, history, tls, accessLog, apiKeys, publicMarketData, webPage } = book.spec;
  const own = variablesOf({
    [bookVariables.maxOpenOrders]: limits.maxOpenOrders,
    [bookVariables.maxPending]: limits.maxPending,
    [bookVariables.snapshotEvery]: journal.snapshotEvery,
    [bookVariables.binaryPort]: binary && BINARY_PORT,
    ...(hasAddresses(publish) && publishEnvironment(publish)),
    [historyVariables.url]: history?.url,
    [historyVariables.ca]: history?.caBundle,
    [historyVariables.allowPlaintext]: history?.allowPlaintext,
    [variables.accessLog]: accessLog,
    [apiKeyVariables.secret]: apiKeys && secretFiles.apiKeys,
    [apiKeyVariables.publicMarketData]: publicMarketData,
    [WEB_PAGE_VARIABLE]: webPage,
  });
  return [...own, ...certificateParts(tls).env, ...tracingEnvironment(book)];
}

/** Whether `publish` has `addresses`. The field is required, but a stored object may lack it. */
export function hasAddresses(publish: Publish | undefined): publish is Publish {
  return publish?.addresses !== undefined;
}

function publishEnvironment(publish: Publish) {
  const { addresses, subject, credentials, ca, clientCertificate, stream, outboxSize, allowPlaintext } = publish;
  const outbox = mebibytes(outboxSize);
  return {
    [bookVariables.publish]: addresses.join(','),
    [bookVariables.publishSubject]: subject,
    [publishVariables.eventsSubject]: publish.accountEvents?.subject,
    [bookVariables.publishCredentials]: credentials && secretFiles.credentials,
    [bookVariables.publishCa]: ca && secretFiles.ca,
    [publishVariables.certificate]: clientCertificate && secretFiles.certificate,
    [publishVariables.key]: clientCertificate && secretFiles.key,
    [publishVariables.certificateMarker]: clientCertificate && secretFiles.marker,
    [bookVariables.publishAllowPlaintext]: allowPlaintext,
    [bookVariables.publishReplicas]: stream.replicas,
    [bookVariables.publishKeep]: mebibytes(stream.size),
    [bookVariables.outboxLimit]: outbox,
    [bookVariables.outboxKeep]: Math.min(OUTBOX_KEEP, Math.ceil(outbox / 4)),
  };
}

function mebibytes(quantity: string): number {
  return Math.max(1, Math.floor((quantityBytes(quantity) ?? 0) / MEBIBYTE));
}

/** Returns a digest of the configuration file, environment, Secret references and TLS settings. */
export function settingsDigest(book: OrderBook): string {
  const optional = [book.spec.tls, book.spec.apiKeys].filter((part) => part !== undefined);
  return digest(JSON.stringify([configText(book), environment(book), brokerSecrets(book).flat(), ...optional]));
}

/** Whether the pod template has the current settings and `image`. Until then, the status describes an earlier spec. */
export function matchesSpec(book: OrderBook, image: string | undefined, statefulSet: StatefulSet | undefined): boolean {
  const liveDigest = statefulSet?.spec?.template.metadata?.annotations?.[CONFIG_ANNOTATION];
  return liveDigest === settingsDigest(book) && requestedImage(statefulSet) === image;
}
