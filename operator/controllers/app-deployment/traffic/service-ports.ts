import type { Service } from '@sluice/runtime';

/** A port of one revision: its name, its container port, and the Service port that clients connect to. */
export interface AppPort {
  readonly name: string;
  readonly containerPort: number;
  readonly servicePort: number;
  readonly appProtocol?: string;
}

/** A group of pods that a Service selects and that all have the same ports. */
export interface PortUser {
  readonly ports: readonly AppPort[];
  /** The number of ready pods. */
  readonly ready: number;
}

export type ServicePort = NonNullable<NonNullable<Service['spec']>['ports']>[number];

/** A temporary port name. The schema reserves the prefix `sluice-`, so it cannot conflict with the app's ports. */
const transitionalName = (port: number): string => `sluice-${port}`;
/** A placeholder name for a Service port whose final name still resolves to a different port. */
const placeholderName = (port: number): string => `sluice-swap-${port}`;
const HIGHEST_PORT = 65_535;

/** Returns the Service ports as specified, which is correct when all pods have these ports. */
export function settledPorts(ports: readonly AppPort[]): ServicePort[] {
  return ports.map(({ name, servicePort, appProtocol }) => {
    return { name, port: servicePort, targetPort: name, protocol: 'TCP', ...(appProtocol && { appProtocol }) };
  });
}

/**
 * Computes the ports of a Service that selects the pods of both `wanted` and `others`, whose ports may differ. Each
 * Service port remains until its last pod is gone, and routes only to pods that listen on it.
 *
 * Data planes identify a Service port by name, and have no endpoints for a new name until the EndpointSlices list it,
 * which causes about a second of downtime. A port therefore keeps its name from `before` while the pods differ. Its
 * future name is listed at an unused port number, so that its endpoints are already known when the old pods are gone
 * and it takes over the real number.
 *
 * That does not work for two ports that swap names, because each name resolves to the other port. Placeholder names are
 * listed instead, and take over the numbers when the old pods are gone. The final names replace them once data planes
 * have caught up (`isSettled`), a few seconds after the rollout.
 */
export function servicePorts(
  wanted: PortUser,
  others: readonly PortUser[],
  before: readonly ServicePort[],
  isSettled = true,
): ServicePort[] {
  if (others.every(({ ports }) => portsText(ports) === portsText(wanted.ports))) {
    return isSettled ? settledPorts(wanted.ports) : swappingPorts(wanted.ports, before);
  }
  const users = [wanted, ...others];
  const numbers = [...new Set(users.flatMap(({ ports }) => ports.map(({ servicePort }) => servicePort)))];
  const names = namesOf(numbers, wanted, before);
  const reachable = numbers.map((port) => {
    return {
      name: names.get(port) ?? transitionalName(port),
      port,
      targetPort: targetOf(port, users),
      protocol: 'TCP',
      ...protocolOf(port, users),
    };
  });
  const used = new Set(names.values());
  const announced = wanted.ports.filter(({ name }) => !used.has(name)).map(({ name }) => ({ name, targetPort: name }));
  const swapped = wanted.ports
    .filter((port) => leadsElsewhere(port, reachable))
    .map(({ servicePort }) => ({ name: placeholderName(servicePort), targetPort: targetOf(servicePort, users) }));
  return [...reachable, ...atFreeNumbers([...announced, ...swapped], numbers)];
}

/** Returns the `appProtocol` of a Service port, taken from the first group of pods that has the port. */
function protocolOf(port: number, users: readonly PortUser[]): Pick<ServicePort, 'appProtocol'> {
  const { appProtocol } = users.flatMap(({ ports }) => ports).find(({ servicePort }) => servicePort === port) ?? {};
  return appProtocol === undefined ? {} : { appProtocol };
}

/** Assigns unused port numbers to ports that are listed only so that their endpoints propagate. */
function atFreeNumbers(
  ports: readonly { readonly name: string; readonly targetPort: string | number }[],
  numbers: readonly number[],
): ServicePort[] {
  let free = HIGHEST_PORT;
  return ports.map(({ name, targetPort }) => {
    while (numbers.includes(free)) free -= 1;
    return { name, port: free--, targetPort, protocol: 'TCP' };
  });
}

