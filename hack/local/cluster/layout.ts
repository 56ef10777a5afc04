import { homedir } from 'node:os';
import { join } from 'node:path';

/** The paths of the files that the local cluster needs. All are in one directory, shared by all clones of a user. */
export interface Layout {
  readonly root: string;
  /** Downloaded and compiled binaries, such as etcd, kube-apiserver and kind. */
  readonly bin: string;
  /** The Go toolchains for a host whose own is missing or too old, by version. */
  readonly go: string;
  readonly stamps: string;
  readonly logs: string;
  /** Unpacked Debian packages of the private container engine. */
  readonly engine: string;
  /** The configuration of the docker client for the private engine, with the plugin that builds with BuildKit. */
  readonly engineClient: string;
  /** dockerd's own data: images, containers, volumes. */
  readonly engineData: string;
  /** dockerd's runtime files: socket directories of containerd and of running containers. */
  readonly engineRun: string;
  readonly engineSocket: string;
  readonly enginePid: string;
  readonly apt: string;
  /** Unpacked Debian packages of Redis. */
  readonly redis: string;
  /** Unpacked Debian packages of PgBouncer. */
  readonly pgbouncer: string;
  /** Unpacked Debian package of Alertmanager. */
  readonly alertmanager: string;
  /** Temporary files. They may be deleted whenever no process holds the lock. */
  readonly scratch: string;
  readonly lock: string;
  readonly state: string;
}

/** Returns the paths under the cache directory, which is `$XDG_CACHE_HOME/sluice` or `~/.cache/sluice`. */
export function layout(env: NodeJS.ProcessEnv = process.env): Layout {
  const home = env.XDG_CACHE_HOME || join(env.HOME || homedir(), '.cache');
  const root = join(home, 'sluice');
  return {
    root,
    bin: join(root, 'bin'),
    go: join(root, 'go'),
    stamps: join(root, 'stamps'),
    logs: join(root, 'logs'),
    engine: join(root, 'engine'),
    engineClient: join(root, 'engine/usr/libexec/docker'),
    engineData: join(root, 'docker'),
    engineRun: join(root, 'docker-run'),
    engineSocket: join(root, 'docker.sock'),
    enginePid: join(root, 'docker.pid'),
    apt: join(root, 'apt'),
    redis: join(root, 'redis'),
    pgbouncer: join(root, 'pgbouncer'),
    alertmanager: join(root, 'alertmanager'),
    scratch: join(root, 'scratch'),
    lock: join(root, 'lock'),
    state: join(root, 'state.json'),
  };
}
