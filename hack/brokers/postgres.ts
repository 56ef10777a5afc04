import { globSync } from 'node:fs';
import { appendFile, chmod, chown, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { attempt, run } from '../cluster/command.ts';
import { ensureInstalled } from '../cluster/debian.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** PostgreSQL does not run as root. */
const NOBODY = 65_534;
const INSTALLED = '/usr/lib/postgresql/*/bin';

/** Path of a program of the newest PostgreSQL that is installed. */
export function postgresProgram(name: string): string {
  return join(globSync(INSTALLED).sort().at(-1) ?? '', name);
}

/** PostgreSQL of Debian. Anybody who reaches `host` is let in, as user `sluice` of the database `postgres`. With `primary` it is a standby of that one. */
export async function startPostgres(host = '127.0.0.1', primary?: BrokerServer): Promise<BrokerServer> {
  if (globSync(INSTALLED).length === 0) {
    await ensureInstalled('postgres', 'postgresql', { log: '/dev/null', signal: new AbortController().signal });
  }
  const [port = 0] = await freePorts(1);
  const isRoot = process.getuid?.() === 0;
  const asNobody = isRoot ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : [];
  return startBroker({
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
        const [program = '', ...rest] = [...asNobody, ...make, '--pgdata', data, '--username', 'sluice'];
        await chmod(data, 0o700);
        await run(program, rest, { cwd: directory });
        await appendFile(join(data, 'pg_hba.conf'), 'host all all samenet trust\n');
      } else await childrenGone(data);
      return [...asNobody, postgresProgram('postgres'), '-D', data, '-k', directory, '-h', host, '-p', String(port)];
    },
    ready: async () => {
      return (await attempt(postgresProgram('pg_isready'), ['-h', host, '-p', String(port)])).code === 0;
    },
  });
}

/** The children of a server that was killed end a moment later, and until then no other one starts on its data. They share memory, whose id it wrote down. */
async function childrenGone(data: string): Promise<void> {
  const lines = (await readFile(join(data, 'postmaster.pid'), 'utf8').catch(() => '')).split('\n');
  const id = lines[6]?.trim().split(/\s+/)[1];
  await eventually('the children of the former server are gone', { limitMs: 30_000, everyMs: 20 }, async () => {
    const segments = (await readFile('/proc/sysvipc/shm', 'utf8')).split('\n').map((line) => line.trim().split(/\s+/));
    // The columns are key, shmid, perms, size, cpid, lpid and nattch.
    return segments.every(([, segment, , , , , attached]) => segment !== id || attached === '0');
  });
}
