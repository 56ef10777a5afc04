import { Agent as HttpAgent, type ProxyEnv } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isIP, isIPv4 } from 'node:net';

// The HTTP agents of all object stores. Each SDK's bundle has a copy of this file, so it imports nothing from Sluice.

type Environment = Readonly<Record<string, string | undefined>>;

export interface AgentOptions {
  /** CA certificates in PEM format that replace those of the system. */
  readonly ca?: string | undefined;
  readonly env?: Environment;
}

/** Returns an agent for the scheme of `url` that honors HTTPS_PROXY, HTTP_PROXY and NO_PROXY. */
export function createAgent(url: string, { ca, env = process.env }: AgentOptions = {}): HttpAgent {
  const isPlain = url.startsWith('http:');
  // The socket timeout closes the idle connections of a client that has been replaced.
  const options = { keepAlive: true, timeout: 60_000, proxyEnv: proxyEnv(isPlain ? 'HTTP_PROXY' : 'HTTPS_PROXY', env) };
  return isPlain ? new HttpAgent(options) : new HttpsAgent({ ...options, ...(ca !== undefined && { ca }) });
}

/** Translates the forms that curl and Go accept into those of Node.js, which would silently ignore them. */
export function proxyEnv(name: 'HTTP_PROXY' | 'HTTPS_PROXY', env: Environment): ProxyEnv {
  const proxy = (env[name] || env[name.toLowerCase()] || '').trim();
  if (proxy === '') return {};
  const url = URL.parse(proxy.includes('://') ? proxy : `http://${proxy}`);
  // The value is not quoted, because it may contain a password.
  if (url === null || !['http:', 'https:'].includes(url.protocol))
    throw new Error(`${name} must be an HTTP or HTTPS URL, such as http://proxy:3128`);
  const entries = (env.NO_PROXY || env.no_proxy || '').split(/[\s,]+/).filter((entry) => entry !== '');
  return { [name]: url.href, NO_PROXY: entries.map(bypassEntry).join(',') };
}

/** Turns an IPv4 CIDR block into a range, and makes a domain match its subdomains too. */
function bypassEntry(entry: string): string {
  const [address = '', bits] = entry.split('/');
  if (isIPv4(address) && bits !== undefined) {
    const size = 2 ** (32 - Number(bits));
    const value = address.split('.').reduce((sum, octet) => sum * 256 + Number(octet), 0);
    const first = value - (value % size);
    const dotted = (ip: number): string => [24, 16, 8, 0].map((shift) => (ip >>> shift) & 255).join('.');
    return `${dotted(first)}-${dotted(first + size - 1)}`;
  }
  return isIP(entry) === 0 && /^\w[\w.-]*$/.test(entry) ? `.${entry}` : entry;
}
