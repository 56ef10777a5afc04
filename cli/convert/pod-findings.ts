/**
 * Reports pod settings that an AppDeployment rejects or treats differently. The controller stops at its first
 * rejection and is not part of the CLI, so convert.test.ts checks that both reject the same templates.
 */

import { kindNames, slugOf } from '@sluice/api';
import { drainAgent } from '@sluice/contract';
import { DRAIN_NAME } from '@sluice/drain';
import { error, type Finding, note, warning } from './findings.ts';
import type { Container, Labels, PodSpec } from './inputs.ts';

export const RESERVED_PREFIX = 'sluice.dev/';
const reservedAppNames = [...kindNames.map(slugOf), 'order-book-backup'];

export interface PodFacts {
  readonly metadata: { readonly labels?: Labels; readonly annotations?: Labels };
  readonly pod: PodSpec;
  readonly app: Container;
  /** Whether the pods get the drain agent, which is the case if `spec.ports` is not empty. */
  readonly isDrained: boolean;
}

export function podFindings(facts: PodFacts): Finding[] {
  return [...unsupported(facts), ...(facts.isDrained ? drainFindings(facts) : []), ...overlapFindings(facts.pod)];
}

function unsupported({ metadata: { labels = {}, annotations = {} }, pod }: PodFacts): Finding[] {
  const findings: Finding[] = [];
  if (pod.hostNetwork) {
    const message =
      "hostNetwork is not supported, because the pod's connections cannot be distinguished from the node's. Remove it, or keep the Deployment.";
    findings.push(error('HostNetwork', message));
  }
  if (pod.shareProcessNamespace) {
    const message =
      'shareProcessNamespace is not supported, because the drain agent cannot detect when the app exits. Remove it, or keep the Deployment.';
    findings.push(error('SharedProcessNamespace', message));
  }
  for (const key of Object.keys({ ...labels, ...annotations }).filter((one) => one.startsWith(RESERVED_PREFIX))) {
    findings.push(error('ReservedName', `The pod label or annotation ${key} is reserved for the operator. Remove it.`));
  }
  const appName = labels['app.kubernetes.io/name'] ?? '';
  if (reservedAppNames.includes(appName)) {
    const message = `The pod label app.kubernetes.io/name=${appName} identifies the pods of Sluice resources. Use another value.`;
    findings.push(error('ReservedName', message));
  }
  const containers = [...(pod.initContainers ?? []), ...pod.containers];
  if ([...containers, ...(pod.volumes ?? [])].some(({ name }) => name === DRAIN_NAME)) {
    findings.push(
      error('ReservedName', `The name ${DRAIN_NAME} is reserved for the drain agent. Rename the container or volume.`),
    );
  }
  for (const { name, securityContext: own } of containers) {
    if (own?.runAsUser !== 0 || (own.runAsNonRoot ?? pod.securityContext?.runAsNonRoot) !== true) continue;
    findings.push(
      error('RootForbidden', `Container ${name} has runAsUser 0 and cannot start. Set its runAsNonRoot to false.`),
    );
  }
  return findings;
}

function drainFindings({ pod, app }: PodFacts): Finding[] {
  const findings = [
    note(
      'Draining',
      `Terminating pods wait for their connections to close (spec.drain). They get the init container ${DRAIN_NAME} for this.`,
    ),
  ];
  if (pod.os?.name === 'windows' || pod.nodeSelector?.['kubernetes.io/os'] === 'windows') {
    findings.push(error('Windows', 'The drain agent runs only on Linux nodes. Keep the Deployment.'));
  }
  for (const { name, lifecycle, ports = [] } of pod.containers) {
    if (ports.some(({ containerPort }) => containerPort === drainAgent.livePort)) {
      const message = `Container ${name} uses port ${drainAgent.livePort}, on which the drain agent reports open connections. Use another port.`;
      findings.push(warning('DrainPort', message));
    }
    if (lifecycle?.preStop === undefined) continue;
    const isSupported = /^(exec|httpGet|sleep)$/.test(Object.keys(lifecycle.preStop).join());
    findings.push(
      isSupported
        ? note(
            'PreStop',
            `The preStop hook of container ${name} is run by the drain agent (spec.drain.preStop). Keep a hook that sleeps if a load balancer sends to the pods directly, because a pause in its requests ends the drain.`,
          )
        : error('PreStop', `The preStop hook of container ${name} must have exactly one of exec, httpGet and sleep.`),
    );
  }
  if (app.readinessProbe === undefined) {
    const message = `Container ${app.name} has no readiness probe, so new pods receive connections before they listen. Add one to migrate without failed requests.`;
    findings.push(warning('NoReadinessProbe', message));
  }
  return findings;
}

/** Reports what may keep the new pods from running beside those of the Deployment during the migration. */
function overlapFindings(pod: PodSpec): Finding[] {
  const findings: Finding[] = [];
  const hasHostPort = pod.containers.some(({ ports = [] }) => ports.some(({ hostPort }) => hostPort));
  if (hasHostPort || pod.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length) {
    const cause = hasHostPort ? 'A hostPort' : 'Required pod anti-affinity';
    const message = `${cause} keeps the new pods away from the Deployment's pods. The migration needs enough nodes for both.`;
    findings.push(warning('SpareNodes', message));
  }
  for (const { claimName } of (pod.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim ?? [])) {
    const message = `Old and new pods mount the claim ${claimName} at the same time. Check that its access mode and the app allow this.`;
    findings.push(warning('SharedVolume', message));
  }
  return findings;
}
