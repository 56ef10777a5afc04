import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RELEASE } from '@sluice/api';
import { eventually, HopelessError } from '@sluice/runtime/clock';
import { connectKubeconfig, Lease, Namespace } from '@sluice/runtime/kube';
import { goBinary, writeContents } from '../../hack/build/images/contents.ts';
import { imageSources } from '../../hack/build/images/sources.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { killedWithParent } from '../control-plane/server-process.ts';
import { ROOT, writeBundle } from '../leak-check/bundles.ts';
import { writePodCredentials } from '../leak-check/pod-credentials.ts';
import { programPath } from '../programs.ts';
import { logProgram } from '../servers/replicated-log.ts';

/** The lines that each program wrote to standard output and standard error, by container name. */
export type ProgramOutput = Readonly<Record<string, readonly string[]>>;

interface Program {
  readonly command: readonly string[];
  /** Whether the program has done enough. A rejection counts as false. */
  readonly isDone: (output: string) => boolean | Promise<boolean>;
}

/** Runs every program as in a pod, with the access log enabled, from its start through one request to SIGTERM. */
export async function recordProgramOutput(kubeconfig: string, folder: string): Promise<ProgramOutput> {
  const { override, env } = await writePodCredentials(kubeconfig, folder);
  const namespace = await createNamespace(kubeconfig);
  const pod = {
    ...env,
    POD_NAME: 'a-0',
    POD_UID: randomUUID(),
    POD_NAMESPACE: namespace,
    SLUICE_LOG_LEVEL: 'info',
    SLUICE_ACCESS_LOG: 'true',
  };
  const [port = ''] = (await freePorts(1)).map(String);
  const request = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${port}${path}`, init);
  const node = async (entry: string) => [process.execPath, await writeBundle(folder, entry, [override])];
  const output: Record<string, readonly string[]> = {};
  const run = async (container: string, program: Program): Promise<void> => {
    output[container] = await outputOf(program, folder, pod);
  };

  const images = { drain: 'drain:1', orderBook: { [RELEASE]: 'book:1' }, sequenceCounter: { [RELEASE]: 'counter:1' } };
  await writeFile(join(folder, 'catalog.json'), JSON.stringify(images));
  await run('operator', {
    command: [
      ...(await node(imageSources.operator.entry)),
      '--catalog=catalog.json',
      `--metrics-port=${port}`,
      `--watch-namespaces=${namespace}`,
    ],
    isDone: async () => (await request('/readyz')).ok,
  });

  const { entry, threads = [] } = imageSources['order-book'];
  for (const thread of threads.filter((path) => path.includes('/log/'))) await writeBundle(folder, thread);
  const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' });
  const order = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  await run('order-book', {
    command: [
      ...(await node(entry)),
      `--symbols=${ROOT}/config/samples/symbols.yaml`,
      '--lease=a-leader',
      `--port=${port}`,
    ],
    isDone: async () => (await request('/v1/orders', order)).ok,
  });
  await run('backup', {
    command: [
      ...(await node('workloads/order-book/backup/backup-program.ts')),
      ...[
        'run',
        `--target=${folder}`,
        '--book=a',
        `--namespace=${namespace}`,
        '--uid=1',
        '--schedule=0 * * * *',
        `--admin-port=${port}`,
      ],
    ],
    isDone: async () => (await request('/healthz')).ok,
  });

  const counters = [{ name: 'default', start: 1, step: 1 }];
  const settings = { name: 'a', ordering: 'Unique', counters, leaseDurationSeconds: 15, outageBudgetSeconds: 60 };
  await writeFile(join(folder, 'counter.json'), JSON.stringify(settings));
  await run('sequence-counter', {
    command: [
      process.execPath,
      programPath('sequence-counter'),
      '--config=counter.json',
      `--kubeconfig=${kubeconfig}`,
      `--port=${port}`,
    ],
    isDone: async () => (await request('/openapi.json')).ok,
  });

  const address = `127.0.0.1:${port}`;
  await run('order-book-log', {
    command: [
      await logProgram(),
      '--book=a',
      '--name=a-0',
      '--data=raft',
      '--socket=socket',
      '--segment-mib=1',
      '--message=message',
      `--listen=${address}`,
      `--advertise=${address}`,
    ],
    isDone: (text) => text.includes('"ready"'),
  });
  await writeContents(folder, [await goBinary(ROOT, { ...imageSources.drain, name: 'drain' }, folder)]);
  await run('drain', {
    command: [join(folder, 'drain'), 'wait', `--port=${port}`, '--quiet=0s', '--settle=0s', '--message=missing'],
    isDone: (text) => text.includes('sluiceDrain'),
  });
  return output;
}

/** Creates a namespace with the Leases that the operator would create. */
async function createNamespace(kubeconfig: string): Promise<string> {
  const namespace = `logs-${randomUUID().slice(0, 8)}`;
  const { client, close } = await connectKubeconfig({ path: kubeconfig });
  try {
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    for (const name of ['a-leader', 'a-backup', 'a-0']) {
      await client.create(Lease, {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { name, namespace },
      });
    }
  } finally {
    close();
  }
  return namespace;
}

async function outputOf({ command, isDone }: Program, cwd: string, env: NodeJS.ProcessEnv): Promise<string[]> {
  const [program = '', ...args] = killedWithParent(command);
  const child = spawn(program, args, { cwd, env });
  let text = '';
  let hasExited = false;
  const closed = once(child, 'close').then(() => {
    hasExited = true;
  });
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
    });
  }
  try {
    await eventually(`${command.join(' ')} has run`, { limitMs: 120_000, everyMs: 100 }, async () => {
      if (await Promise.resolve(isDone(text)).catch(() => false)) return true;
      if (hasExited) throw new HopelessError(`${command.join(' ')} exited: ${text}`);
      return false;
    });
  } finally {
    child.kill('SIGTERM');
    await closed;
  }
  return text.trimEnd().split('\n');
}
