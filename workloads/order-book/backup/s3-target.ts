import { Agent } from 'node:https';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { BackupSecrets } from './secrets.ts';
import type { Target } from './target.ts';

export interface S3Options {
  readonly bucket: string;
  /** Stands before all names; empty or with a "/" at its end. */
  readonly prefix: string;
  /** Of a store that is not that of AWS: scheme, host and port. */
  readonly endpoint: string | undefined;
  /** Read anew for each request that needs them: who changes the Secret need not restart anything. */
  readonly secrets: () => Promise<BackupSecrets>;
}

const CONNECT_MS = 5_000;
const ANSWER_MS = 60_000;
/** Credentials are read again after so long. */
const FRESH_MS = 60_000;

/** Backups in a bucket of an S3-compatible store. */
export class S3Target implements Target {
  readonly description: string;
  private readonly options: S3Options;
  private client: Promise<S3Client> | undefined;

  constructor(options: S3Options) {
    const { bucket, prefix, endpoint } = options;
    this.options = options;
    this.description = `s3://${bucket}/${prefix}${endpoint === undefined ? '' : ` at ${endpoint}`}`;
  }

  async list(prefix: string): Promise<string[]> {
    const { bucket: Bucket, prefix: own } = this.options;
    const names: string[] = [];
    let ContinuationToken: string | undefined;
    do {
      const page = await this.try((client) =>
        client.send(new ListObjectsV2Command({ Bucket, Prefix: own + prefix, ContinuationToken })),
      );
      for (const { Key = '' } of page.Contents ?? []) names.push(Key.slice(own.length));
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken !== undefined);
    return names.toSorted();
  }

  async read(name: string): Promise<Uint8Array> {
    const found = await this.try(async (client) => {
      const { Body } = await client.send(new GetObjectCommand(this.object(name)));
      return Body?.transformToByteArray();
    });
    return found ?? new Uint8Array(0);
  }

  async write(name: string, content: Uint8Array): Promise<void> {
    await this.try((client) => client.send(new PutObjectCommand({ ...this.object(name), Body: content })));
  }

  async remove(name: string): Promise<void> {
    await this.try((client) => client.send(new DeleteObjectCommand(this.object(name))));
  }

  private object(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.options.bucket, Key: this.options.prefix + name };
  }

  private async try<T>(use: (client: S3Client) => Promise<T>): Promise<T> {
    this.client ??= this.connect();
    const { client } = this;
    try {
      return await use(await client);
    } catch (error) {
      // Whatever it was, the next try begins with what the files say then.
      if (this.client === client) this.client = undefined;
      if (error instanceof CodedError) throw error;
      const { name, message } = error as Error;
      const sentence = `${this.description} cannot be used for backups: ${message} (${name})`;
      throw new CodedError(errors.backupUnavailable, sentence, { cause: error });
    }
  }

  private async connect(): Promise<S3Client> {
    const { endpoint, secrets } = this.options;
    const { ca } = await secrets();
    return new S3Client({
      // Where the bucket of AWS is elsewhere, the store says so.
      region: 'us-east-1',
      followRegionRedirects: true,
      ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
      credentials: async () => {
        const { accessKeyId, secretAccessKey } = await secrets();
        if (accessKeyId === undefined || secretAccessKey === undefined) {
          const sentence = `The Secret for ${this.description} lends no access key: see docs/order-book/backup.md.`;
          throw new CodedError(errors.backupSecret, sentence);
        }
        return { accessKeyId, secretAccessKey, expiration: new Date(Date.now() + FRESH_MS) };
      },
      // Other stores than that of AWS know none of its newer checksums; each object has one of its own.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler: {
        connectionTimeout: CONNECT_MS,
        requestTimeout: ANSWER_MS,
        ...(ca !== undefined && { httpsAgent: new Agent({ keepAlive: true, ca }) }),
      },
    });
  }
}
