/**
 * Supports the annotations of Reloader (stakater/Reloader), which watches Secrets so that the operator need not. Reloader
 * knows only built-in kinds, so an annotated app gets a Deployment without replicas that refers to the same Secrets and
 * ConfigMaps. When Reloader changes that Deployment's template, the operator restarts the app's pods.
 */
import { hash } from 'node:crypto';
import type { AppDeployment, AppDeploymentStatus } from '@sluice/api';
import { referencedNames } from '@sluice/contract';
import { Deployment, type PlannedApply, type PlannedDelete, rfc3339 } from '@sluice/runtime';
import { restrictedContainer, restrictedPod } from '../../children/pod-security.ts';
import { APP_CONTAINER } from '../names.ts';
import type { Observed } from '../observe.ts';
import { metadata } from '../resources/metadata.ts';
import { deletion } from '../resources/obsolete.ts';

/** The annotations that select what to watch. Reloader accepts them on a workload and on its pod template. */
const SELECTING_ANNOTATION = /(^|\.)reloader\.stakater\.com\/(auto|search|reload)$/;
/** Depending on its strategy, Reloader records a change in this annotation or in variables with this prefix. */
const RELOADED_ANNOTATION = 'reloader.stakater.com/last-reloaded-from';
const VARIABLE_PREFIX = 'STAKATER_';

function reloaderAnnotations({ metadata, spec }: AppDeployment): [string, string][] {
  return Object.entries({ ...spec.template?.metadata?.annotations, ...metadata.annotations }).filter(([key]) =>
    SELECTING_ANNOTATION.test(key),
  );
}

export function wantedReloadTarget({ app, config }: Observed): PlannedApply[] {
  const annotations = reloaderAnnotations(app);
  if (annotations.length === 0) return [];
  const pod = config.spec.template?.spec;
  // The container has no `env`, so the variables that Reloader adds are not a difference that the operator would undo.
  const envFrom = [
    ...referencedNames(pod, 'Secret').map((name) => ({ secretRef: { name } })),
    ...referencedNames(pod, 'ConfigMap').map((name) => ({ configMapRef: { name } })),
  ];
  const container = { name: APP_CONTAINER, image: app.spec.image, envFrom, securityContext: restrictedContainer };
  const labels = { 'sluice.dev/reloader-of': app.metadata.name };
  const object: Deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata(app, `${app.metadata.name}-reloader`), annotations: Object.fromEntries(annotations) },
    spec: {
      replicas: 0,
      revisionHistoryLimit: 0,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { securityContext: restrictedPod, containers: [container] } },
    },
  };
  return [{ resource: Deployment, object }];
}

export function obsoleteReloadTarget({ app, reloadTarget }: Observed): PlannedDelete[] {
  return reloadTarget === undefined || reloaderAnnotations(app).length > 0 ? [] : [deletion(Deployment, reloadTarget)];
}

/** Returns the next `status.lastReload`. */
export function lastReloadOf({ app, reloadTarget }: Observed, nowMs: number): AppDeploymentStatus['lastReload'] {
  const template = reloadTarget?.spec?.template;
  const variables = (template?.spec?.containers ?? []).flatMap(({ env = [] }) =>
    env.filter(({ name }) => name.startsWith(VARIABLE_PREFIX)),
  );
  const annotation = template?.metadata?.annotations?.[RELOADED_ANNOTATION];
  const known = app.status?.lastReload;
  if (variables.length === 0 && annotation === undefined) return known;
  const digest = hash('sha256', JSON.stringify([variables, annotation])).slice(0, 16);
  // Creation times have a resolution of one second, and pods from the current second may have the earlier content.
  return digest === known?.digest ? known : { digest, time: rfc3339(nowMs + 1_000) };
}
