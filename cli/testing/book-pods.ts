import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASE } from '@sluice/api';
import { apiKeyVariables, bookVariables, variables } from '@sluice/contract';
import { PersistentVolumeClaim, systemClock } from '@sluice/runtime';
import { createLogger } from '@sluice/runtime/telemetry';
import { certificateFolder } from '../../libraries/kit/testing/certificates.ts';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { startLog } from '../../test-harness/servers/replicated-log.ts';
import { bookCommand, type Flags } from '../../workloads/order-book/flags.ts';
import { SLOW_BOOK_FLAGS } from '../../workloads/order-book/log/replicated/testing/member.ts';
import { MemberAgent } from '../../workloads/order-book/members/agent.ts';
import { MemberKeys } from '../../workloads/order-book/members/keys.ts';
import { MemberRegistry } from '../../workloads/order-book/members/registry.ts';
import { hostOf } from '../../workloads/order-book/members/testing/pods.ts';
import { publishFromOptions } from '../../workloads/order-book/publishing/flags.ts';
import { type MemberOptions, startBook } from '../../workloads/order-book/service/book-service.ts';
import { startLeaderLease } from '../../workloads/order-book/service/leader-lease.ts';
import { readSymbols } from '../../workloads/order-book/service/symbols.ts';
import type { PodContext, PodRunner } from './local-pods.ts';

const common = {
  version: RELEASE,
  clock: systemClock,
  log: createLogger('book', process.env.SLUICE_TEST_LOG ?? 'silent'),
};
const lease = 'spot-leader';

/** Runs the members of the OrderBook `spot` in this process, with real Raft sidecars and one directory per volume. */
export async function bookPods(): Promise<PodRunner> {
  const ports = await freePorts(2);
  return async (context) => {
    const { client, pod, env, configFile, folder } = context;
    const { name, namespace = '' } = pod.metadata;
    const claim = await client.get(PersistentVolumeClaim, { namespace, name: `data-${name}` });
    const volume = join(folder, `${claim?.metadata.uid}`);
    mkdirSync(volume, { recursive: true });
    const config = await readSymbols(configFile);
    const directory = join(volume, 'book');
    const adminSocket = env[variables.adminSocket] && join(folder, `${name}.sock`);
    const tls = env[variables.tlsCertificate] ? certificateFolder(volume) : undefined;
    tls?.make('server');
    tls?.show('server');
    const apiKeySecret = env[apiKeyVariables.secret] && join(folder, 'api-key-secret');
    if (apiKeySecret) writeFileSync(apiKeySecret, 'the root secret of the API keys in tests');
    const replication = env[bookVariables.logSocket] ? await startReplication(context, volume, ports) : undefined;
    const service = await startBook({
      ...common,
      ...{
        config,
        auth: config.auth === 'anonymous' ? undefined : config.auth,
        tls,
        adminSocket,
        publish: publishingOf(context),
        member: replication?.member,
      },
      ...{ host: hostOf(name), port: 0, maxPending: 1_000, maxOpenOrders: 1_000 },
      apiKeySecret,
      store: { directory, snapshotEvery: 2 },
    });
    const reporting = startLeaderLease(service, { ...common, client, namespace, lease, identity: name });
    const { port } = new URL(service.address);
    return {
      url: service.address,
      env: { ...env, [variables.port]: port, [variables.adminSocket]: adminSocket, [variables.data]: directory },
      async stop() {
        for (const { run } of [...service.stopSteps, reporting]) await run();
        await replication?.stop();
      },
    };
  };
}

function publishingOf({ env, configFile }: PodContext): ReturnType<typeof publishFromOptions> {
  const { [bookVariables.publish]: url, [bookVariables.publishSubject]: subject = '' } = env;
  if (url === undefined) return undefined;
  const args = ['--symbols', configFile, '--publish', url, '--publish-subject', subject];
  return publishFromOptions(bookCommand(common.version).parse(args, { from: 'user' }).opts<Flags>());
}

async function startReplication(
  { client, pod }: PodContext,
  volume: string,
  [logPort, peerPort = 0]: readonly number[],
) {
  const { name, namespace = '' } = pod.metadata;
  const addressOf = (member: string): string => `${hostOf(member)}:${logPort}`;
  const file = (key: string): string => join(volume, 'keys', key);
  const keys = new MemberKeys(file(''), name);
  const flags = [
    ...['--cert', file('tls.crt'), '--key', file('tls.key'), '--pins', file('pins')],
    ...['--listen', addressOf(name), '--advertise', addressOf(name), ...SLOW_BOOK_FLAGS],
  ];
  const sidecar = await startLog({ name, flags, segmentMiB: 16, data: join(volume, 'log') });
  const registry = new MemberRegistry({ ...common, client, namespace, lease, book: 'spot', pod: name, addressOf });
  const agent = new MemberAgent({ ...common, registry, keys, region: '' });
  const member: MemberOptions = {
    logSocket: sidecar.socket,
    onStart: (store) => agent.start(store),
    peers: { keys, port: peerPort, hostOf },
  };
  return { member, stop: (): Promise<void> => agent.stop().then(() => sidecar.stop()) };
}
