import type { OrderBook, OrderBookSpec } from '@sluice/api';
import { addTlsOptions, certificateFromOptions, createCommand } from '@sluice/kit';
import { afterEach, expect, it, vi } from 'vitest';
import { bookCommand } from '../../../../workloads/order-book/flags.ts';
import {
  addPublishOptions,
  type PublishFlags,
  publishFromOptions,
} from '../../../../workloads/order-book/publishing/flags.ts';
import { parseSymbols } from '../../../../workloads/order-book/service/symbols.ts';
import { maximalOrderBook } from '../../../api/testing/maximal-specs.ts';
import { certificateParts } from '../../children/certificate.ts';
import { configText, environment, settingsDigest } from './settings.ts';

// Checks that the order book's own parsers accept the configuration that the operator generates.

const spec = maximalOrderBook as unknown as OrderBookSpec;
const book: OrderBook = { apiVersion: '', kind: 'OrderBook', metadata: { name: 'spot' }, spec };

afterEach(() => vi.unstubAllEnvs());

it('the program accepts the largest configuration file', () => {
  const { symbols, accounts, limits } = parseSymbols(configText(book));
  expect(symbols).toHaveLength(256);
  expect(accounts?.size).toBe(1_000);
  expect(limits).toEqual({ maxOrdersPerAccount: 1_000_000, ordersPerSecondPerAccount: 1_000_000 });
});

it('spec.webPage enables the page, and leaves the pods of other books unchanged', () => {
  for (const { name, value } of environment(book)) vi.stubEnv(name, value);
  expect(bookCommand('1').parse(['--symbols', 'x'], { from: 'user' }).opts().webPage).toBe(true);
  const { webPage: _page, ...unset } = spec;
  expect(settingsDigest({ ...book, spec: { ...spec, webPage: false } })).toBe(settingsDigest({ ...book, spec: unset }));
  expect(settingsDigest(book)).not.toBe(settingsDigest({ ...book, spec: unset }));
});

it('the program accepts the publishing settings', () => {
  for (const { name, value } of environment(book)) vi.stubEnv(name, value);
  const command = addPublishOptions(createCommand('test', '', '1'));
  const publish = publishFromOptions(command.parse([], { from: 'user' }).opts<PublishFlags>());
  expect(publish).toMatchObject({
    target: {
      url: maximalOrderBook.publish.addresses.join(','),
      subject: 'trades.spot',
      credentialsFile: '/etc/sluice-broker/credentials',
      caFile: '/etc/sluice-broker/ca.crt',
      replicas: 5,
      maxBytes: 900 * 2 ** 30,
    },
    maxOutboxBytes: 900 * 2 ** 30,
    keepBytes: 64 * 2 ** 20,
  });
});

it('the program reads the certificate from the mounted files', () => {
  for (const { name, value } of environment(book)) vi.stubEnv(name, value);
  const command = addTlsOptions(createCommand('test', '', '1'));
  const flags = command.parse([], { from: 'user' }).opts<{ tlsCert?: string; tlsKey?: string }>();
  const files = certificateFromOptions(flags);
  expect(files).toEqual({ certFile: '/etc/sluice-tls/tls.crt', keyFile: '/etc/sluice-tls/tls.key' });
  const { volumes, volumeMounts } = certificateParts(spec.tls);
  expect(volumes[0]?.secret).toMatchObject({ secretName: 'spot-tls', items: [{ key: 'tls.crt' }, { key: 'tls.key' }] });
  expect(volumeMounts[0]?.mountPath).toBe('/etc/sluice-tls');
});

it('changing the certificate Secret changes the pod template, and omitting it matches the previous release', () => {
  const { tls: _, ...plain } = spec;
  const digests = [spec, { ...spec, tls: { secretName: 'other' } }, plain].map((one) =>
    settingsDigest({ ...book, spec: one }),
  );
  expect(new Set(digests).size).toBe(3);
});

it('every variable is one that the program reads', () => {
  const read = bookCommand('1').options.map(({ envVar }) => envVar);
  const unread = environment(book).filter(({ name }) => !read.includes(name));
  expect(unread).toEqual([]);
  expect(environment(book).length).toBeGreaterThanOrEqual(10);
});
