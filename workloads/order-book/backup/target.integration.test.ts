import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import {
  CreateBucketCommand,
  ListObjectVersionsCommand,
  PutObjectLockConfigurationCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { backupSecretFiles } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { S3_BUCKET, s3Keys, startS3 } from '../../../test-harness/servers/s3.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { until } from '../log/replicated/testing/until.ts';
import { digest } from '../log/snapshot.ts';
import { Archiver } from './archiver.ts';
import { archiveOf, type TargetFlags, targetOf } from './location.ts';
import { restore } from './restore.ts';
import { podIdentityCredentials } from './s3/credentials.ts';
import type { StoredObject, Target } from './target.ts';
import { BookLog } from './testing/book-log.ts';
import { type SecretFiles, writeSecrets } from './testing/object-stores.ts';
import { type StoreProxy, startStoreProxy } from './testing/store-proxy.ts';

// What is specific to S3 and to directories. See also target-contract.integration.test.ts.

const REGION = 'eu-central-1';
let store: BrokerServer;
let proxy: StoreProxy;
let folder: string;
beforeAll(async () => {
  store = await startS3('127.0.0.1', { region: REGION, versioning: true });
  proxy = await startStoreProxy(store.port);
  folder = mkdtempSync(join(tmpdir(), 'sluice-backups-'));
  // The timeout is long because the first run on a machine builds the S3 server.
}, 600_000);
afterAll(async () => {
  await proxy?.stop();
  await store?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const secrets = (files: SecretFiles): string => writeSecrets(mkdtempSync(join(folder, 'secrets-')), files);

const bucket = (path = S3_BUCKET): TargetFlags => ({
  target: `s3://${path}`,
  endpoint: proxy.url,
  region: REGION,
  secrets: secrets(s3Keys),
});
async function objectsIn(target: Target, directory: string): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for await (const page of target.list(directory)) objects.push(...page);
  return objects;
}
const namesIn = async (target: Target, directory: string): Promise<string[]> =>
  (await objectsIn(target, directory)).map(({ name }) => name);

/** Archives three orders in separate segments. */
async function backUp(target: Target, uid: string) {
  const archive = archiveOf(target, { namespace: 'trading', book: 'spot' }, uid);
  const options = { clock: new VirtualClock(), log: createLogger('test', 'silent'), retentionMs: 1e9, verifies: true };
  const archiver = await Archiver.open({ ...options, archive });
  const book = new BookLog();
  for (const commands of [listing, [place()], [place()], [place()]]) {
    book.append(commands);
    await archiver.follow(book.behind(archiver.entry));
    await (commands === listing ? archiver.backUp() : archiver.flush());
  }
  return { archive, archiver, book };
}

test('a bucket grants the fence to one of several standbys', async () => {
  const fenceIn = (flags: TargetFlags) => archiveOf(targetOf(flags), { namespace: 'dr', book: 'spot' }, 'uid').fence;
  const flags = bucket(`${S3_BUCKET}/fencing`);
  const outcomes = await Promise.all(['a', 'b', 'c'].map((owner) => fenceIn(flags).acquire(owner)));
  expect(outcomes.toSorted()).toEqual([false, false, true]);
});

test.for([
  [409, 'ConditionalRequestConflict', 'SLUICE_BACKUP_UNAVAILABLE'],
  [500, 'InternalError', 'SLUICE_BACKUP_UNAVAILABLE'],
  [501, 'NotImplemented', 'SLUICE_BACKUP_NO_CONDITIONAL_WRITES'],
] as const)('a conditional write that gets %i %s fails with %s', async ([status, name, code], { onTestFinished }) => {
  const server = createServer((request, response) =>
    request.resume().on('end', () => response.writeHead(status).end(`<Error><Code>${name}</Code></Error>`)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const target = targetOf({ ...bucket(), endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  await expect(target.create?.('object', Buffer.from('x'))).rejects.toMatchObject({ code });
});

test('a bucket lists more than one page', async () => {
  const target = targetOf(bucket());
  await target.write('many/00000', Buffer.from('x'));
  const names = Array.from({ length: 1_050 }, (_, index) => String(index).padStart(5, '0'));
  // Create the objects as files, because the test S3 server lists whatever is in its data directory.
  for (const name of names.slice(1)) writeFileSync(join(store.directory, 'data', S3_BUCKET, 'many', name), 'x');
  expect(await namesIn(target, 'many/')).toEqual(names);
});

test('wrong credentials, a wrong region and a wrong bucket are named, and a corrected Secret is picked up', async () => {
  const wrong = secrets({ ...s3Keys, secretAccessKey: 'wrong' });
  const target = targetOf({ ...bucket(), secrets: wrong });
  await expect(namesIn(target, '')).rejects.toThrow(/^Cannot list s3:\/\/books\/ at http.*SignatureDoesNotMatch/);
  writeFileSync(join(wrong, backupSecretFiles.secretAccessKey), s3Keys.secretAccessKey);
  expect(await namesIn(target, 'nothing/')).toEqual([]);
  await expect(namesIn(targetOf({ ...bucket(), secrets: secrets({}) }), '')).rejects.toMatchObject({
    code: 'SLUICE_BACKUP_SECRET',
  });
  await expect(namesIn(targetOf({ ...bucket(), region: 'eu-west-3' }), '')).rejects.toThrow(/eu-west-3/);
  await expect(namesIn(targetOf(bucket('missing')), '')).rejects.toThrow(/NoSuchBucket/);
});

describe('timeouts', () => {
  const timedOut = { code: 'SLUICE_BACKUP_UNAVAILABLE', message: expect.stringContaining('timed out after 20 s') };

  test('a volume that hangs times out, and gets no further request until it responds', async () => {
    const clock = new VirtualClock();
    const root = mkdtempSync(join(folder, 'volume-'));
    // Opening a FIFO blocks until it has a writer.
    execFileSync('mkfifo', [join(root, 'hanging')]);
    const target = targetOf({ target: root }, { clock });
    const failure = target.read('hanging').catch((error: unknown) => error);
    await clock.advance(20_000);
    const refusal = await target.write('next', Buffer.from('x')).catch((error: Error) => error.message);
    closeSync(openSync(join(root, 'hanging'), 'w'));
    expect(await failure).toMatchObject(timedOut);
    expect(refusal).toContain('has not returned');
    await until('the volume is used again', () => target.write('next', Buffer.from('x')).then(() => true));
  });
});

test('backups, merging and restores work in a bucket with Object Lock', async () => {
  const client = new S3Client({
    endpoint: store.url,
    forcePathStyle: true,
    region: REGION,
    credentials: { ...s3Keys },
  });
  const Bucket = 'locked';
  await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
  const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
  await client.send(
    new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule } }),
  );
  const target = targetOf(bucket(Bucket));
  await target.write('probe', Buffer.from('x'));
  expect(proxy.headers['content-md5']).toBe('ndTkYSaMgDT1yFZOFVxnpg==');
  const { archive, archiver, book } = await backUp(target, 'uid-1');
  await archiver.tidy();
  expect((await archive.contents()).segments.at(-1)).toMatchObject({ first: 3, last: 5 });
  expect((await client.send(new ListObjectVersionsCommand({ Bucket }))).DeleteMarkers?.length).toBeGreaterThan(0);
  expect(digest((await restore(archive)).exchange)).toBe(digest(book.exchange));
});

describe('temporary credentials', () => {
  /** Checks the request instead of the response, because the test server does not support session tokens. */
  async function expectSignedWith(target: Target, token: string): Promise<void> {
    await namesIn(target, 'nothing/').catch(() => undefined);
    expect(proxy.headers['x-amz-security-token']).toBe(token);
    expect(proxy.headers.authorization).toMatch(/Credential=sluice\/\d+\/eu-central-1\/s3\/.*x-amz-security-token/);
  }

  /** A mock identity service on loopback. */
  async function serve(respond: (authorization: string | undefined, body: string) => string | undefined) {
    const server = createServer(async (request, response) => {
      const body = respond(request.headers.authorization, await text(request));
      response.writeHead(body === undefined ? 403 : 200).end(body ?? '{}');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  const tokenFile = (token: string): string => {
    const path = join(mkdtempSync(join(folder, 'token-')), 'token');
    writeFileSync(path, token);
    return path;
  };
  const withIdentity = (env: Record<string, string>): Target =>
    targetOf(bucket(), { credentials: podIdentityCredentials(env, REGION) });
  const Expiration = new Date(Date.now() + 3_600_000).toISOString();
  const keys = { AccessKeyId: s3Keys.accessKeyId, SecretAccessKey: s3Keys.secretAccessKey, Expiration };

  test('a session token in the Secret is sent', async () => {
    await expectSignedWith(
      targetOf({ ...bucket(), secrets: secrets({ ...s3Keys, sessionToken: 'static' }) }),
      'static',
    );
  });

  test('a web identity token is exchanged at STS', async () => {
    const fields = Object.entries({ ...keys, SessionToken: 'from-sts' }).map(
      ([name, value]) => `<${name}>${value}</${name}>`,
    );
    const xml = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>${fields.join('')}</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
    const url = await serve((_, body) => (body.includes('WebIdentityToken=projected') ? xml : undefined));
    const env = { AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup', AWS_ENDPOINT_URL_STS: url };
    await expectSignedWith(withIdentity({ ...env, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile('projected') }), 'from-sts');
  });

  test('container credentials are fetched, and a refusal is reported as SLUICE_BACKUP_SECRET', async () => {
    const url = await serve((token) =>
      token === 'projected' ? JSON.stringify({ ...keys, Token: 'from-agent' }) : undefined,
    );
    const env = (token: string) => ({
      AWS_CONTAINER_CREDENTIALS_FULL_URI: url,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile(token),
    });
    await expectSignedWith(withIdentity(env('projected')), 'from-agent');
    await expect(namesIn(withIdentity(env('expired')), '')).rejects.toMatchObject({ code: 'SLUICE_BACKUP_SECRET' });
  });

  test('pod identity without its variables is reported as SLUICE_BACKUP_SECRET', async () => {
    await expect(namesIn(withIdentity({}), '')).rejects.toMatchObject({
      code: 'SLUICE_BACKUP_SECRET',
      message: expect.stringContaining('AWS_WEB_IDENTITY_TOKEN_FILE'),
    });
  });
});

test('sluice-orderbook backups list shows the histories from the target alone, and the list in the pod shows the snapshots', async () => {
  const flags = bucket(`${S3_BUCKET}/shop`);
  for (const uid of ['uid-1', 'uid-2']) await backUp(targetOf(flags), uid);
  const credentials = join(folder, 'credentials');
  const { accessKeyId, secretAccessKey } = s3Keys;
  writeFileSync(credentials, `[work]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`);
  const location = [
    'list',
    '--target',
    flags.target,
    '--endpoint',
    store.url,
    '--book',
    'spot',
    '--namespace',
    'trading',
  ];
  const run = async (program: string, args: string[], env: Record<string, string>): Promise<string> => {
    const options = { env: { HOME: folder, AWS_REGION: REGION, ...env } };
    return (await promisify(execFile)(process.execPath, [join(import.meta.dirname, program), ...args], options)).stdout;
  };
  const bin = '../bin/sluice-orderbook.js';
  const table = await run(bin, ['backups', ...location], {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  });
  expect(table).toMatch(/^NAMESPACE .*\ntrading +spot +uid-1 +2026\S+ +2026\S+ +2-5 +1 +0\ntrading +spot +uid-2 /);
  const json = await run(bin, ['backups', ...location, '--json'], {
    AWS_PROFILE: 'work',
    AWS_SHARED_CREDENTIALS_FILE: credentials,
  });
  expect(JSON.parse(json)).toMatchObject([
    { uid: 'uid-1', range: { fromSequence: 2, toSequence: 5, gaps: 0 } },
    { uid: 'uid-2' },
  ]);
  const env = { SLUICE_BACKUP_SECRETS: flags.secrets ?? '', SLUICE_BACKUP_REGION: REGION, SLUICE_BACKUP_UID: 'uid-1' };
  expect(await run('backup-program.ts', location, env)).toBe(
    'SNAPSHOT TAKEN            COMMAND  RESTORES UP TO\n2026-01-01T00:00:00.000Z  2        5\n',
  );
}, 120_000);
