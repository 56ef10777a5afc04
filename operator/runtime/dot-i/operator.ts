import { readFile } from 'node:fs/promises';
import { CoreV1Api, KubeConfig, loadYaml, type V1CustomResourceDefinitionVersion } from '@kubernetes/client-node';
import { Registry } from 'prom-client';
import { type Clock, type Random, systemClock } from '../clock.ts';
import { isConflict, retryOnConflict } from '../kube/client.ts';
import { type Cluster, connectCluster } from '../kube/cluster.ts';
import { configCredentials } from '../kube/kubeconfig.ts';
import { loadDefaultKubeconfig } from '../kube/kubeconfig-files.ts';
import type { KubeObject, ObjectKey } from '../kube/object.ts';
import { CustomResourceDefinition } from '../kube/resources.ts';
import { createEngine, type Engine } from './engine.ts';
import { bridgeLog } from './log-bridge.ts';
import { requestAuth } from './request-auth.ts';
import {
  asKubernetesObject,
  type OperatorLogger,
  type ResourceEvent,
  ResourceEventType,
  type ResourceMeta,
  ResourceMetaImpl,
} from './resource-event.ts';

const silent: OperatorLogger = { debug() {}, info() {}, warn() {}, error() {} };

/** Options that `@dot-i/k8s-operator` does not have. All of them are optional. */
export interface OperatorOptions {
  /** The cluster connection, which the operator closes when it has stopped. Default: the cluster of `kubeConfig`. */
  readonly cluster?: Cluster;
  /** Registry for the `controller_runtime_*` and `rest_client_*` metrics. */
  readonly registry?: Registry;
  readonly clock?: Clock;
  readonly random?: Random;
}

/**
 * Implements the base class of `@dot-i/k8s-operator` on this runtime, so that an operator written for that package only
 * needs to change one import. As in that package, events are delivered one at a time. They are level-triggered: a
 * failed delivery is retried with the latest state, and a handled event is never delivered twice. See
 * docs/development/dot-i.md for the differences.
 */
export abstract class Operator {
  protected kubeConfig: KubeConfig;
  protected logger: OperatorLogger;
  private readonly options: OperatorOptions;
  private readonly stopping = new AbortController();
  private engine: Engine | undefined;
  private coreApi: CoreV1Api | undefined;

  /** Loads the kubeconfig as kubectl does, or the pod's service account. Without `logger`, nothing is logged. */
  constructor(logger?: OperatorLogger, options: OperatorOptions = {}) {
    this.logger = logger ?? silent;
    this.kubeConfig = new KubeConfig();
    loadDefaultKubeconfig(this.kubeConfig, () => new KubeConfig());
    this.options = options;
  }

  /**
   * A core API client for the subclass. It is created on first use, so an operator that passes `cluster` needs no
   * kubeconfig.
   */
  protected get k8sApi(): CoreV1Api {
    this.coreApi ??= this.kubeConfig.makeApiClient(CoreV1Api);
    return this.coreApi;
  }

  /**
   * Runs `init`, and then delivers events in the background until `stop` is called. Resolves or rejects when `init`
   * does. An operator can be started only once.
   */
  async start(): Promise<void> {
    const { registry = new Registry(), clock = systemClock, random = Math.random } = this.options;
    const cluster =
      this.options.cluster ??
      connectCluster(await configCredentials(this.kubeConfig, clock), { registry, clock, random });
    const { signal } = this.stopping;
    const log = bridgeLog(this.logger);
    const engine = createEngine({ cluster, clock, random, log, registry, signal });
    this.engine = engine;
    try {
      await this.init();
    } catch (error) {
      this.stop();
      cluster.close();
      throw error;
    }
    void engine.work().finally(() => cluster.close());
  }

  /** Stops delivering events. A handler that is already running can finish. */
  stop(): void {
    this.stopping.abort(new Error('the operator was stopped'));
  }

  /** Sets up the operator. Implementations call `watchResource` here. */
  protected abstract init(): Promise<void>;

  /** Creates a CustomResourceDefinition from a YAML file, unless it already exists. */
  protected async registerCustomResourceDefinition(
    crdFile: string,
  ): Promise<{ group: string; versions: V1CustomResourceDefinitionVersion[]; plural: string }> {
    const crd = loadYaml<CustomResourceDefinition>(await readFile(crdFile, 'utf8'));
    if (crd.apiVersion?.startsWith('apiextensions.k8s.io/') !== true) {
      throw new Error("Invalid CRD yaml (expected 'apiextensions.k8s.io')");
    }
    try {
      await this.running().client.create(CustomResourceDefinition, crd);
      this.logger.info(`registered custom resource definition '${crd.metadata.name}'`);
    } catch (error) {
      if (!isConflict(error)) throw error;
    }
    const { group, versions, names } = crd.spec;
    return { group, versions: versions as V1CustomResourceDefinitionVersion[], plural: names.plural };
  }

  /** Returns the URL of a collection in one namespace, or in all namespaces. */
  protected getCustomResourceApiUri(group: string, version: string, plural: string, namespace?: string): string {
    const root = group ? `/apis/${group}/${version}/` : `/api/${version}/`;
    const server = this.kubeConfig.getCurrentCluster()?.server ?? '';
    return `${server}${root}${namespace ? `namespaces/${namespace}/` : ''}${plural}`;
  }

