import { globSync } from 'node:fs';
import { appendFile, chmod, chown, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { attempt, run } from '../../hack/local/cluster/command.ts';
import { ensureInstalled } from '../../hack/local/cluster/from-source/debian.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { POSTGRES_DIRECTORIES } from './prerequisites.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** The UID and GID of `nobody`. PostgreSQL refuses to run as root. */
const NOBODY = 65_534;

const isRoot = process.getuid?.() === 0;

/** A command prefix that drops root privileges. Changing the user clears the parent death signal, so it is set again. */
export const unprivileged: readonly string[] = isRoot
  ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', '--pdeathsig', 'keep']
  : [];

/** Returns the path of a program in the newest installed PostgreSQL version. */
export function postgresProgram(name: string): string {
  return join(globSync(POSTGRES_DIRECTORIES).sort().at(-1) ?? '', name);
}

/**
 * Starts Debian's PostgreSQL. Any client that can reach `host` may connect to the database `postgres` as user `sluice`,
 * without a password. If `primary` is set, the server is a standby of it.
 */
export async function startPostgres(host = '127.0.0.1', primary?: BrokerServer): Promise<BrokerServer> {
  if (globSync(POSTGRES_DIRECTORIES).length === 0) {
    await ensureInstalled('postgres', 'postgresql', { log: '/dev/null', signal: new AbortController().signal });
  }
  const [port = 0] = await freePorts(1);
  const server = await startBroker({
    name: 'postgres',
    host,
    port,
    command: async (directory) => {
      const data = join(directory, 'data');
      if (isRoot) for (const path of [directory, data]) await chown(path, NOBODY, NOBODY);
      if ((await readdir(data)).length === 0) {
        const make =
          primary === undefined
            ? [postgresProgram('initdb'), '--auth=trust', '--encoding=UTF8', '--locale=C']
            : [
                postgresProgram('pg_basebackup'),
                `--dbname=${primary.url}`,
                '--write-recovery-conf',
                '--checkpoint=fast',
              ];
        const [program = '', ...rest] = [...unprivileged, ...make, '--pgdata', data, '--username', 'sluice'];
        await chmod(data, 0o700);
        await run(program, rest, { cwd: directory });
        await appendFile(join(data, 'pg_hba.conf'), 'host all all samenet trust\n');
      } else await childrenGone(data);
      return [
        ...unprivileged,
        postgresProgram('postgres'),
        '-D',
        data,
        '-k',
        directory,
        '-h',
        host,
        '-p',
        String(port),
      ];
    },
    ready: () => acceptsConnections(host, port),
  });
  const killPostmaster = server.kill;
  // Backends outlive the postmaster, and can still run a query on an open connection until they notice its exit.
  server.kill = () => killPostmaster().then(() => childrenGone(join(server.directory, 'data')));
  return server;
}

export async function acceptsConnections(host: string, port: number): Promise<boolean> {
  return (await attempt(postgresProgram('pg_isready'), ['-h', host, '-p', String(port)])).code === 0;
}

/** Writes a file that only the server may read, such as `server.key`, into its data directory. */
export async function writeServerFile({ directory }: BrokerServer, name: string, content: string): Promise<void> {
  const path = join(directory, 'data', name);
  await writeFile(path, content, { mode: 0o600 });
  if (isRoot) await chown(path, NOBODY, NOBODY);
}

/**
 * Waits until the child processes of a killed server have exited, because no new server can start on its data before
 * then. They are attached to a shared memory segment whose ID is in `postmaster.pid`.
 */
async function childrenGone(data: string): Promise<void> {
  const lines = (await readFile(join(data, 'postmaster.pid'), 'utf8').catch(() => '')).split('\n');
  const id = lines[6]?.trim().split(/\s+/)[1];
  await eventually(
    'the child processes of the previous server have exited',
    { limitMs: 30_000, everyMs: 20 },
    async () => {
      const segments = (await readFile('/proc/sysvipc/shm', 'utf8'))
        .split('\n')
        .map((line) => line.trim().split(/\s+/));
      // The columns are key, shmid, perms, size, cpid, lpid and nattch.
      return segments.every(([, segment, , , , , attached]) => segment !== id || attached === '0');
    },
  );
}
