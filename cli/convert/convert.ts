import { AppDeployment } from '@sluice/api';
import { uninject, withoutDrainAgent, withoutEmpty } from '@sluice/drain';
import { apiVersionOf, controllerOf, type KubeObject } from '@sluice/runtime';
import { surroundingsOf } from '../manifests/surroundings.ts';
import { convertDrain } from './drain-settings.ts';
import { type Finding, note, warning } from './findings.ts';
import type { Inputs, Workload } from './inputs.ts';
import { podFindings } from './pod-findings.ts';
import { appContainerOf, convertTemplate, versionOf } from './pod-template.ts';
import { convertPorts } from './ports.ts';
import { relatedFindings, relatedObjects } from './related-objects.ts';
import { convertRollout } from './rollout-settings.ts';
import { schemaFindings } from './schema-findings.ts';
import { userMetadata } from './server-fields.ts';

export interface ConvertOptions {
  /** The name of the AppDeployment. Default: that of the Service, so that it can be adopted, or else of the Deployment. */
  readonly name?: string;
  /** The container whose image becomes `spec.image`. */
  readonly container?: string;
}

export interface Conversion {
  readonly deployment: string;
  /** The AppDeployment, without the fields that the API server defaults. It is not usable if a finding is an error. */
  readonly object: KubeObject & { readonly spec: object };
  /** Whether the input has a Service that the AppDeployment must adopt. */
  readonly adoptsService: boolean;
  readonly findings: readonly Finding[];
}

/** Converts a Deployment into an AppDeployment whose pods behave the same, and reports every difference that remains. */
export function convertDeployment(given: Workload, inputs: Inputs, options: ConvertOptions = {}): Conversion {
  const source = withoutDrainAgent(given.spec.template);
  const deployment = { ...given, spec: { ...given.spec, template: uninject(source) } };
  const { metadata: podMetadata = {}, spec: pod } = deployment.spec.template;
  const related = relatedObjects(given, inputs);
  const name = options.name ?? related.service?.metadata.name ?? deployment.metadata.name;
  const { namespace } = deployment.metadata;
  const app = appContainerOf(deployment, options.container);
  const { ports, findings: ofPorts } = convertPorts(pod, app, related.service);
  const { template, findings: ofTemplate } = convertTemplate(deployment, app, ports);
  const { settings, findings: ofRollout } = convertRollout(deployment);
  const drained = convertDrain(source, surroundingsOf(given, inputs.all), { ports, template });
  const spec = {
    version: versionOf(deployment, app),
    image: app.image,
    ports: drained.ports,
    ...settings,
    ...withoutEmpty({ drain: drained.drain }),
    // A pod that two budgets select cannot be evicted.
    ...(related.budgets.length > 0 && { disruption: { enabled: false } }),
    template,
  };
  const metadata = { name, ...(namespace !== undefined && { namespace }), ...userMetadata(deployment.metadata) };
  return {
    deployment: deployment.metadata.name,
    object: { apiVersion: apiVersionOf(AppDeployment), kind: AppDeployment.kind, metadata, spec },
    adoptsService: ports.length > 0 && related.service?.metadata.name === name,
    findings: [
      ...schemaFindings(name, spec),
      ...podFindings({ metadata: podMetadata, pod, app, isDrained: ports.length > 0 }),
      ...ofRollout,
      ...ofPorts,
      ...drained.findings,
      ...ofTemplate,
      ...relatedFindings(name, related),
      ...metadataFindings(deployment, options.name === undefined && name !== deployment.metadata.name),
    ],
  };
}

function metadataFindings(deployment: Workload, hasServiceName: boolean): Finding[] {
  const findings: Finding[] = [];
  const owner = controllerOf(deployment);
  const annotations = Object.keys(userMetadata(deployment.metadata).annotations ?? {});
  if (hasServiceName)
    findings.push(note('Renamed', 'The AppDeployment has the name of the Service, so that it can adopt it.'));
  if (owner !== undefined) {
    const message = `${owner.kind} ${owner.name} controls the Deployment and will recreate it after you delete it.`;
    findings.push(warning('Controlled', message));
  }
  if (deployment.metadata.labels?.['app.kubernetes.io/managed-by'] === 'Helm') {
    const message =
      'Helm manages the Deployment. Before you remove a Service from the chart, annotate it with helm.sh/resource-policy=keep.';
    findings.push(warning('HelmRelease', message));
  }
  if (annotations.length > 0) {
    const message = `These annotations are copied, but tools that read them only from Deployments ignore them: ${annotations.join(', ')}.`;
    findings.push(note('Annotations', message));
  }
  return findings;
}
