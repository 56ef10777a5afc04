import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { ImageConfig } from '../../hack/build/images/dockerfile.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { debianProgram } from './debian-program.ts';
import { startHttpServer } from './server.ts';

const CREDENTIALS = btoa('sluice:registry-of-tests');
/** The same user and the bcrypt hash of the password. */
const HTPASSWD = 'sluice:$2b$04$qAe/Eqhywk2qnVXpM5l3Z.M7v4MTrG/sPx/pu7Io1nOE3H.7tyKqq\n';
const ACCEPT = 'application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json';

interface Index {
  readonly manifests: readonly { digest: string; platform: { os: string; architecture: string } }[];
}

export interface PulledImage {
  readonly architecture: string;
  readonly config: ImageConfig;
  /** Extracts the layers into `folder`. */
  unpack(folder: string): Promise<void>;
}

/** Starts the Distribution registry on `address`. It requires a password, which is in the folder `dockerConfig`. */
export async function startRegistry(parent: string, address = '127.0.0.1') {
  const program = await debianProgram('docker-registry', 'docker-registry', parent);
  const { url, stop } = await startHttpServer({
    name: 'registry',
    host: address,
    command: async (directory, port) => {
      const [file, users] = [join(directory, 'config.yaml'), join(directory, 'htpasswd')];
      const storage = { filesystem: { rootdirectory: join(directory, 'data') } };
      const auth = { htpasswd: { realm: 'test', path: users } };
      await writeFile(users, HTPASSWD);
      await writeFile(file, stringify({ version: '0.1', storage, auth, http: { addr: `${address}:${port}` } }));
      return [program, 'serve', file];
    },
    ready: ['/v2/', 401],
  });
  const host = url.replace('http://', '');
  const dockerConfig = join(parent, 'docker-config');
  await mkdir(dockerConfig);
  await writeFile(join(dockerConfig, 'config.json'), JSON.stringify({ auths: { [host]: { auth: CREDENTIALS } } }));

  const get = (path: string) =>
    fetch(`http://${host}/v2/${path}`, { headers: { authorization: `Basic ${CREDENTIALS}`, accept: ACCEPT } });
  const json = async <T>(path: string): Promise<T> => (await (await get(path)).json()) as T;

  /** Returns the images of a tag, by platform. */
  async function pull(repository: string, tag: string): Promise<Record<string, PulledImage>> {
    const images: Record<string, PulledImage> = {};
    for (const { digest, platform } of (await json<Index>(`${repository}/manifests/${tag}`)).manifests) {
      type Manifest = { config: { digest: string }; layers: { digest: string }[] };
      const { config, layers } = await json<Manifest>(`${repository}/manifests/${digest}`);
      const unpack = async (folder: string): Promise<void> => {
        await mkdir(folder);
        for (const layer of layers) {
          await writeFile(`${folder}.tgz`, await (await get(`${repository}/blobs/${layer.digest}`)).bytes());
          await run('tar', ['-xzpf', `${folder}.tgz`, '-C', folder]);
        }
      };
      const file = await json<Omit<PulledImage, 'unpack'>>(`${repository}/blobs/${config.digest}`);
      images[`${platform.os}/${platform.architecture}`] = { ...file, unpack };
    }
    return images;
  }
  return { host, dockerConfig, get, pull, stop };
}
