/**
 * Validates numbers exactly, although the validator computes with doubles. Where rounding could change its verdict, it
 * gets small stand-ins that have the same order and the same divisors as the real numbers.
 */

import { isFields, parseExact, WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, fitsNumber } from "../decimal.ts";
import { SchemaError } from "../schema.ts";
import { type Check, checkerOf, mapSubschemas } from "./check.ts";
import { KEYWORDS } from "./keywords.ts";
import type { Definitions } from "./unify.ts";

/** Matches a string, or a number without its sign. */
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.eE+-]*/g;
/** Matches every number that a double may round, and also such digits inside strings. */
const MAY_ROUND = /[\d.]{16}|\de[+-]?\d{3}/i;
/** Exact arithmetic is limited to numbers of this many digits, and to exponents of this size. */
const MAX_DIGITS = 500;
const PRIMES = [2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41];
/** While a schema is unified, a number from here on is the position of the real number in a list. */
const FIRST_MARK = 2 ** 53;

const numbersIn = (json: string) => json.match(STRING_OR_NUMBER)?.filter((token) => token[0] !== '"') ?? [];

const isRounded = (text: string) =>
  MAY_ROUND.test(text) && text.length <= MAX_DIGITS &&
  Math.abs(Number(/e(.*)/i.exec(text)?.[1] ?? 0)) <= MAX_DIGITS &&
  !fitsNumber(text);

/** The value that the validator sees. */
const roundedOf = (text: string) =>
  new Decimal(Math.max(-Number.MAX_VALUE, Math.min(Number(text), Number.MAX_VALUE)));
const decimalOf = (text: string) => isRounded(text) ? new Decimal(text) : roundedOf(text);

function isMultiple(number: Decimal, divisor: Decimal): boolean {
  return divisor.unscaled > 0n &&
    number.unscaled * 10n ** BigInt(divisor.scale) % (divisor.unscaled * 10n ** BigInt(number.scale)) ===
      0n;
}

/**
 * Returns a function that validates a JSON text, which `value` was parsed from. `unified` parses the schema's texts after
 * `rewrite` has changed them.
 */
export function exactCheckerOf(
  unified: (rewrite: (json: string) => string) => Definitions,
  definitions: Definitions,
): (json: string, value: unknown, parsed: { readonly hasLongNumbers: boolean }) => string | null {
  const check = checkerOf(definitions);
  const exact = withExactNumbers(unified);
  const limits = new Set<string>();
  // A number is an integer if it is a multiple of 1.
  const divisors = new Set(["1"]);
  replaceInSchemas(exact, (text, keyword) => (keyword === "multipleOf" ? divisors : limits).add(text));
  const numbers = { limits: [...limits], divisors: [...divisors] };
  const isSchemaRounded = [...limits, ...divisors].some(isRounded);
  const roundsToShortNumber = numbers.limits.some((text) =>
    isRounded(text) && !MAY_ROUND.test(Number(text).toExponential())
  );
  const isHarmless = harmlessRoundingOf(numbers);
  return (json, value, { hasLongNumbers }) => {
    if (!isSchemaRounded && !hasLongNumbers) return check(value);
    const texts = roundsToShortNumber || MAY_ROUND.test(json) ? numbersIn(json) : [];
    if (!isSchemaRounded && !texts.some(isRounded)) return check(value);
    if (isHarmless(texts) && check(value) === null) return null;
    return checkWithStandIns(exact, numbers, parseExact(json));
  };
}

/** The texts of a schema's numbers: the values of `multipleOf` after 1, and all others. */
interface SchemaNumbers {
  readonly limits: readonly string[];
  readonly divisors: readonly string[];
}

