import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { CertificateFiles } from '../tls/certificate.ts';

/** A directory with a certificate for 127.0.0.1 and its key, which are updated like a Secret mounted in a pod. */
export interface CertificateFolder extends CertificateFiles {
  /** Points `certFile` and `keyFile` at the pair `name`, which `make` has created. */
  show(name: string): void;
  /** Creates a self-signed pair that is valid for `days` days. Returns the certificate, which is also its own CA. */
  make(name: string, days?: number): string;
  /** Returns the path of one file of the pair `name`. */
  path(name: string, file: 'tls.crt' | 'tls.key'): string;
}

export function certificateFolder(folder: string): CertificateFolder {
  const path = (name: string, file: string): string => join(folder, name, file);
  return {
    certFile: join(folder, 'tls.crt'),
    keyFile: join(folder, 'tls.key'),
    path,
    make: (name, days = 2) => {
      mkdirSync(join(folder, name), { recursive: true });
      const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', String(days)];
      const host = ['-subj', `/CN=${name}`, '-addext', 'subjectAltName=IP:127.0.0.1'];
      const files = ['-keyout', path(name, 'tls.key'), '-out', path(name, 'tls.crt')];
      execFileSync('openssl', ['req', '-x509', ...curve, ...host, ...files], { stdio: 'pipe' });
      return readFileSync(path(name, 'tls.crt'), 'utf8');
    },
    show: (name) => {
      // Mimic the kubelet: the files are symlinks into a symlinked directory, and that link is replaced atomically.
      const next = join(folder, '..data_tmp');
      rmSync(next, { force: true });
      symlinkSync(name, next);
      renameSync(next, join(folder, '..data'));
      for (const file of ['tls.crt', 'tls.key']) {
        rmSync(join(folder, file), { force: true });
        symlinkSync(join('..data', file), join(folder, file));
      }
    },
  };
}
