import { existsSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type AppDeployment, MAX_CONFIG_MAPS } from '@sluice/api';
import { referencedNames } from '@sluice/contract';
import { isRecord } from '@sluice/runtime';
import { findingLines } from '../convert/findings.ts';
import { DeployError } from '../errors.ts';
import { type Manifest, parseManifests } from '../manifests/manifest-files.ts';
import { type InputFile, manifestFilesIn } from '../manifests/read-inputs.ts';
import { shellWord } from '../shell-word.ts';
import { convertSource } from './convert-source.ts';
import { routesOf } from './routes.ts';

/** An app to deploy: a directory with a Dockerfile and the manifest of an AppDeployment or a Deployment. */
export interface AppManifest {
  readonly name: string;
  /** The build context. */
  readonly directory: string;
  /** Whether this is one of the repository's sample apps, which the repository's own image build compiles. */
  readonly isSample: boolean;
  readonly object: Pick<AppDeployment, 'apiVersion' | 'kind' | 'metadata'> & {
    readonly spec: Partial<AppDeployment['spec']>;
  };
  /** The ConfigMaps in the directory that the pod template refers to. */
  readonly configMaps: readonly Manifest[];
  /** The Services and Ingresses in the directory that lead to the app. */
  readonly routes: readonly Manifest[];
  /** The name of the Deployment that `object` was converted from, if the directory has no AppDeployment. */
  readonly convertedFrom: string | undefined;
  /** Notices about the conversion and about objects that are not applied. */
  readonly notes: readonly string[];
}

/** The directories of the sample apps, by name. */
export type Samples = ReadonlyMap<string, string>;

/** The directories of an app that are searched for its manifest. */
const manifestDirectories = ['.', 'k8s', 'kubernetes', 'deploy', 'manifests'];

/**
 * Reads the manifests of the given apps, in order. An argument is the name of a sample or else a directory. Rejects
 * with the problems of all arguments, before anything is built.
 */
export async function readManifests(args: readonly string[], samples: Samples): Promise<AppManifest[]> {
  const results = await Promise.allSettled(args.map((argument) => readApp(argument, samples)));
  const problems = results.flatMap((one) => (one.status === 'rejected' ? [(one.reason as Error).message] : []));
  if (problems.length > 0) throw new DeployError(problems.join('\n'));
  const apps = new Map<string, AppManifest>();
  for (const app of results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))) {
    const other = apps.get(app.name)?.directory ?? app.directory;
    if (other !== app.directory) {
      throw new DeployError(`${other} and ${app.directory} both define ${app.name}. Deploy them separately`);
    }
    apps.set(app.name, app);
  }
  return [...apps.values()];
}

async function readApp(argument: string, samples: Samples): Promise<AppManifest> {
  const path = samples.get(argument) ?? argument;
  if (!existsSync(path)) {
    const known = samples.size === 0 ? '' : `, or one of the sample apps: ${[...samples.keys()].join(', ')}`;
    throw new DeployError(`unknown app: ${argument}. Pass a directory with a Dockerfile and a manifest${known}`);
  }
  if (!(await stat(path)).isDirectory()) {
    throw new DeployError(`${path} is a file. Pass the directory that contains the app's Dockerfile`);
  }
  if (!existsSync(join(path, 'Dockerfile'))) {
    throw new DeployError(`${path} has no Dockerfile. Add one, or use kubectl apply to deploy an existing image`);
  }
  const { found, unreadable } = await readObjects(path);
  const { file, manifest, convertedFrom, notes } = findApp(path, found) ?? convertApp(path, found, unreadable);
  const object = checked(manifest, file);
  const directory = await realpath(path);
  const { name } = object.metadata;
  const configMaps = referencedNames(object.spec.template?.spec, 'ConfigMap').map((one) => findConfigMap(one, found));
  const applied = configMaps.flatMap((one) => (one.length === 1 ? one : []));
  const manifests = found.map((one) => one.manifest);
  const routes = routesOf(name, object.spec.template?.metadata?.labels, manifests);
  const isUsed = (one: Found): boolean =>
    routes.includes(one.manifest) ||
    applied.includes(one) ||
    ['AppDeployment', 'Deployment'].includes(one.manifest.kind) ||
    (convertedFrom !== undefined && nameOf(one) === name && one.manifest.kind === 'Service');
  const others = found.filter((one) => !isUsed(one) && (one.file === file || convertedFrom !== undefined));
  const skipped = [
    ...Map.groupBy([...others, ...configMaps.filter((one) => one.length > 1).flat()], (one) => one.file),
  ].map(([where, objects]) => {
    const kinds = [...new Set(objects.map((one) => one.manifest.kind))].join(', ');
    return `${where} has other objects (${kinds}), which you must apply with kubectl`;
  });
  return {
    name,
    directory,
    isSample: samples.get(name) === directory,
    object: convertedFrom === undefined ? object : tracking(object, applied),
    configMaps: applied.map((one) => one.manifest),
    routes,
    convertedFrom,
    notes: [...notes, ...skipped],
  };
}

interface Found {
  readonly file: string;
  readonly manifest: Manifest;
}

interface FoundApp extends Found {
  readonly convertedFrom?: string;
  readonly notes: readonly string[];
}

const nameOf = ({ manifest: { metadata } }: Found): unknown => (isRecord(metadata) ? metadata.name : undefined);

/** Lists the ConfigMaps in `spec.configMaps`, so that deploying an edited one replaces the pods. */
function tracking(object: AppManifest['object'], configMaps: readonly Found[]): AppManifest['object'] {
  const names = configMaps.slice(0, MAX_CONFIG_MAPS).map((one) => ({ name: String(nameOf(one)) }));
  return names.length === 0 ? object : { ...object, spec: { ...object.spec, configMaps: names } };
}

