import type { PodSettings } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import { type TemplatePlatform, templatePullSecrets } from './platform.ts';

// Applies a resource's pod settings, and the settings of the installation, to a pod template that the operator built.

export type PodTemplate = NonNullable<StatefulSet['spec']>['template'];
export type PodSpec = NonNullable<PodTemplate['spec']>;
export type Container = PodSpec['containers'][number];

/** Lists the emptyDir volumes that do not prevent cluster-autoscaler from removing the pod's node. */
const EVICTABLE_VOLUMES = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';

/** Returns the annotation that declares the emptyDir volumes of `pod` disposable. They hold only Unix sockets. */
export function evictableVolumes({ volumes = [] }: PodSpec): Record<string, string> {
  const names = volumes.filter(({ emptyDir }) => emptyDir !== undefined).map(({ name }) => name);
  return names.length === 0 ? {} : { [EVICTABLE_VOLUMES]: names.join() };
}

/**
 * Returns `template` with every setting except `resources`, which depends on the container. The labels and annotations
 * of `template` take precedence over the user's. Without settings, the result equals `template`.
 */
export function withPodSettings(
  { metadata: { labels: selector = {}, annotations: own = {} } = {}, spec }: PodTemplate & { spec: PodSpec },
  given: PodSettings | undefined,
  platform: TemplatePlatform,
): PodTemplate {
  const settings = given ?? {};
  const { nodeSelector, tolerations, priorityClassName, topologySpreadConstraints } = settings;
  const annotations = mergeAnnotations(own, settings.annotations);
  const imagePullSecrets = templatePullSecrets(settings, platform);
  return {
    metadata: {
      labels: { ...settings.labels, ...selector },
      ...(Object.keys(annotations).length > 0 && { annotations }),
    },
    spec: {
      ...spec,
      securityContext: securityContext(spec.securityContext, settings.securityContext, platform),
      ...(nodeSelector !== undefined && { nodeSelector }),
      ...(tolerations !== undefined && { tolerations }),
      ...(priorityClassName !== undefined && { priorityClassName }),
      ...(settings.affinity !== undefined && { affinity: mergeAffinity(spec.affinity, settings.affinity) }),
      ...(topologySpreadConstraints !== undefined && {
        topologySpreadConstraints: topologySpreadConstraints.map((constraint) => ({
          labelSelector: { matchLabels: selector },
          ...constraint,
        })),
      }),
      ...(imagePullSecrets.length > 0 && { imagePullSecrets: [...imagePullSecrets] }),
    },
  };
}

/** A user can add to the evictable volumes, for example those of an injected sidecar. */
function mergeAnnotations(own: Record<string, string>, given: Record<string, string> = {}): Record<string, string> {
  const volumes = [own, given].flatMap((annotations) => annotations[EVICTABLE_VOLUMES] ?? []);
  return { ...given, ...own, ...(volumes.length > 0 && { [EVICTABLE_VOLUMES]: volumes.join() }) };
}

function securityContext(
  own: PodSpec['securityContext'] = {},
  ids: PodSettings['securityContext'] = {},
  { podSecurityIds }: TemplatePlatform,
): NonNullable<PodSpec['securityContext']> {
  const { runAsUser: _user, runAsGroup: _group, fsGroup: _volumes, ...withoutIds } = own;
  return {
    ...(podSecurityIds === 'platform' ? withoutIds : own),
    ...ids,
    // Some files on a volume are private to the user that wrote them. With OnRootMismatch, the kubelet would not make
    // them accessible to a new user in the same group.
    ...(ids.runAsUser !== undefined && own.fsGroupChangePolicy !== undefined && { fsGroupChangePolicy: 'Always' }),
  };
}

/** The operator's required pod affinity is kept, because a restore needs it to mount a ReadWriteOnce volume. */
function mergeAffinity(own: PodSpec['affinity'], given: NonNullable<PodSpec['affinity']>) {
  const required = [own, given].flatMap(
    (affinity) => affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [],
  );
  const podAffinity = { ...given.podAffinity, requiredDuringSchedulingIgnoredDuringExecution: required };
  return { ...own, ...given, ...(own?.podAffinity !== undefined && { podAffinity }) };
}
