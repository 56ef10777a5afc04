import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

/** A client certificate, followed by any intermediate certificates, and its private key. Both are PEM-encoded. */
export interface ClientCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface ClientTlsOptions extends Partial<ClientCertificate> {
  readonly ca?: string;
  readonly servername?: string;
}

/**
 * Options for `tls.connect` to the host of `url`. Unlike `https.request`, that function sends no server name (SNI) unless it is given one,
 * so a proxy that routes by name cannot select a backend. RFC 6066 does not allow an IP address as the name.
 */
export function clientTlsOptions(
  { hostname }: URL,
  ca: string | undefined,
  clientCertificate: ClientCertificate | undefined,
): ClientTlsOptions {
  const isAddress = hostname.startsWith('[') || isIP(hostname) !== 0;
  return {
    ...(!isAddress && { servername: hostname.replace(/\.$/, '') }),
    ...(ca !== undefined && { ca }),
    ...clientCertificate,
  };
}

/**
 * Returns why the client certificate and key cannot be presented to a server, or undefined if they can. The message
 * reveals nothing about the key.
 */
export function clientCertificateProblem(cert: string | undefined, key: string | undefined): string | undefined {
  if (cert === undefined) return 'the certificate is missing';
  if (key === undefined) return 'the private key is missing';
  const certificate = parsed(() => new X509Certificate(cert));
  if (certificate === undefined) return 'the certificate is not a PEM-encoded X.509 certificate';
  const privateKey = parsed(() => createPrivateKey(key));
  if (privateKey === undefined) return 'the private key is not an unencrypted PEM-encoded key';
  return certificate.checkPrivateKey(privateKey) ? undefined : 'the private key does not match the certificate';
}

/** Whether `pem` holds at least one X.509 certificate and no other kind of block. Node.js silently ignores a malformed `ca` option. */
export function isCaBundle(pem: string): boolean {
  const blocks = pem.split(/(?=-----BEGIN )/).filter((block) => block.startsWith('-----BEGIN '));
  return blocks.length > 0 && blocks.every((block) => parsed(() => new X509Certificate(block)) !== undefined);
}

function parsed<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
