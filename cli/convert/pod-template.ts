/** Converts a Deployment's pod template, in which one container becomes the app container. */

import type { AppDeployment } from '@sluice/api';
import { DeployError } from '../errors.ts';
import { APP_CONTAINER } from '../rollout/revisions.ts';
import { error, type Finding, note, warning } from './findings.ts';
import type { Container, Labels, PodSpec, Workload } from './inputs.ts';
import { type AppPort, isPublished } from './ports.ts';
import { imageParts, userMetadata, withoutDefaults } from './server-fields.ts';

type Template = NonNullable<AppDeployment['spec']['template']>;

const VERSION_LABEL = 'app.kubernetes.io/version';
const DEFAULT_CONTAINER_ANNOTATION = 'kubectl.kubernetes.io/default-container';
const APPARMOR_PREFIX = 'container.apparmor.security.beta.kubernetes.io/';
const MAX_VERSION_LENGTH = 63;

/** Returns the container whose image becomes `spec.image`. Throws a DeployError if `requested` does not exist. */
export function appContainerOf({ metadata, spec: { template } }: Workload, requested: string | undefined): Container {
  const { containers } = template.spec;
  const { labels = {}, annotations = {} } = template.metadata ?? {};
  const likely = [
    APP_CONTAINER,
    annotations[DEFAULT_CONTAINER_ANNOTATION],
    metadata.name,
    labels['app.kubernetes.io/name'],
  ];
  const names = requested === undefined ? [...likely, containers[0]?.name] : [requested];
  const [found] = names.flatMap((name) => containers.filter((one) => one.name === name));
  if (found !== undefined) return found;
  const known = containers.map(({ name }) => name).join(', ');
  throw new DeployError(`Deployment ${metadata.name} has no container ${requested}. Use one of: ${known}`);
}

/** Derives `spec.version` from the image's tag, or else from the version label or the image's digest. */
export function versionOf({ spec }: Workload, { image = '' }: Container): string {
  const { tag, digest } = imageParts(image);
  const label = spec.template.metadata?.labels?.[VERSION_LABEL];
  const version = (tag === 'latest' ? undefined : tag) ?? label ?? digest?.slice(0, 12) ?? '';
  return (
    String(version)
      .slice(0, MAX_VERSION_LENGTH)
      .replaceAll(/^[._-]+|[._-]+$/g, '') || 'latest'
  );
}

export function convertTemplate(
  deployment: Workload,
  app: Container,
  ports: readonly AppPort[],
): { template: Template; findings: Finding[] } {
  const { metadata: source = {}, spec: original } = deployment.spec.template;
  const pod = withContainerRenamed(withoutDefaults(original), app.name);
  const containers = pod.containers.map((one) => (one.name === app.name ? asAppContainer(one, ports) : one));
  // The operator sets this label from spec.version, unless the template has it.
  const labels = Object.entries(source.labels ?? {}).filter(([key, value]) => {
    return key !== VERSION_LABEL || value !== versionOf(deployment, app);
  });
  const metadata = userMetadata({
    labels: Object.fromEntries(labels),
    annotations: renamedAnnotations(source.annotations ?? {}, app.name),
  });
  return {
    template: {
      podDefaults: 'Kubernetes',
      ...(Object.keys(metadata).length > 0 && { metadata }),
      spec: { ...pod, containers },
    },
    findings: containerFindings(original, app, metadata.annotations ?? {}),
  };
}

function asAppContainer(
  { name: _name, image: _image, ports: all = [], ...rest }: Container,
  published: readonly AppPort[],
): Container {
  const ports = all.filter((port) => !isPublished(port, published));
  return { name: APP_CONTAINER, ...rest, ...(ports.length > 0 && { ports }) };
}

/** Updates the `resourceFieldRef` of environment variables and downward API volumes. */
function withContainerRenamed(pod: PodSpec, name: string): PodSpec {
  const rename = (key: string, value: unknown) => (key === 'containerName' && value === name ? APP_CONTAINER : value);
  return JSON.parse(JSON.stringify(pod), rename);
}

function renamedAnnotations(annotations: Labels, name: string): Labels {
  const entries = Object.entries(annotations).map(([key, value]) => {
    if (key === DEFAULT_CONTAINER_ANNOTATION && value === name) return [key, APP_CONTAINER];
    return [key === `${APPARMOR_PREFIX}${name}` ? `${APPARMOR_PREFIX}${APP_CONTAINER}` : key, value];
  });
  return Object.fromEntries(entries);
}

function containerFindings(pod: PodSpec, app: Container, annotations: Labels): Finding[] {
  const others = [...(pod.initContainers ?? []), ...pod.containers].filter((one) => one !== app);
  const findings: Finding[] = [];
  if (app.name !== APP_CONTAINER) {
    const choice = pod.containers.length > 1 ? ' Pass --container to choose another one.' : '';
    findings.push(
      note('ContainerRenamed', `Container ${app.name} is renamed to app, also in logs and metrics.${choice}`),
    );
    // Log and metrics agents take per-container settings from keys such as ad.datadoghq.com/<container>.logs.
    for (const key of Object.keys(annotations).filter((one) => one.split(/[./]/).includes(app.name))) {
      const message = `The pod annotation ${key} may refer to container ${app.name}. If so, change that name to app.`;
      findings.push(warning('ContainerReference', message));
    }
  }
  if (others.some(({ name }) => name === APP_CONTAINER)) {
    findings.push(error('ReservedName', `Another container than ${app.name} is named app. Rename it.`));
  }
  for (const { name } of others.filter(({ image }) => image === app.image)) {
    const message = `Container ${name} has the app's image, but does not follow spec.image. Change both in each release.`;
    findings.push(warning('SharedImage', message));
  }
  return findings;
}
