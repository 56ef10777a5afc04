/**
 * The snapshot format that this version writes. All earlier formats can still be read:
 *
 * - Format 1 supports only limit and market orders.
 * - Format 2 has no account numbers, and repeats the account with each of its orders.
 * - Format 3 stores each order inline in its book or in the list of closed orders.
 * - Format 4 stores neither an order's traded value nor how the client specified its expiry.
 *
 * From format 4 on, all orders come first, in ascending order of ID, and are referenced by their index in that list. A
 * loaded book's records are therefore laid out in memory by age, as in a book that never restarted. This improves
 * locality, because orders of similar age are accessed together.
 */
export const FORMAT = 9;
/**
 * Format 9 adds the section in snapshot-continuity.ts, format 8 holds version 2 of the ledger, format 7 adds API keys
 * and balances after the orders, and format 6 appends the last restore. A state is written in the lowest of these
 * formats that can hold it, so that earlier versions can read it. The skipped trade numbers may follow the last restore.
 * They affect no command, so earlier versions can ignore them.
 */
export const FORMAT_WITHOUT_CONTINUITY = 8;
export const FORMAT_WITH_FIRST_LEDGER = 7;
export const FORMAT_WITHOUT_ACCOUNTS = 6;
export const FORMAT_WITHOUT_RESTORE = 5;
/** The value written for an order whose traded value is unknown. */
export const UNKNOWN_TRADED = 2n ** 64n - 1n;
/** The tag that specifies how the client order ID of an order is encoded. */
export const ClientIdKind = { none: 0, number: 1, text: 2 } as const;
