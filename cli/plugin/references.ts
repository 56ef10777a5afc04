/** Resource references in kubectl's notation, such as `ob/spot` or `orderbooks.sluice.dev/spot`. */
import { allKinds, GROUP, type KindDefinition, namespacedKinds, VERSION } from '@sluice/api';
import type { KubeObject, Resource } from '@sluice/runtime';
import { UsageError } from './errors.ts';
import type { Session } from './session.ts';

/** Finds a kind by its singular, plural or short name, with or without the API group. */
export function findKind(
  text: string,
  among: Readonly<Record<string, KindDefinition>> = namespacedKinds,
): KindDefinition | undefined {
  const name = text.toLowerCase();
  return Object.values(among).find(({ resource, singular, shortName }) => {
    const names = [singular, resource.plural, shortName];
    return names.some((one) => [one, `${one}.${GROUP}`, `${one}.${VERSION}.${GROUP}`].includes(name));
  });
}

export function requireKind(text: string): KindDefinition {
  const found = findKind(text);
  if (found !== undefined) return found;
  const other = findKind(text, allKinds);
  if (other !== undefined) throw new UsageError(`this command does not apply to ${other.resource.kind} resources`);
  const known = Object.values(namespacedKinds).map(({ singular, shortName }) => `${singular} (${shortName})`);
  throw new UsageError(`unknown kind "${text}". Use one of: ${known.join(', ')}`);
}

/** Parses `name` or `kind/name`. */
export function parseReference(text: string): { readonly kind: string | undefined; readonly name: string } {
  const slash = text.indexOf('/');
  const kind = slash === -1 ? undefined : requireKind(text.slice(0, slash)).resource.kind;
  const name = text.slice(slash + 1);
  if (!/^[a-z0-9][a-z0-9.-]{0,252}$/.test(name)) {
    throw new UsageError(`"${name}" is not a resource name. Use lowercase letters, digits, hyphens and dots`);
  }
  return { kind, name };
}

export function formatReference(kind: string, name: string): string {
  return `${findKind(kind)?.shortName ?? kind.toLowerCase()}/${name}`;
}

/** Returns the name in the argument of a command that applies to one kind. */
export function nameOf({ kind: expected }: Pick<Resource, 'kind'>, argument: string): string {
  const { kind = expected, name } = parseReference(argument);
  if (kind !== expected) throw new UsageError(`this command applies to ${expected} resources, not to ${argument}`);
  return name;
}

/** Reads the object that a `name` or `kind/name` argument refers to. Rejects if it does not exist. */
export async function getNamed<T extends KubeObject>(
  { client, namespace }: Pick<Session, 'client' | 'namespace'>,
  resource: Resource<T>,
  argument: string,
): Promise<T> {
  const name = nameOf(resource, argument);
  const object = await client.get(resource, { namespace, name });
  if (object === undefined) throw new Error(`${resource.kind} ${name} not found in namespace ${namespace}`);
  return object;
}
