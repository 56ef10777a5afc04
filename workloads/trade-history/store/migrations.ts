import type { Query } from './query.ts';

/** Lets the roles that can read table `from` also read table `to`. */
function copyReadGrants(from: string, to: string): string {
  return `DO $$ DECLARE reader text; BEGIN
    FOR reader IN SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
      FROM pg_class, aclexplode(relacl)
      WHERE oid = 'history.${from}'::regclass AND privilege_type = 'SELECT' AND grantee <> relowner
    LOOP EXECUTE 'GRANT SELECT ON history.${to} TO ' || reader; END LOOP; END $$`;
}

/** Statement n brings the tables from format n to format n + 1. The columns and rows of a released format never change. */
export const MIGRATIONS: readonly string[] = [
  `CREATE TABLE history.state (
  format integer NOT NULL DEFAULT 1, id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  last_trade bigint NOT NULL DEFAULT 0, backup_uid text, last_command bigint, last_fill_trade bigint NOT NULL DEFAULT 0,
  last_order bigint NOT NULL DEFAULT 0, last_position_trade bigint NOT NULL DEFAULT 0);
INSERT INTO history.state DEFAULT VALUES;

CREATE TABLE history.symbols (name text PRIMARY KEY, binance_name text NOT NULL, id serial);
CREATE INDEX ON history.symbols (binance_name);

CREATE TABLE history.trades (
  id bigint PRIMARY KEY, symbol text NOT NULL, sequence bigint NOT NULL, price numeric NOT NULL, quantity numeric NOT NULL,
  taker_side text NOT NULL, maker_order_id bigint NOT NULL, taker_order_id bigint NOT NULL, time_ms bigint NOT NULL,
  UNIQUE (symbol, sequence));
CREATE INDEX ON history.trades (symbol, time_ms, id);

CREATE TABLE history.fills (
  id bigint PRIMARY KEY, account text NOT NULL, symbol text NOT NULL, sequence bigint NOT NULL, order_id bigint NOT NULL,
  side text NOT NULL, liquidity text NOT NULL, price numeric NOT NULL, quantity numeric NOT NULL, time_ms bigint NOT NULL);
CREATE INDEX ON history.fills (account, id);
CREATE INDEX ON history.fills (account, symbol, sequence);
CREATE INDEX ON history.fills (account, symbol, time_ms, id);
CREATE INDEX ON history.fills (order_id);

CREATE TABLE history.orders (
  id bigint PRIMARY KEY, account text NOT NULL, symbol text NOT NULL, order_id bigint NOT NULL, status text NOT NULL,
  created_ms bigint NOT NULL, time_ms bigint NOT NULL, native text NOT NULL, binance text NOT NULL,
  UNIQUE (account, order_id));
CREATE INDEX ON history.orders (account, id);
CREATE INDEX ON history.orders (account, symbol, created_ms, id);

CREATE TABLE history.candles (
  symbol text, length_ms bigint, start_ms bigint, first_sequence bigint NOT NULL, last_sequence bigint NOT NULL,
  open numeric NOT NULL, high numeric NOT NULL, low numeric NOT NULL, close numeric NOT NULL, volume numeric NOT NULL,
  value numeric NOT NULL, taker_buy_volume numeric NOT NULL, taker_buy_value numeric NOT NULL, trades bigint NOT NULL,
  PRIMARY KEY (symbol, length_ms, start_ms));

CREATE TABLE history.positions (account text PRIMARY KEY, last_trade bigint NOT NULL, symbols jsonb NOT NULL);
CREATE TABLE history.gaps (kind text, first bigint, last bigint NOT NULL, PRIMARY KEY (kind, first));
CREATE TABLE history.archiving (name text PRIMARY KEY, first bigint NOT NULL, last bigint NOT NULL, day text NOT NULL);
`,
  [
    // The state gets a row for each shard, and a position in the account events.
    `ALTER TABLE history.state DROP CONSTRAINT state_pkey, DROP last_position_trade,
      ADD shard integer PRIMARY KEY DEFAULT 0, ADD shards integer NOT NULL DEFAULT 1,
      ADD last_index integer NOT NULL DEFAULT 0, ADD last_event jsonb, ADD skipped text,
      ADD as_of_ms bigint NOT NULL DEFAULT 0, ADD max_lag_ms integer NOT NULL DEFAULT 10000,
      ADD last_trade_ms bigint NOT NULL DEFAULT 0, ADD trade_timeline bigint,
      ADD restores jsonb NOT NULL DEFAULT '[]', ADD stops jsonb NOT NULL DEFAULT '{}',
      ADD rewind_limit bigint NOT NULL DEFAULT 0;
    UPDATE history.state SET rewind_limit = coalesce(last_command, 0),
      last_trade_ms = coalesce((SELECT time_ms FROM history.trades ORDER BY id DESC LIMIT 1), 0),
      last_event = (SELECT jsonb_build_object('sequence', last_command - 1, 'index', 0, 'timeMs', time_ms)
        FROM history.orders ORDER BY id DESC LIMIT 1)`,

    // Positions get a row for each symbol, and include the fills that only Redis had added up.
    `ALTER TABLE history.positions RENAME TO holdings;
    CREATE TABLE history.positions AS
      SELECT account, symbol, sum(bought) AS bought, sum(sold) AS sold,
        sum(bought_value) AS bought_value, sum(sold_value) AS sold_value
      FROM (SELECT account, one.* FROM history.holdings, jsonb_to_recordset(symbols)
              AS one (symbol text, bought numeric, sold numeric, bought_value numeric, sold_value numeric)
            UNION ALL SELECT account, symbol, quantity * is_buy, quantity * (1 - is_buy),
              price * quantity * is_buy, price * quantity * (1 - is_buy)
            FROM history.fills LEFT JOIN history.holdings USING (account), CAST(side = 'buy' AS integer) AS is_buy
            WHERE id > 2 * coalesce(last_trade, 0)) AS parts
      GROUP BY 1, 2;
    ${copyReadGrants('holdings', 'positions')};
    DROP TABLE history.holdings;
    ALTER TABLE history.positions ADD PRIMARY KEY (account, symbol)`,

    // The archive gets a boundary. Format 1 has none, but its candles still count the archived trades.
    `CREATE TABLE history.archived (name text PRIMARY KEY, last bigint NOT NULL, before_ms bigint NOT NULL,
      last_order_id bigint NOT NULL);
    ${copyReadGrants('state', 'archived')};
    INSERT INTO history.archived
      SELECT name, coalesce(first - 1, last), coalesce(first_ms, (SELECT max(start_ms + length_ms) FROM history.candles)),
        coalesce((SELECT min(order_id) - 1 FROM history.orders), last_command, 0)
      FROM history.state, LATERAL (
        SELECT 'trades' AS name, min(id) AS first, min(time_ms) AS first_ms, last_trade AS last FROM history.trades
        UNION ALL SELECT 'fills', min(id), min(time_ms), 2 * last_fill_trade FROM history.fills
        UNION ALL SELECT 'orders', min(id), min(time_ms), last_order FROM history.orders) AS tables
      WHERE (SELECT sum(trades) FROM history.candles WHERE length_ms = 86400000) > (SELECT count(*) FROM history.trades);
    ALTER TABLE history.symbols ADD archived_sequence bigint NOT NULL DEFAULT 0;
    UPDATE history.symbols SET archived_sequence = coalesce(
        (SELECT min(sequence) - 1 FROM history.trades WHERE symbol = name),
        (SELECT max(last_sequence) FROM history.candles WHERE symbol = name), 0)
      WHERE EXISTS (TABLE history.archived)`,

    // The rows so far become the first partition, which ends with a week.
    `ALTER TABLE history.trades DROP CONSTRAINT trades_pkey, DROP CONSTRAINT trades_symbol_sequence_key;
    ALTER TABLE history.fills DROP CONSTRAINT fills_pkey, ADD command bigint NOT NULL DEFAULT 0;
    ALTER TABLE history.orders DROP CONSTRAINT orders_pkey, DROP CONSTRAINT orders_account_order_id_key,
      ALTER binance DROP NOT NULL, ADD command bigint NOT NULL DEFAULT 0, ADD client_order_id text,
      REPLICA IDENTITY FULL;
    DROP INDEX history.orders_account_id_idx;
    UPDATE history.orders SET client_order_id = native::json->>'clientOrderId' WHERE native LIKE '%"clientOrderId"%';
    CREATE TABLE history.partitions (end_ms bigint PRIMARY KEY, start_ms bigint NOT NULL, suffix text NOT NULL);
    INSERT INTO history.partitions SELECT (max(time_ms) / 604800000 + 1) * 604800000, 0, 'first'
      FROM (SELECT time_ms FROM history.trades UNION ALL SELECT time_ms FROM history.fills
        UNION ALL SELECT time_ms FROM history.orders) AS stored HAVING count(*) > 0`,
    ...['trades', 'fills', 'orders'].map(
      (table) => `ALTER TABLE history.${table} RENAME TO ${table}_first;
      CREATE TABLE history.${table} (LIKE history.${table}_first) PARTITION BY RANGE (time_ms);
      ${copyReadGrants(`${table}_first`, table)};
      DO $$ BEGIN EXECUTE coalesce(
        (SELECT format('ALTER TABLE history.${table} ATTACH PARTITION history.${table}_first FOR VALUES FROM (0) TO (%s)', end_ms)
          FROM history.partitions),
        'DROP TABLE history.${table}_first'); END $$;
      CREATE INDEX ON history.${table} (id)`,
    ),
    `CREATE INDEX ON history.trades (symbol, sequence);
    CREATE INDEX ON history.trades (symbol, time_ms, id);
    CREATE INDEX ON history.fills (account, id);
    CREATE INDEX ON history.fills (account, time_ms, id);
    CREATE INDEX ON history.fills (account, symbol, sequence);
    CREATE INDEX ON history.fills (account, symbol, time_ms, id);
    CREATE INDEX ON history.fills (order_id);
    CREATE INDEX ON history.orders (account, order_id);
    CREATE INDEX ON history.orders (account, symbol, created_ms, id);
    CREATE INDEX ON history.orders (account, id) WHERE status <> 'open';
    CREATE INDEX ON history.orders (account, time_ms, id) WHERE status <> 'open';
    CREATE INDEX ON history.orders (account, client_order_id, id) WHERE status <> 'open' AND client_order_id IS NOT NULL`,
  ].join(';\n'),
  // Columns without a default change only the catalog, so no row is read or written.
  'ALTER TABLE history.fills ADD fee numeric, ADD fee_asset text',
  `ALTER TABLE history.state ADD rewinds integer NOT NULL DEFAULT 0, ADD entries_after bigint NOT NULL DEFAULT 0;
  UPDATE history.state SET entries_after = (SELECT coalesce(max(last_command + least(last_index, 1)), 0) FROM history.state);
  ALTER TABLE history.fills ADD paid_asset text, ADD paid_balance numeric, ADD received_balance numeric,
    ADD fee_account text, ADD fee_account_balance numeric;

  CREATE TABLE history.transfers (
    command bigint, index bigint, transfer_id text, type text NOT NULL, account text NOT NULL, asset text NOT NULL,
    amount numeric NOT NULL, balance numeric NOT NULL, time_ms bigint NOT NULL, PRIMARY KEY (command, index));
  CREATE INDEX ON history.transfers (account, command, index);
  CREATE INDEX ON history.transfers (transfer_id);
  CREATE TABLE history.undone_transfers (
    LIKE history.transfers, dismissed boolean NOT NULL DEFAULT false, PRIMARY KEY (transfer_id, time_ms));
  CREATE TABLE history.archived_balances (
    account text, asset text, amount numeric NOT NULL, command bigint NOT NULL, PRIMARY KEY (account, asset));
  CREATE INDEX ON history.archived_balances (command);
  ${['transfers', 'undone_transfers', 'archived_balances'].map((table) => copyReadGrants('fills', table)).join(';')}`,
];

/** Indexes on tables that may already be large. Within a migration, building them would block reads as well as writes. */
const SEPARATE_INDEXES = {
  fills_account_command_id_idx: 'history.fills (account, command, id) WHERE paid_asset IS NOT NULL',
  fills_fee_account_command_id_idx: 'history.fills (fee_account, command, id) WHERE fee_account IS NOT NULL',
};

export async function createMissingIndexes(query: Query): Promise<void> {
  for (const [name, definition] of Object.entries(SEPARATE_INDEXES)) {
    // IF NOT EXISTS would lock the table at every start.
    const missing = await query(`SELECT WHERE to_regclass('history.${name}') IS NULL`);
    if (missing.length > 0) await query(`CREATE INDEX ${name} ON ${definition}`);
  }
}
