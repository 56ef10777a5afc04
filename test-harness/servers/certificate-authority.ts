import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A certificate and its private key, as PEM text and as files. */
export interface IssuedCertificate {
  readonly cert: string;
  readonly key: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** The files of a server that requires mutual TLS. */
export interface ServerTlsFiles extends Pick<IssuedCertificate, 'certFile' | 'keyFile'> {
  readonly clientCaFile: string;
}

/** Creates a CA in `folder`: a root, or an intermediate if `parent` is given. */
export function createAuthority(folder: string, name: string, parent?: IssuedCertificate): IssuedCertificate {
  return create(folder, name, ['basicConstraints=critical,CA:TRUE'], parent);
}

/** Issues a certificate that a client can present, or a server on `localhost` or `address`. */
export function issueCertificate(
  folder: string,
  name: string,
  authority: IssuedCertificate,
  address = '127.0.0.1',
): IssuedCertificate {
  return create(folder, name, ['basicConstraints=CA:FALSE', `subjectAltName=DNS:localhost,IP:${address}`], authority);
}

function create(
  folder: string,
  name: string,
  extensions: readonly string[],
  signer: IssuedCertificate | undefined,
): IssuedCertificate {
  const [certFile, keyFile] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)];
  const flags = [
    ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'],
    ...['-subj', `/CN=${name}`, '-keyout', keyFile, '-out', certFile],
    ...extensions.flatMap((extension) => ['-addext', extension]),
    ...(signer === undefined ? [] : ['-CA', signer.certFile, '-CAkey', signer.keyFile]),
  ];
  execFileSync('openssl', flags, { stdio: 'pipe' });
  return { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8'), certFile, keyFile };
}
