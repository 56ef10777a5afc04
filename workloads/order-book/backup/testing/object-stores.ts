import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupSecretFiles } from '@sluice/contract';
import { azureAccount, startAzurite } from '../../../../test-harness/servers/azurite.ts';
import { startGcs } from '../../../../test-harness/servers/gcs.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../../../../test-harness/servers/s3.ts';
import { startMockService } from './mock-service.ts';

export type SecretFiles = Partial<Record<keyof typeof backupSecretFiles, string>>;

/** An object store on loopback with the empty bucket `books`. */
export interface TestStore {
  readonly port: number;
  /** The start of a target URL, up to the name of the bucket. */
  readonly base: string;
  /** What follows the host and port in the endpoint. */
  readonly endpointPath: string;
  readonly secrets: SecretFiles;
  /** Credentials that the store or its token endpoint rejects. */
  readonly wrongSecrets: SecretFiles;
  /** The same credentials as `secrets`, as the variables of a user's shell. */
  readonly env: Readonly<Record<string, string>>;
  stop(): Promise<void>;
}

/** Writes the files of a mounted Secret to `directory`, and returns it. */
export function writeSecrets(directory: string, files: SecretFiles): string {
  for (const [key, value] of Object.entries(files)) {
    writeFileSync(join(directory, backupSecretFiles[key as keyof SecretFiles]), `${value}\n`);
  }
  return directory;
}

export function serviceAccountKey(tokenUrl: string): string {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  return JSON.stringify({
    type: 'service_account',
    client_email: 'books@shop.iam.gserviceaccount.com',
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    token_uri: tokenUrl,
  });
}

export async function startS3Store(): Promise<TestStore> {
  const { port, stop } = await startS3();
  const wrongSecrets = { ...s3Keys, secretAccessKey: 'wrong' };
  const env = { AWS_ACCESS_KEY_ID: s3Keys.accessKeyId, AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey };
  return { port, stop, base: 's3://', endpointPath: '', secrets: s3Keys, wrongSecrets, env };
}

export async function startAzureStore(): Promise<TestStore> {
  const { ContainerClient, StorageSharedKeyCredential } = await import('@azure/storage-blob');
  const { name, key } = azureAccount;
  const { url, port, stop } = await startAzurite();
  await new ContainerClient(`${url}/${name}/${S3_BUCKET}`, new StorageSharedKeyCredential(name, key)).create();
  return {
    port,
    stop,
    base: `azure://${name}/`,
    endpointPath: `/${name}`,
    secrets: { azureAccountKey: key },
    wrongSecrets: { azureAccountKey: btoa('wrong') },
    env: { AZURE_STORAGE_KEY: key },
  };
}

export async function startGcsStore(): Promise<TestStore> {
  const server = await startGcs(S3_BUCKET);
  const tokens = await startMockService(({ url }) =>
    url === '/token'
      ? { json: { access_token: 'from-key', expires_in: 3_600 } }
      : { status: 400, json: { error: 'invalid_grant', error_description: 'Invalid JWT Signature.' } },
  );
  const secrets = { gcsServiceAccountKey: serviceAccountKey(`${tokens.url}/token`) };
  const directory = writeSecrets(mkdtempSync(join(server.directory, 'key-')), secrets);
  return {
    port: server.port,
    base: 'gs://',
    endpointPath: '',
    secrets,
    wrongSecrets: { gcsServiceAccountKey: serviceAccountKey(`${tokens.url}/revoked`) },
    env: { GOOGLE_APPLICATION_CREDENTIALS: join(directory, backupSecretFiles.gcsServiceAccountKey) },
    stop: () => {
      tokens.stop();
      return server.stop();
    },
  };
}
