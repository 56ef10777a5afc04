import { hostname } from 'node:os';
import * as runtime from '@sluice/runtime';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';

/** Each Greeting owns a ConfigMap of the same name, with one entry for each of `spec.names`. */
export interface Greeting extends runtime.KubeObject {
  spec: { names: string[] };
  status?: { greeted: number };
}

export const Greeting: runtime.Resource<Greeting> = {
  group: 'example.org',
  version: 'v1',
  kind: 'Greeting',
  plural: 'greetings',
  namespaced: true,
};

// Reconcile a Greeting whenever it or its ConfigMap changes.
export const greetings = runtime
  .controller(Greeting)
  .owns(runtime.ConfigMap)
  .reconcile(async (key, ctx) => {
    const greeting = ctx.cache.get(Greeting, key);
    if (greeting === undefined) {
      // The Greeting was deleted. The garbage collector deletes its ConfigMap.
      return runtime.done();
    }

    const { names } = greeting.spec;
    const configMap = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { ...key, ownerReferences: [runtime.controllerReference(greeting)] },
      data: Object.fromEntries(names.map((name) => [name, `Hello, ${name}!`])),
    };

    // Describe the desired state. The runtime writes only what differs from it.
    await runtime.executePlan(ctx, Greeting, greeting, {
      apply: [{ resource: runtime.ConfigMap, object: configMap }],
      delete: [],
      status: { greeted: names.length },
      events: [],
    });
    return runtime.done();
  });

async function main(): Promise<void> {
  const registry = createRegistry();
  const cluster = await runtime.connectKubeconfig({}, { registry });
  const options: runtime.ManagerOptions = {
    cluster,
    controllers: [greetings],
    identity: hostname(),
    reportingController: 'example.org/greetings',
    log: createLogger('greetings'),
    registry,
    metricsPort: Number(process.env.METRICS_PORT ?? 9090),
  };

  // Run until SIGINT or SIGTERM.
  await runtime.runManager(options, runtime.terminationSignal());
  cluster.close();
}

if (import.meta.main) await main();
