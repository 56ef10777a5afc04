import type { TransferEvent } from '@sluice/order-book/streams';
import type { Query } from '../store/query.ts';
import { storedAccount, type TransferRow } from '../store/schema.ts';

/** The transfers in the first parameter, as rows. */
const GIVEN = 'SELECT * FROM json_populate_recordset(NULL::history.transfers, $1)';

/** Keeps the rows of `undone`, so that `reconcile` can send them again. */
const KEEP_UNDONE = `INSERT INTO history.undone_transfers SELECT * FROM undone WHERE transfer_id IS NOT NULL
  ON CONFLICT DO NOTHING`;

/** After a restore, another transfer can have the ID of an undone one. */
const TERMS = ['transfer_id', 'type', 'account', 'asset', 'amount'];

function asJson(events: readonly TransferEvent[]): string {
  const rows = events.map(
    ({ sequence, index, id, type, account, asset, amount, balance, time }): TransferRow => ({
      command: Number(sequence),
      index,
      transfer_id: id ?? null,
      type,
      account: storedAccount(account),
      asset,
      amount,
      balance,
      time_ms: Date.parse(time),
    }),
  );
  return JSON.stringify(rows);
}

export async function addTransfers(query: Query, events: readonly TransferEvent[]): Promise<void> {
  if (events.length > 0) await query(`INSERT INTO history.transfers ${GIVEN}`, asJson(events));
}

/** Records transfers that a restore has undone before the history read them. */
export async function addUndoneTransfers(query: Query, events: readonly TransferEvent[]): Promise<void> {
  if (events.length > 0) await query(`WITH undone AS (${GIVEN}) ${KEEP_UNDONE}`, asJson(events));
}

export async function undoTransfersAfter(query: Query, command: number): Promise<void> {
  await query(`WITH undone AS (DELETE FROM history.transfers WHERE command > $1 RETURNING *) ${KEEP_UNDONE}`, command);
}

/** Returns the undone transfers that have been neither applied again nor dismissed, oldest first. */
export function readUndoneTransfers(query: Query): Promise<TransferRow[]> {
  return query(
    `SELECT * FROM (
       SELECT DISTINCT ON (${TERMS}) * FROM history.undone_transfers AS undone
       WHERE NOT dismissed AND NOT EXISTS (SELECT FROM history.transfers
         WHERE (${TERMS}) = (${TERMS.map((column) => `undone.${column}`)}))
       ORDER BY ${TERMS}, time_ms DESC) AS pending
     ORDER BY time_ms, command`,
  );
}

/** Marks the undone transfers with these IDs as resolved, unless one ID has none. Resolves to that ID. */
export async function dismissUndoneTransfers(query: Query, ids: readonly string[]): Promise<string | undefined> {
  const [unknown] = await query<{ id: string }>(
    'SELECT unnest($1::text[]) AS id EXCEPT SELECT transfer_id FROM history.undone_transfers',
    ids,
  );
  if (unknown === undefined)
    await query('UPDATE history.undone_transfers SET dismissed = true WHERE transfer_id = ANY($1)', ids);
  return unknown?.id;
}

/** Returns the transfer with this ID that is in effect, or else the last one that was undone. */
export async function findTransfer(
  query: Query,
  id: string,
): Promise<(TransferRow & { readonly status: 'applied' | 'undone'; readonly dismissed: boolean }) | undefined> {
  const [found] = await query<never>(
    `SELECT 'applied' AS status, *, false AS dismissed FROM history.transfers WHERE transfer_id = $1 UNION ALL
     SELECT 'undone', * FROM history.undone_transfers WHERE transfer_id = $1 ORDER BY status, time_ms DESC LIMIT 1`,
    id,
  );
  return found;
}

/** Returns the command of the last of the transfers that the history has too, or undefined if it has none of them. */
export async function lastSharedTransfer(query: Query, events: readonly TransferEvent[]): Promise<number | undefined> {
  const [shared] = await query<{ command: number | null }>(
    `SELECT max(command) AS command FROM (${GIVEN}) AS given JOIN history.transfers USING (command, index, time_ms)`,
    asJson(events),
  );
  return shared?.command ?? undefined;
}

/**
 * Returns the time after which the history has every transfer. It is 0 if it has them all, and infinite if it cannot
 * tell. Opening balances stand for earlier transfers.
 */
export async function transfersKnownAfterMs(query: Query): Promise<number> {
  const [first] = await query<{ time_ms: number }>(
    `WITH missing AS (SELECT greatest((SELECT max(last) FROM history.gaps WHERE kind = 'commands'), max(entries_after)) AS last
       FROM history.state)
     SELECT CASE WHEN (TABLE missing) = 0 AND type <> 'opening' THEN 0 ELSE time_ms END AS time_ms
     FROM history.transfers WHERE command > (TABLE missing) ORDER BY command, index LIMIT 1`,
  );
  return first?.time_ms ?? Number.POSITIVE_INFINITY;
}
