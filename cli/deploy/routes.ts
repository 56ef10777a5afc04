import { propertiesOf } from '@sluice/contract';
import type { Manifest } from '../manifests/manifest-files.ts';

const nameOf = (manifest: Manifest): unknown => propertiesOf(manifest.metadata).name;

/**
 * Selects the objects through which clients reach an app: other Services that select its pods, and Ingresses that route
 * to it. An object that is defined several times, such as once for each environment, is left for the user to choose.
 */
export function routesOf(name: string, podLabels: object | undefined, manifests: readonly Manifest[]): Manifest[] {
  const isSame = (one: Manifest, other: Manifest): boolean => one.kind === other.kind && nameOf(one) === nameOf(other);
  const unique = manifests.filter((one) => manifests.every((other) => other === one || !isSame(one, other)));
  const services = unique.filter((one) => one.kind === 'Service' && nameOf(one) !== name && selects(one, podLabels));
  const backends: unknown[] = [name, ...services.map(nameOf)];
  const routesToApp = (one: Manifest): boolean => backendsOf(one).some((backend) => backends.includes(backend));
  return [...services, ...unique.filter((one) => one.kind === 'Ingress' && routesToApp(one))];
}

function selects(service: Manifest, podLabels: object | undefined): boolean {
  const selector = Object.entries(propertiesOf(propertiesOf(service.spec).selector));
  return selector.length > 0 && selector.every(([key, value]) => propertiesOf(podLabels)[key] === value);
}

/** Returns the names of the Services that an Ingress routes to. */
function backendsOf(ingress: Manifest): unknown[] {
  const { defaultBackend, rules } = propertiesOf(ingress.spec);
  const paths = [rules].flat().flatMap((rule) => propertiesOf(propertiesOf(rule).http).paths);
  const backends = [defaultBackend, ...paths.map((path) => propertiesOf(path).backend)];
  return backends.map((backend) => propertiesOf(propertiesOf(backend).service).name);
}
