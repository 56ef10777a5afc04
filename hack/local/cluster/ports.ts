import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { ClusterError } from './errors.ts';
import { commandLine } from './process.ts';

interface Listener {
  readonly port: number;
  readonly inode: string;
}

const LISTENING = '0A';
/** 127.0.0.1, 0.0.0.0, :: and ::ffff:127.0.0.1, in the address format of /proc/net/tcp and tcp6. */
const loopbackHolders = new Set(['0100007F', '00000000', '0'.repeat(32), '0000000000000000FFFF00000100007F']);

/** Parses /proc/net/tcp or tcp6 and returns the listening sockets that occupy a port on 127.0.0.1. */
function listenersIn(text: string): Listener[] {
  const found: Listener[] = [];
  for (const line of text.split('\n').slice(1)) {
    const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
    const [address = '', port = ''] = local.split(':');
    if (state === LISTENING && loopbackHolders.has(address)) found.push({ port: Number.parseInt(port, 16), inode });
  }
  return found;
}

/** Throws SLUICE_PORT_TAKEN if one of `ports` is in use. */
export function checkPortsFree(ports: readonly number[]): void {
  const [problem] = portProblems(ports);
  if (problem !== undefined) throw problem;
}

/** Returns one problem if any of `ports` is in use. The message names those ports and, if known, their processes. */
export function portProblems(ports: readonly number[]): ClusterError[] {
  const listeners = ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((file) => {
    try {
      return listenersIn(readFileSync(file, 'utf8'));
    } catch {
      return [];
    }
  });
  const taken = ports.flatMap((port) => listeners.find((listener) => listener.port === port) ?? []);
  if (taken.length === 0) return [];
  const owners = taken.map(({ inode }) => {
    const owner = processOf(inode);
    return owner === undefined ? 'another program' : `${owner.name} (process ${owner.pid})`;
  });
  const numbers = taken.map(({ port }) => port).join(', ');
  const [subject, pronoun] =
    taken.length === 1 ? [`port ${numbers} on 127.0.0.1 is`, 'it'] : [`ports ${numbers} on 127.0.0.1 are`, 'them'];
  const message = `${subject} in use by ${[...new Set(owners)].join(', ')}: free ${pronoun}, because the kind cluster needs ports ${ports.at(0)} to ${ports.at(-1)}`;
  return [new ClusterError('SLUICE_PORT_TAKEN', message)];
}

/** Returns the process that has the socket open, or undefined if it belongs to another user. */
function processOf(inode: string): { readonly pid: number; readonly name: string } | undefined {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const holds = readdirSync(`/proc/${pid}/fd`).some(
        (fd) => readlinkSync(`/proc/${pid}/fd/${fd}`) === `socket:[${inode}]`,
      );
      if (holds) return { pid: Number(pid), name: basename(commandLine(Number(pid)).split(' ')[0] ?? '') };
    } catch {
      // The process has exited, or its file descriptors are not readable by this user.
    }
  }
  return undefined;
}
