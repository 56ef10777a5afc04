import { createHash } from 'node:crypto';
import type { Agent } from 'node:http';
import { addAbortSignal, type Readable } from 'node:stream';
import { WorkloadIdentityCredential } from '@azure/identity';
import {
  AnonymousCredential,
  ContainerClient,
  type RestError,
  type StoragePipelineOptions,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import type { StoreSettings } from './cloud-target.ts';
import type { AzureCredentials } from './credentials.ts';
import type { ObjectStore } from './object-store.ts';
import { createAgent } from './proxy.ts';

export interface AzureLocation {
  readonly endpoint: string;
  readonly account: string;
  readonly bucket: string;
  readonly pageObjects: number;
}

const SCOPE = 'https://storage.azure.com/.default';
/** The errors for a write to an existing blob in a container with an immutability policy or a legal hold. */
const IMMUTABLE = ['BlobImmutableDueToPolicy', 'BlobImmutableDueToLegalHold'];
const EXISTS = ['BlobAlreadyExists', 'ConditionNotMet', ...IMMUTABLE];

/** A container in Azure Blob Storage. */
export function connect(location: AzureLocation, { credentials, ca }: StoreSettings<AzureCredentials>): ObjectStore {
  const credential = credentialOf(location.account, credentials);
  const signature = 'sasToken' in credentials ? `?${credentials.sasToken}` : '';
  // The SDK passes the agent on to its HTTP pipeline, although its type omits it.
  const options: StoragePipelineOptions & { agent: Agent } = {
    retryOptions: { maxTries: 3, retryDelayInMs: 100, maxRetryDelayInMs: 1_000 },
    agent: createAgent(location.endpoint, { ca, env: withSdkProxy(process.env) }),
  };
  const container = new ContainerClient(`${location.endpoint}/${location.bucket}${signature}`, credential, options);
  return {
    async authenticate(abortSignal) {
      if (credential instanceof WorkloadIdentityCredential) await credential.getToken(SCOPE, { abortSignal });
    },

    async list(prefix, token, abortSignal) {
      const pages = container
        .listBlobsByHierarchy('/', { prefix, abortSignal })
        .byPage({ maxPageSize: location.pageObjects, ...(token !== undefined && { continuationToken: token }) });
      const page = await pages.next();
      if (page.done) return { objects: [], directories: [], next: undefined };
      const { blobItems, blobPrefixes = [] } = page.value.segment;
      return {
        objects: blobItems.map(({ name, properties }) => ({ name, bytes: properties.contentLength ?? 0 })),
        directories: blobPrefixes.map(({ name }) => name),
        next: page.value.continuationToken,
      };
    },

    async read(name, { signal, progress }) {
      const response = await container
        .getBlobClient(name)
        .download(0, undefined, { abortSignal: signal })
        .catch(ignoring('BlobNotFound'));
      if (response === undefined) return undefined;
      const chunks: Buffer[] = [];
      for await (const chunk of addAbortSignal(signal, response.readableStreamBody as Readable)) {
        progress();
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    },

    async write(name, content, ifAbsent, abortSignal) {
      const body = Buffer.from(content.buffer, content.byteOffset, content.length);
      const upload = container.getBlockBlobClient(name).upload(body, body.length, {
        abortSignal,
        blobHTTPHeaders: { blobContentMD5: createHash('md5').update(body).digest() },
        ...(ifAbsent && { conditions: { ifNoneMatch: '*' } }),
      });
      return (await (ifAbsent ? upload.catch(ignoring(...EXISTS)) : upload)) !== undefined;
    },

    mayBeImmutable: (error) => IMMUTABLE.includes((error as RestError).code ?? ''),

    async remove(name, abortSignal) {
      await container.getBlobClient(name).delete({ abortSignal }).catch(ignoring('BlobNotFound'));
    },
  };
}

/** Azure's tools use the first of these proxies for every URL, whatever its scheme. */
function withSdkProxy(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = ['HTTPS_PROXY', 'ALL_PROXY', 'HTTP_PROXY'].flatMap((name) => [name, name.toLowerCase()]);
  const proxy = names.map((name) => env[name]).find(Boolean);
  return { ...env, HTTPS_PROXY: proxy, HTTP_PROXY: proxy };
}

function credentialOf(account: string, credentials: AzureCredentials) {
  if ('accountKey' in credentials) return new StorageSharedKeyCredential(account, credentials.accountKey);
  if ('sasToken' in credentials) return new AnonymousCredential();
  // Instance discovery would contact the public cloud, even if the authority is in another one.
  return new WorkloadIdentityCredential({ ...credentials, disableInstanceDiscovery: true });
}

function ignoring(...codes: string[]): (error: RestError) => undefined {
  return (error) => {
    if (codes.includes(error.code ?? '')) return undefined;
    throw error;
  };
}
