import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { type BrokerServer, startHttpServer } from './server.ts';

/** The credentials that the store of `startS3` accepts. */
export const s3Keys = { accessKeyId: 'sluice', secretAccessKey: 'sluice-of-tests' } as const;
export const S3_BUCKET = 'books';

export interface S3ServerOptions {
  /** The store rejects requests that are signed for another region. Default: us-east-1. */
  readonly region?: string;
  /** Lets clients create buckets with versioning and Object Lock. */
  readonly versioning?: boolean;
}

/** An S3-compatible store with one empty bucket, without TLS. */
export async function startS3(
  host = '127.0.0.1',
  { region = 'us-east-1', versioning = false }: S3ServerOptions = {},
): Promise<BrokerServer> {
  const program = join(await ensureBinaries(['versitygw']), 'versitygw');
  return startHttpServer({
    name: 's3',
    host,
    command: async (directory, port) => {
      const data = join(directory, 'data');
      // The store keeps object metadata in this directory, because not every file system has extended attributes.
      const attributes = join(directory, 'attributes');
      await mkdir(join(data, S3_BUCKET), { recursive: true });
      await mkdir(attributes, { recursive: true });
      const { accessKeyId, secretAccessKey } = s3Keys;
      const listen = ['--port', `${host}:${port}`, '--access', accessKeyId, '--secret', secretAccessKey, '--quiet'];
      const versions = join(directory, 'versions');
      await mkdir(versions, { recursive: true });
      const backend = ['--sidecar', attributes, ...(versioning ? ['--versioning-dir', versions] : []), data];
      return [program, ...listen, '--region', region, 'posix', ...backend];
    },
    // A running store rejects anonymous requests with 403.
    ready: ['/', 403],
  });
}
