import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AppDeployment, OrderBook } from '@sluice/api';
import { eventually, type KubeClient, type KubeObject, Pod } from '@sluice/runtime';
import { parseAllDocuments } from 'yaml';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import { kubectlSluice } from '../../../hack/local/deploy/plugin.ts';
import { leaderWith } from '../../fixtures/book.ts';
import { kubectlOn } from '../../fixtures/manifests.ts';

export const NAMESPACE = 'sluice-upgrade';
export const STANDBY_NAMESPACE = 'sluice-upgrade-standby';
const RESOURCES = ['appd,seqc,ob', '--all'];
const patience = { limitMs: 420_000, everyMs: 2_000 };

/** Fields that replace those of workloads.yaml in the spec of the named resource. */
export type SpecChanges = Readonly<Record<string, object>>;

/** The resources of workloads.yaml on the kind cluster. */
export class Workloads {
  private readonly client: KubeClient;
  private readonly kubectl: Kubectl;

  constructor(client: KubeClient, kubectl: Kubectl) {
    this.client = client;
    this.kubectl = (...args) => kubectl('-n', NAMESPACE, ...args);
  }

  async create(changes: SpecChanges): Promise<void> {
    const manifests = parseAllDocuments(await readFile(join(import.meta.dirname, 'workloads.yaml'), 'utf8'));
    const items = manifests.map((document) => {
      const { metadata, spec, ...type } = document.toJS() as KubeObject & { spec: object };
      return { ...type, metadata, spec: { ...spec, ...changes[metadata.name] } };
    });
    await kubectlOn(items, 'apply', '-n', NAMESPACE);
    await this.waitUntilReady();
  }

  async fund(): Promise<void> {
    await book('deposit', 'spot', 'default', '1000', 'BTC');
  }

  /** Returns the pods of the resources, without the client pods. */
  async pods(): Promise<Pod[]> {
    const lists = await Promise.all(
      [NAMESPACE, STANDBY_NAMESPACE].map((namespace) => this.client.list(Pod, { namespace })),
    );
    return lists.flatMap(({ items }) => items).filter(({ metadata }) => metadata.ownerReferences !== undefined);
  }

  /** Waits until the operator that runs now has written the status of every resource, and reports them as ready. */
  async waitForReconcile(): Promise<void> {
    const reset = ['--subresource=status', '--type=merge', '--patch={"status":{"observedGeneration":0}}'];
    const names = await this.kubectl('get', 'appd,seqc,ob', '-o=name');
    await this.kubectl('patch', ...names.trim().split('\n'), ...reset);
    // A change to the status alone does not trigger a reconcile.
    await this.kubectl('annotate', ...RESOURCES, 'example.com/reconcile=true');
    await this.wait('jsonpath={.status.observedGeneration}=1', ...RESOURCES);
    await this.waitUntilReady();
  }

  /** Rolls out a new version of the app. The old pods may still be draining when this resolves. */
  async rollOutApp(): Promise<void> {
    await this.client.mergePatch(AppDeployment, { namespace: NAMESPACE, name: 'shop' }, { spec: { version: '2.0.0' } });
    await this.wait('jsonpath={.status.version}=2.0.0', 'appd/shop');
  }

  /** Deposits euros into the account of the order flow, and returns the total in the book. */
  deposit(id: string, amount: string): Promise<number> {
    return eventually(`the deposit ${id} is accepted`, patience, async () => {
      await book('deposit', 'spot', 'default', amount, 'EUR', `--id=${id}`);
      return Number(JSON.parse(await book('balances', 'spot', '--output=json')).assets[1].total);
    });
  }

  /** Takes a backup in the target that the previous release started. */
  async backUp(): Promise<void> {
    const backup = { metadata: { name: 'upgraded' }, spec: { orderBookName: 'spot' } };
    await kubectlOn([{ apiVersion: 'sluice.dev/v1alpha1', kind: 'Backup', ...backup }], 'apply', '-n', NAMESPACE);
    await this.wait('condition=Ready', 'backups.sluice.dev/upgraded');
  }

  async delete(): Promise<void> {
    // Kubernetes pauses the deletion of a namespace for half of the longest grace period of its pods, which includes the
    // app's drain deadline. The request for the app fails if its CRD is not installed.
    await this.kubectl('delete', 'appd', '--all', '--cascade=foreground', '--timeout=2m').catch(() => undefined);
    await this.kubectl('delete', 'namespace', NAMESPACE, STANDBY_NAMESPACE, '--ignore-not-found', '--timeout=15m');
  }

  async waitUntilReady(): Promise<void> {
    await this.wait('condition=Ready', ...RESOURCES);
    await this.wait('jsonpath={.status.readyReplicas}=3', 'seqc/invoices');
    await this.wait('condition=BackedUp', 'ob/spot');
    for (const { metadata, spec } of (await this.client.list(OrderBook, { namespace: NAMESPACE })).items) {
      if (spec.replicas !== 3) continue;
      const key = { namespace: NAMESPACE, name: metadata.name };
      await eventually(`${key.name} has three members`, patience, () => leaderWith(3, this.client, key));
    }
  }

  private async wait(condition: string, ...objects: string[]): Promise<void> {
    await this.kubectl('wait', `--for=${condition}`, ...objects, `--timeout=${patience.limitMs}ms`);
  }
}

function book(...args: string[]): Promise<string> {
  return kubectlSluice(NAMESPACE, 'book', ...args);
}
