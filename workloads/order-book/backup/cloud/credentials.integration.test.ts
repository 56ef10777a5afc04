import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { inspect } from 'node:util';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { azureAccount, startAzurite } from '../../../../test-harness/servers/azurite.ts';
import { createAuthority, issueCertificate } from '../../../../test-harness/servers/certificate-authority.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { targetOf } from '../location.ts';
import { startMockService } from '../testing/mock-service.ts';
import { type SecretFiles, serviceAccountKey, writeSecrets } from '../testing/object-stores.ts';

// Every client has an explicit endpoint on loopback, for the store and for its tokens.

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-cloud-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const secrets = (files: SecretFiles): string => writeSecrets(mkdtempSync(join(folder, 'secrets-')), files);
const secretError = (text: string) => ({ code: 'SLUICE_BACKUP_SECRET', message: expect.stringContaining(text) });
const workloadIdentity = (env: Record<string, string>) => ({ origin: { from: 'workloadIdentity', env } as const });

async function serve(...args: Parameters<typeof startMockService>): Promise<string> {
  const { url, stop } = await startMockService(...args);
  onTestFinished(stop);
  return url;
}

function newCertificate() {
  const directory = mkdtempSync(join(folder, 'tls-'));
  const authority = createAuthority(directory, 'ca');
  return { ca: authority.cert, certificate: issueCertificate(directory, 'server', authority) };
}

describe('Google Cloud Storage', () => {
  /** A store that records the Authorization header of each request. */
  async function recordingStore(tls?: Parameters<typeof serve>[1]) {
    const sent: unknown[] = [];
    const endpoint = await serve(({ headers }) => {
      sent.push(headers.authorization);
      return {};
    }, tls);
    return { sent, flags: { target: 'gs://books', endpoint } };
  }

  async function metadataServer(server: string) {
    const paths: unknown[] = [];
    const url = await serve(({ url: path, headers }) => {
      paths.push(path);
      if (headers['metadata-flavor'] !== 'Google') return { status: 403 };
      return path === '/' ? { headers: { server } } : { json: { access_token: 'of-pod', expires_in: 3_600 } };
    });
    return { paths, options: workloadIdentity({ GCE_METADATA_HOST: new URL(url).host }) };
  }

  test('workload identity gets one token from the GKE metadata server', async () => {
    const [{ sent, flags }, { paths, options }] = [await recordingStore(), await metadataServer('GKE Metadata Server')];
    const target = targetOf(flags, options);
    await target.directories('');
    await target.directories('');
    expect(sent).toEqual(['Bearer of-pod', 'Bearer of-pod']);
    expect(paths).toEqual(['/', '/computeMetadata/v1/instance/service-accounts/default/token']);
  });

  test('workload identity does not request the token of the node', async () => {
    const [{ flags }, { paths, options }] = [await recordingStore(), await metadataServer('Metadata Server for VM')];
    await expect(targetOf(flags, options).directories('')).rejects.toMatchObject(secretError('not the GKE metadata'));
    expect(paths).toEqual(['/']);
  });

  test('a rotated service account key is used after a minute', async () => {
    const { sent, flags } = await recordingStore();
    const tokens = await serve(({ url }) => ({ json: { access_token: url?.slice(1), expires_in: 3_600 } }));
    const key = (name: string) => ({ gcsServiceAccountKey: serviceAccountKey(`${tokens}/${name}`) });
    const [clock, directory] = [new VirtualClock(), secrets(key('first'))];
    const target = targetOf({ ...flags, secrets: directory }, { clock });
    await target.directories('');
    writeSecrets(directory, key('second'));
    await clock.advance(60_000);
    await target.directories('');
    expect(sent).toEqual(['Bearer first', 'Bearer second']);
  });

  test.for(['{"type":"external_account"}', 'not JSON'])('the key %s is refused', async (gcsServiceAccountKey) => {
    const { flags } = await recordingStore();
    const target = targetOf({ ...flags, secrets: secrets({ gcsServiceAccountKey }) });
    await expect(target.directories('')).rejects.toMatchObject(secretError('not a service account key'));
  });

  const origin = { from: 'user', env: { CLOUDSDK_AUTH_ACCESS_TOKEN: 'token-of-user' } } as const;

  test('an endpoint with a private CA needs ca.crt', async () => {
    const { ca, certificate } = newCertificate();
    const { sent, flags } = await recordingStore(certificate);
    await expect(targetOf(flags, { origin }).directories('')).rejects.toThrow(/certificate/);
    await targetOf({ ...flags, secrets: secrets({ ca }) }, { origin }).directories('');
    expect(sent).toEqual(['Bearer token-of-user']);
  });

  test('a missing bucket does not count as a missing fence, and the error contains no token', async () => {
    const json = { error: { code: 404, message: 'The specified bucket does not exist.' } };
    const target = targetOf({ target: 'gs://books', endpoint: await serve(() => ({ status: 404, json })) }, { origin });
    const error = await target.read('fenced').catch((failure: unknown) => failure);
    expect(error).toMatchObject({ code: 'SLUICE_BACKUP_UNAVAILABLE', message: expect.stringContaining('not exist') });
    expect(inspect(error, { depth: 9 })).not.toContain('token-of-user');
  });
});

