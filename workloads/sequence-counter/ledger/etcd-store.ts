import { type Clock, systemClock } from '@sluice/runtime/clock';
import type { LedgerRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { EtcdClient, type EtcdClientOptions, EtcdError, type EtcdResponse } from './etcd-client.ts';
import { type ExternalLedgerStore, LedgerConflict } from './ledger.ts';
import { recordFrom, recordText } from './record-json.ts';

export interface EtcdStoreOptions extends Omit<EtcdClientOptions, 'clock'> {
  readonly name: string;
  readonly clock?: Clock;
  /** Compaction is overdue when etcd retains more revisions than this. */
  readonly maxRevisions?: number;
  /** Receives the result of each check of the retained revisions. */
  readonly onCompactionCheck?: (isOverdue: boolean) => void;
}

/** An idle counter with the default lease duration writes this many revisions in about four days. */
const MAX_REVISIONS = 500_000;
const COMPACTION_CHECK_MS = 600_000;

interface KeyValue {
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly value: string;
}

interface KvResponse {
  readonly header: { readonly cluster_id: string; readonly revision: string };
  readonly kvs?: readonly KeyValue[];
}

interface TxnResponse extends Pick<KvResponse, 'header'> {
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly response_range?: Pick<KvResponse, 'kvs'> }[];
}

/** A ledger in an etcd key. Reads are linearizable, and a write succeeds once a quorum of members has it on disk. */
export function createEtcdStore(options: EtcdStoreOptions): ExternalLedgerStore {
  const { name, log, onCompactionCheck, clock = systemClock, maxRevisions = MAX_REVISIONS } = options;
  const client = new EtcdClient({ ...options, clock });
  const key = base64(`/sluice/ledgers/${name}`);
  const closed = new AbortController();
  let wasOverdue = false;
  let nextCheckAt = Number.NEGATIVE_INFINITY;

  /**
   * Puts the record if the key is as `expected`, and otherwise reads the key. Revision 0 means that it does not exist.
   */
  function putIf(record: LedgerRecord, expected: { revision: string; value?: string }, signal: AbortSignal) {
    const { revision, value } = expected;
    const compare: object[] = [{ key, target: 'MOD', result: 'EQUAL', mod_revision: revision }];
    if (value !== undefined) compare.push({ key, target: 'VALUE', result: 'EQUAL', value });
    const success = [{ request_put: { key, value: base64(recordText(record)) } }];
    const failure = [{ request_range: { key } }];
    return client.call<TxnResponse>('/v3/kv/txn', { compare, success, failure }, signal);
  }

  /** Compares the value too, because other writes can reach the same revision again after etcd was restored. */
  async function write(record: LedgerRecord, over: LedgerSnapshot, signal: AbortSignal): Promise<string> {
    const revision = over.version;
    const response = await putIf(record, { revision, value: base64(recordText(over.record)) }, signal);
    const found = response.body.responses?.[0]?.response_range?.kvs?.[0];
    const isUnchanged = found?.mod_revision === revision && recordIn(found).nonce === over.record.nonce;
    if (!isUnchanged) return revisionOf(response, revision);
    // etcd compares bytes, and another release may have serialized the same record differently.
    return revisionOf(await putIf(record, { revision, value: found.value }, signal), revision);
  }

  /**
   * Returns whether etcd still retains `revision`, by trying to read it. Unlike the maintenance API, this needs no
   * permission beyond the ledger's key.
   */
  async function retainsRevision(revision: bigint): Promise<boolean> {
    if (revision < 1n) return false;
    try {
      await client.call('/v3/kv/range', { key, revision: String(revision), count_only: true }, closed.signal);
      return true;
    } catch (error) {
      if (error instanceof EtcdError && error.message.includes('has been compacted')) return false;
      throw error;
    }
  }

  async function checkCompaction(currentRevision: string): Promise<void> {
    if (clock.monotonic() < nextCheckAt) return;
    nextCheckAt = clock.monotonic() + COMPACTION_CHECK_MS;
    const isOverdue = await retainsRevision(BigInt(currentRevision) - BigInt(maxRevisions));
    if (isOverdue) {
      log?.warn(
        { failing: 'compaction' },
        `etcd retains more than ${maxRevisions} revisions and will reject writes when they fill its storage quota. Enable auto-compaction, for example with --auto-compaction-retention=1h.`,
      );
    } else if (wasOverdue) log?.info({ recovered: 'compaction' }, 'etcd has been compacted.');
    wasOverdue = isOverdue;
    onCompactionCheck?.(isOverdue);
  }

  return {
    async read(signal) {
      const { header, kvs = [] } = (await client.call<KvResponse>('/v3/kv/range', { key }, signal)).body;
      checkCompaction(header.revision).catch((error: unknown) => {
        log?.debug({ err: error }, 'Cannot check whether etcd is compacted.');
      });
      const [found] = kvs;
      if (found === undefined) return undefined;
      const record = recordIn(found);
      return { id: `${header.cluster_id}-${found.create_revision}`, version: found.mod_revision, record };
    },
    async make(record, signal) {
      revisionOf(await putIf(record, { revision: '0' }, signal), '0');
    },
    write,
    close: async () => closed.abort(),
  };
}

/** Returns the revision that a compare-and-swap over `expected` created. Throws if it failed. */
function revisionOf({ body, maybeDuplicated }: EtcdResponse<TxnResponse>, expected: string): string {
  if (body.succeeded === true) return body.header.revision;
  // The compare-and-swap may have failed because another etcd member already applied this same write. The caller's
  // next read shows whether it did.
  if (maybeDuplicated) throw new Error('The outcome of the write is unknown, because an etcd member did not respond.');
  throw new LedgerConflict(`The ledger is no longer at version ${expected}.`);
}

function recordIn({ value }: KeyValue): LedgerRecord {
  return recordFrom(Buffer.from(value, 'base64').toString());
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
