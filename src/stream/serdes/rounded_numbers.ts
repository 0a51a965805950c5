/**
 * Stops an application from writing a number that was rounded when the current record was read as plain JSON. An
 * application that does not write such a number has a correct result, so the read itself does not fail.
 */

import { UsageError } from "../../core/errors.ts";
import { Decimal, fitsNumber } from "../../schemas/decimal.ts";
import { entriesOf, typeOf } from "../../schemas/typed.ts";

/** A rounded number with this many digits is recognized in any field. A shorter one, such as 1, only in its own. */
const DISTINCTIVE_DIGITS = 12;
/** The most significant digits with which another language prints a double. */
const DOUBLE_DIGITS = 17;

/** A key or value with all its digits, as the typed formats read it. */
export interface ExactValue {
  readonly value: unknown;
  /** Whether it is JSON, whose fractions may be doubles that were printed with more digits than they need. */
  readonly isJson: boolean;
}

interface Rounding {
  readonly text: string;
  /** The names of the fields that lead to the number. */
  readonly path: readonly string[];
}

/** Calls `visit` with each leaf of `value`, and the names of the fields that lead to it. */
function eachLeaf(
  value: unknown,
  visit: (leaf: unknown, path: readonly string[]) => void,
  path: string[] = [],
): void {
  const entries = entriesOf(value);
  if (Array.isArray(value)) { for (const one of value) eachLeaf(one, visit, path); }
  else if (entries === null) visit(value, path);
  else for (const [name, one] of entries) eachLeaf(one, visit, [...path, String(name)]);
}

const digitsOf = (text: string) => text.replace(/e.*/i, "").replace(/\D/g, "").replace(/^0+|0+$/g, "").length;

function isPrintedDouble(text: string): boolean {
  const digits = digitsOf(text);
  return text.includes(".") && digits <= DOUBLE_DIGITS && Number.isFinite(Number(text)) &&
    new Decimal(text).compare(Number(text).toPrecision(digits)) === 0;
}

export class RoundedNumbers {
  readonly #byNumber = new Map<number, Rounding[]>();

  /** Call it before each source record. */
  clear(): void {
    if (this.#byNumber.size > 0) this.#byNumber.clear();
  }

  /** Remembers the numbers in `exact` that the application gets rounded. */
  add({ value, isJson }: ExactValue): void {
    eachLeaf(value, (leaf, path) => {
      // Other formats give the application a bigint for a large integer.
      if (typeOf(leaf) !== "SluiceDecimal" && !(isJson && typeof leaf === "bigint")) return;
      const text = String(leaf);
      if (fitsNumber(text) || (isJson && isPrintedDouble(text))) return;
      this.#byNumber.set(Number(text), [...this.#byNumber.get(Number(text)) ?? [], { text, path }]);
    });
  }

  /** Throws {@link UsageError} if `value` has one of the rounded numbers. */
  mustBeAbsentFrom(value: unknown): void {
    if (this.#byNumber.size === 0) return;
    eachLeaf(value, (leaf, path) => {
      if (typeof leaf !== "number") return;
      const name = path.at(-1);
      const rounding = this.#byNumber.get(leaf)?.find((one) =>
        digitsOf(String(leaf)) >= DISTINCTIVE_DIGITS || name === undefined || one.path.includes(name)
      );
      if (rounding === undefined) return;
      throw new UsageError(
        `the number ${
          rounding.text.slice(0, 60)
        } would be written rounded, as ${leaf}; to keep all digits, read ` +
          'the topic with schema({ typed: true }), or with the format "json-bigint" if it has no schema',
      );
    });
  }
}
