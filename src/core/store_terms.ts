/**
 * Terms distinguish a cluster from its restored copies, which have the same cluster id and use the same remote storage.
 * Each active controller begins a new term, which has a random id. The metadata lists all terms, and this list is
 * called the cluster's history. After a restore, the copy and the original begin different terms, so their histories
 * differ.
 *
 * A term is 12 hexadecimal digits: a 5-digit sequence number and 7 random digits.
 */

import { toHex } from "./bytes/hex.ts";

/**
 * The placeholder term for a cluster whose controller does not create terms. Every cluster accepts this term as one of
 * its own.
 */
export const NO_TERM = "000000000000";
/**
 * The maximum number of terms kept in the metadata. Older terms cannot be checked, so a cluster accepts them as its
 * own.
 */
export const MAX_TERMS = 1_000;

const NUMBER_DIGITS = 5;
const MAX_NUMBER = 16 ** NUMBER_DIGITS - 1;
/** Marks a term in which the cluster was rebuilt from remote storage. This suffix replaces the term's random digits. */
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

/** Returns `terms` with a new term that marks a rebuild of the cluster from remote storage. */
export function withRecovery(terms: readonly string[]): string[] {
  return extended(terms, RECOVERY);
}

/**
 * Returns whether `term` is so old that it may have been dropped from `terms`, which holds at most {@link MAX_TERMS}.
 */
export function isForgotten(term: string, terms: readonly string[]): boolean {
  return terms.length >= MAX_TERMS && numberOfTerm(term) <= numberOfTerm(terms[0]!);
}

function extended(terms: readonly string[], digits: string): string[] {
  const number = Math.min(Math.max(0, ...terms.map(numberOfTerm)) + 1, MAX_NUMBER);
  return [...terms.toSorted(), number.toString(16).padStart(NUMBER_DIGITS, "0") + digits].slice(-MAX_TERMS);
}
