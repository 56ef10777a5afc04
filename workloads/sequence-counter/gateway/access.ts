import { type Caller, CodedError, serviceErrors } from '@sluice/kit';
import type { FastifyRequest } from 'fastify';
import type { CounterConfig } from '../core/record.ts';
import { counterErrors } from '../errors.ts';
import { ANONYMOUS } from '../gapless/register.ts';
import { SEPARATOR } from '../gapless/series.ts';

type Request = Pick<FastifyRequest, 'caller' | 'method'>;

export interface Counters {
  readonly counters: readonly CounterConfig[];
  /** The counter that serves requests without a name. It may have been removed. Default: the first one. */
  readonly defaultCounter?: string | undefined;
}

/** One part of a series name. It is ASCII, because Unicode has several spellings for text that looks the same. */
const PART = /^[\x21-\x7e]{1,100}$/;

export function subjectOf({ caller }: Request): string {
  return caller?.subject ?? ANONYMOUS;
}

export function isAdministrator(request: Request, { administrators }: CounterConfig): boolean {
  return administrators?.has(subjectOf(request)) === true;
}

/** Whether the caller may make this request for every series of the counter, regardless of its claims. */
function isPrivileged(request: Request, counter: CounterConfig): boolean {
  const isReader = request.method === 'GET' && counter.readers?.has(subjectOf(request)) === true;
  return isReader || isAdministrator(request, counter);
}

function mayUse(request: Request, counter: CounterConfig): boolean {
  return counter.subjects?.has(subjectOf(request)) !== false || isPrivileged(request, counter);
}

/**
 * Returns the counter called `name`, or the default counter if `name` is undefined. Throws SLUICE_UNKNOWN_COUNTER if it
 * does not exist, and SLUICE_FORBIDDEN if the caller may not use it.
 */
export function counterFor(
  request: Request,
  counters: readonly CounterConfig[],
  name: string | undefined,
  defaultCounter = counters[0]?.name,
): CounterConfig {
  const counter = counters.find((one) => one.name === (name ?? defaultCounter));
  if (counter === undefined) {
    const available = counters.filter((one) => mayUse(request, one)).map((one) => one.name);
    const problem =
      name === undefined
        ? `The default counter was removed, so a request must name its counter. Requests without a name used "${defaultCounter}"`
        : `Counter "${name}" does not exist`;
    const message = `${problem}. Available counters: ${available.join(', ') || 'none'}.`;
    throw new CodedError(counterErrors.unknownCounter, message);
  }
  if (mayUse(request, counter)) return counter;
  const which = name === undefined ? 'the default counter' : `counter ${name}`;
  const message = `The subject of this token is not allowed to use ${which}. Use the token of a subject that the counter lists in its subjects field.`;
  throw new CodedError(serviceErrors.forbidden, message);
}

/**
 * Checks the series that a request names. Throws SLUICE_INVALID_SERIES unless a family is given a valid name and any
 * other counter none, and SLUICE_FORBIDDEN if the caller's token is confined to other series.
 */
export function checkSeries(request: Request, counter: CounterConfig, series: string | undefined): void {
  if (counter.series === undefined) {
    if (series === undefined) return;
    throw new CodedError(counterErrors.invalidSeries, `Counter ${counter.name} has no series. Omit the series.`);
  }
  const { parts } = counter.series;
  const values = series?.split(SEPARATOR) ?? [];
  if (values.length !== parts.length || !values.every((value) => PART.test(value))) {
    const form = parts.map(({ name }) => `<${name}>`).join(SEPARATOR);
    const message = `Counter ${counter.name} requires a series of the form ${form}. Each part has 1 to 100 printable ASCII characters without spaces.`;
    throw new CodedError(counterErrors.invalidSeries, message);
  }
  if (isPrivileged(request, counter)) return;
  for (const [index, { name, claim }] of parts.entries()) {
    if (claim === undefined || hasClaim(request.caller, claim, values[index] ?? '')) continue;
    const message = `This token may not use series ${series}, because its claim "${claim}" does not contain the ${name} "${values[index]}".`;
    throw new CodedError(serviceErrors.forbidden, message);
  }
}

/** Like `checkSeries`, but a caller who may read all series of a family may also name none. */
export function checkListedSeries(request: Request, counter: CounterConfig, series: string | undefined): void {
  const isConfined = counter.series?.parts.some(({ claim }) => claim !== undefined) && !isPrivileged(request, counter);
  if (series !== undefined) checkSeries(request, counter, series);
  else if (isConfined) {
    const message = `Only readers and administrators may list all series of counter ${counter.name}. Specify a series.`;
    throw new CodedError(serviceErrors.forbidden, message);
  }
}

/** Throws SLUICE_FORBIDDEN unless the caller is an administrator, or the service admits callers without a token. */
export function checkAdministrator(request: Request, counter: CounterConfig): void {
  if (request.caller === undefined || isAdministrator(request, counter)) return;
  const message = `Only the subjects in the administrators field of counter ${counter.name} may change its series.`;
  throw new CodedError(serviceErrors.forbidden, message);
}

function hasClaim(caller: Caller | undefined, claim: string, value: string): boolean {
  return caller?.claims?.get(claim)?.includes(value) === true;
}
