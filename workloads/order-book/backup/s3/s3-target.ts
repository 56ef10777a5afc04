import { createHash } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2CommandOutput,
  PutObjectCommand,
  type PutObjectCommandInput,
  S3Client,
  type S3ServiceException,
} from '@aws-sdk/client-s3';
import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import { createAgent } from '../cloud/proxy.ts';
import { STALL_MS, uploadLimitMs, type Watchdog, withStallTimeout } from '../stall-timeout.ts';
import { type StoredObject, type Target, unconditional } from '../target.ts';
import type { CredentialSource } from './credentials.ts';

export interface S3Options {
  readonly clock: Clock;
  readonly bucket: string;
  /** The prefix of every object name in the bucket. It is empty or ends with "/". */
  readonly prefix: string;
  /** URL of an S3-compatible store. Undefined for AWS. */
  readonly endpoint: string | undefined;
  readonly region: string;
  /**
   * Returns the source of S3 credentials. Like `ca`, it is called again after every failure, so that a corrected Secret
   * needs no restart.
   */
  readonly credentials: () => CredentialSource;
  /** CA certificates in PEM format that replace those of the system. */
  readonly ca: () => Promise<string | undefined>;
}

const CONNECT_MS = 5_000;

/** A backup target in a bucket of an S3-compatible store. */
export class S3Target implements Target {
  readonly description: string;
  private readonly options: S3Options;
  private client: Promise<S3Client> | undefined;

  constructor(options: S3Options) {
    const { bucket, prefix, endpoint } = options;
    this.options = options;
    this.description = `s3://${bucket}/${prefix}${endpoint === undefined ? '' : ` at ${endpoint}`}`;
  }

  async *list(directory: string): AsyncGenerator<StoredObject[]> {
    const { length } = this.options.prefix + directory;
    for await (const { Contents = [] } of this.pages(directory)) {
      yield Contents.map(({ Key = '', Size = 0 }) => ({ name: Key.slice(length), bytes: Size }));
    }
  }

  async directories(directory: string): Promise<string[]> {
    const { length } = this.options.prefix + directory;
    const names: string[] = [];
    for await (const { CommonPrefixes = [] } of this.pages(directory)) {
      names.push(...CommonPrefixes.map(({ Prefix = '' }) => Prefix.slice(length, -1)));
    }
    return names.sort();
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.request('read from', async (client, { signal, progress }) => {
      const response = await client
        .send(new GetObjectCommand(this.object(name)), { abortSignal: signal })
        .catch((error: Error) => (error.name === 'NoSuchKey' ? undefined : Promise.reject(error)));
      if (response === undefined) return undefined;
      const chunks: Buffer[] = [];
      for await (const chunk of addAbortSignal(signal, response.Body as Readable)) {
        progress();
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    });
  }

  async write(name: string, content: Uint8Array): Promise<void> {
    const command = new PutObjectCommand(this.upload(name, content));
    const limitMs = uploadLimitMs(content);
    await this.request('write to', (client, { signal }) => client.send(command, { abortSignal: signal }), limitMs);
  }

  create(name: string, content: Uint8Array): Promise<boolean> {
    const command = new PutObjectCommand({ ...this.upload(name, content), IfNoneMatch: '*' });
    return this.request('write to', (client, { signal }) =>
      client.send(command, { abortSignal: signal }).then(
        () => true,
        (error: S3ServiceException) => {
          if (error.name === 'PreconditionFailed') return false;
          throw error.name === 'NotImplemented' || error.$metadata?.httpStatusCode === 501
            ? unconditional(this)
            : error;
        },
      ),
    );
  }

  async remove(name: string): Promise<void> {
    const command = new DeleteObjectCommand(this.object(name));
    await this.request('delete from', (client, { signal }) => client.send(command, { abortSignal: signal }));
  }

  private async *pages(directory: string): AsyncGenerator<ListObjectsV2CommandOutput> {
    const { bucket: Bucket, prefix } = this.options;
    let ContinuationToken: string | undefined;
    do {
      const command = new ListObjectsV2Command({
        Bucket,
        Prefix: prefix + directory,
        Delimiter: '/',
        ContinuationToken,
      });
      const page = await this.request('list', (client, { signal }) => client.send(command, { abortSignal: signal }));
      yield page;
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken);
  }

  private upload(name: string, content: Uint8Array): PutObjectCommandInput {
    // Buckets with Object Lock require a checksum. Content-MD5 is the only one that every S3-compatible store accepts.
    return { ...this.object(name), Body: content, ContentMD5: createHash('md5').update(content).digest('base64') };
  }

  private object(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.options.bucket, Key: this.options.prefix + name };
  }

  private async request<T>(
    action: string,
    send: (client: S3Client, watchdog: Watchdog) => Promise<T>,
    limitMs = STALL_MS,
  ): Promise<T> {
    this.client ??= this.connect();
    const { client } = this;
    try {
      return await withStallTimeout(this.options.clock, limitMs, async (watchdog) => send(await client, watchdog));
    } catch (error) {
      if (this.client === client) this.client = undefined;
      if (error instanceof CodedError) throw error;
      const { name, message, code } = error as NodeJS.ErrnoException;
      const cause = `${(message || code || '').replace(/\.$/, '')}${name === 'Error' ? '' : ` (${name})`}`;
      const text = `Cannot ${action} ${this.description}: ${cause}. Check the endpoint, region, bucket and credentials.`;
      throw new CodedError(errors.backupUnavailable, text, { cause: error });
    }
  }

  private async connect(): Promise<S3Client> {
    const { endpoint, region, credentials } = this.options;
    const ca = await this.options.ca();
    return new S3Client({
      region,
      followRegionRedirects: true,
      // Set the defaults mode, because the environment could select "auto", which queries the EC2 metadata service.
      defaultsMode: 'legacy',
      ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
      credentials: credentials(),
      // Many S3-compatible stores reject the newer checksums of AWS.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler: {
        connectionTimeout: CONNECT_MS,
        httpAgent: createAgent('http:'),
        httpsAgent: createAgent('https:', { ca }),
      },
    });
  }
}
