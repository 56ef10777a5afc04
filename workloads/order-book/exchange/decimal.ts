const NUMBER = /^(0|[1-9]\d*)(?:\.(\d+))?$/;
/**
 * The maximum length of a decimal string. A longer one cannot represent a value in range, and the limit keeps the
 * BigInt arithmetic cheap.
 */
const MAX_LENGTH = 40;
/** Doubles are precise enough for decimals of this many digits, and several times faster than BigInt. */
const DOUBLE_DIGITS = 15;

export type StepsError = 'malformed' | 'zero' | 'offStep' | 'outOfRange';

/**
 * A price or quantity increment (tick size or lot size). It converts exactly between decimal strings and integer
 * numbers of steps. Input with a sign, an exponent, spaces, or no digit before or after the decimal point is malformed,
 * because systems disagree on how to parse those forms.
 */
export class DecimalStep {
  /** The tick or lot size as the configured decimal string. */
  readonly text: string;
  /** The step as an integer multiple of 10^-`scale`. */
  readonly units: bigint;
  /** The number of decimal places. */
  readonly scale: number;
  private readonly unitsAsDouble: number;
  private readonly unitsPerOne: number;

  /** Throws if `text` is not a positive decimal number. */
  constructor(text: string) {
    const parsed = text.length <= MAX_LENGTH ? NUMBER.exec(text) : null;
    if (parsed === null) throw new Error(`"${text}" is not a positive decimal number such as "0.01"`);
    this.text = text;
    this.scale = parsed[2]?.length ?? 0;
    this.units = BigInt((parsed[1] ?? '') + (parsed[2] ?? ''));
    if (this.units === 0n) throw new Error(`"${text}" must be greater than zero`);
    this.unitsAsDouble = Number(this.units);
    this.unitsPerOne = Number(`1e${this.scale}`);
  }

  /** Converts `text` to a number of steps in 1 … `max`, or returns the reason why it is invalid. */
  parse(text: string, max: number): number | StepsError {
    if (!this.fitsDouble(text)) return this.parseWithBigInt(text, max);
    const units = Math.round(Number(text) * this.unitsPerOne);
    if (units === 0) return 'zero';
    if (units % this.unitsAsDouble !== 0) return 'offStep';
    const steps = units / this.unitsAsDouble;
    return steps > max ? 'outOfRange' : steps;
  }

  /** Whether `text` is a well-formed whole number of units with at most DOUBLE_DIGITS digits. */
  private fitsDouble(text: string): boolean {
    const point = text.indexOf('.');
    const whole = point === -1 ? text.length : point;
    return whole + this.scale <= DOUBLE_DIGITS && text.length <= whole + 1 + this.scale && NUMBER.test(text);
  }

  private parseWithBigInt(text: string, max: number): number | StepsError {
    const parsed = text.length <= MAX_LENGTH ? NUMBER.exec(text) : null;
    if (parsed === null) return text.length > MAX_LENGTH && NUMBER.test(text) ? 'outOfRange' : 'malformed';
    const fraction = (parsed[2] ?? '').replace(/0+$/, '');
    const units = BigInt((parsed[1] ?? '') + fraction.padEnd(this.scale, '0'));
    if (units === 0n) return 'zero';
    if (fraction.length > this.scale || units % this.units !== 0n) return 'offStep';
    const steps = units / this.units;
    return steps > BigInt(max) ? 'outOfRange' : Number(steps);
  }

  /** Formats `steps`, a non-negative integer, as a decimal string with as many decimal places as the step. */
  format(steps: number): string {
    const units = steps * this.unitsAsDouble;
    return decimalText(Number.isSafeInteger(units) ? units : BigInt(steps) * this.units, this.scale);
  }
}

/** Formats the non-negative integer `units` with its last `scale` digits after the decimal point. */
export function decimalText(units: bigint | number, scale: number): string {
  const digits = units.toString().padStart(scale + 1, '0');
  return scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** Converts `traded`, in ticks × lots, to an exact decimal string. */
export function tradedValue({ tick, lot }: Readonly<Record<'tick' | 'lot', DecimalStep>>, traded: bigint): string {
  return decimalText(traded * tick.units * lot.units, tick.scale + lot.scale);
}

/** Returns the decimal `text` divided by the product of `steps`, rounded down, or undefined if it is malformed. */
export function wholeSteps(text: string, steps: readonly DecimalStep[]): number | undefined {
  const [, whole, part = ''] = (text.length <= MAX_LENGTH ? NUMBER.exec(text) : null) ?? [];
  if (whole === undefined) return undefined;
  const numerator = steps.reduce((product, { scale }) => product * 10n ** BigInt(scale), BigInt(whole + part));
  return Number(numerator / steps.reduce((product, { units }) => product * units, 10n ** BigInt(part.length)));
}

/** Returns the decimal `text` as a number of 10^-`scale`, or undefined if it is malformed or has more decimal places. */
export function wholeUnits(text: string, scale: number): bigint | undefined {
  const [, whole, part = ''] = NUMBER.exec(text) ?? [];
  if (whole === undefined || /[1-9]/.test(part.slice(scale))) return undefined;
  return BigInt(whole + part.slice(0, scale).padEnd(scale, '0'));
}