/** Returns a test of whether rounding makes no two numbers equal, and changes no number's divisors. */
function harmlessRoundingOf({ limits, divisors }: SchemaNumbers): (texts: readonly string[]) => boolean {
  if (divisors.some(isRounded)) return () => false;
  const exactDivisors = divisors.map(decimalOf);
  const limitsByDouble = Map.groupBy(limits.map((text) => text.replace(/^-/, "")), Number);
  const keepsDivisors = (text: string) => {
    if (!isRounded(text)) return true;
    const [number, rounded] = [new Decimal(text), roundedOf(text)];
    return Number.isFinite(Number(text)) &&
      exactDivisors.every((divisor) => isMultiple(number, divisor) === isMultiple(rounded, divisor));
  };
  const staysDistinct = ([double, same]: [number, string[]]) => {
    const distinct = new Set([...same, ...limitsByDouble.get(double) ?? []]);
    return distinct.size === 1 || ![...distinct].some(isRounded);
  };
  return (texts) =>
    texts.length === 0 ||
    (texts.every(keepsDivisors) && [...Map.groupBy(texts, Number)].every(staysDistinct));
}

/**
 * Each divisor gets a prime, and 1 gets the prime 2. The stand-in of a number is a multiple of all these primes for its
 * rank, plus the product of the primes of its own divisors. All stand-ins are halved, so that only integers stay integers.
 */
function checkWithStandIns(
  exact: Definitions,
  { limits, divisors }: SchemaNumbers,
  data: unknown,
): ReturnType<Check> {
  const texts = new Set(limits);
  replaceNumbers(data, (text) => texts.add(text));
  const sorted = Array.from(texts, (text) => ({ text, number: decimalOf(text) }))
    .sort((one, other) => one.number.compare(other.number));
  const exactDivisors = divisors.map(decimalOf);
  const productOf = (isFactor: (divisor: Decimal) => boolean) =>
    exactDivisors.reduce((product, one, index) => isFactor(one) ? product * PRIMES[index]! : product, 1);
  const period = productOf(() => true);
  if (!(period * sorted.length < 1e14)) {
    throw new SchemaError(
      `cannot validate long numbers against ${divisors.length - 1} different values of multipleOf`,
    );
  }
  const standIns = new Map<string, number>();
  let rank = 0;
  for (const [index, { text, number }] of sorted.entries()) {
    if (index > 0 && number.compare(sorted[index - 1]!.number) > 0) rank++;
    standIns.set(text, (rank * period + productOf((divisor) => isMultiple(number, divisor))) / 2);
  }
  const schemas = replaceInSchemas(
    exact,
    (text, keyword) => keyword === "multipleOf" ? PRIMES[divisors.indexOf(text)]! / 2 : standIns.get(text),
  );
  return checkerOf(schemas)(replaceNumbers(data, (text) => standIns.get(text)), { definitions: exact, data });
}

/** Returns the definitions with a {@link WrittenNumber} for each number that a double would round. */
function withExactNumbers(unified: (rewrite: (json: string) => string) => Definitions): Definitions {
  const marked: string[] = [];
  const mark = (token: string) =>
    token[0] !== '"' && (isRounded(token) || Number(token) >= FIRST_MARK)
      ? String(FIRST_MARK + 2 * (marked.push(token) - 1))
      : token;
  return replaceInSchemas(unified((json) => json.replace(STRING_OR_NUMBER, mark)), (text) => {
    const token = marked[(Math.abs(Number(text)) - FIRST_MARK) / 2];
    return token === undefined ? Number(text) : new WrittenNumber(text.startsWith("-") ? `-${token}` : token);
  });
}

/** Replaces the numbers that schemas compare values with. Lengths and other counts stay. */
function replaceInSchemas(
  definitions: Definitions,
  replace: (text: string, keyword: string) => unknown,
): Definitions {
  const isCompared = (keyword: string) =>
    KEYWORDS[keyword]?.form === "number" || keyword === "enum" || keyword === "const";
  return definitions.map((definition) =>
    mapSubschemas(definition, (schema) =>
      Object.fromEntries(
        Object.entries(schema).map(([keyword, value]) => [
          keyword,
          isCompared(keyword) ? replaceNumbers(value, (text) => replace(text, keyword)) : value,
        ]),
      ))
  );
}

function replaceNumbers(value: unknown, replace: (text: string) => unknown): unknown {
  if (typeof value === "number") return replace(String(value));
  if (value instanceof WrittenNumber) return replace(value.text);
  if (Array.isArray(value)) return value.map((one) => replaceNumbers(one, replace));
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, replaceNumbers(one, replace)]));
}
