import { type BackupPlace, backupSecretKeys, cloudBackupSecretKeys, objectStoreUrl } from '@sluice/api';
import { backupSecretFiles, backupVariables, PREVIOUS_KEY_PREFIX } from '@sluice/contract';
import { type PlannedApply, ServiceAccount } from '@sluice/runtime';
import type { Container, PodSpec, PodTemplate } from '../../children/pod-settings.ts';
import { variablesOf } from '../spec/settings.ts';

type Target = BackupPlace['target'];

/** The OrderBook that backups belong to. It may no longer exist. */
interface BackedUpBook {
  readonly name: string;
  readonly namespace: string;
  /** The ID of the backup history. If absent, the target must hold exactly one history under the OrderBook's name. */
  readonly uid?: string | undefined;
}

const SECRETS_FOLDER = '/etc/sluice-backup';
export const TARGET_FOLDER = '/backups';
const secretKeys = { ...backupSecretKeys, ...cloudBackupSecretKeys };

/** The Secrets are mounted as optional, so that the program can start and report a missing one. */
export function targetParts(place: BackupPlace, book: BackedUpBook) {
  const { s3, volume } = place.target;
  const sources = secretItems(place).map(({ name, items }) => ({ secret: { name, optional: true, items } }));
  const env = variablesOf({
    [backupVariables.book]: book.name,
    [backupVariables.namespace]: book.namespace,
    [backupVariables.uid]: book.uid,
    [backupVariables.target]: objectStoreUrl(place.target) ?? TARGET_FOLDER,
    [backupVariables.endpoint]: storeOf(place.target)?.endpoint,
    [backupVariables.region]: s3?.region,
    [backupVariables.podIdentity]: usesIdentity(place.target),
    [backupVariables.secrets]: sources.length > 0 && SECRETS_FOLDER,
    [backupVariables.encrypted]: place.encryption !== undefined,
  });
  const volumes: NonNullable<PodSpec['volumes']> = [];
  const volumeMounts: NonNullable<Container['volumeMounts']> = [];
  if (sources.length > 0) {
    volumes.push({ name: 'backup-secrets', projected: { defaultMode: 0o440, sources } });
    volumeMounts.push({ name: 'backup-secrets', mountPath: SECRETS_FOLDER, readOnly: true });
  }
  if (volume !== undefined) {
    volumes.push({ name: 'backups', persistentVolumeClaim: { claimName: volume.claimName } });
    volumeMounts.push({ name: 'backups', mountPath: TARGET_FOLDER });
  }
  return { env, volumes, volumeMounts };
}

/** The annotation that binds a ServiceAccount to the target's cloud identity. Empty if the target names none. */
export function roleAnnotation(place: BackupPlace | undefined): Record<string, string> {
  const { s3, azure, gcs } = place?.target ?? {};
  return {
    ...(s3?.roleArn !== undefined && { 'eks.amazonaws.com/role-arn': s3.roleArn }),
    ...(azure?.clientID !== undefined && { 'azure.workload.identity/client-id': azure.clientID }),
    ...(gcs?.serviceAccountEmail !== undefined && { 'iam.gke.io/gcp-service-account': gcs.serviceAccountEmail }),
  };
}

/** Adds the label without which the webhook of Microsoft Entra Workload ID ignores a pod, if the target needs it. */
export function withIdentityLabel(template: PodTemplate, place: BackupPlace | undefined): PodTemplate {
  if (place?.target.azure?.credentials !== 'WorkloadIdentity') return template;
  const labels = { ...template.metadata?.labels, 'azure.workload.identity/use': 'true' };
  return { ...template, metadata: { ...template.metadata, labels } };
}

/** Returns the objects in `identity`, with the backup target's `roleAnnotation` added to the ServiceAccount. */
export function withRole(identity: readonly PlannedApply[], place: BackupPlace | undefined): readonly PlannedApply[] {
  const annotations = roleAnnotation(place);
  if (Object.keys(annotations).length === 0) return identity;
  return identity.map((planned) => {
    const { resource, object } = planned;
    if (resource.kind !== ServiceAccount.kind) return planned;
    const metadata = { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } };
    return { ...planned, object: { ...object, metadata } };
  });
}

/** The keys to mount from each Secret, under the file names that the program reads. */
function secretItems({ target, encryption, previousKeys = [] }: BackupPlace) {
  const item = (name: keyof typeof secretKeys) => ({ key: secretKeys[name], path: backupSecretFiles[name] });
  const store = storeOf(target);
  const storeItems = [...credentialKeys(target), 'ca' as const].map(item);
  return [
    ...(store === undefined ? [] : [{ name: store.secretName, items: storeItems }]),
    ...(encryption === undefined ? [] : [{ name: encryption.secretName, items: [item('passphrase')] }]),
    ...previousKeys.map(({ secretName }, index) => ({
      name: secretName,
      items: [{ key: backupSecretKeys.passphrase, path: `${PREVIOUS_KEY_PREFIX}${index}` }],
    })),
  ];
}

export function storeOf({ s3, azure, gcs }: Target) {
  return s3 ?? azure ?? gcs;
}

function usesIdentity(target: Target): boolean {
  const credentials = storeOf(target)?.credentials;
  return credentials === 'PodIdentity' || credentials === 'WorkloadIdentity';
}

function credentialKeys(target: Target): (keyof typeof secretKeys)[] {
  const { s3, azure, gcs } = target;
  if (usesIdentity(target)) return [];
  if (azure !== undefined) return [azure.credentials === 'SASToken' ? 'azureSasToken' : 'azureAccountKey'];
  if (gcs !== undefined) return ['gcsServiceAccountKey'];
  return ['accessKeyId', 'secretAccessKey', ...(s3?.credentials === 'SessionToken' ? ['sessionToken' as const] : [])];
}