describe('Azure Blob Storage', () => {
  test('workload identity without its variables is reported as SLUICE_BACKUP_SECRET', async () => {
    const target = targetOf({ target: 'azure://shop/books', endpoint: await serve(() => ({})) }, workloadIdentity({}));
    await expect(target.read('fenced')).rejects.toMatchObject(secretError('AZURE_FEDERATED_TOKEN_FILE'));
  });

  describe('with TLS', { tags: [LONG_TAG] }, () => {
    const { name, key } = azureAccount;
    const target = `azure://${name}/books`;
    let tls: ReturnType<typeof newCertificate>;
    let endpoint: string;
    let sign: (permissions: string) => Promise<string>;

    beforeAll(async () => {
      const { ContainerClient, ContainerSASPermissions, StorageSharedKeyCredential } = await import(
        '@azure/storage-blob'
      );
      tls = newCertificate();
      const server = await startAzurite(tls.certificate);
      endpoint = `${server.url}/${name}`;
      const options: object = { tlsOptions: { ca: tls.ca } };
      const container = new ContainerClient(`${endpoint}/books`, new StorageSharedKeyCredential(name, key), options);
      await container.create();
      sign = async (letters) => {
        const permissions = ContainerSASPermissions.parse(letters);
        return new URL(await container.generateSasUrl({ permissions, expiresOn: new Date(Date.now() + 3_600_000) }))
          .search;
      };
      return server.stop;
    }, 900_000);

    test('an endpoint with a private CA needs ca.crt', async () => {
      const read = (files: SecretFiles) => targetOf({ target, endpoint, secrets: secrets(files) }).read('none');
      await expect(read({ azureAccountKey: key })).rejects.toThrow(/certificate/);
      expect(await read({ azureAccountKey: key, ca: tls.ca })).toBeUndefined();
    });

    test('a shared access signature grants its permissions, and an error does not contain it', async () => {
      const signed = async (letters: string) =>
        targetOf({ target, endpoint, secrets: secrets({ azureSasToken: await sign(letters), ca: tls.ca }) });
      const [writer, reader] = [await signed('rwdl'), await signed('rl')];
      const create = () => writer.create?.('signed/1', Buffer.from('x'));
      expect([await create(), await create()]).toEqual([true, false]);
      expect(await reader.directories('')).toContain('signed');
      const error = await reader.create?.('signed/2', Buffer.from('x')).catch((failure: unknown) => failure);
      expect(error).toMatchObject({ code: 'SLUICE_BACKUP_UNAVAILABLE' });
      expect(inspect(error, { depth: 9 })).not.toContain('sig=');
      await writer.remove('signed/1');
    });

    test('workload identity exchanges the projected token, and a refusal is reported', async () => {
      const now = Math.floor(Date.now() / 1_000);
      const claims = {
        aud: 'https://storage.azure.com',
        iss: 'https://sts.windows.net/t/',
        iat: now,
        nbf: now,
        exp: now + 3_600,
      };
      const parts = [{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
      const authority: string = await serve(({ method }, body) => {
        const base = `${authority}/tenant`;
        if (method === 'GET') {
          const endpoints = { token_endpoint: `${base}/token`, authorization_endpoint: `${base}/authorize` };
          return { json: { ...endpoints, issuer: `${base}/v2.0`, jwks_uri: `${base}/keys` } };
        }
        return new URLSearchParams(body).get('client_assertion') === 'projected'
          ? { json: { token_type: 'Bearer', access_token: `${parts.join('.')}.`, expires_in: 3_600 } }
          : { status: 400, json: { error: 'invalid_client', error_description: 'No matching federated identity' } };
      }, tls.certificate);
      const trusted = getCACertificates();
      setDefaultCACertificates([tls.ca]);
      onTestFinished(() => setDefaultCACertificates(trusted));
      const withToken = (token: string) => {
        writeFileSync(join(folder, token), token);
        const env = { AZURE_CLIENT_ID: token, AZURE_TENANT_ID: 'tenant', AZURE_AUTHORITY_HOST: `${authority}/` };
        const options = workloadIdentity({ ...env, AZURE_FEDERATED_TOKEN_FILE: join(folder, token) });
        return targetOf({ target, endpoint }, options);
      };
      expect(await withToken('projected').create?.('of-pod', Buffer.from('x'))).toBe(true);
      await expect(withToken('foreign').read('of-pod')).rejects.toMatchObject(secretError('No matching federated'));
    });
  });
});
