import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VolumeFile } from '../members/volume-file.ts';

const TOKEN_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/token';

/** Remembers across container restarts that the volume has passed the data loss check in this pod. */
export interface PodAdmission {
  readonly hasPassed: boolean;
  record(): Promise<void>;
}

/**
 * Keeps the record in the data directory. The pod's UID comes from its service account token, because an added
 * environment variable would restart existing pods. Returns undefined if the token names no pod.
 */
export function podAdmission(directory: string, tokenFile = TOKEN_FILE): PodAdmission | undefined {
  const uid = podUidIn(tokenFile);
  if (uid === undefined) return undefined;
  const file = new VolumeFile(join(directory, 'admitted-pod'));
  return { hasPassed: file.text === uid, record: () => file.set(uid) };
}

function podUidIn(tokenFile: string): string | undefined {
  try {
    const [, payload = ''] = readFileSync(tokenFile, 'utf8').split('.');
    const claims: { 'kubernetes.io'?: { pod?: { uid?: string } } } = JSON.parse(
      Buffer.from(payload, 'base64url').toString(),
    );
    return claims['kubernetes.io']?.pod?.uid;
  } catch {
    return undefined;
  }
}
