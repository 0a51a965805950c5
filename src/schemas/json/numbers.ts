/** The checker compares numbers as doubles, and from 2^53 on several integers are the same double. */

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.][\d.eE+-]*/g;

/** The magnitudes from 2^53 on in a JSON text. */
export function largeNumbersIn(json: string): bigint[] {
  return (json.match(STRING_OR_NUMBER) ?? []).flatMap((token) => magnitudeOf(token) ?? []);
}

function magnitudeOf(token: string): bigint | undefined {
  const number = Number(token);
  if (number >= 2 ** 53 && number < Infinity) return BigInt(/^\d+$/.test(token) ? token : number);
  return undefined;
}

/**
 * Replaces the large numbers in the data and the schema with distinct doubles that sort in the same order. The original
 * numbers are restored in error messages. Returns null if the numbers are already distinct as doubles.
 */
export function standInsFor(json: string, ofSchema: readonly bigint[]) {
  if (!/\d{16}/.test(json)) return null;
  const sorted = [...new Set([...ofSchema, ...largeNumbersIn(json)])].sort((a, b) => a < b ? -1 : 1);
  if (new Set(sorted.map(Number)).size === sorted.length) return null;
  const standIns = new Map<unknown, string>(sorted.map((one, rank) => [one, String(2 ** 53 + 2 * rank)]));
  return {
    put: (text: string) =>
      text.replace(STRING_OR_NUMBER, (token) => standIns.get(magnitudeOf(token)) ?? token),
    takeBack: (text: string) =>
      text.replace(/\d{16}/g, (one) => `${sorted[(Number(one) - 2 ** 53) / 2] ?? one}`),
  };
}
