import type { ConditionInput, Pod, StatefulSet } from '@sluice/runtime';
import { hasPodSettings } from '../../children/platform.ts';
import type { PodTemplate } from '../../children/pod-settings.ts';
import { requestedImage } from '../../children/workload-container.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { hasRecoverContainer } from '../members/pods.ts';
import type { Effective } from '../observed.ts';
import { hasRaftSidecar } from '../spec/previous-release.ts';
import { bookResources, sidecarResources } from '../spec/resources.ts';
import { matchesSpec } from '../spec/settings.ts';
import { quotaShortfall } from './quota.ts';

// The operator builds only pod templates with the replicated log. A member that runs with a file journal keeps its
// template until it is converted: its pod is then replaced, and the new one imports the journal.

const REMEDY = 'Set spec.journal.type to Replicated';

/** Returns the StatefulSet's template if its member runs with a file journal. */
export function fileJournalTemplate(statefulSet: StatefulSet | undefined): PodTemplate | undefined {
  const template = statefulSet?.spec?.template;
  return template === undefined || hasRaftSidecar(template) ? undefined : template;
}

/** Whether the plan replaces a file journal with the replicated log: on request, or because its template cannot be kept. */
export function isConverting({ book, statefulSet, pods, images }: Effective, isRecovering: boolean): boolean {
  if (statefulSet === undefined) return pods.some((pod) => !hasRaftSidecar(pod));
  if (fileJournalTemplate(statefulSet) === undefined) return false;
  const isUpgraded = requestedImage(statefulSet) !== images[book.spec.version];
  const isRecovered = hasRecoverContainer(statefulSet) && !isRecovering;
  return book.spec.journal.type === 'Replicated' || isUpgraded || isRecovered;
}

/** Rejects a change that a file journal cannot take, and a conversion whose pod a ResourceQuota would reject. */
export function conversionRejection(observed: Effective, isRecovering: boolean): Rejection | undefined {
  const { book, statefulSet, images } = observed;
  const { journal, replicas, backup, pod, version } = book.spec;
  const reason = 'ConversionRequired';
  const converts = isConverting(observed, isRecovering);
  if (journal.type === 'File' && (converts || statefulSet === undefined)) {
    return { reason, message: `The operator starts no new pod with a file journal. ${REMEDY}.` };
  }
  if (converts) return quotaRejection(observed);
  if (fileJournalTemplate(statefulSet) === undefined) return undefined;
  const hasSamePod = matchesSpec(book, images[version], statefulSet) && hasPodSettings(statefulSet, pod);
  if (hasSamePod && replicas === 1 && backup === undefined) return undefined;
  const message = `This change needs the replicated log, and the order book has a file journal. ${REMEDY}, which interrupts trading once while the member restarts and imports the journal.`;
  return { reason, message };
}

function quotaRejection({ book, statefulSet, pods, quotas = [] }: Effective): Rejection | undefined {
  const running = pods.flatMap(({ spec }: Pod) => spec?.containers ?? []).find(({ name }) => name === 'order-book');
  const shortfall = quotaShortfall(quotas, {
    wanted: { book: bookResources(book), sidecar: sidecarResources(book, statefulSet) },
    released: running?.resources,
    priorityClassName: book.spec.pod?.priorityClassName ?? pods[0]?.spec?.priorityClassName,
  });
  if (shortfall === undefined) return undefined;
  return { reason: 'ConversionExceedsQuota', message: `The file journal is not converted yet. ${shortfall}` };
}

/** Returns the condition that announces the conversion, or undefined if the order book has the replicated log. */
export function replicatedLog({ statefulSet }: Effective): ConditionInput | undefined {
  if (fileJournalTemplate(statefulSet) === undefined) return undefined;
  const message = `The order book has a file journal. ${REMEDY}, or upgrade its version, to convert it. That interrupts trading once, and adds the Raft sidecar to the pod.`;
  return { type: 'ReplicatedLog', status: 'False', reason: 'FileJournal', message };
}
