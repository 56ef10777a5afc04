import type { TransferEvent } from '@sluice/order-book/streams';
import type { Query } from '../store/query.ts';
import { storedAccount, type TransferRow } from '../store/schema.ts';

/** The transfers in the first parameter, as rows. */
const GIVEN = 'SELECT * FROM json_populate_recordset(NULL::history.transfers, $1)';

/** Keeps the rows of `undone`, so that `reconcile` can send them again. */
const KEEP_UNDONE = `INSERT INTO history.undone_transfers SELECT * FROM undone WHERE transfer_id IS NOT NULL
  ON CONFLICT DO NOTHING`;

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
       SELECT DISTINCT ON (transfer_id) * FROM history.undone_transfers AS undone
       WHERE NOT dismissed AND NOT EXISTS (SELECT FROM history.transfers WHERE transfer_id = undone.transfer_id)
       ORDER BY transfer_id, time_ms DESC) AS pending
     ORDER BY time_ms, command`,
  );
}

export async function dismissUndoneTransfer(query: Query, id: string): Promise<void> {
  await query('UPDATE history.undone_transfers SET dismissed = true WHERE transfer_id = $1', id);
}

/** Returns the transfer with this ID that is in effect, or else the last one that was undone. */
export async function findTransfer(
  query: Query,
  id: string,
): Promise<(TransferRow & { readonly status: 'applied' | 'undone' }) | undefined> {
  const [found] = await query<never>(
    `SELECT 'applied' AS status, *, false FROM history.transfers WHERE transfer_id = $1 UNION ALL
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

/** What a source says about commands that the history has already read. */
export interface RepeatedTransfers {
  /** These are all of its transfers after command `after`, up to command `through`. */
  readonly events: readonly TransferEvent[];
  readonly after: number;
  readonly through: number;
  /** It has no later command from before this time. */
  readonly completeMs: number;
}

/** Returns the first command whose deposit or withdrawal only the source or only the history has. */
export async function findContradiction(query: Query, source: RepeatedTransfers): Promise<number | undefined> {
  const inRange = 'transfer_id IS NOT NULL AND command > $2 AND command <= $3';
  const [first] = await query<{ command: number | null }>(
    `SELECT min(command) AS command FROM (
       SELECT command FROM (${GIVEN} WHERE ${inRange}) AS given
         FULL JOIN (SELECT * FROM history.transfers WHERE ${inRange}) AS stored USING (command, transfer_id, time_ms)
       WHERE given.type IS NULL OR (stored.type IS NULL
         AND NOT EXISTS (SELECT FROM history.gaps WHERE kind = 'commands' AND command BETWEEN first AND last))
       UNION ALL SELECT command
       FROM (SELECT * FROM history.transfers WHERE command > $3 ORDER BY command, index LIMIT 1) AS next
       WHERE transfer_id IS NOT NULL AND time_ms < $4) AS contradictions`,
    asJson(source.events),
    source.after,
    source.through,
    source.completeMs,
  );
  return first?.command ?? undefined;
}
