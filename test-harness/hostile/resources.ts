// Builds the three Sluice kinds as JSON text, because a test's pod spec may be nested too deeply for JSON.stringify.

const ports = [{ name: 'http', containerPort: 8080 }];

/** Returns an AppDeployment as JSON text. `podSpec` is also JSON text. */
export function appText(name: string, podSpec = '{}'): string {
  const rest = `"version":"1","image":"shop:1","replicas":1,"ports":${JSON.stringify(ports)}`;
  return `{"apiVersion":"sluice.dev/v1alpha1","kind":"AppDeployment","metadata":{"name":"${name}"},"spec":{${rest},"template":{"spec":${podSpec}}}}`;
}

/** Returns an OrderBook that allows anonymous access, as JSON text. `spec` overrides fields of its spec. */
export function bookText(name: string, spec: object = {}): string {
  return JSON.stringify({
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: { name },
    spec: {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      auth: { allowAnonymous: true },
      deletionPolicy: 'Delete',
      ...spec,
    },
  });
}

/** Returns a SequenceCounter that allows anonymous access, as JSON text. `spec` overrides fields of its spec. */
export function counterText(name: string, spec: object = {}): string {
  return JSON.stringify({
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'SequenceCounter',
    metadata: { name },
    spec: { auth: { allowAnonymous: true }, ...spec },
  });
}
