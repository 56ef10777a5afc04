import { hash } from 'node:crypto';
import { parseJson, propertiesOf } from '@sluice/contract';
import {
  ConfigMap,
  defaultPlanSettings,
  type KubeObject,
  type ObjectKey,
  type ReconcileContext,
} from '@sluice/runtime';

// The operator's namespace records which counters and order books have issued numbers or IDs, so that the fact outlives
// their own namespaces. The records are spread over 16 ConfigMaps, whose names the RBAC rules list.

/** What the cluster remembers about the last resource that used a name. */
export interface IssuedRecord {
  readonly uid: string;
  /** Whether the record was written at the deletion of the resource, and so describes its last state. */
  readonly isFinal: boolean;
  /** Specific to the kind. */
  readonly facts: Readonly<Record<string, string>>;
}

type Entries = Readonly<Record<string, string>>;

/** The size of one ConfigMap's data, above which its oldest records are dropped. */
const MAX_BYTES = 256 * 1_024;
/** Larger facts are left out, so that one resource cannot displace many others. */
const MAX_FACTS_BYTES = 16 * 1_024;

export async function readRecord(
  { client, signal }: ReconcileContext,
  home: string,
  primary: KubeObject,
): Promise<IssuedRecord | undefined> {
  const configMap = await client.get(ConfigMap, configMapKey(home, primary), { signal });
  return decode(configMap?.data?.[entryKey(primary)]);
}

/** Replaces the record of `primary`'s name, or removes it if `record` is undefined. */
export async function writeRecord(
  { client, signal, nowMs }: ReconcileContext,
  home: string,
  primary: KubeObject,
  record: IssuedRecord | undefined,
): Promise<void> {
  const key = configMapKey(home, primary);
  const configMap = await client.get(ConfigMap, key, { signal });
  const data = changedEntries(configMap?.data ?? {}, entryKey(primary), record, nowMs);
  if (Object.keys(data).length === 0) return;
  if (configMap === undefined) {
    // Unlike a POST, an apply names the object in its URL, so RBAC can restrict it to that name.
    const { fieldManager } = defaultPlanSettings;
    await client.apply(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key }, { fieldManager, signal });
  }
  await client.mergePatch(ConfigMap, key, { data }, { signal });
}

/** Returns the merge patch of a ConfigMap's data that stores `record` under `key`, and keeps the data within its bound. */
export function changedEntries(
  entries: Entries,
  key: string,
  record: IssuedRecord | undefined,
  nowMs: number,
): Record<string, string | null> {
  const { [key]: storedText, ...others } = entries;
  if (record === undefined) return storedText === undefined ? {} : { [key]: null };
  const stored = decode(storedText);
  // A later attempt of the same deletion sees fewer children, and so knows less.
  if (stored?.uid === record.uid && (stored.isFinal || !record.isFinal)) return {};
  const facts = JSON.stringify(record.facts).length > MAX_FACTS_BYTES ? {} : record.facts;
  const text = JSON.stringify({ time: new Date(nowMs).toISOString(), ...record, facts });
  const patch: Record<string, string | null> = { [key]: text };
  let bytes = key.length + text.length;
  const newestFirst = Object.entries(others).toSorted(([, a], [, b]) => timeOf(b).localeCompare(timeOf(a)));
  for (const [otherKey, otherText] of newestFirst) {
    bytes += otherKey.length + otherText.length;
    if (bytes > MAX_BYTES) patch[otherKey] = null;
  }
  return patch;
}

/** An unreadable record still shows that the name was used. */
function decode(text: string | undefined): IssuedRecord | undefined {
  if (text === undefined) return undefined;
  const { uid, isFinal, facts } = propertiesOf(parseJson(text));
  const texts = Object.entries(propertiesOf(facts)).filter(
    (fact): fact is [string, string] => typeof fact[1] === 'string',
  );
  return {
    uid: typeof uid === 'string' ? uid : 'unknown',
    isFinal: isFinal === true,
    facts: Object.fromEntries(texts),
  };
}

function timeOf(text: string): string {
  return String(propertiesOf(parseJson(text)).time ?? '');
}

/** Such as `sequencecounter.shop.invoices`. */
export function entryKey({ kind, metadata }: KubeObject): string {
  return `${kind.toLowerCase()}.${metadata.namespace}.${metadata.name}`;
}

function configMapKey(home: string, primary: KubeObject): ObjectKey {
  const digit = hash('sha256', entryKey(primary)).charAt(0);
  return { namespace: home, name: `sluice-issued-${digit}` };
}
