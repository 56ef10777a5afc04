/** `make gateway`: installs a Gateway in the kind cluster for trying out `spec.expose`. */
import { systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../../cli/screen/screen.ts';
import { up } from '../cluster/env.ts';
import { kubectlFor } from '../deploy/kubectl.ts';
import { gateway, installGateway } from './install.ts';

const screen = createScreen(systemClock, process.stderr);
await up(screen, { shapes: ['full', 'single'] });
await during(screen, 'gateway', (step) => installGateway(kubectlFor(), step));
console.log(
  `spec.expose: { host: shop.example.com, gatewayName: ${gateway.name}, gatewayNamespace: ${gateway.namespace} }`,
);
console.log(`curl -H 'host: shop.example.com' 127.0.0.1:${gateway.port}/`);
