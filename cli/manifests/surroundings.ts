/**
 * Reads what the objects of an input say about a workload's ports. These objects are only evidence, so a malformed field
 * counts as absent.
 */
import { type PortTarget, SCRAPE_PORT_ANNOTATION, type Surroundings } from '@sluice/drain';
import { isRecord, meetsRequirement, selectsLabels } from '@sluice/runtime';

function at(value: unknown, ...path: string[]): unknown {
  return path.reduce((inner, key) => (isRecord(inner) ? inner[key] : undefined), value);
}
const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const labelsOf = (value: unknown) => (isRecord(value) ? value : {}) as Readonly<Record<string, string>>;
const isTarget = (value: unknown): value is PortTarget =>
  typeof value === 'string' || (Number.isInteger(value) && Number(value) > 0 && Number(value) <= 65_535);

function selects(selector: unknown, labels: unknown): boolean {
  const expressions = itemsOf(at(selector, 'matchExpressions')).map((one) => ({
    key: String(at(one, 'key')),
    operator: String(at(one, 'operator')),
    values: itemsOf(at(one, 'values')).map(String),
  }));
  return (
    selectsLabels(labelsOf(at(selector, 'matchLabels')), labelsOf(labels)) &&
    expressions.every((one) => meetsRequirement(one, labelsOf(labels)))
  );
}

export function surroundingsOf(workload: unknown, objects: readonly unknown[]): Surroundings {
  const namespace = at(workload, 'metadata', 'namespace');
  const podLabels = at(workload, 'spec', 'template', 'metadata', 'labels');
  const ofKind = (kind: string): unknown[] => objects.filter((one) => at(one, 'kind') === kind);
  // Charts often set the namespace on only some of their objects. A monitor may select any namespace.
  const isNear = (one: unknown): boolean =>
    namespace === undefined || (at(one, 'metadata', 'namespace') ?? namespace) === namespace;
  const services = ofKind('Service').filter((one) => {
    const selector = labelsOf(at(one, 'spec', 'selector'));
    return isNear(one) && Object.keys(selector).length > 0 && selectsLabels(selector, labelsOf(podLabels));
  });
  const byPodMonitors = ofKind('PodMonitor')
    .filter((one) => selects(at(one, 'spec', 'selector'), podLabels))
    .flatMap((one) => itemsOf(at(one, 'spec', 'podMetricsEndpoints')))
    .map((endpoint) => at(endpoint, 'port') ?? at(endpoint, 'portNumber') ?? at(endpoint, 'targetPort'));
  const byServices = services.flatMap((service) => scrapedThrough(service, ofKind('ServiceMonitor')));
  const outage = outageOf(workload, ofKind('HorizontalPodAutoscaler').filter(isNear));
  return {
    published: services.flatMap(publishedBy),
    scraped: [...byPodMonitors, ...byServices].filter(isTarget),
    isStateful: at(workload, 'kind') === 'StatefulSet',
    ...(outage !== undefined && { outage }),
  };
}

const targetOf = (port: unknown): unknown => at(port, 'targetPort') || at(port, 'port');

function publishedBy(service: unknown): NonNullable<Surroundings['published']> {
  const isHeadless = at(service, 'spec', 'clusterIP') === 'None';
  return itemsOf(at(service, 'spec', 'ports')).flatMap((port) => {
    const target = targetOf(port);
    const names = [at(port, 'name'), at(port, 'appProtocol')].filter((name) => typeof name === 'string');
    return isTarget(target) && (at(port, 'protocol') || 'TCP') === 'TCP' ? [{ target, names, isHeadless }] : [];
  });
}

function scrapedThrough(service: unknown, monitors: readonly unknown[]): unknown[] {
  const ports = itemsOf(at(service, 'spec', 'ports'));
  const endpoints = monitors
    .filter((one) => selects(at(one, 'spec', 'selector'), at(service, 'metadata', 'labels')))
    .flatMap((one) => itemsOf(at(one, 'spec', 'endpoints')));
  return [
    Number(at(service, 'metadata', 'annotations', SCRAPE_PORT_ANNOTATION)),
    ...endpoints.map(
      (one) => at(one, 'targetPort') ?? targetOf(ports.find((port) => at(port, 'name') === at(one, 'port'))),
    ),
  ];
}

/** Returns why nothing serves the clients of a terminating pod until it is gone, if that is so. */
function outageOf(workload: unknown, autoscalers: readonly unknown[]): string | undefined {
  const kind = at(workload, 'kind');
  const spec = at(workload, 'spec');
  if (kind === 'StatefulSet') {
    const isScaled = autoscalers.some(
      (one) => at(one, 'spec', 'scaleTargetRef', 'name') === at(workload, 'metadata', 'name'),
    );
    return (at(spec, 'replicas') ?? 1) === 1 && !isScaled ? 'the StatefulSet has one pod' : undefined;
  }
  if (at(spec, 'strategy', 'type') === 'Recreate') return 'the Deployment stops all pods before it starts new ones';
  const ports = itemsOf(at(spec, 'template', 'spec', 'containers')).flatMap((one) => itemsOf(at(one, 'ports')));
  const holdsHostPort = kind === 'DaemonSet' && ports.some((port) => at(port, 'hostPort'));
  return holdsHostPort ? "the DaemonSet's next pod needs the host port" : undefined;
}
