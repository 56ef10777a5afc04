import type { Tls } from '@sluice/api';
import { variables } from '@sluice/contract';
import type { Container, PodSpec } from './pod-settings.ts';

const FOLDER = '/etc/sluice-tls';

/** The pod settings that provide a TLS certificate. It is mounted as files, so rotating it needs no pod restart. */
export interface CertificateParts {
  readonly env: NonNullable<Container['env']>;
  readonly volumes: NonNullable<PodSpec['volumes']>;
  readonly volumeMounts: NonNullable<Container['volumeMounts']>;
}

/**
 * Returns the pod settings for `tls`, which are empty if TLS is off. Only the required keys of a kubernetes.io/tls
 * Secret are mounted, so other kinds of Secret expose nothing. The volume is optional, so that the workload itself can
 * report what is missing.
 */
export function certificateParts(tls: Tls | undefined): CertificateParts {
  if (tls === undefined) return { env: [], volumes: [], volumeMounts: [] };
  const items = ['tls.crt', 'tls.key'].map((key) => ({ key, path: key }));
  const secret = { secretName: tls.secretName, optional: true, defaultMode: 0o440, items };
  return {
    env: [
      { name: variables.tlsCertificate, value: `${FOLDER}/tls.crt` },
      { name: variables.tlsKey, value: `${FOLDER}/tls.key` },
    ],
    volumes: [{ name: 'tls', secret }],
    volumeMounts: [{ name: 'tls', mountPath: FOLDER, readOnly: true }],
  };
}
