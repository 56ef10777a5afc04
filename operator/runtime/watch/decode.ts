import { apiVersionOf, isRecord, type KubeObject, type Resource } from '../kube/object.ts';
import { dropInvalidFields, isName } from './metadata.ts';
import { withinLimits } from './quarantine.ts';
import { isVersion } from './resource-version.ts';
import type { ListPage, WatchEvent } from './state.ts';

type Json = Record<string, unknown>;

/** Deduplicates metadata values across objects. See `createSharing`. */
type Share = (metadata: Json) => void;

/** Thrown when a response violates the Kubernetes API contract. */
class MalformedResponse extends Error {
  override readonly name = 'MalformedResponse';
}

/**
 * Decodes one line of a watch. An unreadable line becomes a `garbage` event, so it keeps its position in the stream.
 */
export function decodeEvent<T extends KubeObject>(resource: Resource<T>, line: string, share?: Share): WatchEvent<T> {
  try {
    const { type, object } = record(JSON.parse(line), 'event');
    if (type === 'ERROR') return serverError(record(object, 'Status'));
    const body = record(object, 'object');
    if (type === 'BOOKMARK') return bookmark(record(body.metadata, 'metadata'));
    if (type === 'ADDED' || type === 'MODIFIED' || type === 'DELETED') {
      const object = decodeObject(resource, body, share);
      // An object without a name cannot be cached, so only advance the resourceVersion past it.
      if (object === undefined)
        return { type: 'bookmark', resourceVersion: versionOf(record(body.metadata, 'metadata')) };
      return { type: type === 'DELETED' ? 'delete' : 'set', object };
    }
    throw new MalformedResponse(`unknown watch event type ${JSON.stringify(type)}`);
  } catch (error) {
    return { type: 'garbage', detail: error instanceof Error ? error.message : String(error) };
  }
}

/** Decodes a list response. Throws if it is malformed, because an incomplete list must not replace the cache. */
export function decodePage<T extends KubeObject>(resource: Resource<T>, response: unknown, share?: Share): ListPage<T> {
  const { metadata, items } = record(response, 'list');
  const meta = record(metadata, 'list metadata');
  const version = versionOf(meta);
  // Go marshals a nil slice as null.
  if (items !== null && !Array.isArray(items)) throw new MalformedResponse('the list response has no items array');
  return {
    objects: (items ?? [])
      .map((item: unknown) => decodeItem(resource, item, version, share))
      .filter((object) => object !== undefined),
    resourceVersion: version,
    continue: typeof meta.continue === 'string' ? meta.continue : '',
  };
}

/** Decodes a list item, skipping non-objects. An item without a valid resourceVersion gets that of the list. */
function decodeItem<T extends KubeObject>(resource: Resource<T>, item: unknown, version: string, share?: Share) {
  if (!isRecord(item) || !isRecord(item.metadata)) return undefined;
  const { resourceVersion } = item.metadata;
  if (!isVersion(resourceVersion)) item.metadata.resourceVersion = version;
  return decodeObject(resource, item, share);
}

/**
 * Prepares an object for the cache, or returns undefined if it has no name. Sets `apiVersion` and `kind` from the
 * resource, because list items omit them and metadata-only objects have different ones. Drops `managedFields`, which
 * the operator never reads and which are often half of the object. The metadata is rebuilt because `delete` would
 * permanently turn it into a slow dictionary of three times the size. An object that exceeds `objectLimits` is reduced
 * to a stub: see quarantine.ts.
 */
function decodeObject<T extends KubeObject>(
  resource: Resource<T>,
  body: Json,
  share: Share | undefined,
): T | undefined {
  const { managedFields: _, ...metadata } = record(body.metadata, 'metadata');
  versionOf(metadata);
  if (!isName(metadata.name)) return undefined;
  dropInvalidFields(metadata);
  const [apiVersion, { kind }] = [apiVersionOf(resource), resource];
  // The deduplication function `share` is set only for metadata-only watches, whose objects have no spec or status.
  if (share !== undefined) {
    const object = withinLimits({ apiVersion, kind, metadata } as unknown as T);
    share(object.metadata as unknown as Json);
    return object;
  }
  if (body.apiVersion !== apiVersion || body.kind !== kind)
    return withinLimits({ ...body, apiVersion, kind, metadata } as unknown as T);
  body.metadata = metadata;
  return withinLimits(body as unknown as T);
}

function bookmark(metadata: Json): WatchEvent<never> {
  const resourceVersion = versionOf(metadata);
  const annotations = metadata.annotations as Json | undefined;
  const isEnd = annotations?.['k8s.io/initial-events-end'] === 'true';
  return isEnd ? { type: 'bookmark', resourceVersion, initialEnd: true } : { type: 'bookmark', resourceVersion };
}

function serverError(status: Json): WatchEvent<never> {
  const { code, reason, message } = status;
  return {
    type: 'error',
    status: typeof code === 'number' ? code : 500,
    reason: typeof reason === 'string' ? reason : 'Unknown',
    message: typeof message === 'string' ? message : 'no message',
  };
}

function versionOf({ resourceVersion }: Json): string {
  if (!isVersion(resourceVersion))
    throw new MalformedResponse(`the response has an invalid resourceVersion: ${JSON.stringify(resourceVersion)}`);
  return resourceVersion;
}

function record(value: unknown, what: string): Json {
  if (!isRecord(value)) throw new MalformedResponse(`malformed response: ${what} is missing or is not a JSON object`);
  return value;
}
