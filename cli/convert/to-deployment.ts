/** Converts a running AppDeployment back into a Deployment. */
import { AppDeployment } from '@sluice/api';
import { withoutEmpty } from '@sluice/drain';
import { controllerOf, type ReplicaSet } from '@sluice/runtime';
import { formatManifest } from '../manifests/manifest-files.ts';
import { hashOf, snapshotsOf } from '../rollout/revisions.ts';
import type { ConvertResult } from './convert-all.ts';
import { error, type Finding, findingLines, note, warning } from './findings.ts';
import type { Autoscaler, Labels } from './inputs.ts';
import { plainTemplate } from './plain-template.ts';
import { RESERVED_PREFIX } from './pod-findings.ts';
import { autoscalerFinding, targets } from './related-objects.ts';
import { userMetadata } from './server-fields.ts';

/** The label that keeps the Deployment's pods apart from those of the AppDeployment, whose other labels they share. */
const SELECTOR_LABEL = 'deployment';

/** Builds the Deployment from the ReplicaSet that runs, so that its pods keep the defaults that the operator set. */
export function convertToDeployment(
  app: AppDeployment,
  replicaSets: readonly ReplicaSet[],
  autoscalers: readonly Autoscaler[] = [],
): Pick<ConvertResult, 'yaml' | 'refused' | 'report'> {
  const { name, namespace = '' } = app.metadata;
  const title = `AppDeployment ${name} -> Deployment ${name}`;
  const rendered = sourceTemplate(replicaSets.find((one) => hashOf(one) === app.status?.currentRevision));
  const errors = errorsOf(app, rendered !== undefined);
  if (rendered === undefined || errors.length > 0) {
    return { yaml: undefined, refused: [name], report: [title, ...findingLines(errors)].join('\n') };
  }
  const { replicas, strategy, minReadySeconds, progressDeadlineSeconds, revisionHistoryLimit } = app.spec;
  const plain = plainTemplate(name, rendered);
  const selector = { [SELECTOR_LABEL]: name };
  const spec = {
    replicas,
    selector: { matchLabels: selector },
    strategy: { rollingUpdate: strategy.rolling },
    ...(minReadySeconds > 0 && { minReadySeconds }),
    progressDeadlineSeconds,
    revisionHistoryLimit,
    template: { ...plain, metadata: { ...plain.metadata, labels: { ...plain.metadata.labels, ...selector } } },
  };
  const { labels, annotations = {} } = userMetadata(app.metadata);
  const own = Object.entries(annotations).filter(([key]) => !key.startsWith(RESERVED_PREFIX));
  const metadata = { name, namespace, ...withoutEmpty({ labels, annotations: Object.fromEntries(own) }) };
  const retargeted = autoscalers
    .filter((one) => targets(one, AppDeployment.kind, name) && controllerOf(one)?.uid !== app.metadata.uid)
    .map((one) => autoscalerFinding(one, { apiVersion: 'apps/v1', kind: 'Deployment', name }));
  return {
    yaml: formatManifest({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec }),
    refused: [],
    report: [title, ...findingLines([...lostSettings(app), ...retargeted]), ...migrationSteps(app, selector)].join(
      '\n',
    ),
  };
}

/** Returns a revision's pod template with the user's ConfigMaps in place of their snapshots, whose names are unique. */
function sourceTemplate(replicaSet: ReplicaSet | undefined): NonNullable<ReplicaSet['spec']>['template'] {
  const template = replicaSet?.spec?.template;
  const sources = new Map<unknown, string>(
    Object.entries(snapshotsOf(replicaSet)).map(([source, snapshot]) => [snapshot, source]),
  );
  return template && JSON.parse(JSON.stringify(template), (_, value: unknown) => sources.get(value) ?? value);
}

function errorsOf({ metadata, spec, status }: AppDeployment, hasReplicaSet: boolean): Finding[] {
  const findings: Finding[] = [];
  const progressing = status?.conditions?.find(({ type }) => type === 'Progressing');
  if (
    !hasReplicaSet ||
    progressing?.reason !== 'RolloutComplete' ||
    status?.observedGeneration !== metadata.generation
  ) {
    const message = `The rollout of version ${spec.version} is not complete. Wait for it, or undo it.`;
    findings.push(error('RolloutNotComplete', message));
  }
  if (spec.strategy.type === 'Canary' && spec.expose?.gatewayName !== undefined) {
    const message =
      "The HTTPRoute sends requests to a revision's Service. Set spec.strategy.type to Rolling first, which replaces no pod.";
    findings.push(error('TrafficSplit', message));
  }
  return findings;
}

function lostSettings({ metadata: { name }, spec }: AppDeployment): Finding[] {
  const { ports, strategy, rollback, autoscaling, disruption, expose, gates, configMaps } = spec;
  const kept =
    expose === undefined ? 'Service' : `Service and ${expose.gatewayName === undefined ? 'Ingress' : 'HTTPRoute'}`;
  const findings = [
    ports.length > 0 &&
      warning(
        'NoDraining',
        'A Deployment sends SIGTERM to a deleted pod without waiting for its connections. To keep draining, pass it through "kubectl sluice inject".',
      ),
    ports.length > 0 &&
      note('KeptObjects', `The ${kept} ${name} will remain without an owner, and must be added to your manifests.`),
    (strategy.type !== 'Rolling' || rollback !== undefined) &&
      warning('Strategy', 'A Deployment has only rolling updates, without steps, analysis or automatic rollback.'),
    gates !== undefined &&
      warning('Gates', 'A Deployment runs no release gates. Run the migrations and tests in your pipeline.'),
    configMaps !== undefined && warning('ConfigMaps', 'A change to a ConfigMap will no longer start a rollout.'),
    autoscaling !== undefined &&
      warning('Autoscaling', `The last step deletes the HorizontalPodAutoscaler. Create one for the Deployment.`),
    disruption.enabled &&
      warning('DisruptionBudget', 'The last step deletes the PodDisruptionBudget. Create one for the Deployment.'),
  ];
  return findings.filter((one) => one !== false);
}

/** The Service switches only after the operator has let go of it, and the old pods drain after that. */
function migrationSteps({ metadata: { name, namespace }, spec }: AppDeployment, selector: Labels): string[] {
  const kubectl = `    kubectl -n ${namespace}`;
  const patch = JSON.stringify([{ op: 'replace', path: '/spec/selector', value: selector }]);
  const children = `app.kubernetes.io/name=app-deployment,app.kubernetes.io/instance=${name},app.kubernetes.io/managed-by=sluice`;
  const switchService = [
    `${kubectl} patch service ${name} --type json -p '${patch}'`,
    `${kubectl} label service ${name} app.kubernetes.io/managed-by-`,
    `${kubectl} annotate service ${name} sluice.dev/adopt-by-`,
  ];
  return [
    '  To migrate, apply the Deployment and then run:',
    `${kubectl} rollout status deployment/${name}`,
    `${kubectl} delete appd ${name} --cascade=orphan`,
    ...(spec.ports.length > 0 ? switchService : []),
    `${kubectl} delete replicasets,services,pdb,hpa,jobs,configmaps,deployments -l ${children}`,
  ];
}
