/** Collects what a pod template, and the objects around it, reveal about each TCP port. */
import type { Container, Template } from './pods.ts';

/** A port's number or name, as a Service or a monitor refers to it. */
export type PortTarget = number | string;

/** What the objects around a pod template say about it. A pod at admission shows none of this. */
export interface Surroundings {
  /** The ports of the Services that select the pods. `names` has the port's name and its `appProtocol`. */
  readonly published?: readonly {
    readonly target: PortTarget;
    readonly names: readonly string[];
    readonly isHeadless: boolean;
  }[];
  /** The ports that monitors and annotated Services scrape. */
  readonly scraped?: readonly PortTarget[];
  /** Whether the pods belong to a StatefulSet. */
  readonly isStateful?: boolean;
  /** Why no other pod serves while one terminates, if that is so. */
  readonly outage?: string;
}

export interface PortFacts {
  readonly number: number;
  readonly name: string | undefined;
  /** The port's own name, the names of the Service ports that target it, and their `appProtocol`s, in lower case. */
  readonly names: readonly string[];
  /** The `names` of each port of the pod, including this one. */
  readonly namesInPod: readonly (readonly string[])[];
  readonly container: string;
  readonly isSidecar: boolean;
  /** Whether it is the first port of the first container, which by convention serves the clients. */
  readonly isMain: boolean;
  readonly probe: 'grpc' | 'httpGet' | undefined;
  readonly isScraped: boolean;
  /** Whether only headless Services publish it, although another Service publishes other ports. */
  readonly isHeadlessOnly: boolean;
}

export const SCRAPE_PORT_ANNOTATION = 'prometheus.io/port';
export const probeFields = ['readinessProbe', 'livenessProbe', 'startupProbe'] as const;

export function isSidecar({ restartPolicy }: Container): boolean {
  return restartPolicy === 'Always';
}

/** Returns the ports of the containers and native sidecars, followed by those that only a Service knows. */
export function portFactsOf({ metadata, spec }: Template, { published = [], scraped = [] }: Surroundings): PortFacts[] {
  const sidecars = spec.initContainers?.filter(isSidecar) ?? [];
  const declared = [...spec.containers, ...sidecars].flatMap((container) =>
    (container.ports ?? [])
      .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
      .map((port) => ({ container, number: port.containerPort, name: port.name })),
  );
  const undeclared = [...new Set(published.map(({ target }) => target))]
    .filter((target) => typeof target === 'number')
    .filter((number) => !declared.some((port) => port.number === number))
    .flatMap((number) => spec.containers.slice(0, 1).map((container) => ({ container, number, name: undefined })));
  const annotated = metadata?.annotations?.[SCRAPE_PORT_ANNOTATION];
  const ports = [...declared, ...undeclared].map(({ container, number, name }) => {
    const isTarget = (target: unknown): boolean => target === number || (name !== undefined && target === name);
    const services = published.filter(({ target }) => isTarget(target));
    const hasProbe = (kind: 'grpc' | 'httpGet'): boolean =>
      probeFields.some((field) => isTarget(container[field]?.[kind]?.port));
    const hasClientService = published.some(({ isHeadless }) => !isHeadless);
    return {
      number,
      name,
      names: [name, ...services.flatMap(({ names }) => names)].flatMap((one) => (one ? String(one).toLowerCase() : [])),
      container: container.name,
      isSidecar: sidecars.includes(container),
      isMain: number === spec.containers[0]?.ports?.[0]?.containerPort,
      probe: (['grpc', 'httpGet'] as const).find(hasProbe),
      isScraped: annotated === String(number) || scraped.some(isTarget),
      isHeadlessOnly: hasClientService && services.length > 0 && services.every(({ isHeadless }) => isHeadless),
    };
  });
  const namesInPod = ports.map(({ names }) => names);
  return ports.map((port) => ({ ...port, namesInPod }));
}
