/** Finds the objects that refer to a Deployment, and reports how the migration affects them. */
import { AppDeployment } from '@sluice/api';
import {
  apiVersionOf,
  controllerOf,
  type KubeObject,
  meetsRequirement,
  type PodDisruptionBudget,
  type Service,
  selectsLabels,
} from '@sluice/runtime';
import { error, type Finding, note, warning } from './findings.ts';
import type { Autoscaler, Inputs, Labels, Workload } from './inputs.ts';

export interface Related {
  /** The Service whose ports the AppDeployment publishes, and which it adopts if it has the same name. */
  readonly service: Service | undefined;
  readonly otherServices: readonly Service[];
  /** Other Deployments whose pods `service` selects. */
  readonly sharing: readonly Workload[];
  /** A Service with the Deployment's name that an AppDeployment has already adopted. */
  readonly adopted: Service | undefined;
  readonly autoscalers: readonly Autoscaler[];
  readonly budgets: readonly PodDisruptionBudget[];
}

export function relatedObjects(deployment: Workload, inputs: Inputs): Related {
  const { name, namespace } = deployment.metadata;
  // Charts often set the namespace on only some of their objects.
  const isNear = ({ metadata }: KubeObject): boolean =>
    namespace === undefined || (metadata.namespace ?? namespace) === namespace;
  const services = inputs.services.filter(isNear);
  const selecting = services
    .filter((one) => serviceSelects(one, deployment))
    .toSorted((a, b) => rank(a, name) - rank(b, name) || a.metadata.name.localeCompare(b.metadata.name, 'en'));
  // A Service for scrapers has no clients to drain, and must not give its name to the AppDeployment.
  const service = selecting.find(({ metadata }) => metadata.name === name || !metadata.name.endsWith('metrics'));
  const otherServices = selecting.filter((one) => one !== service);
  return {
    service,
    otherServices,
    sharing: inputs.deployments.filter((one) => one !== deployment && isNear(one) && serviceSelects(service, one)),
    adopted: services.find((one) => one.metadata.name === name && controllerOf(one)?.kind === AppDeployment.kind),
    autoscalers: inputs.autoscalers.filter(isNear).filter((one) => targets(one, 'Deployment', name)),
    budgets: inputs.budgets.filter((one) => isNear(one) && budgetSelects(one, podLabels(deployment))),
  };
}

/** Prefers the Service with the Deployment's name, and then one that clients use over one for discovery. */
function rank({ metadata, spec }: Service, name: string): number {
  if (metadata.name === name) return 0;
  return spec?.clusterIP === 'None' ? 2 : 1;
}

function podLabels({ spec }: Workload): Labels {
  return spec.template.metadata?.labels ?? {};
}

function serviceSelects(service: Service | undefined, deployment: Workload): boolean {
  const { selector = {}, type } = service?.spec ?? {};
  return type !== 'ExternalName' && Object.keys(selector).length > 0 && selectsLabels(selector, podLabels(deployment));
}

function budgetSelects({ spec }: PodDisruptionBudget, labels: Labels): boolean {
  if (spec?.selector === undefined) return false;
  const { matchLabels = {}, matchExpressions = [] } = spec.selector;
  return matchExpressions.every((one) => meetsRequirement(one, labels)) && selectsLabels(matchLabels, labels);
}

/** `name` is the name of the AppDeployment. */
export function relatedFindings(name: string, related: Related): Finding[] {
  const { service, otherServices, adopted, autoscalers, budgets } = related;
  const target = { apiVersion: apiVersionOf(AppDeployment), kind: AppDeployment.kind, name };
  const findings = [...serviceFindings(name, related), ...autoscalers.map((one) => autoscalerFinding(one, target))];
  if (adopted !== undefined && service === undefined) {
    const message = `An AppDeployment has already adopted Service ${adopted.metadata.name}. Edit that AppDeployment instead.`;
    findings.push(error('AlreadyMigrated', message));
  }
  for (const { metadata } of otherServices) {
    const message = `Service ${metadata.name} is not adopted. It also selects the new pods, but only connections to ports in spec.ports are drained.`;
    findings.push(note('OtherService', message));
  }
  const budget =
    budgets.length === 0
      ? 'The operator adds a PodDisruptionBudget that allows one eviction at a time (spec.disruption).'
      : `PodDisruptionBudget ${budgets.map(({ metadata }) => metadata.name).join(', ')} also selects the new pods, so spec.disruption is disabled.`;
  return [...findings, note('DisruptionBudget', budget)];
}

