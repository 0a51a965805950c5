/** Decimal numbers that keep all their digits. */

import { WrittenNumber } from "../core/text/exact_json.ts";
import { SchemaError } from "./schema.ts";

/** The limit of digits and of the exponent. Arithmetic with a huge decimal would take minutes. */
const MAX_DIGITS = 10_000;
const NUMBER = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

type Operand = Decimal | string | number | bigint;

function partsOf(text: string): RegExpExecArray | null {
  const parts = NUMBER.exec(text);
  return text.length + Math.abs(Number(parts?.[3] ?? 0)) > MAX_DIGITS ? null : parts;
}

/** Whether {@link Decimal} takes `text`. */
export const isDecimal = (text: string): boolean => partsOf(text) !== null;

/** An exact decimal number: `unscaled` divided by 10 to the power of `scale`. */
export class Decimal {
  readonly unscaled: bigint;
  /** The number of digits after the point. */
  readonly scale: number;

  /** Takes a number or its text, such as `"10.50"`. Throws {@link SchemaError} for anything else. */
  constructor(value: Operand) {
    const text = String(value);
    const [, whole, fraction = "", exponent = 0] = partsOf(text) ?? [];
    if (whole === undefined) {
      throw new SchemaError(`invalid decimal "${text.slice(0, 40)}"; expected up to ${MAX_DIGITS} digits`);
    }
    const scale = fraction.length - Number(exponent);
    this.unscaled = shifted(BigInt(whole + fraction), -scale);
    this.scale = Math.max(0, scale);
  }

  plus(other: Operand): Decimal {
    const [one, two, scale] = aligned(this, other);
    return new Decimal(`${one + two}e-${scale}`);
  }

  minus(other: Operand): Decimal {
    return this.plus(new Decimal(other).times(-1));
  }

  times(other: Operand): Decimal {
    const { unscaled, scale } = new Decimal(other);
    return new Decimal(`${this.unscaled * unscaled}e-${this.scale + scale}`);
  }

  /** Rounds to `scale` digits after the point. A half goes away from zero. */
  round(scale: number): Decimal {
    if (!Number.isInteger(scale) || scale < 0) {
      throw new SchemaError(`invalid scale ${scale}; expected an integer from 0`);
    }
    const { unscaled } = this.plus(`${this.unscaled < 0n ? "-" : ""}5e-${scale + 1}`);
    return new Decimal(`${unscaled / 10n ** BigInt(Math.max(1, this.scale - scale))}e-${scale}`);
  }

  /** Returns -1, 0 or 1 if this number is less than `other`, equal to it, or greater. */
  compare(other: Operand): number {
    const [one, two] = aligned(this, other);
    return one < two ? -1 : one > two ? 1 : 0;
  }

  toString(): string {
    return decimalText(this.unscaled, this.scale);
  }

  /** Makes `JSON.stringify` write a number with all its digits. */
  toJSON(): unknown {
    return new WrittenNumber(this.toString()).toJSON();
  }

  /** `Number(decimal)` is the nearest number. The operator + throws, because it would join the digits as text. */
  [Symbol.toPrimitive](hint: string): string | number {
    if (hint === "default") throw new TypeError("a Decimal has no + and ==; use plus() and compare()");
    return hint === "number" ? Number(this.toString()) : this.toString();
  }

  /** Identifies decimals across copies of this class, as those of `sluice/client` and `sluice/stream`. */
  get [Symbol.toStringTag](): string {
    return "SluiceDecimal";
  }
}

export function decimalText(unscaled: bigint, scale: number): string {
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, "0");
  const text = scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
  return unscaled < 0n ? `-${text}` : text;
}

function aligned(one: Decimal, operand: Operand): [bigint, bigint, scale: number] {
  const other = new Decimal(operand);
  const scale = Math.max(one.scale, other.scale);
  return [shifted(one.unscaled, scale - one.scale), shifted(other.unscaled, scale - other.scale), scale];
}

/** Appends zeros. A large power of ten is slow, so none is computed for a text as short as "0e9999". */
function shifted(digits: bigint, zeros: number): bigint {
  return zeros <= 0 || digits === 0n ? digits : digits * 10n ** BigInt(zeros);
}

/** Whether the nearest JavaScript number is printed with the same value as the number in `text`. */
export function fitsNumber(text: string): boolean {
  if (text.length < 16 && !/e/i.test(text)) return true;
  return Number.isFinite(Number(text)) && new Decimal(text).compare(Number(text)) === 0;
}

/** The significant digits with which every double can be printed and read back. */
export const DOUBLE_DIGITS = 17;

/** Whether `text` is a double that was rounded to at most 17 digits, as C prints 19.99 as 19.989999999999998. */
export function isPrintedDouble(text: string): boolean {
  if (fitsNumber(text)) return true;
  const number = Number(text);
  const digits = text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "").length;
  if (digits > DOUBLE_DIGITS || !Number.isFinite(number)) return false;
  const given = new Decimal(text);
  const rounded = new Decimal(number.toPrecision(digits));
  // If the double is exactly between two texts, C rounds to the even one, and JavaScript away from zero.
  return given.compare(rounded) === 0 ||
    given.plus(rounded).times("0.5").compare(number.toPrecision(100)) === 0;
}
