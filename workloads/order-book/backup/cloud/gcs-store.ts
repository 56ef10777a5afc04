import { createHash } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import { Storage } from '@google-cloud/storage';
import type { StoreSettings } from './cloud-target.ts';
import type { GcsCredentials } from './credentials.ts';
import { authClientOf } from './gcs-auth.ts';
import type { ObjectStore, Pause } from './object-store.ts';
import { createAgent } from './proxy.ts';

export interface GcsLocation {
  readonly endpoint: string;
  readonly bucket: string;
  readonly pageObjects: number;
}

type Request = Parameters<Storage['storageTransport']['makeRequest']>[0] & { readonly signal: AbortSignal };

interface Listing {
  readonly items?: readonly { readonly name: string; readonly size?: string }[];
  readonly prefixes?: readonly string[];
  readonly nextPageToken?: string;
}

interface RequestError extends Error {
  readonly status?: number;
  readonly code?: number | string;
}

const RETRY_DELAYS_MS = [250, 1_000];
/** Cloud Storage accepts one write per second to an object. These delays end before the request times out. */
const RATE_LIMIT_DELAYS_MS = [250, 1_000, 2_000, 4_000, 8_000];
const TRANSIENT = new Set([408, 500, 502, 503, 504, 'ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN']);

/**
 * A bucket in Google Cloud Storage. Requests use the SDK's transport instead of its File class, which cannot abort a
 * request, and whose uploads have a fixed multipart boundary that the data of a client could contain.
 */
export function connect(
  location: GcsLocation,
  { credentials, ca }: StoreSettings<GcsCredentials>,
  pause: Pause,
): ObjectStore {
  const { endpoint, bucket } = location;
  const authClient = authClientOf(credentials);
  const { storageTransport } = new Storage({
    apiEndpoint: endpoint,
    authClient,
    // No request needs a project, but without one the SDK would query the metadata server for it.
    projectId: 'unused',
    // The SDK ignores its retry limit, and keeps retrying after a request is aborted.
    retryOptions: { autoRetry: false },
  });
  const agent = createAgent(endpoint, { ca });
  async function send<T>(request: Request): Promise<T> {
    for (let retries = 0; ; retries++) {
      try {
        return (await storageTransport.makeRequest<T>({ ...request, agent })).data;
      } catch (error) {
        const delayMs = retryDelaysMs(error as RequestError)[retries];
        if (delayMs === undefined) throw withServerMessage(error as RequestError);
        await pause(delayMs, request.signal);
      }
    }
  }
  const objects = `storage/v1/b/${encodeURIComponent(bucket)}/o`;
  const urlOf = (name: string): string => `${endpoint}/${objects}/${encodeURIComponent(name)}`;

  return {
    async authenticate() {
      await authClient.getAccessToken();
    },

    async list(prefix, pageToken, signal) {
      const queryParameters = {
        prefix,
        delimiter: '/',
        maxResults: location.pageObjects,
        fields: 'items(name,size),prefixes,nextPageToken',
        ...(pageToken !== undefined && { pageToken }),
      };
      const page = await send<Listing>({ url: `${endpoint}/${objects}`, queryParameters, signal });
      // Without this check, a web page at a wrong endpoint would count as an empty bucket.
      if (typeof page !== 'object') throw new Error('the response is not a list of objects');
      return {
        objects: (page.items ?? []).map(({ name, size = '0' }) => ({ name, bytes: Number(size) })),
        directories: page.prefixes ?? [],
        next: page.nextPageToken,
      };
    },

    async read(name, { signal, progress }) {
      const request: Request = { url: urlOf(name), queryParameters: { alt: 'media' }, responseType: 'stream', signal };
      const body = await send<Readable>(request).catch(ignoreMissingObject);
      if (body === undefined) return undefined;
      const chunks: Buffer[] = [];
      for await (const chunk of addAbortSignal(signal, body)) {
        progress();
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    },

    write(name, content, ifAbsent, signal) {
      return send({
        method: 'POST',
        url: `${endpoint}/upload/${objects}`,
        queryParameters: { uploadType: 'multipart', name, ...(ifAbsent && { ifGenerationMatch: 0 }) },
        ...multipart(name, content),
        signal,
      }).then(
        () => true,
        (error: RequestError) => (ifAbsent && error.status === 412 ? false : Promise.reject(error)),
      );
    },

    mayBeImmutable: (error) => (error as RequestError).status === 403,

    async remove(name, signal) {
      await send({ method: 'DELETE', url: urlOf(name), signal }).catch(ignoreMissingObject);
    },
  };
}

function retryDelaysMs({ status, code = '' }: RequestError): readonly number[] {
  if (status === 429) return RATE_LIMIT_DELAYS_MS;
  return TRANSIENT.has(status ?? code) ? RETRY_DELAYS_MS : [];
}

/** The SDK does not parse the error of a download, so its message may be a JSON document of several lines. */
function withServerMessage(error: RequestError): RequestError {
  const message = /^\s*\{.*?"message":\s*"((?:[^"\\]|\\.)*)"/s.exec(error.message)?.[1];
  return message === undefined ? error : Object.assign(error, { message });
}

/** The body of an upload that the server verifies against its MD5 digest. */
function multipart(name: string, content: Uint8Array): { headers: Record<string, string>; body: Buffer<ArrayBuffer> } {
  const digest = createHash('md5').update(content).digest();
  // The content cannot contain its own digest.
  const boundary = digest.toString('hex');
  const part = (type: string): string => `--${boundary}\r\nContent-Type: ${type}\r\n\r\n`;
  const metadata = JSON.stringify({ name, md5Hash: digest.toString('base64') });
  const head = `${part('application/json')}${metadata}\r\n${part('application/octet-stream')}`;
  return {
    headers: { 'Content-Type': `multipart/related; boundary=${boundary}` },
    body: Buffer.concat([Buffer.from(head), content, Buffer.from(`\r\n--${boundary}--\r\n`)]),
  };
}

/** A missing bucket has the same status and reason as a missing object. Only the message differs. */
function ignoreMissingObject(error: RequestError): undefined {
  if (error.status === 404 && !/bucket does not exist/i.test(error.message)) return undefined;
  throw error;
}
