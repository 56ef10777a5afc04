import type { CallOptions, KubeClient } from '../kube/client.ts';

/** Runs in place of a write. It performs the write by calling `send`, and may change the options. */
export type WriteInterceptor = <Options extends CallOptions, Result>(
  options: Options,
  send: (options: Options) => Promise<Result>,
) => Promise<Result>;

/** Returns a client that passes every write through `intercept`. Reads go directly to `client`. */
export function interceptWrites(client: KubeClient, intercept: WriteInterceptor): KubeClient {
  return {
    ...client,
    create: (resource, object, options = {}) => intercept(options, (used) => client.create(resource, object, used)),
    replace: (resource, object, options = {}) => intercept(options, (used) => client.replace(resource, object, used)),
    apply: (resource, object, options) => intercept(options, (used) => client.apply(resource, object, used)),
    mergePatch: (resource, key, patch, options = {}) =>
      intercept(options, (used) => client.mergePatch(resource, key, patch, used)),
    delete: (resource, key, options) => intercept(options, (used) => client.delete(resource, key, used)),
    evict: (key, options = {}) => intercept(options, (used) => client.evict(key, used)),
    raw: (method, path, body, options = {}) =>
      method === 'GET'
        ? client.raw(method, path, body, options)
        : intercept(options, (used) => client.raw(method, path, body, used)),
  };
}
