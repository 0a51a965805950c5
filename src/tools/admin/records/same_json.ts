/**
 * Detects whether the JSON of an exported record was edited before it is produced again. The order of fields and the
 * spelling of numbers are no edits, because JSON tools change both. A number that such a tool has rounded is refused.
 */

import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { parseDigits, parseGiven, plainNumber, printExact } from "../../../common/core/text/exact_json.ts";
import { PLAIN_TYPES, readPlain } from "../../registry/reading/plain_types.ts";
import { printTree } from "../../../common/schemas/json/text.ts";
import { InvalidValue } from "../schema.ts";

/** Whether `json` is still equivalent to `text`, which an export names as the stored text. */
export function matchesStoredText(text: string, json: string): boolean {
  try {
    return isUnedited(text, json);
  } catch (error) {
    // A text that is no JSON, or is nested too deeply, has not come from a response.
    if (error instanceof SyntaxError || error instanceof RangeError) return false;
    throw error;
  }
}

/** Whether the JSON `decoded` is what `bytes` give as one of the plain types, such as a long. It is then not edited. */
export function isPlainReading(decoded: Uint8Array, bytes: Uint8Array | null): boolean {
  if (bytes === null || "{[n".includes(String.fromCharCode(decoded[0]!))) return false;
  const text = decodeUtf8(decoded, 0, decoded.length);
  return PLAIN_TYPES.some((type) => {
    const { json } = readPlain(type, bytes);
    return json !== null && printExact(parseGiven(decodeUtf8(json, 0, json.length))) === text;
  });
}

/** Sorts the fields and rounds the numbers to doubles. The checksums in exports depend on this exact text. */
export const normalizedJson = (json: string) => printTree(JSON.parse(json), true, JSON.stringify);

/** Compares two JSON texts. Throws `InvalidValue` if `sent` has a number of `stored` in its rounded form. */
export function isUnedited(stored: string, sent: string): boolean {
  if (stored === sent) return true;
  const [before, after] = [numbersIn(stored), numbersIn(sent)];
  const exact = Map.groupBy(before, Number);
  for (const number of after) {
    const originals = exact.get(Number(number));
    if (originals === undefined || !isDouble(number) || originals.some((one) => isSameNumber(one, number))) {
      continue;
    }
    throw new InvalidValue(
      `has ${number}, which may be the stored number ${
        originals[0]
      } after rounding; edit with a tool that keeps all ` +
        "digits, such as jq 1.7, or send the JSON without the other fields of the export",
    );
  }
  if (normalizedJson(stored) !== normalizedJson(sent)) return false;
  // JSON tools drop duplicate names. A text that still has some was not rewritten, and is compared exactly.
  const given = printExact(parseGiven(sent));
  if (given.length > printExact(parseDigits(sent)).length) return given === printExact(parseGiven(stored));
  return after.every((number, at) => isSameNumber(before[at] ?? "", number));
}

/** The numbers of a JSON text as they are written, ordered by the names of their fields. */
function numbersIn(json: string): string[] {
  const numbers: string[] = [];
  printTree(parseDigits(json), true, (leaf) => {
    if (typeof plainNumber(leaf) === "number") numbers.push(printExact(leaf));
    return "";
  });
  return numbers;
}

/** The significant digits of a number: "12" for -0.0120e5. */
function digitsOf(number: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(number.replace(/[eE].*|\./g, ""))?.[0] ?? "";
}

/** Whether a JSON tool could have produced the text `number` by printing a double. */
function isDouble(number: string): boolean {
  const digits = digitsOf(number);
  return digits === digitsOf(Number(number).toPrecision(Math.min(100, digits.length || 1)));
}

/** Compares two texts of the same double. Tools print a fraction such as 0.1 with different numbers of digits. */
function isSameNumber(stored: string, sent: string): boolean {
  return digitsOf(stored) === digitsOf(sent) ||
    (!Number.isInteger(Number(stored)) && digitsOf(stored).length <= 17 && isDouble(stored) &&
      isDouble(sent));
}
