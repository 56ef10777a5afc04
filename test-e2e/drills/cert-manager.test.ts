import { X509Certificate } from 'node:crypto';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Pod } from '@sluice/runtime';
import { expect } from 'vitest';
import { startCertManager } from '../../test-harness/servers/controllers.ts';
import { applyBook, leadershipTermOf, leaderWith } from '../fixtures/book.ts';
import { finishClientPod, startClientPod } from '../fixtures/client-pod.ts';
import type { ClientRecord } from '../fixtures/clients/recording.ts';
import { waitFor, waitForKubectl } from '../fixtures/cluster.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { countVariable } from '../fixtures/variables.ts';

const MEMBERS = countVariable('MEMBERS', 3, 5);
const SERVICES = MEMBERS === 1 ? ['spot'] : ['spot', 'spot-leader', 'spot-read'];
/** The HTTP and the binary listener. */
const PORTS = [8080, 8090];

/** Prints the serial number of the certificate at each `host:port`, after verifying it for the name in the first argument. */
const serialNumbersScript = `
  const [servername, ...addresses] = process.argv.slice(1);
  Promise.all(addresses.map((address) => new Promise((resolve, reject) => {
    const [host, port] = address.split(':');
    const socket = require('node:tls').connect({ host, port, servername, ca: process.env.CA }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    }).on('error', reject);
  }))).then((all) => console.log(JSON.stringify(all)));`;

/** Applies the cert-manager objects of the manual, changing only their namespace. */
async function applyManual({ kubectl, namespace }: Drill): Promise<void> {
  const page = await readFile(new URL('../../docs/operations/tls.md', import.meta.url), 'utf8');
  const blocks = [...page.matchAll(/```yaml\n(apiVersion: cert-manager\.io.*?)```/gs)].map(([, text]) => text);
  await using folder = await mkdtempDisposable(join(tmpdir(), 'sluice-cert-manager-'));
  const path = join(folder.path, 'manual.yaml');
  await writeFile(path, blocks.join('---\n').replaceAll(/(?<=namespace: |\.)shop\b/g, namespace));
  await kubectl('apply', '--server-side', '-f', path);
}

async function issued({ kubectl, namespace }: Drill): Promise<{ certificate: X509Certificate; ca: string }> {
  const { data } = JSON.parse(await kubectl('-n', namespace, 'get', 'secret/spot-tls', '-o=json'));
  return { certificate: new X509Certificate(atob(data['tls.crt'])), ca: atob(data['ca.crt']) };
}

/** Resolves to the certificate that cert-manager issues after `previous`. */
async function renew(context: Drill, previous: X509Certificate, isScheduled: boolean): Promise<X509Certificate> {
  const patch = (body: object, ...flags: string[]) =>
    context.kubectl('-n', context.namespace, 'patch', 'certificate/spot', '-p', JSON.stringify(body), ...flags);
  const renewBefore = (value: string | null) => patch({ spec: { renewBefore: value } }, '--type=merge');
  if (isScheduled) {
    // Move the renewal time to ten seconds from now, so that cert-manager's own timer triggers it.
    await renewBefore(`${Math.round((previous.validToDate.getTime() - Date.now()) / 1_000) - 10}s`);
  } else {
    // `cmctl renew` sets the same condition.
    const value = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
    await patch([{ op: 'add', path: '/status/conditions/-', value }], '--type=json', '--subresource=status');
  }
  const renewed = await waitForKubectl('cert-manager renews the certificate', async () => {
    const { certificate } = await issued(context);
    return certificate.serialNumber !== previous.serialNumber && certificate;
  });
  if (isScheduled) await renewBefore(null);
  return renewed;
}

