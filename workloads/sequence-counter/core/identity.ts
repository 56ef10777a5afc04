/**
 * The identity of a ledger's holder: `<pod name>/<pod uid>/<process nonce>`. The UID distinguishes pods with the same
 * name, and the nonce distinguishes successive processes in the same pod.
 */
export interface Identity {
  readonly pod: string;
  readonly podUid: string;
  readonly processNonce: string;
}

export function identityText({ pod, podUid, processNonce }: Identity): string {
  return `${pod}/${podUid}/${processNonce}`;
}

export function podOf(identity: string): string {
  return identity.split('/')[0] ?? '';
}

export function podUidOf(identity: string): string | undefined {
  return identity.split('/')[1];
}

/**
 * Returns whether `holder` is an earlier process of this pod. If so, it has exited, because a pod runs one instance of
 * a container at a time.
 */
export function isPredecessor(holder: string, { podUid, processNonce }: Identity): boolean {
  const [, uid, nonce] = holder.split('/');
  return uid === podUid && nonce !== undefined && nonce !== processNonce;
}