/** Several definitions, such as one for each environment, are left for the user to choose from. */
function findConfigMap(name: string, found: readonly Found[]): Found[] {
  return found.filter((one) => one.manifest.kind === 'ConfigMap' && nameOf(one) === name);
}

/** Manifests other than app.yaml, such as templates, may not be parseable. That matters only if no app is found. */
async function readObjects(directory: string): Promise<{ found: Found[]; unreadable: string[] }> {
  const found: Found[] = [];
  const unreadable: string[] = [];
  for (const { path: file, bytes } of await manifestFiles(directory)) {
    try {
      found.push(...parseManifests(bytes, file).map((manifest) => ({ file, manifest })));
    } catch (error) {
      if (file === join(directory, 'app.yaml')) throw error;
      unreadable.push((error as Error).message);
    }
  }
  return { found, unreadable };
}

/** Returns the AppDeployment in app.yaml, or else the only one in the app's manifests. */
function findApp(directory: string, found: readonly Found[]): FoundApp | undefined {
  const preferred = join(directory, 'app.yaml');
  const all = found.filter(({ manifest }) => manifest.kind === 'AppDeployment');
  const apps = all.some(({ file }) => file === preferred) ? all.filter(({ file }) => file === preferred) : all;
  if (apps.length <= 1) return apps[0] && { ...apps[0], notes: [] };
  const files = [...new Set(apps.map(({ file }) => file))].join(', ');
  throw new DeployError(`found several AppDeployments in ${files}. Put only the one to deploy in ${preferred}`);
}

/** Converts the directory's only Deployment. An unreadable file may have its Service, so there must be none. */
function convertApp(directory: string, found: readonly Found[], unreadable: readonly string[]): FoundApp {
  const [deployment, ...more] = found.filter(({ manifest }) => manifest.kind === 'Deployment');
  if (deployment === undefined) {
    const message = `${directory} has no AppDeployment manifest and no Deployment. Add one as ${join(directory, 'app.yaml')}`;
    throw new DeployError([message, ...unreadable].join('\n'));
  }
  if (more.length > 0 || unreadable.length > 0) {
    const cause = more.length > 0 ? 'has several Deployments' : 'has files that cannot be read';
    throw new DeployError(
      [
        `${directory} ${cause}. Convert the one to deploy: ${convertCommand(directory, found, more.length > 0 ? ['NAME'] : [])}`,
        ...unreadable,
      ].join('\n'),
    );
  }
  const conversion = convertSource(found.map(({ manifest }) => manifest));
  // A Service with another name is applied as it is.
  const findings =
    conversion?.findings.filter(({ severity, code }) => severity !== 'note' && code !== 'ServiceNotAdopted') ?? [];
  if (conversion === undefined || findings.some(({ severity }) => severity === 'error'))
    throw new DeployError(
      [`the Deployment in ${deployment.file} cannot be converted:`, ...findingLines(findings)].join('\n'),
    );
  const serviceFile = found.find(({ manifest }) => manifest.kind === 'Service')?.file ?? '';
  // Nothing is adopted, because the Deployment is not running.
  const unadopted = `The operator creates a plain ClusterIP Service. For the type and other settings of yours, run afterward: kubectl apply -f ${shellWord(serviceFile)}`;
  const warnings = findings.map((one) => (one.code === 'ServiceSettings' ? { ...one, message: unadopted } : one));
  const command = convertCommand(directory, found, ['--name', conversion.object.metadata.name]);
  const heading = `${deployment.file}: deploying Deployment ${conversion.deployment} as an AppDeployment. To keep that manifest, run: ${command}`;
  return {
    file: deployment.file,
    manifest: { ...conversion.object },
    convertedFrom: conversion.deployment,
    notes: [[heading, ...findingLines(warnings)].join('\n')],
  };
}

const convertedKinds = ['Deployment', 'Service', 'HorizontalPodAutoscaler', 'PodDisruptionBudget'];

function convertCommand(directory: string, found: readonly Found[], args: readonly string[]): string {
  const related = found.filter(({ manifest }) => convertedKinds.includes(manifest.kind));
  const inputs = [...new Set(related.map(({ file }) => `-f ${shellWord(file)}`))].join(' ');
  // The shell truncates the output file before the command reads it, so never suggest an existing file.
  const output = existsSync(join(directory, 'app.yaml')) ? 'appdeployment.yaml' : 'app.yaml';
  return `kubectl sluice convert ${[...args, inputs].join(' ')} > ${shellWord(join(directory, output))}`;
}

async function manifestFiles(directory: string): Promise<InputFile[]> {
  const lists = manifestDirectories.map(async (name) => {
    const entry = await stat(join(directory, name)).catch(() => undefined);
    return entry?.isDirectory() === true ? manifestFilesIn(join(directory, name)) : [];
  });
  return (await Promise.all(lists)).flat().sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Checks the fields that become part of the image reference. The API server validates the rest. */
function checked(manifest: Manifest, file: string): AppManifest['object'] {
  const { metadata, spec } = manifest;
  if (!isRecord(metadata) || typeof metadata.name !== 'string' || !isRecord(spec)) {
    throw new DeployError(`${file}: the AppDeployment needs metadata.name and spec`);
  }
  if (spec.version !== undefined && typeof spec.version !== 'string') {
    throw new DeployError(`${file}: spec.version must be a string. Put the value in quotes`);
  }
  return manifest as unknown as AppManifest['object'];
}
