import { HIGH_PREFIX, ledgerKeys, paddedValue, REST_PREFIX } from '@sluice/contract';
import type { Lease } from '@sluice/runtime/kube';
import { type CounterMark, type LedgerRecord, parseMark, type Roster } from '../core/record.ts';
import { parseValue } from '../core/value.ts';

// Converts between a ledger record and a Lease. Metadata that other clients add to the Lease is preserved.

const ownKeys: ReadonlySet<string> = new Set(Object.values(ledgerKeys));

/** Parses the record in a Lease. Throws if a field is missing or is not a number, because guessing would be unsafe. */
export function recordOf(lease: Lease): LedgerRecord {
  const annotations = lease.metadata.annotations ?? {};
  const { holderIdentity = '', leaseDurationSeconds = 1 } = lease.spec ?? {};
  const address = annotations[ledgerKeys.holderAddress];
  const pin = annotations[ledgerKeys.holderPin];
  const roster = annotations[ledgerKeys.roster];
  const moves = annotations[ledgerKeys.moves];
  const successor = annotations[ledgerKeys.successor];
  const unconfirmed = annotations[ledgerKeys.unconfirmed]?.split(',');
  const marks = new Map<string, CounterMark>();
  for (const [key, text] of Object.entries(annotations)) {
    if (!key.startsWith(HIGH_PREFIX)) continue;
    const name = key.slice(HIGH_PREFIX.length);
    marks.set(name, parseMark(text, annotations[REST_PREFIX + name]));
  }
  return {
    formatVersion: Number(parseValue(required(annotations, ledgerKeys.format))),
    epoch: parseValue(required(annotations, ledgerKeys.epoch)),
    nonce: annotations[ledgerKeys.nonce] ?? '',
    holder: holderIdentity,
    leaseMs: leaseDurationSeconds * 1000,
    marks,
    ...(address !== undefined && pin !== undefined && { endpoint: { address, pin } }),
    ...(roster !== undefined && { roster: JSON.parse(roster) as Roster }),
    ...(moves !== undefined && { moves: Number(parseValue(moves)) }),
    ...(successor !== undefined && { successor }),
    ...(unconfirmed !== undefined && { unconfirmed }),
  };
}

/**
 * Returns `over` updated with `record`, preserving labels, owners and other annotations. `nowMs` sets timestamps that
 * are only informational.
 */
export function leaseWith(record: LedgerRecord, over: Lease, nowMs: number): Lease {
  const { holder, epoch, leaseMs, endpoint, roster, moves, successor, unconfirmed } = record;
  const before = over.spec ?? {};
  const now = new Date(nowMs).toISOString().replace('Z', '000Z');
  const kept = Object.entries(over.metadata.annotations ?? {}).filter(([key]) => !isOurs(key));
  const marks = [...record.marks].flatMap(([name, { high, rest }]): [string, string][] => [
    [HIGH_PREFIX + name, paddedValue(high)],
    ...(rest === undefined ? [] : [[REST_PREFIX + name, paddedValue(rest)] as [string, string]]),
  ]);
  const held = before.holderIdentity === holder && paddedValue(epoch) === over.metadata.annotations?.[ledgerKeys.epoch];
  return {
    ...over,
    metadata: {
      ...over.metadata,
      annotations: {
        ...Object.fromEntries(kept),
        ...Object.fromEntries(marks),
        [ledgerKeys.format]: paddedValue(BigInt(record.formatVersion)),
        [ledgerKeys.epoch]: paddedValue(epoch),
        [ledgerKeys.nonce]: record.nonce,
        ...(endpoint !== undefined && {
          [ledgerKeys.holderAddress]: endpoint.address,
          [ledgerKeys.holderPin]: endpoint.pin,
        }),
        ...(roster !== undefined && { [ledgerKeys.roster]: JSON.stringify(roster) }),
        ...(moves !== undefined && { [ledgerKeys.moves]: paddedValue(BigInt(moves)) }),
        ...(successor !== undefined && { [ledgerKeys.successor]: successor }),
        ...(unconfirmed !== undefined && { [ledgerKeys.unconfirmed]: unconfirmed.join() }),
      },
    },
    spec: {
      ...(holder !== '' && { holderIdentity: holder }),
      // A released lease is valid for the shortest time that the API accepts.
      leaseDurationSeconds: holder === '' ? 1 : Math.ceil(leaseMs / 1000),
      acquireTime: held && before.acquireTime !== undefined ? before.acquireTime : now,
      renewTime: now,
      leaseTransitions: (before.leaseTransitions ?? 0) + (held ? 0 : 1),
    },
  };
}

function isOurs(key: string): boolean {
  return ownKeys.has(key) || key.startsWith(HIGH_PREFIX) || key.startsWith(REST_PREFIX);
}

function required(annotations: Readonly<Record<string, string>>, key: string): string {
  const text = annotations[key];
  if (text === undefined) throw new RangeError(`The ledger Lease is missing the required annotation ${key}.`);
  return text;
}
