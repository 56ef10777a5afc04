import { isDeepStrictEqual } from 'node:util';
import { AppDeployment, type AppDeploymentSpec } from '@sluice/api';
import { controllerOf, Pod, PodDisruptionBudget, ReplicaSet, Service } from '@sluice/runtime';
import type { Stage, Write } from '@sluice/runtime/testing';
import { maximalAppDeployment } from '../../../api/testing/maximal-specs.ts';
import { appDeploymentController } from '../../app-deployment/controller.ts';
import { APP_CONTAINER, EXTRA_POD_LABEL, revisionName } from '../../app-deployment/names.ts';
import { revisionOfPod } from '../../app-deployment/pods.ts';
import { revisionOf } from '../../app-deployment/revisions/revision-hash.ts';
import { resolveLimits } from '../../app-deployment/rollout/replica-counts.ts';
import { brokenImage } from '../cluster/kubelets.ts';
import type { Part } from '../cluster/part.ts';
import { isActive, isReady } from '../cluster/pod-state.ts';
import type { Episode, KindUnderTest } from './build.ts';
import { catalog } from './catalog.ts';
import { deleteByHand, edit, patchByHand, subjectKey } from './subject.ts';

/** The AppDeployment scenario simulates no programs inside the pods, because only the kubelet observes what they do. */
type NoPrograms = Part;

const kind = 'AppDeployment';
const upTo = (random: () => number, most: number): number => 1 + Math.floor(random() * most);

export const appDeployments: KindUnderTest<NoPrograms> = {
  kind,
  programs: () => ({ sync: async () => {} }),
  controller: ({ kubelets }) => appDeploymentController({ catalog, poll: async (pod) => kubelets.drainReport(pod) }),
  spec: (random) => ({
    version: 'v1',
    image: 'shop:v1',
    replicas: upTo(random, 4),
    ports: [{ name: 'http', containerPort: 8080 }],
    progressDeadlineSeconds: 30,
    strategy: { rolling: { maxSurge: upTo(random, 2), maxUnavailable: Math.floor(random() * 2) } },
    drain: { deadlineSeconds: 30, maxDraining: upTo(random, 4) },
    revisionHistoryLimit: Math.floor(random() * 3),
  }),
  // Use few replicas, because simulating a thousand pods is slow and adds little coverage.
  examples: {
    ...maximalAppDeployment,
    replicas: 6,
    autoscaling: { ...maximalAppDeployment.autoscaling, minReplicas: 3, maxReplicas: 6 },
  },
  episodes: (random) => {
    const version = `v${2 + Math.floor(random() * 3)}`;
    const to = (name: string) =>
      edit(kind, `version ${name}`, (spec) => ({ ...spec, version: name, image: `shop:${name}` }));
    const replicas = Math.floor(random() * 5);
    const paused = (on: boolean) => edit(kind, on ? 'pause' : 'go on', (spec) => ({ ...spec, paused: on }));
    const broken = edit(kind, 'a version that never gets ready', (spec) => ({
      ...spec,
      version: 'bad',
      image: `shop:${brokenImage}`,
    }));
    const renamed = (name: string) =>
      edit(kind, `version ${name} with a renamed port`, (spec) => ({
        ...spec,
        version: name,
        image: `shop:${name}`,
        ports: [{ name: 'web', containerPort: 8080 }],
      }));
    const scale = edit(kind, `scale to ${replicas}`, (spec) => ({ ...spec, replicas }));
    return [
      [to(version)],
      [to(version), to('v1')],
      [scale],
      [scale, to(version)],
      [paused(true), to(version), scale, paused(false)],
      [broken, to(version)],
      [to(version), broken, to(version)],
      [renamed(version)],
      [paused(true), renamed(version), scale, paused(false)],
      editReplicaSetManually('delete'),
      editReplicaSetManually('scale'),
      killPod,
    ];
  },
  children: [
    {
      resource: Service,
      name: subjectKey.name,
      edit: { spec: { selector: { 'app.kubernetes.io/instance': 'nobody' } } },
    },
    { resource: PodDisruptionBudget, name: subjectKey.name, edit: { spec: { minAvailable: 7 } } },
  ],
  names: (spec) => {
    const revision = revisionName(subjectKey.name, revisionOf(spec as AppDeploymentSpec));
    return [
      { resource: Service, name: subjectKey.name },
      { resource: PodDisruptionBudget, name: subjectKey.name },
      { resource: Service, name: revision },
      { resource: ReplicaSet, name: revision },
    ];
  },
  forbids: () => {
    const tooFewReady = guardReady();
    return (write, stage) =>
      forbiddenOnPod(write, stage) ??
      goneTooEarly(write, stage) ??
      closedTooEarly(write, stage) ??
      unreachable(write, stage) ??
      tooFewReady(write, stage);
  },
  destroys: ({ resource, before, after }) =>
    resource.plural === Pod.plural && before?.metadata.deletionTimestamp === undefined && after === undefined
      ? 'a pod that was not draining'
      : undefined,
  verdict: (stage, { kubelets }) => [
    ...kubelets.severed.map((pod) => `connections of ${pod} were cut`),
    ...rolledOut(stage),
  ],
};

