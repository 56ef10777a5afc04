import { posix } from 'node:path';
import { API_KEY_SECRET_KEY, CA_KEY, CREDENTIALS_KEY, type OrderBook } from '@sluice/api';
import { clientCertificateKeys } from '@sluice/contract';

// The Secrets of the order-book container. They are optional, so that a missing one does not keep the pod from starting
// and accepting orders. The kubelet adds the files when the Secret appears.

const BROKER_FOLDER = '/etc/sluice-broker';
const API_KEYS_FOLDER = '/etc/sluice-api-keys';

export const secretFiles = {
  credentials: `${BROKER_FOLDER}/credentials`,
  ca: `${BROKER_FOLDER}/ca.crt`,
  certificate: `${BROKER_FOLDER}/tls.crt`,
  key: `${BROKER_FOLDER}/tls.key`,
  marker: `${BROKER_FOLDER}/client-certificate-allowed`,
  apiKeys: `${API_KEYS_FOLDER}/secret`,
} as const;

type SecretFile = Readonly<Record<'secretName' | 'key' | 'file', string>>;

/** Returns the keys that publishing needs and their files, in one group for each Secret that the spec names. */
export function brokerSecrets({ spec }: OrderBook): SecretFile[][] {
  const { credentials, ca, clientCertificate } = spec.publish ?? {};
  const groups: SecretFile[][] = [];
  if (credentials !== undefined)
    groups.push([{ secretName: credentials.secretName, key: CREDENTIALS_KEY, file: secretFiles.credentials }]);
  if (ca !== undefined) groups.push([{ secretName: ca.secretName, key: CA_KEY, file: secretFiles.ca }]);
  if (clientCertificate !== undefined) {
    const { secretName } = clientCertificate;
    const parts = ['certificate', 'key', 'marker'] as const;
    groups.push(parts.map((part) => ({ secretName, key: clientCertificateKeys[part], file: secretFiles[part] })));
  }
  return groups;
}

/** The kubelet reads all keys of one source of this volume from the same version of the Secret. */
export function brokerVolume(book: OrderBook) {
  const sources = brokerSecrets(book).map((group) => {
    const items = group.map(({ key, file }) => ({ key, path: posix.basename(file) }));
    return { secret: { name: group[0]?.secretName ?? '', optional: true, items } };
  });
  if (sources.length === 0) return { volumes: [], volumeMounts: [] };
  const volume = { name: 'broker', projected: { defaultMode: 0o440, sources } };
  return { volumes: [volume], volumeMounts: [{ name: volume.name, mountPath: BROKER_FOLDER, readOnly: true }] };
}

/** The volume with the root secret of the API keys. Clients with tokens can trade while it is missing. */
export function apiKeysVolume({ spec: { apiKeys } }: OrderBook) {
  if (apiKeys === undefined) return { volumes: [], volumeMounts: [] };
  const items = [{ key: API_KEY_SECRET_KEY, path: posix.basename(secretFiles.apiKeys) }];
  const secret = { secretName: apiKeys.secretName, optional: true, defaultMode: 0o440, items };
  const volume = { name: 'api-keys', secret };
  return { volumes: [volume], volumeMounts: [{ name: volume.name, mountPath: API_KEYS_FOLDER, readOnly: true }] };
}
