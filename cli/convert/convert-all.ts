import { isRecord } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { formatManifest, type Manifest } from '../manifests/manifest-files.ts';
import { type Conversion, type ConvertOptions, convertDeployment } from './convert.ts';
import { findingLines } from './findings.ts';
import { inputsOf, type Workload } from './inputs.ts';

export interface ConvertRequest extends ConvertOptions {
  /** The name of the Deployment to convert. Default: all of them. */
  readonly deployment?: string | undefined;
  /** Skips objects in other namespaces, and is the namespace of objects that have none. */
  readonly namespace?: string | undefined;
}

export interface ConvertResult {
  readonly conversions: readonly Conversion[];
  /** The AppDeployments as YAML. A Deployment with an error is left out. Undefined if none was converted. */
  readonly yaml: string | undefined;
  /** The names of the Deployments that have an error. */
  readonly refused: readonly string[];
  /** The differences and the remaining steps of the migration. */
  readonly report: string;
}

/** Converts the requested Deployments. Throws a DeployError if the input is malformed or has none. */
export function convertAll(manifests: readonly Manifest[], request: ConvertRequest = {}): ConvertResult {
  const inputs = inputsOf(latestOf(inNamespace(manifests, request.namespace)));
  const conversions = requested(inputs.deployments, request).map((one) => convertDeployment(one, inputs, request));
  const converted = conversions.filter(({ findings }) => findings.every(({ severity }) => severity !== 'error'));
  const refused = conversions.filter((one) => !converted.includes(one)).map(({ deployment }) => deployment);
  const lines = conversions.flatMap((one) => [
    `Deployment ${one.deployment} -> AppDeployment ${one.object.metadata.name}`,
    ...findingLines(one.findings),
    ...(converted.includes(one) ? migrationSteps(one) : []),
  ]);
  if (refused.length > 0) {
    lines.push(
      `Converted ${converted.length} of ${conversions.length} Deployments. Not converted because of errors: ${refused.join(', ')}.`,
    );
  }
  const yaml = converted.length === 0 ? undefined : converted.map(({ object }) => formatManifest(object)).join('');
  return { conversions, yaml, refused, report: lines.join('\n') };
}

function inNamespace(manifests: readonly Manifest[], namespace: string | undefined): readonly Manifest[] {
  if (namespace === undefined) return manifests;
  return manifests.flatMap((one) => {
    if (!isRecord(one.metadata)) return [one];
    return (one.metadata.namespace ?? namespace) === namespace
      ? [{ ...one, metadata: { ...one.metadata, namespace } }]
      : [];
  });
}

/** Keeps the last definition of each object, which is the one that `kubectl apply` would leave in the cluster. */
function latestOf(manifests: readonly Manifest[]): Manifest[] {
  const entries = manifests.map((one, index) => {
    const { name = index, namespace } = isRecord(one.metadata) ? one.metadata : {};
    return [JSON.stringify([one.apiVersion, one.kind, namespace, name]), one] as const;
  });
  return [...new Map(entries).values()];
}

function requested(all: readonly Workload[], { deployment, namespace, name, container }: ConvertRequest): Workload[] {
  const selected = all.filter(({ metadata }) => deployment === undefined || metadata.name === deployment);
  const names = all.map(({ metadata }) => metadata.name).join(', ');
  if (selected.length === 0) {
    const what = ['found no Deployment', deployment, namespace && `in namespace ${namespace}`]
      .filter(Boolean)
      .join(' ');
    throw new DeployError(`${what}. ${all.length === 0 ? 'Check --filename and --namespace' : `Use one of: ${names}`}`);
  }
  if (selected.length > 1 && (name ?? container) !== undefined) {
    throw new DeployError(`--name and --container apply to a single Deployment. Name one of: ${names}`);
  }
  return selected;
}

function migrationSteps({ deployment, object: { metadata }, adoptsService }: Conversion): string[] {
  const { name, namespace } = metadata;
  const kubectl = `    kubectl${namespace === undefined ? '' : ` -n ${namespace}`}`;
  return [
    '  To migrate, apply the AppDeployment and then run:',
    ...(adoptsService ? [`${kubectl} annotate service ${name} sluice.dev/adopt-by=AppDeployment/${name}`] : []),
    `${kubectl} wait appd/${name} --for condition=Ready --timeout=5m`,
    ...(adoptsService ? ["  After the Deployment's connections have closed, run:"] : []),
    `${kubectl} delete deployment ${deployment}`,
  ];
}