function serviceFindings(name: string, { service, sharing }: Related): Finding[] {
  if (service === undefined) return [];
  const title = `Service ${service.metadata.name}`;
  const owner = controllerOf(service);
  if (service.metadata.name !== name) {
    const message = `${title} cannot be adopted under another name. It also selects the new pods, and the operator creates a second Service, ${name}.`;
    return [warning('ServiceNotAdopted', message)];
  }
  if (owner !== undefined) {
    const message = `${title} cannot be adopted, because ${owner.kind} ${owner.name} controls it. Pass --name to create a second Service.`;
    return [error('ServiceControlled', message)];
  }
  const findings: Finding[] = [];
  if (sharing.length > 0) {
    const others = sharing.map(({ metadata }) => metadata.name).join(', ');
    const message = `${title} also selects the pods of Deployment ${others}, which would lose their traffic after the adoption. Pass --name to leave the Service as it is.`;
    findings.push(error('SharedService', message));
  }
  const settings = serviceSettings(service);
  if (settings.length > 0) {
    const message = `These settings of ${title} are not converted: ${settings.join(', ')}. The adopted Service keeps them. For a new cluster, set the type and annotations in spec.service, or create the Service first and adopt it.`;
    findings.push(warning('ServiceSettings', message));
  }
  if (service.metadata.labels?.['app.kubernetes.io/managed-by'] !== undefined) {
    const message = `The operator sets the label app.kubernetes.io/managed-by of ${title} to sluice, and keeps all others. Update any ServiceMonitor that selects by that label.`;
    findings.push(warning('ServiceLabels', message));
  }
  return findings;
}

/** Lists the settings in which a Service differs from one that the operator would create. */
function serviceSettings({ metadata, spec = {} }: Service): string[] {
  const defaults: Readonly<Record<string, unknown>> = {
    type: 'ClusterIP',
    sessionAffinity: 'None',
    internalTrafficPolicy: 'Cluster',
    externalTrafficPolicy: 'Cluster',
    ipFamilyPolicy: 'SingleStack',
    allocateLoadBalancerNodePorts: true,
    publishNotReadyAddresses: false,
  };
  const convertedOrAssigned = ['selector', 'ports', 'clusterIP', 'clusterIPs', 'ipFamilies', 'healthCheckNodePort'];
  const fields = Object.entries(spec)
    .filter(([field, value]) => !convertedOrAssigned.includes(field) && value !== defaults[field])
    .map(([field, value]) => (typeof value === 'object' ? field : `${field} ${value}`));
  const hasAnnotations = Object.keys(metadata.annotations ?? {}).some((key) => {
    return !/^(kubectl\.kubernetes\.io|meta\.helm\.sh|sluice\.dev)\//.test(key);
  });
  return [
    ...fields.sort(),
    ...(spec.clusterIP === 'None' ? ['clusterIP None'] : []),
    ...(hasAnnotations ? ['annotations'] : []),
    ...(Object.keys(metadata.labels ?? {}).length > 0 ? ['labels'] : []),
  ];
}

export function targets({ spec }: Autoscaler, kind: string, name: string): boolean {
  const target = spec?.scaleTargetRef ?? spec?.targetRef;
  return (target?.kind ?? 'Deployment') === kind && target?.name === name;
}

/** Reports an autoscaler that must be pointed at `target`, the workload that the conversion creates. */
export function autoscalerFinding(
  { kind, metadata, spec }: Autoscaler,
  target: { readonly apiVersion: string; readonly kind: string; readonly name: string },
): Finding {
  const former = target.kind === AppDeployment.kind ? 'Deployment' : AppDeployment.kind;
  const field = spec?.scaleTargetRef === undefined ? 'targetRef' : 'scaleTargetRef';
  const scope = metadata.namespace === undefined ? '' : ` -n ${metadata.namespace}`;
  const command = `kubectl${scope} patch ${kind.toLowerCase()} ${metadata.name} --type merge -p '${JSON.stringify({ spec: { [field]: target } })}'`;
  const replicas =
    field === 'targetRef'
      ? ''
      : ' Set spec.replicas to the current number of pods for the migration, and remove it afterward.';
  return warning(
    'AutoscalerTarget',
    `${kind} ${metadata.name} targets the ${former}.${replicas} When the ${target.kind} is ready, run: ${command}`,
  );
}
