import type { OrderBook, Publish } from '@sluice/api';
import { clientCertificateKeys } from '@sluice/contract';
import { createCommand } from '@sluice/kit';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  addPublishOptions,
  type PublishFlags,
  publishFromOptions,
} from '../../../../workloads/order-book/publishing/flags.ts';
import { publish as publishSchema } from '../../../api/order-book-publish.ts';
import { brokerVolume } from '../spec/secret-mounts.ts';
import { environment, settingsDigest } from '../spec/settings.ts';
import { publishTo, publishToKafka, specOf, World } from '../testing/world.ts';

afterEach(() => vi.unstubAllEnvs());

function settle(world: World): void {
  for (let round = 0; round < 8; round++) {
    world.reconcile();
    world.controlStatefulSet();
    world.runPod();
    world.nowMs += 11_000;
  }
}

function conditionOf(world: World, type: string) {
  return world.book?.status?.conditions?.find((condition) => condition.type === type);
}

describe('a stored spec.publish without addresses', () => {
  const { addresses: _, credentials: __, ...stored } = publishTo('trades.spot');
  const publish = stored as Publish;
  const rejected = { status: 'False', reason: 'AddressesRequired' };

  it('is rejected with a condition, and accepted once addresses are added', () => {
    const world = new World();
    world.create(specOf({ publish }));
    settle(world);
    expect(conditionOf(world, 'Accepted')).toMatchObject(rejected);
    expect(conditionOf(world, 'Published')).toMatchObject(rejected);
    expect(world.observed()?.statefulSet).toBeUndefined();
    world.edit({ publish: publishTo('trades.spot') });
    settle(world);
    expect(conditionOf(world, 'Published')?.status).toBe('True');
  });

  it('leaves a running book unchanged, and does not block its deletion', () => {
    const world = new World();
    world.create(specOf());
    settle(world);
    const before = structuredClone(world.observed()?.statefulSet);
    world.edit({ publish, deletionPolicy: 'Delete' });
    settle(world);
    expect(conditionOf(world, 'Accepted')).toMatchObject(rejected);
    expect(world.observed()?.statefulSet).toEqual(before);
    world.delete();
    settle(world);
    expect(world.book).toBeUndefined();
  });
});

describe('spec.publish.accountEvents', () => {
  const publish = { ...publishTo('trades.spot'), accountEvents: { subject: 'events.spot' } };

  it('reaches the program', () => {
    const book: OrderBook = {
      apiVersion: '',
      kind: 'OrderBook',
      metadata: { name: 'spot' },
      spec: specOf({ publish }),
    };
    for (const { name, value } of environment(book)) vi.stubEnv(name, value);
    const flags = addPublishOptions(createCommand('test', '', '1'))
      .parse([], { from: 'user' })
      .opts<PublishFlags>();
    expect(publishFromOptions(flags)?.eventsSubject).toBe('events.spot');
  });

  it('is named in the Published condition', () => {
    const world = new World();
    world.create(specOf({ publish }));
    settle(world);
    expect(conditionOf(world, 'Published')).toMatchObject({
      status: 'True',
      message: expect.stringContaining('account events to events.spot'),
    });
  });
});

describe('the PublishingDurable condition', () => {
  const risk = 'Topic trades has min.insync.replicas=1.';

  it.each([
    [{ state: 'ok' }, { status: 'True', reason: 'TopicsReplicated' }],
    [
      { state: 'ok', risk },
      { status: 'False', reason: 'UnsafeTopicSettings', message: expect.stringContaining(risk) },
    ],
    [{ state: 'SLUICE_BROKER_UNAVAILABLE' }, { status: 'Unknown', reason: 'NotReported' }],
  ])('follows the report %o of a book that publishes to Kafka', (report, expected) => {
    const world = new World();
    world.create(specOf({ publish: publishToKafka('trades') }));
    settle(world);
    world.publishing = report;
    settle(world);
    expect(conditionOf(world, 'PublishingDurable')).toMatchObject(expected);
    expect(conditionOf(world, 'Ready')?.status).toBe('True');
  });

  it('is absent with another broker', () => {
    const world = new World();
    world.create(specOf({ publish: publishTo('trades') }));
    settle(world);
    expect(conditionOf(world, 'PublishingDurable')).toBeUndefined();
  });
});

describe('spec.publish.clientCertificate', () => {
  const plain = publishTo('trades.spot');
  const publish = { ...plain, clientCertificate: { secretName: 'book-tls' } };
  const bookWith = (value: Publish): OrderBook => ({
    apiVersion: '',
    kind: 'OrderBook',
    metadata: { name: 'spot' },
    spec: specOf({ publish: value }),
  });

  it('mounts the certificate, its key and the required key where the program reads them', () => {
    for (const { name, value } of environment(bookWith(publish))) vi.stubEnv(name, value);
    const flags = addPublishOptions(createCommand('test', '', '1'))
      .parse([], { from: 'user' })
      .opts<PublishFlags>();
    const { certFile, keyFile, markerFile } = publishFromOptions(flags)?.target.clientCertificateFiles ?? {};
    const { volumes, volumeMounts } = brokerVolume(bookWith(publish));
    const secret = volumes[0]?.projected?.sources?.at(-1)?.secret;
    expect(secret).toMatchObject({ name: 'book-tls', optional: true });
    expect(secret?.items?.map(({ key, path }) => [key, `${volumeMounts[0]?.mountPath}/${path}`])).toEqual([
      ['tls.crt', certFile],
      ['tls.key', keyFile],
      ['sluice.dev_broker-client-certificate', markerFile],
    ]);
    expect(JSON.stringify(publishSchema.properties.clientCertificate)).toContain(clientCertificateKeys.marker);
  });

  it('changes the pod template only when it is set', () => {
    expect(JSON.stringify([environment(bookWith(plain)), brokerVolume(bookWith(plain))])).not.toMatch(/CERT|tls\.key/);
    const other = { ...plain, clientCertificate: { secretName: 'other' } };
    expect(new Set([plain, publish, other].map((one) => settingsDigest(bookWith(one)))).size).toBe(3);
  });

  it('names the required key in the Published condition when the Secret lacks it', () => {
    const world = new World();
    world.create(specOf({ publish }));
    const sentence = 'Cannot read /etc/sluice-broker/client-certificate-allowed (ENOENT).';
    world.publishing = { state: 'SLUICE_PUBLISH_SECRET', sentence };
    settle(world);
    expect(conditionOf(world, 'Published')).toMatchObject({
      reason: 'SecretMissing',
      message: expect.stringContaining(
        'Secret book-tls does not exist or has no key sluice.dev_broker-client-certificate',
      ),
    });
  });
});
