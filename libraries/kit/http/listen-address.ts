import { once } from 'node:events';
import { type AddressInfo, createServer, isIPv6, type Server } from 'node:net';

/** Formats `host:port` for a URL, with an IPv6 address in brackets (RFC 3986, section 3.2.2). */
export function hostAndPort(host: string, port: number): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

const ANY_IPV4 = '0.0.0.0';
/** Node.js accepts IPv4 connections on this address too. */
const ANY_IPV6 = '::';

/**
 * Returns the address to listen on for the `--host` value. `::` means both IP families, or only IPv4 on a host without
 * IPv6. In a Kubernetes pod, `0.0.0.0` means the same, so that one pod template works in IPv4, IPv6 and dual-stack
 * clusters. Elsewhere it keeps its usual meaning, which a firewall may rely on.
 */
export async function listenHost(host: string, env = process.env, probe = listenOn): Promise<string> {
  const isInPod = env.KUBERNETES_SERVICE_HOST !== undefined;
  if (host !== ANY_IPV6 && !(host === ANY_IPV4 && isInPod)) return host;
  try {
    await closed(await probe(ANY_IPV6, 0));
    return ANY_IPV6;
  } catch {
    return ANY_IPV4;
  }
}

/** Starts listening and resolves to the bound port; port 0 picks a free one. Rejects with errors such as EADDRINUSE. */
export async function listen(server: Server, port: number, host: string): Promise<number> {
  await once(server.listen(port, host), 'listening');
  return (server.address() as AddressInfo).port;
}

/**
 * Resolves if all `ports` can be bound at the same time, and otherwise rejects with the first error. Programs call it
 * before they create any file, so that a failed start leaves nothing behind. Port 0 always passes, and undefined ports
 * are skipped.
 */
export async function checkPorts(host: string, ports: readonly (number | undefined)[]): Promise<void> {
  await using probes = new AsyncDisposableStack();
  for (const port of ports) if (port !== undefined) probes.use(await listenOn(host, port));
}

async function listenOn(host: string, port: number): Promise<Server> {
  const probe = createServer((socket) => socket.destroy());
  await listen(probe, port, host);
  return probe;
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** Whether `name`, from a URL or a listen address, can refer only to the loopback interface. */
export function isLoopback(name: string): boolean {
  return /^(?:localhost|127\.\d+\.\d+\.\d+|::1|\[::1\])$/.test(name);
}
