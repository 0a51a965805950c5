/**
 * The terms of a cluster with remote storage. Each active controller begins a term, and the metadata lists all terms. A
 * cluster that is restored from a copy begins different terms than the original, so the list identifies a cluster's
 * history.
 *
 * A term is 12 hexadecimal digits: 5 for its number, and 7 random digits.
 */

import { toHex } from "./bytes/hex.ts";

/** The term of a cluster whose controller does not begin terms. It is part of every history. */
export const NO_TERM = "000000000000";
/** The metadata keep this many terms. Older ones count as part of the history. */
export const MAX_TERMS = 1_000;

const NUMBER_DIGITS = 5;
const MAX_NUMBER = 16 ** NUMBER_DIGITS - 1;
/** Used instead of the random digits to mark a term in which the cluster was rebuilt from its store. */
const RECOVERY = "0000000";

export function isTerm(text: string): boolean {
  return /^[0-9a-f]{12}$/.test(text);
}

export function numberOfTerm(term: string): number {
  return parseInt(term.slice(0, NUMBER_DIGITS), 16);
}

export function isRecovery(term: string): boolean {
  return term !== NO_TERM && term.endsWith(RECOVERY);
}

/** Returns `terms` with a new term appended. */
export function withNewTerm(terms: readonly string[], randomBytes: (length: number) => Uint8Array): string[] {
  return extended(terms, toHex(randomBytes(4)).slice(1).replace(RECOVERY, "0000001"));
}

/** The terms of a cluster that is rebuilt from its store. */
export function withRecovery(terms: readonly string[]): string[] {
  return extended(terms, RECOVERY);
}

/** Whether the list is full and a term is older than all its entries. */
export function isForgotten(term: string, terms: readonly string[]): boolean {
  return terms.length >= MAX_TERMS && numberOfTerm(term) <= numberOfTerm(terms[0]!);
}

function extended(terms: readonly string[], digits: string): string[] {
  const number = Math.min(Math.max(0, ...terms.map(numberOfTerm)) + 1, MAX_NUMBER);
  return [...terms.toSorted(), number.toString(16).padStart(NUMBER_DIGITS, "0") + digits].slice(-MAX_TERMS);
}
