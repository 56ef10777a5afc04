import { DECIMAL, decimalPlaces, decimalText, decimalUnits, wholeUnits } from '@sluice/contract';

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
    if (!isDecimal(text)) throw new Error(`"${text}" is not a positive decimal number such as "0.01"`);
    this.text = text;
    this.scale = decimalPlaces(text);
    this.units = decimalUnits(text);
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
    return whole + this.scale <= DOUBLE_DIGITS && text.length <= whole + 1 + this.scale && DECIMAL.test(text);
  }

  private parseWithBigInt(text: string, max: number): number | StepsError {
    if (!isDecimal(text)) return DECIMAL.test(text) ? 'outOfRange' : 'malformed';
    const units = wholeUnits(text, this.scale);
    if (units === 0n) return 'zero';
    if (units === undefined || units % this.units !== 0n) return 'offStep';
    const steps = units / this.units;
    return steps > BigInt(max) ? 'outOfRange' : Number(steps);
  }

  /** Formats `steps`, a non-negative integer, as a decimal string with as many decimal places as the step. */
  format(steps: number): string {
    const units = steps * this.unitsAsDouble;
    return decimalText(Number.isSafeInteger(units) ? units : BigInt(steps) * this.units, this.scale);
  }
}

function isDecimal(text: string): boolean {
  return text.length <= MAX_LENGTH && DECIMAL.test(text);
}

/** Converts `traded`, in ticks × lots, to an exact decimal string. */
export function tradedValue({ tick, lot }: Readonly<Record<'tick' | 'lot', DecimalStep>>, traded: bigint): string {
  return decimalText(traded * tick.units * lot.units, tick.scale + lot.scale);
}

/** Returns the decimal `text` divided by the product of `steps`, rounded down, or undefined if it is malformed. */
export function wholeSteps(text: string, steps: readonly DecimalStep[]): number | undefined {
  if (!isDecimal(text)) return undefined;
  const scale = steps.reduce((sum, step) => sum + step.scale, 0);
  return Number(decimalUnits(text, scale) / steps.reduce((product, { units }) => product * units, 1n));
}
