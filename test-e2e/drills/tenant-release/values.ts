import { gateway } from '../../../hack/local/gateway/install.ts';
import { MIGRATION, SERVER } from './back-end.ts';

export interface Release {
  readonly version: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly migrates?: boolean;
}

/** Returns the values that all tenants share: a front end `app` and a back end `api`, without a book or a counter. */
export function sharedValues(image: string, { version, env, migrates }: Release): object {
  const spec = {
    ports: [
      { name: 'http', containerPort: 8080, servicePort: 80 },
      { name: 'metrics', containerPort: 9090 },
    ],
    // The streams stay open for a whole release.
    drain: { deadlineSeconds: 3_600 },
  };
  const gates = [{ name: 'migrate', before: 'Pods', job: { command: ['node', '-e', MIGRATION] } }];
  const template = { spec: { containers: [{ name: 'app', command: ['node', '-e', SERVER] }] } };
  const resources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '256Mi' } };
  return {
    env: { APP_VERSION: version, ...env },
    app: { image, version, upgrade: 'Fleet', spec },
    apps: { api: { image, version, path: '/api', spec: { ...spec, template, ...(migrates && { gates }) } } },
    counter: { enabled: false },
    expose: { gatewayName: gateway.name, gatewayNamespace: gateway.namespace },
    network: {
      ingressFrom: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': gateway.namespace } } }],
    },
    planOverrides: { app: { minReplicas: 1, maxReplicas: 1, resources } },
  };
}
