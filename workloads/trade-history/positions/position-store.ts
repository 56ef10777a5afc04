import type { Redis } from '../connections/redis.ts';
import type { State } from '../store/schema.ts';
import type { Holdings } from './position.ts';

/** Redis has the holdings of every account that traded after trade `after`, up to trade `last`. */
export interface Coverage {
  readonly after: number;
  readonly last: number;
}

/** ARGV holds the expected coverage, and then fields and values. Without any, the key is deleted. */
const COMPARE_AND_SET = `
if (redis.call('HGET', KEYS[1], 'coverage') or '') ~= ARGV[1] then return 0 end
if #ARGV == 1 then redis.call('UNLINK', KEYS[1]) end
for i = 2, #ARGV, 2 do redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1]) end
return 1`;

/** Reports whether Redis continues from what PostgreSQL holds. It does not after one of them has lost writes. */
export function continues(
  { after, last }: Coverage,
  { last_position_trade: written, last_fill_trade }: State,
): boolean {
  return after <= written && written <= last && last <= last_fill_trade;
}

/** The current positions in Redis. They share one hash with their coverage, so an eviction or a restart cannot separate them. */
export class PositionStore {
  private readonly redis: Redis;

  constructor(redis: Redis) {
    this.redis = redis;
  }

  /** Reads atomically. Accounts that Redis does not have are omitted. */
  async read(
    state: State,
    accounts: readonly string[],
  ): Promise<{ coverage: Coverage | undefined; holdings: Holdings[] }> {
    const [coverage, ...texts] = await this.redis.send<(string | null)[]>([
      'HMGET',
      keyOf(state),
      'coverage',
      ...accounts.map(fieldOf),
    ]);
    return {
      coverage: coverage ? JSON.parse(coverage) : undefined,
      holdings: texts.flatMap((text) => (text === null ? [] : [JSON.parse(text)])),
    };
  }

  /** Has no effect unless the coverage is still `expected`. */
  write(
    state: State,
    expected: Coverage | undefined,
    coverage: Coverage,
    holdings: readonly Holdings[],
  ): Promise<void> {
    const fields = holdings.flatMap((one) => [fieldOf(one.account), JSON.stringify(one)]);
    return this.compareAndSet(state, expected, [...fields, 'coverage', JSON.stringify(coverage)]);
  }

  /** Has no effect unless the coverage is still `expected`. */
  clear(state: State, expected: Coverage): Promise<void> {
    return this.compareAndSet(state, expected, []);
  }

  close(): void {
    this.redis.close();
  }

  private async compareAndSet(state: State, expected: Coverage | undefined, fields: readonly string[]): Promise<void> {
    await this.redis.send([
      'EVAL',
      COMPARE_AND_SET,
      '1',
      keyOf(state),
      expected ? JSON.stringify(expected) : '',
      ...fields,
    ]);
  }
}

const keyOf = ({ id }: State): string => `sluice:positions:${id}`;
const fieldOf = (account: string): string => `account:${account}`;
