import type { AppDeployment } from '@sluice/api';
import { APP_GRACE_SECONDS, type Container, type PodSpec } from '@sluice/drain';
import { type PodSecurityIds, restrictedContainer, restrictedPod } from '../../children/pod-security.ts';

type Template = AppDeployment['spec']['template'];

/** The grace period of a restart by a probe. It is short because an app that fails such a probe will not finish its work. */
const PROBE_GRACE_SECONDS = 10;

/** The values that the operator gives to the fields that a pod template omits. */
export interface PodDefaults {
  readonly pod: Pick<PodSpec, 'automountServiceAccountToken' | 'enableServiceLinks'>;
  readonly podSecurity: NonNullable<PodSpec['securityContext']>;
  readonly containerSecurity: NonNullable<Container['securityContext']>;
  readonly probeGraceSeconds: number;
  /** Whether an app container without a readiness probe gets a TCP probe on its first port. */
  readonly addsReadinessProbe: boolean;
}

/** Returns the defaults that `template.podDefaults` selects. */
export function podDefaultsOf(template: Template, ids: PodSecurityIds = 'fixed'): PodDefaults {
  if (template?.podDefaults === 'Kubernetes') {
    // In a Deployment, a restart by a probe has the pod's grace period. Here that period also includes the drain.
    const probeGraceSeconds = Math.max(1, template.spec?.terminationGracePeriodSeconds ?? APP_GRACE_SECONDS);
    return { pod: {}, podSecurity: {}, containerSecurity: {}, probeGraceSeconds, addsReadinessProbe: false };
  }
  const { runAsUser: _, ...anyUser } = restrictedPod;
  return {
    pod: { automountServiceAccountToken: false, enableServiceLinks: false },
    podSecurity: ids === 'platform' ? anyUser : restrictedPod,
    containerSecurity: restrictedContainer,
    probeGraceSeconds: PROBE_GRACE_SECONDS,
    addsReadinessProbe: true,
  };
}

/** Rejects a container that the kubelet would never start, because it runs as root in a pod that forbids root. */
export function rootRejection(template: Template): string | undefined {
  const pod = { ...podDefaultsOf(template).podSecurity, ...template?.spec?.securityContext };
  for (const list of ['initContainers', 'containers'] as const) {
    const root = template?.spec?.[list]?.find(({ securityContext: own }) => {
      return own?.runAsUser === 0 && (own.runAsNonRoot ?? pod.runAsNonRoot) === true;
    });
    if (root === undefined) continue;
    return `template.spec.${list}[${root.name}] has runAsUser 0, but the pod requires a non-root user. Set securityContext.runAsNonRoot: false on the container, or template.podDefaults: Kubernetes`;
  }
  return undefined;
}