/** Whether the Service currently maps this port's name to a different target port. */
function leadsElsewhere({ name, containerPort }: AppPort, service: readonly ServicePort[]): boolean {
  const known = service.find((port) => port.name === name)?.targetPort;
  return known !== undefined && known !== name && known !== containerPort;
}

/** Returns the specified ports, with placeholders for names that data planes may still resolve to another port. */
function swappingPorts(ports: readonly AppPort[], before: readonly ServicePort[]): ServicePort[] {
  const swapped = ports.filter((one) => leadsElsewhere(one, before) || hasPlaceholder(one.servicePort, before));
  const numbers = ports.map(({ servicePort }) => servicePort);
  const reachable = settledPorts(ports).map((port) => {
    return swapped.some(({ servicePort }) => servicePort === port.port)
      ? { ...port, name: placeholderName(port.port) }
      : port;
  });
  const announced = swapped.map(({ name }) => ({ name, targetPort: name }));
  return [...reachable, ...atFreeNumbers(announced, numbers)];
}

function hasPlaceholder(number: number, service: readonly ServicePort[]): boolean {
  return service.some(({ name, port }) => port === number && name === placeholderName(number));
}

/** Whether the Service still has a placeholder name in place of a final port name. */
export function isSwapping(service: readonly ServicePort[]): boolean {
  return service.some(({ port }) => hasPlaceholder(port, service));
}

/**
 * Keeps the existing port names of an adopted Service instead of those in the spec. A data plane would have no
 * endpoints for a new name until the EndpointSlices list it.
 */
export function adoptedPorts(ports: readonly ServicePort[], before: readonly ServicePort[]): ServicePort[] {
  return ports.map((port) => {
    const known = before.find((one) => one.port === port.port && (one.protocol ?? 'TCP') === port.protocol);
    if (known === undefined) return port;
    const { name, ...unnamed } = port;
    if (known.name !== undefined) return { ...unnamed, name: known.name };
    // A Service with several ports must name all of them.
    return ports.length === 1 && before.length === 1 ? unnamed : port;
  });
}

function portsText(ports: readonly AppPort[]): string {
  const texts = ports.map(({ name, containerPort, servicePort }) => `${name} ${containerPort} ${servicePort}`);
  return texts.sort().join();
}

/** Names each port number: it keeps its current name, or else gets its specified name if no other port uses it. */
function namesOf(numbers: readonly number[], wanted: PortUser, before: readonly ServicePort[]): Map<number, string> {
  const names = new Map<number, string>();
  for (const { port, name } of before) if (name !== undefined && numbers.includes(port)) names.set(port, name);
  const taken = new Set(names.values());
  for (const { servicePort, name } of wanted.ports) {
    if (names.has(servicePort) || taken.has(name)) continue;
    names.set(servicePort, name);
    taken.add(name);
  }
  return names;
}

/**
 * Chooses the `targetPort` of a Service port. A name resolves per pod and excludes pods that have no such port. A
 * number applies to all pods, so it would route clients to pods that do not listen on it.
 */
function targetOf(port: number, users: readonly PortUser[]): string | number {
  const published = users.flatMap(({ ports }) => ports).filter(({ servicePort }) => servicePort === port);
  const named = new Set(published.map(({ name }) => name));
  const served = users.map((user) => {
    const own = user.ports.find(({ servicePort }) => servicePort === port);
    return { ready: user.ready, port: own ?? user.ports.find(({ name }) => named.has(name)) };
  });
  const ports = served.map((one) => one.port).filter((one) => one !== undefined);
  const [first] = ports;
  if (first === undefined) return port;
  if (ports.every(({ name }) => name === first.name)) return first.name;
  const sameNumber = ports.every(({ containerPort }) => containerPort === first.containerPort);
  if (sameNumber && ports.length === users.length) return first.containerPort;
  // Neither a name nor a number reaches all pods, so choose the name that reaches the most ready pods.
  const readyBy = Map.groupBy(served, (one) => one.port?.name);
  const most = [...readyBy]
    .filter(([name]) => name !== undefined)
    .map(([name, list]) => ({ name, ready: list.reduce((sum, { ready }) => sum + ready, 0) }))
    .reduce((best, one) => (one.ready > best.ready ? one : best));
  return most.name ?? first.name;
}
