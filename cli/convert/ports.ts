/** Derives `spec.ports` from the ports that a Service publishes. All other ports stay in the pod template. */
import type { AppDeployment } from '@sluice/api';
import type { Service } from '@sluice/runtime';
import { error, type Finding, note, warning } from './findings.ts';
import type { Container, PodSpec } from './inputs.ts';

export type AppPort = AppDeployment['spec']['ports'][number];
type ContainerPort = NonNullable<Container['ports']>[number];

/** The drain does not wait for connections to the port with this name, which scrapers keep open. */
const METRICS_PORT = 'metrics';

const isTcp = ({ protocol }: { readonly protocol?: string }): boolean => (protocol || 'TCP') === 'TCP';

/** Whether a container port is one of `ports`, which the operator adds to the app container. */
export function isPublished(port: ContainerPort, ports: readonly AppPort[]): boolean {
  return isTcp(port) && ports.some(({ containerPort }) => containerPort === port.containerPort);
}

export function convertPorts(
  pod: PodSpec,
  app: Container,
  service: Service | undefined,
): { ports: AppPort[]; findings: Finding[] } {
  const declared = [app, ...pod.containers, ...(pod.initContainers ?? [])].flatMap((one) => one.ports ?? []);
  const ports: AppPort[] = [];
  const findings: Finding[] = [];
  for (const servicePort of service?.spec?.ports ?? []) {
    const { name, port, appProtocol } = servicePort;
    // The API server defaults a field that is empty or zero, as well as one that is absent.
    const [protocol, targetPort] = [servicePort.protocol || 'TCP', servicePort.targetPort || port];
    const title = `Port ${port}/${protocol} of Service ${service?.metadata.name}`;
    const target = declared.filter(isTcp).find((one) => one.name === targetPort || one.containerPort === targetPort);
    const containerPort = typeof targetPort === 'number' ? targetPort : target?.containerPort;
    const keptByAdoption = 'so it is not in spec.ports. Only an adopted Service keeps it.';
    if (protocol !== 'TCP') {
      findings.push(warning('PortNotConverted', `${title} is not a TCP port, ${keptByAdoption}`));
    } else if (containerPort === undefined) {
      const message = `${title} targets "${targetPort}", which is not the name of a container port, ${keptByAdoption}`;
      findings.push(warning('PortNotConverted', message));
    } else if (ports.some((one) => one.containerPort === containerPort)) {
      findings.push(warning('PortNotConverted', `${title} has the same target as another port, ${keptByAdoption}`));
    } else {
      // Probes and other Services refer to the name of the container port, so that name takes precedence.
      const isFree = (one: string): boolean => ![...declared, ...ports].some((other) => other.name === one);
      const wanted = name?.includes(METRICS_PORT) ? METRICS_PORT : name;
      const fallback = wanted !== undefined && isPortName(wanted) && isFree(wanted) ? wanted : `tcp-${containerPort}`;
      const portName = target?.name ?? fallback;
      if (name && name !== portName) {
        const message = `${title} is named ${portName} instead of ${name}, unless the Service is adopted. In an Ingress or a ServiceMonitor, refer to the port by its number.`;
        findings.push(warning('PortRenamed', message));
      }
      ports.push({
        name: portName,
        containerPort,
        ...(port !== containerPort && { servicePort: port }),
        ...(appProtocol !== undefined && { appProtocol }),
      });
    }
  }
  return { ports, findings: [...findings, ...lostSettings(app, ports), ...summary(app, ports, service)] };
}

/** Service port names may be longer than container port names, and may consist of digits. */
function isPortName(name: string): boolean {
  return name.length <= 15 && /[a-z]/.test(name) && !name.includes('--') && !name.startsWith('sluice-');
}

/** Reports settings of the app's published ports that `spec.ports` cannot express. */
function lostSettings(app: Container, ports: readonly AppPort[]): Finding[] {
  const published = (app.ports ?? []).filter((port) => isPublished(port, ports));
  return published.flatMap(({ name, containerPort, hostPort }) => {
    if (hostPort) {
      const message = `Port ${containerPort} has hostPort ${hostPort}, which spec.ports does not support. Use a NodePort or LoadBalancer Service instead.`;
      return [error('HostPort', message)];
    }
    if (name === undefined || ports.some((port) => port.name === name)) return [];
    return [error('DuplicatePort', `Port ${containerPort} has two names. Remove the name ${name}.`)];
  });
}

function summary(app: Container, ports: readonly AppPort[], service: Service | undefined): Finding[] {
  const unpublished = (app.ports ?? []).filter((port) => isTcp(port) && !isPublished(port, ports));
  const numbers = unpublished.map(({ containerPort }) => containerPort).join(', ');
  if (service === undefined) {
    const message =
      'No Service for clients selects the pods, so spec.ports is empty: the AppDeployment has no Service and drains no connections.';
    if (numbers === '') return [note('NoService', message)];
    return [warning('NoService', `${message} If clients connect to port ${numbers}, add the Service to the input.`)];
  }
  if (numbers === '') return [];
  const message = `Service ${service.metadata.name} does not publish port ${numbers}, which stays in the template and is not drained.`;
  return [note('PrivatePorts', message)];
}