  /**
   * Watches a resource in one namespace or in all namespaces. Resolves when API discovery finds the resource, and waits
   * indefinitely if it is not served yet. If `onEvent` rejects, it is retried with backoff.
   */
  protected async watchResource(
    group: string,
    version: string,
    plural: string,
    onEvent: (event: ResourceEvent) => Promise<void>,
    namespace?: string,
  ): Promise<void> {
    const watch = await this.running().watch({ group, version, plural, onEvent, namespace: namespace ?? '' });
    this.logger.info(`watching resource ${watch.id}`);
  }

  /**
   * Replaces the status, using the resourceVersion in `meta` as a precondition. If the write fails, it resolves to null
   * and the event that is being handled is delivered again.
   */
  protected async setResourceStatus(meta: ResourceMeta, status: unknown): Promise<ResourceMeta | null> {
    return await this.written(meta, (engine) =>
      engine
        .clientFor(keyOfMeta(meta))
        .replace(engine.resourceOf(meta), withStatus(meta, status), { subresource: 'status' }),
    );
  }

  /** Updates the status with a JSON merge patch (RFC 7396). Otherwise it behaves like `setResourceStatus`. */
  protected async patchResourceStatus(meta: ResourceMeta, status: unknown): Promise<ResourceMeta | null> {
    return await this.written(meta, (engine) =>
      engine
        .clientFor(keyOfMeta(meta))
        .mergePatch(engine.resourceOf(meta), keyOfMeta(meta), withStatus(meta, status), { subresource: 'status' }),
    );
  }

  /**
   * Adds `finalizer` to an object that lacks it. If the object is being deleted, it instead calls `deleteAction` and
   * then removes the finalizer. Resolves to true if the event needs no further handling. Other finalizers are
   * preserved.
   */
  protected async handleResourceFinalizer(
    event: ResourceEvent,
    finalizer: string,
    deleteAction: (event: ResourceEvent) => Promise<void>,
  ): Promise<boolean> {
    const { metadata } = event.object;
    if (metadata === undefined || event.type === ResourceEventType.Deleted) return false;
    const held = metadata.finalizers?.includes(finalizer) === true;
    if (metadata.deletionTimestamp === undefined) {
      if (held) return false;
      await this.changeFinalizers(event, (all) => (all.includes(finalizer) ? all : [...all, finalizer]));
      return true;
    }
    if (held) {
      await deleteAction(event);
      await this.changeFinalizers(event, (all) => all.filter((name) => name !== finalizer));
    }
    return true;
  }

  /**
   * Replaces all finalizers of an object, including those of other controllers. If the write fails, the error is logged
   * and the event is delivered again.
   */
  protected async setResourceFinalizers(meta: ResourceMeta, finalizers: string[]): Promise<void> {
    const key = keyOfMeta(meta);
    await this.written(meta, (engine) =>
      engine.clientFor(key).mergePatch(engine.resourceOf(meta), key, { metadata: { finalizers } }),
    );
  }

  /** Adds the credentials of `kubeConfig` to an axios request. */
  protected async applyAxiosKubeConfigAuth(request: {
    headers?: Record<string, string | number | boolean>;
    httpsAgent?: unknown;
    auth?: { username: string; password: string };
  }): Promise<void> {
    const { authorization, agent } = await requestAuth(this.kubeConfig);
    if (authorization !== undefined) request.headers = { ...request.headers, Authorization: authorization };
    request.httpsAgent = agent;
  }

  /** Adds the credentials of `kubeConfig` to a gaxios request. */
  protected async applyGaxiosKubeConfigAuth(options: {
    headers?: Record<string, unknown>;
    agent?: unknown;
  }): Promise<void> {
    const { authorization, agent } = await requestAuth(this.kubeConfig);
    if (authorization !== undefined) options.headers = { ...options.headers, Authorization: authorization };
    options.agent = agent;
  }

  private running(): Engine {
    if (this.engine === undefined) throw new Error('the operator is not running: call start() first');
    return this.engine;
  }

  /** Runs `write` and returns the metadata of the resulting object, or null if the write failed. */
  private async written(
    meta: ResourceMeta,
    write: (engine: Engine) => Promise<KubeObject>,
  ): Promise<ResourceMeta | null> {
    const engine = this.running();
    try {
      return ResourceMetaImpl.createWithId(meta.id, asKubernetesObject(await write(engine)));
    } catch (error) {
      engine.rejected(error);
      return null;
    }
  }
  /** Updates the finalizer list by compare-and-swap. The UID check skips a different object with the same name. */
  private async changeFinalizers(
    { meta, object }: ResourceEvent,
    change: (finalizers: readonly string[]) => readonly string[],
  ): Promise<void> {
    const engine = this.running();
    const key = keyOfMeta(meta);
    const resource = engine.resourceOf(meta);
    try {
      await retryOnConflict(async () => {
        const now = await engine.client.get(resource, key);
        const { uid, resourceVersion, finalizers = [] } = now?.metadata ?? {};
        const wanted = change(finalizers);
        if (uid !== object.metadata?.uid || wanted.length === finalizers.length) return;
        const patch = { metadata: { uid, resourceVersion, finalizers: wanted } };
        await engine.clientFor(key).mergePatch(resource, key, patch);
      });
    } catch (error) {
      engine.rejected(error);
    }
  }
}

function keyOfMeta({ namespace = '', name }: ResourceMeta): ObjectKey {
  return { namespace, name };
}

/** Returns the body of a status write, with the resourceVersion in `meta` as a precondition. */
function withStatus({ apiVersion, kind, name, namespace, resourceVersion }: ResourceMeta, status: unknown) {
  const metadata = { name, resourceVersion, ...(namespace === undefined ? {} : { namespace }) };
  return { apiVersion, kind, metadata, status };
}
