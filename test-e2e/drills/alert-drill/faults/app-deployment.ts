import { exposeAt } from '../../../../hack/local/deploy/expose.ts';
import { appTemplate, workloads } from '../workloads.ts';
import type { Fault } from './fault.ts';

const NODE_PORT = 30086;
const version = '3.0.0';

export const appFaults: readonly Fault[] = [
  {
    name: 'app-crash',
    workload: workloads.westShop,
    alert: 'SluiceAppDown',
    cause: /Problem: (CrashLoopBackOff|ContainerCrashed)/,
    remedy: ['undo'],
    async inject(drill, app) {
      const strategy = { type: 'Rolling', rolling: { maxUnavailable: '100%' } };
      const image = drill.fixtures.images['node-app'];
      await drill.apply(app, { version, strategy, image, template: appTemplate(['node', 'misspelled.js']) });
      return {};
    },
  },
  {
    name: 'missing-image',
    workload: workloads.search,
    alert: 'SluiceRolloutStalled',
    cause: /Problem: .*\n.*cannot pull sluice\/go-app:missing/,
    remedy: ['undo'],
    async inject(drill, app) {
      await drill.apply(app, { version, image: 'sluice/go-app:missing' });
      return {};
    },
  },
  {
    name: 'drain-deadline',
    workload: workloads.eastShop,
    alert: 'SluiceConnectionsSevered',
    cause: /: ConnectionsSevered\n.*[1-9] by the deadline/,
    remedy: ['deadline', 'restart'],
    async inject(drill, app) {
      await exposeAt(drill.client, app.namespace, app.name, NODE_PORT);
      const stream = await fetch(`http://127.0.0.1:${NODE_PORT}/events`);
      // This stream ends only when it is severed.
      stream.text().catch(() => undefined);
      await drill.apply(app, { version });
      return { choose: () => ({ DEADLINE: '60' }) };
    },
  },
];
