import { hostname } from 'node:os';
import * as runtime from '@sluice/runtime';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';

/** Each Greeting owns a ConfigMap of the same name, with one entry for each of `spec.names`. */
export interface Greeting extends runtime.KubeObject {
  spec: { names: string[] };
  status?: { greeted: number };
}
const type = { group: 'example.org', version: 'v1', kind: 'Greeting', plural: 'greetings', namespaced: true };
export const Greeting: runtime.Resource<Greeting> = type;

export const greetings = runtime
  .controller(Greeting)
  .owns(runtime.ConfigMap)
  .reconcile(async (key, ctx) => {
    const greeting = ctx.cache.get(Greeting, key);
    if (greeting === undefined) return runtime.done(); // The garbage collector deletes its ConfigMap.
    const { names } = greeting.spec;
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { ...key, ownerReferences: [runtime.controllerReference(greeting)] },
      data: Object.fromEntries(names.map((name) => [name, `Hello, ${name}!`])),
    };
    const apply = [{ resource: runtime.ConfigMap, object }];
    const status = { greeted: names.length };
    await runtime.executePlan(ctx, Greeting, greeting, { apply, delete: [], status, events: [] });
    return runtime.done();
  });

if (import.meta.main) {
  const [log, registry] = [createLogger('greetings'), createRegistry()];
  const cluster = await runtime.connectKubeconfig({}, { registry });
  const identity = { identity: hostname(), reportingController: 'example.org/greetings' };
  const metricsPort = Number(process.env.METRICS_PORT ?? 9090);
  const options = { cluster, controllers: [greetings], log, registry, metricsPort };
  await runtime.runManager({ ...options, ...identity }, runtime.terminationSignal());
  cluster.close();
}