const killPod: Episode<NoPrograms> = [
  {
    what: 'a pod is deleted by hand',
    act: async (stage) => {
      const [pod] = stage.objects(Pod);
      if (pod !== undefined) await deleteByHand(stage, Pod, pod.metadata.name);
    },
  },
];

function editReplicaSetManually(what: 'delete' | 'scale'): Episode<NoPrograms> {
  return [
    {
      what: `${what} a ReplicaSet by hand`,
      act: async (stage) => {
        const name = stage.objects(ReplicaSet).find(({ spec }) => spec?.replicas !== 0)?.metadata.name;
        if (name === undefined) return;
        if (what === 'delete') await deleteByHand(stage, ReplicaSet, name);
        else await patchByHand(stage, ReplicaSet, name, { spec: { replicas: 6 } });
      },
    },
  ];
}

/** An operator whose cache is behind may write the label again, which changes nothing. */
function changesOnlyExtraLabel(before: Pod | undefined, after: Pod | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const rest = ({ metadata: { labels, annotations, finalizers, deletionTimestamp }, spec, status }: Pod) => {
    const { [EXTRA_POD_LABEL]: _extra, ...others } = labels ?? {};
    return { others, annotations, finalizers, deletionTimestamp, spec, status };
  };
  return isDeepStrictEqual(rest(before), rest(after));
}

/**
 * Apart from opening a readiness gate and labeling an extra pod, the operator may write only to terminated pods. It may
 * remove a pod's finalizer only after recording its drain result.
 */
function forbiddenOnPod({ isOperator, resource, before, after, key }: Write, stage: Stage): string | undefined {
  if (!isOperator || resource.plural !== Pod.plural) return undefined;
  if (!isOpened(before) && isOpened(after)) return undefined;
  if (changesOnlyExtraLabel(before as Pod | undefined, after as Pod | undefined)) return undefined;
  const phase = (before as Pod | undefined)?.status?.phase;
  const ended = phase === 'Succeeded' || phase === 'Failed' || before?.metadata.deletionGracePeriodSeconds === 0;
  if (!ended) return 'the pod has not terminated';
  const lets = (before?.metadata.finalizers?.length ?? 0) > (after?.metadata.finalizers?.length ?? 0);
  const app = stage.find(AppDeployment, subjectKey);
  if (!lets || app === undefined) return undefined;
  const entries = app.status?.revisions?.flatMap(({ draining = [] }) => draining) ?? [];
  const counted = entries.some((entry) => entry.pod === key.name && entry.connections !== undefined);
  return counted ? undefined : 'the pod was released before its drain was counted';
}

function isOpened(pod: Pod | undefined): boolean {
  return pod?.status?.conditions?.some(({ type }) => type === 'sluice.dev/serving') === true;
}

/**
 * An AppDeployment must outlive its pods, because deleting it removes its Services and the endpoints of draining pods.
 */
function goneTooEarly({ resource, after }: Write, stage: Stage): string | undefined {
  if (resource.plural !== AppDeployment.plural || after !== undefined) return undefined;
  const left = stage.objects(Pod).length;
  return left === 0 ? undefined : `the app was removed before ${left} of its pods`;
}

/**
 * A pod's `draining` entry may leave the status only after the pod is gone. Otherwise the pod would be counted twice.
 */
function closedTooEarly({ resource, before, after }: Write, stage: Stage): string | undefined {
  if (resource.plural !== AppDeployment.plural || before === undefined || after === undefined) return undefined;
  const entries = (app: AppDeployment): string[] =>
    app.status?.revisions?.flatMap(({ draining = [] }) => draining.map(({ pod }) => pod)) ?? [];
  const kept = new Set(entries(after as AppDeployment));
  const closed = entries(before as AppDeployment).filter((pod) => !kept.has(pod));
  const there = closed.filter((name) => stage.find(Pod, { ...subjectKey, name }) !== undefined);
  return there.length === 0
    ? undefined
    : `the drain record of ${there.join(', ')} was closed while the pod still exists`;
}

