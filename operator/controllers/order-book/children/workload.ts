import type { BackupPlace } from '@sluice/api';
import { variables } from '@sluice/contract';
import { type TemplatePlatform, templatePlatform } from '../../children/platform.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../../children/pod-security.ts';
import type { PodTemplate } from '../../children/pod-settings.ts';
import type { Size } from '../members/scaling.ts';
import type { Observed } from '../observed.ts';
import { matchesSpec } from '../spec/settings.ts';
import type { TemplateStorage } from '../volumes/claim-template.ts';

/** What the StatefulSets run in the current state, in addition to the spec. */
export interface Workload {
  readonly image: string;
  readonly size: Size;
  /** The size and class in the claim template, which may differ from the spec. */
  readonly storage: TemplateStorage;
  /** Whether separate nodes are only preferred. */
  readonly mayShareNodes?: boolean;
  /** The template of a member that keeps running with a file journal. */
  readonly keptTemplate?: PodTemplate | undefined;
  /** Where the backups are, while the first member must be restored. */
  readonly restorePlace?: BackupPlace | undefined;
  /** The history whose data the claims are waiting for. */
  readonly awaitedHistory?: string | undefined;
}

// The settings that the members' pods and the backup pod share.

export const podSecurity = { ...restrictedPod, runAsGroup: USER, fsGroup: USER, fsGroupChangePolicy: 'OnRootMismatch' };
export const containerSecurity = { ...restrictedContainer, readOnlyRootFilesystem: true };
export const dataMount = { name: 'data', mountPath: '/data' };
export const BOOK_FOLDER = `${dataMount.mountPath}/book`;
export const podNameVariable = fromField(variables.podName, 'metadata.name');
export const podNamespaceVariable = fromField(variables.podNamespace, 'metadata.namespace');

export function httpProbe(path: string) {
  return { httpGet: { path, port: 'metrics' }, timeoutSeconds: 3 };
}

export function tcpPort(name: string, containerPort: number) {
  return { name, containerPort, protocol: 'TCP' as const };
}

export function platformOf({ book, statefulSet, platform }: Observed, image: string): TemplatePlatform {
  return templatePlatform(statefulSet, book.spec.pod, platform, matchesSpec(book, image, statefulSet));
}
