import { type CallOptions, KubeApiError, type KubeClient } from './client.ts';
import type { TransportRequest } from './exchange.ts';
import { apiVersionOf, type KubeObject, keyOf, type Resource } from './object.ts';
import { collectionPath, objectPath } from './paths.ts';
import { Pod } from './resources.ts';
import type { Transport } from './transport.ts';

/**
 * Default timeouts, including retries. A write may pass through admission webhooks, each with a default timeout of 10
 * s. A client that times out earlier cannot know the outcome.
 */
const GET_MS = 10_000;
const LIST_MS = 60_000;
const WRITE_MS = 30_000;
/**
 * Number of objects per page of a list. It is large enough to list quickly, and small enough not to strain etcd or the
 * API server's memory.
 */
const PAGE_SIZE = 500;

const APPLY = 'application/apply-patch+yaml';
const MERGE_PATCH = 'application/merge-patch+json';

/** A page of a list as the server sends it. */
interface ListPage<T> {
  metadata: { resourceVersion?: string; continue?: string };
  items: T[];
}

/** Creates the typed client on top of a transport. */
export function createClient(transport: Transport): KubeClient {
  /** The response is assumed to have the type that the API specifies for the request. */
  function call<T>(
    { signal, beforeSend, urgent, timeoutMs }: CallOptions = {},
    request: Omit<TransportRequest, 'signal' | 'timeoutMs'>,
    defaultMs = request.method === 'GET' ? GET_MS : WRITE_MS,
  ): Promise<T> {
    const options = { signal, beforeSend, urgent, timeoutMs: timeoutMs ?? defaultMs };
    return transport.request({ ...request, ...options }) as Promise<T>;
  }

  return {
    async get(resource, key, options) {
      try {
        return await call(options, { method: 'GET', path: objectPath(resource, key) });
      } catch (error) {
        if (error instanceof KubeApiError && error.status === 404 && error.reason === 'NotFound') return undefined;
        throw error;
      }
    },
    async list<T extends KubeObject>(resource: Resource<T>, options: Parameters<KubeClient['list']>[1] = {}) {
      const { namespace, labelSelector, fieldSelector } = options;
      const page = (next: string | undefined) => {
        const query = { limit: PAGE_SIZE, continue: next, labelSelector, fieldSelector };
        const path = collectionPath(resource, namespace, query);
        return call<ListPage<T>>(options, { method: 'GET', path }, LIST_MS);
      };
      const items: T[] = [];
      for (let next: string | undefined; ;) {
        const { items: more, metadata } = await page(next);
        // List items lack apiVersion and kind, so add them.
        for (const item of more) items.push({ ...item, apiVersion: apiVersionOf(resource), kind: resource.kind });
        next = metadata.continue;
        if (!next) return { items, resourceVersion: metadata.resourceVersion ?? '' };
      }
    },
    async create(resource, object, options) {
      const path = collectionPath(resource, resource.namespaced ? object.metadata.namespace : undefined);
      return await call(options, { method: 'POST', path, body: object });
    },
    async replace(resource, object, options) {
      if (object.metadata.resourceVersion === undefined) {
        throw new Error(
          `${object.kind} ${object.metadata.name}: replace requires metadata.resourceVersion; read the object first`,
        );
      }
      const path = objectPath(resource, keyOf(object), options?.subresource);
      return await call(options, { method: 'PUT', path, body: object });
    },
    async apply(resource, object, options) {
      const { fieldManager, force = true, subresource } = options;
      const path = objectPath(resource, keyOf(object), subresource, { fieldManager, force });
      return await call(options, { method: 'PATCH', path, body: object, contentType: APPLY });
    },
    async mergePatch(resource, key, patch, options) {
      const path = objectPath(resource, key, options?.subresource);
      return await call(options, { method: 'PATCH', path, body: patch, contentType: MERGE_PATCH });
    },
    async delete(resource, key, options) {
      const { preconditions, gracePeriodSeconds, propagationPolicy = 'Background' } = options;
      const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions, gracePeriodSeconds, propagationPolicy };
      try {
        await call(options, { method: 'DELETE', path: objectPath(resource, key), body });
        return true;
      } catch (error) {
        if (error instanceof KubeApiError && error.status === 404) return false;
        throw error;
      }
    },
    async evict(key, options) {
      const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: key };
      // Do not retry an eviction: its 429 comes from a PodDisruptionBudget, not from an overloaded server.
      await call(options, { method: 'POST', path: objectPath(Pod, key, 'eviction'), body, retry: false });
    },
    raw: (method, path, body, options) => call(options, { method, path, body }),
  };
}
