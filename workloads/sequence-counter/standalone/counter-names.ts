import { UsageError } from '@sluice/kit';
import type { CounterConfig } from '../core/record.ts';
import { type Numbers, START } from './safety-stop.ts';

const NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
const NAME_RULE = '1 to 63 lower-case letters, digits and "-", starting and ending with a letter or digit';

/** Parses the values of `--counter`. Throws a UsageError for an invalid name. */
export function parseCounters(names: Iterable<string>): CounterConfig[] {
  return [...new Set(names)].map((name) => {
    if (!NAME.test(name)) throw new UsageError(`--counter ${name} must be ${NAME_RULE}`);
    return { name, start: START, step: 1n };
  });
}

/** Parses the `name=number` pairs of `advance`, as separate arguments or with commas. Throws a UsageError for an invalid one. */
export function parseTargets(args: readonly string[]): Numbers {
  const targets = new Map<string, bigint>();
  for (const pair of args.flatMap((arg) => arg.split(','))) {
    const [, name = '', number = ''] = /^(.*)=(\d{1,20})$/.exec(pair) ?? [];
    if (!NAME.test(name)) {
      throw new UsageError(`"${pair}" must be a counter name and a whole number, such as default=1300000`);
    }
    if (targets.has(name)) throw new UsageError(`counter ${name} is listed twice`);
    targets.set(name, BigInt(number));
  }
  return targets;
}
