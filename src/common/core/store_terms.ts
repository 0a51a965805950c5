/**
 * Controller terms distinguish a cluster from a restored copy of that cluster. Both have the same cluster id and use
 * the same tiered storage.
 *
 * Whenever a controller becomes active, it begins a new term with a random id. The metadata keeps the list of all
 * terms, which is called the cluster's history. After a restore, the copy and the original add different terms, so
 * their histories differ.
 *
 * A term id has 12 hexadecimal digits: a 5-digit sequence number and 7 random digits.
 */

/** The term id that is used if a cluster's controller does not create terms. This id is valid in every cluster. */
export const NO_TERM = "000000000000";
/**
 * The maximum number of controller terms that the metadata keeps. Older terms are dropped. A cluster cannot verify a
 * term that old, so it assumes that the term was one of its own.
 */
export const MAX_TERMS = 1_000;

const NUMBER_DIGITS = 5;
const MAX_NUMBER = 16 ** NUMBER_DIGITS - 1;
/**
 * A term id normally ends in random digits. It ends in these digits if the cluster was rebuilt from tiered storage
 * during the term.
 */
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

/**
 * Returns a copy of `terms` with one new random term appended. A controller begins a new term when it becomes active.
 */
export function withNewTerm(terms: readonly string[], randomBytes: (length: number) => Uint8Array): string[] {
  return extended(terms, randomBytes(4).toHex().slice(1).replace(RECOVERY, "0000001"));
}

/**
 * Returns `terms` with one more term appended. The new term records that the cluster was rebuilt from tiered storage.
 */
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