/** The Service must keep a port for every ready pod. Otherwise the pod's clients are refused until the pod is gone. */
function unreachable({ isOperator, resource, before, after, key }: Write, stage: Stage): string | undefined {
  if (!isOperator || resource.plural !== Service.plural || key.name !== subjectKey.name) return undefined;
  if (before === undefined || after === undefined) return undefined;
  const cut = (object: Write['after']) =>
    stage.objects(Pod).filter((pod) => isActive(pod) && isReady(pod) && !reaches(object as Service, pod));
  const were = new Set(cut(before).map(({ metadata }) => metadata.name));
  const lost = cut(after).filter(({ metadata }) => !were.has(metadata.name));
  return lost.length === 0 ? undefined : `${lost.length} ready pods have no port in the Service any more`;
}

function reaches({ spec }: Service, pod: Pod): boolean {
  const ports = pod.spec?.containers.find(({ name }) => name === APP_CONTAINER)?.ports ?? [];
  const targets = (spec?.ports ?? []).map(({ targetPort }) => targetPort);
  return ports.some(({ name, containerPort }) => targets.includes(name) || targets.includes(containerPort));
}

/** How long after a spec is replaced the operator may still scale down a ReplicaSet based on it. */
const MAX_LAG_MS = 1_000;

/**
 * Scaling down a ReplicaSet must leave at least `replicas - maxUnavailable` ready pods, according to a spec that was
 * current when the request was sent.
 */
function guardReady(): (write: Write, stage: Stage) => string | undefined {
  const former: { readonly untilMs: number; readonly least: number }[] = [];
  return (write, stage) => {
    const { resource, before, after } = write;
    if (resource.plural === AppDeployment.plural && before !== undefined && after !== undefined) {
      former.push({ untilMs: stage.clock.monotonic(), least: leastReady(before as AppDeployment) });
    }
    const app = stage.find(AppDeployment, subjectKey);
    if (!write.isOperator || app === undefined || app.metadata.deletionTimestamp !== undefined) return undefined;
    const known = former.filter(({ untilMs }) => untilMs >= write.sentAt - MAX_LAG_MS);
    return tooFewReady(write, stage, Math.min(leastReady(app), ...known.map(({ least }) => least)));
  };
}

function leastReady({ spec: { replicas, strategy } }: AppDeployment): number {
  return replicas - resolveLimits(replicas, strategy.rolling).maxUnavailable;
}

function tooFewReady({ resource, before, after }: Write, stage: Stage, least: number): string | undefined {
  if (resource.plural !== ReplicaSet.plural || before === undefined) return undefined;
  const size = (object: Write['after']): number => (object as ReplicaSet | undefined)?.spec?.replicas ?? 0;
  if (size(after) >= size(before)) return undefined;
  const pods = stage.objects(Pod).filter((pod) => isActive(pod) && isReady(pod));
  const readyWith = (changed: number): number =>
    stage
      .objects(ReplicaSet)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined && metadata.uid !== before.metadata.uid)
      .map((set) => Math.min(size(set), pods.filter((pod) => controllerOf(pod)?.uid === set.metadata.uid).length))
      .reduce((sum, count) => sum + count, 0) +
    Math.min(changed, pods.filter((pod) => controllerOf(pod)?.uid === before.metadata.uid).length);
  const left = readyWith(size(after));
  return left < least && left < readyWith(size(before))
    ? `${left} ready pods are left of at least ${least}`
    : undefined;
}

function rolledOut(stage: Stage): string[] {
  const app = stage.find(AppDeployment, subjectKey);
  const pods = stage.objects(Pod);
  if (app === undefined) return pods.length === 0 ? [] : [`${pods.length} pods are left behind`];
  const accepted = app.status?.conditions?.find(({ type }) => type === 'Accepted');
  if (accepted?.status !== 'True' || app.spec.paused) return [];
  const hash = revisionOf(app.spec as AppDeploymentSpec);
  const current = pods.filter((pod) => revisionOfPod(pod) === hash && isReady(pod));
  const wrong: string[] = [];
  if (current.length !== app.spec.replicas) wrong.push(`${current.length} of ${app.spec.replicas} pods are ready`);
  if (pods.length !== current.length) wrong.push(`${pods.length - current.length} pods of old revisions are left`);
  const progressing = app.status?.conditions?.find(({ type }) => type === 'Progressing');
  if (progressing?.reason !== 'RolloutComplete')
    wrong.push(`the Progressing condition has reason ${progressing?.reason}`);
  return wrong;
}