drill('a certificate renewal by cert-manager fails no request', ['order-book'], async (context) => {
  const { client, kubectl, namespace, images, cleanUp } = context;
  cleanUp.defer(await startCertManager(kubectl, namespace));
  const book = { namespace, name: 'spot' };
  const members = async () =>
    (await client.list(Pod, { namespace, labelSelector: 'app.kubernetes.io/name=order-book' })).items;
  await applyBook(client, book, { replicas: MEMBERS, binary: { port: 8090 }, tls: { secretName: 'spot-tls' } });
  await waitFor('pods that wait for the Secret', async () => (await members()).length > 0);
  await applyManual(context);
  await waitFor('the order book serves', () => leaderWith(MEMBERS, client, book));
  const { certificate: first, ca } = await issued(context);
  const processes = (pods: readonly Pod[]) =>
    pods.map(({ metadata, status }) => ({
      uid: metadata.uid,
      containers: [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].map(
        ({ containerID }) => containerID,
      ),
    }));
  const before = await members();
  const { leader, number } = await leadershipTermOf(client, book);

  const urlOf = (service: string) => `https://${service}.${namespace}.svc:8080`;
  const clients = await Promise.all(
    ['close', 'keep-alive'].map((connection) =>
      startClientPod<ClientRecord>(client, kubectl, {
        namespace,
        name: connection,
        image: images['node-app'],
        program: 'test-e2e/fixtures/clients/recording.ts',
        env: {
          URLS: SERVICES.map((name) => `${urlOf(name)}/v1/orders`).join(),
          CONNECTION: connection,
          CA: ca,
          PAUSE_MS: '200',
        },
        labels: { 'client.sluice.dev/spot': 'true' },
        cpu: '100m',
      }),
    ),
  );
  const inClient = async (script: string, ...args: string[]) =>
    JSON.parse(await kubectl('-n', namespace, 'exec', 'close', '--', 'node', '-e', script, ...args));
  const listeners = before.flatMap(({ status }) => PORTS.map((port) => `${status?.podIP}:${port}`));
  const isServed = async ({ serialNumber }: X509Certificate): Promise<void> => {
    const isEverywhere = async () => {
      const served: string[] = await inClient(serialNumbersScript, `spot.${namespace}.svc`, ...listeners);
      return served.every((one) => one === serialNumber);
    };
    // Each check starts kubectl and Node.js, which takes CPU time from the order book.
    await waitFor(`every listener serves certificate ${serialNumber}`, isEverywhere, undefined, 5_000);
  };
  const moreOrders = async (): Promise<void> => {
    for (const pod of clients) {
      const count = async () => (await pod.lines()).at(-1)?.acknowledged ?? 0;
      const start = await count();
      await waitForKubectl('more acknowledgements', async () => (await count()) > start + 10);
    }
  };
  await isServed(first);
  await moreOrders();

  const certificates = [first];
  const reloadSeconds = await context.rounds('renewals', 3, async (index) => {
    const renewed = await renew(context, certificates.at(-1) ?? first, index === 1);
    certificates.push(renewed);
    await isServed(renewed);
    const seconds = Math.round((Date.now() - renewed.validFromDate.getTime()) / 1_000);
    await moreOrders();
    return seconds;
  });

  const finish = (pod: (typeof clients)[number]) => finishClientPod(pod, (line) => line.results && line);
  const [reconnecting, persistent] = (await Promise.all(clients.map(finish))) as [ClientRecord, ClientRecord];
  const figuresOf = ({ acknowledged, failures, connections }: ClientRecord) => ({
    acknowledged,
    failures,
    connections,
  });
  context.report({ reloadSeconds, newConnections: figuresOf(reconnecting), keepAlive: figuresOf(persistent) });
  // A failover also fails requests, and happens when other programs starve the cluster of CPU.
  expect(await leadershipTermOf(client, book), 'the leader changed').toMatchObject({ leader, number });
  expect([reconnecting.failures, persistent.failures]).toEqual([{}, {}]);
  expect(reconnecting.serialNumbers).toEqual(certificates.map(({ serialNumber }) => serialNumber));
  expect(persistent.connections).toBeLessThan(persistent.acknowledged / 2);
  const keys = certificates.map(({ publicKey }) => publicKey.export({ type: 'spki', format: 'pem' }));
  expect(new Set(keys).size).toBe(certificates.length);
  expect(processes(await members())).toEqual(processes(before));
});
