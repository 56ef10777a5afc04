import { RESTARTED_ANNOTATION } from '@sluice/contract';
import type { Observed } from '../observe.ts';
import { digestsOf, revisionFor } from './revision-hash.ts';
import type { Revision } from './revisions.ts';

/** Whether the spec differs from a revision only in its restart annotation. */
export function isRestartOf({ config: { spec }, replicaSets }: Observed, earlier: Revision | undefined): boolean {
  const { [RESTARTED_ANNOTATION]: restartedAt, ...others } = spec.template?.metadata?.annotations ?? {};
  const before = earlier?.replicaSet?.spec?.template?.metadata?.annotations?.[RESTARTED_ANNOTATION];
  if (earlier === undefined || restartedAt === undefined || restartedAt === before) return false;
  const annotations = { ...others, ...(before !== undefined && { [RESTARTED_ANNOTATION]: before }) };
  const template = { ...spec.template, metadata: { ...spec.template?.metadata, annotations } };
  return revisionFor(digestsOf({ ...spec, template }), replicaSets) === earlier.revision;
}
