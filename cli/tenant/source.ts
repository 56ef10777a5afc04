import { Backup, OrderBook, SequenceCounter } from '@sluice/api';
import { leaderReport } from '@sluice/contract';
import {
  ConfigMap,
  type KubeObject,
  keyOf,
  Lease,
  Namespace,
  PersistentVolumeClaim,
  Pod,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { createBackup } from '../backup/create.ts';
import { leaderLeaseKey } from '../book/live-book.ts';
import { highWaterOf, readLiveCounter } from '../counter/high-water.ts';
import { findOperators, operatorImage } from '../inventory/operator.ts';
import { NAME_LABEL } from '../inventory/pods.ts';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition, rejectStalled, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Invocation, Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';

interface TenantFlags {
  readonly timeout: number;
  readonly allowLiveCopy?: boolean;
}

/** A session in the namespace of a tenant. */
export interface Tenant extends Session, TenantFlags {
  readonly name: string;
}

export interface Volume {
  readonly claim: PersistentVolumeClaim;
  /** An image with Node.js. */
  readonly image: string;
  /** The pod that uses the volume, whose user can read its files. */
  readonly user: Pod['spec'];
}

function inTenant(invocation: Invocation, name: string, flags: TenantFlags, use: (tenant: Tenant) => Promise<void>) {
  if (!/^[a-z0-9]([-a-z0-9]{0,51}[a-z0-9])?$/.test(name))
    throw new UsageError(`"${name}" is not the name of a tenant. Use up to 53 lowercase letters, digits and hyphens`);
  const cluster = { ...invocation.flags, namespace: `tenant-${name}` };
  return invocation.withSession((session) => use({ ...flags, ...session, name }), cluster);
}

/** Returns the action of a command whose first argument is an installed tenant. */
export function withTenant(use: (source: Tenant, argument: string) => Promise<void>) {
  return (invocation: Invocation, name: string, argument: string, flags: TenantFlags) =>
    inTenant(invocation, name, flags, async (source) => {
      // Without its resources, the ledgers and the order books' volumes of a tenant would be missed.
      if (await source.client.get(ConfigMap, { namespace: source.namespace, name: 'branding' }))
        return use(source, argument);
      throw new Error(`tenant ${name} is not installed in ${source.namespace}. Check its name, or install it again`);
    });
}

/** Like `withTenant`, for a command whose second argument is a new tenant. */
export function withTenants(use: (source: Tenant, target: Tenant) => Promise<void>) {
  return (invocation: Invocation, from: string, to: string, flags: TenantFlags) =>
    inTenant(invocation, to, flags, async (target) => {
      if (await target.client.get(Namespace, { namespace: '', name: target.namespace }))
        throw new Error(`namespace ${target.namespace} already exists. Delete it, or choose another name`);
      await withTenant((source) => use(source, target))(invocation, from, to, flags);
    });
}

export function until<T>(tenant: Tenant, what: string, probe: () => Promise<Progress<T>>): Promise<T> {
  return waitFor(tenant, what, tenant.timeout, probe);
}

export async function listIn<T extends KubeObject>(tenant: Tenant, resource: Resource<T>): Promise<T[]> {
  return (await tenant.client.list(resource, { namespace: tenant.namespace })).items;
}

export async function remove({ client }: Session, resource: Resource, object: KubeObject): Promise<void> {
  await client.delete(resource, keyOf(object), { preconditions: { uid: object.metadata.uid ?? '' } });
}

export async function activePods(tenant: Tenant): Promise<Pod[]> {
  return (await listIn(tenant, Pod)).filter(({ status }) => !['Succeeded', 'Failed'].includes(status?.phase ?? ''));
}

/** Returns the order books once their backups hold every acknowledged command. Throws if they cannot. */
export async function backedUpBooks(tenant: Tenant): Promise<OrderBook[]> {
  const books: OrderBook[] = [];
  for (const book of await listIn(tenant, OrderBook)) {
    const { name } = book.metadata;
    rejectStalled(book);
    if (book.spec.backup === undefined) throw new Error(`OrderBook ${name} has no backups. Set spec.backup`);
    const isStopped = book.status?.phase === 'Hibernated';
    if (!isStopped) {
      const backup = `${name}-copy-${tenant.clock.now()}`;
      await createBackup(tenant, name, { name: backup, timeout: tenant.timeout });
      await remove(tenant, Backup, await getNamed(tenant, Backup, backup));
    }
    const latest = await until<OrderBook>(tenant, `the backups of ob/${name}`, async () => {
      const current = await getNamed(tenant, OrderBook, name);
      const backedUp = currentCondition(current, 'BackedUp');
      const { sequence = 0n } = isStopped
        ? leaderReport.read(await tenant.client.get(Lease, leaderLeaseKey(book)))
        : {};
      if (BigInt(current.status?.backup?.lastSequence ?? -1) >= sequence) return { done: current };
      if (!isStopped || backedUp === undefined || backedUp.reason === 'FinishingUpload') return waitingOn(backedUp);
      throw new Error(`the backups of ${name} lack its last commands. Resume the tenant until they have caught up`);
    });
    books.push(latest);
  }
  return books;
}

/** Returns each counter with the last number that its entries may have issued. Families have none. */
export async function lastNumbers(tenant: Tenant) {
  const read = async ({ metadata }: SequenceCounter) => {
    const live = await readLiveCounter(tenant, metadata.name);
    rejectStalled(live.counter);
    const entries = live.counter.spec.counters.filter(({ series }) => series === undefined);
    const numbers = entries.map((entry) => [entry.name, String(highWaterOf(live, entry, true) ?? 0n)] as const);
    return { counter: live.counter, numbers: Object.fromEntries(numbers) };
  };
  return Promise.all((await listIn(tenant, SequenceCounter)).map(read));
}

export function isBackupOf({ spec }: OrderBook, { claim }: Volume): boolean {
  return spec.backup?.target.volume?.claimName === claim.metadata.name;
}

/** Returns the provisioned volumes, except those of the order books' members, whose data comes from their backups. */
export async function volumesOf(tenant: Tenant): Promise<Volume[]> {
  const pods = await activePods(tenant);
  const sets = await listIn(tenant, StatefulSet);
  const books = await listIn(tenant, OrderBook);
  const claims = (await listIn(tenant, PersistentVolumeClaim)).filter(
    ({ metadata, status }) => status?.phase !== 'Pending' && metadata.labels?.[NAME_LABEL] !== 'order-book',
  );
  if (claims.length === 0) return [];
  const [image = ''] = (await findOperators(tenant.client, tenant.namespace)).map(operatorImage);
  return claims.map((claim) => {
    const { name } = claim.metadata;
    const mounts = (pod: Pod['spec']) => pod?.volumes?.some((one) => one.persistentVolumeClaim?.claimName === name);
    const creates = ({ metadata, spec }: StatefulSet) =>
      spec?.volumeClaimTemplates?.some((one) => name.replace(/-\d+$/, '') === `${one.metadata?.name}-${metadata.name}`);
    const running = pods.find(({ spec }) => mounts(spec))?.spec;
    const template = sets.find((set) => mounts(set.spec?.template.spec) || creates(set))?.spec?.template.spec;
    const volume = { claim, image, user: running ?? template };
    if (running === undefined || tenant.allowLiveCopy || books.some((book) => isBackupOf(book, volume))) return volume;
    throw new Error(
      `PersistentVolumeClaim ${name} is in use, so a copy may be inconsistent. Suspend the tenant, or add --allow-live-copy`,
    );
  });
}
