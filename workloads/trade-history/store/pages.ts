import type { Query } from './query.ts';
import type { Rows } from './schema.ts';

export type Column<Table extends keyof Rows> = keyof Rows[Table] & string;
/** A condition with an undefined value is omitted. */
export type Condition<Table extends keyof Rows> = readonly [
  column: Column<Table>,
  operator: '=' | '<' | '<=' | '>' | '>=',
  value: string | number | undefined,
];

export interface PageRequest<Table extends keyof Rows> {
  readonly table: Table;
  readonly where: readonly Condition<Table>[];
  /** A further condition, as constant SQL. */
  readonly filter?: string | undefined;
  readonly orderBy: Column<Table>;
  readonly isAscending: boolean;
  /** The page starts after the row with this `orderBy` value and this ID. */
  readonly after?: readonly [value: number, id: number] | undefined;
  readonly limit: number;
}

/** Reads rows in the order of `orderBy` and then of their IDs. */
export function readPage<Table extends keyof Rows>(query: Query, request: PageRequest<Table>): Promise<Rows[Table][]> {
  const { table, where, filter = 'true', orderBy, isAscending, after, limit } = request;
  const [direction, beyond] = isAscending ? ['ASC', '>'] : ['DESC', '<'];
  const values: unknown[] = [];
  const parameter = (value: unknown): string => `$${values.push(value)}`;
  const conditions = where
    .filter(([, , value]) => value !== undefined)
    .map(([column, operator, value]) => `${column} ${operator} ${parameter(value)}`);
  if (after !== undefined) conditions.push(`(${orderBy}, id) ${beyond} (${after.map(parameter)})`);
  const statement = `SELECT * FROM history.${table} WHERE ${[filter, ...conditions].join(' AND ')}
    ORDER BY ${orderBy} ${direction}, id ${direction} LIMIT ${parameter(limit)}`;
  return query(statement, ...values);
}
