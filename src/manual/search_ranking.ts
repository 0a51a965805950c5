/**
 * How the site and the dashboard rank the sections of the manual. Both use MiniSearch.
 *
 * VitePress sends these functions to the browser as source text, so they must not refer to anything outside themselves.
 */

/** Removes common English endings, so that "rebalancing" finds "rebalance". Returns null for stop words. */
export function processTerm(term: string): string | null {
  const word = term.toLowerCase();
  if (/^(a|an|the|to|of|how|do|i)$/.test(word)) return null;
  return word.replace(/(?<=...)ies$/, "y").replace(/(?<=...)(ing|ed|es|e|(?<!s)s)$/, "");
}

/** Ranks guides above generated reference pages, which mention almost every term. `id` ends in `PAGE#SECTION`. */
export function boostDocument(id: string): number {
  return /(^|\/)(cli|configs|metrics|sluice-client|sluice-stream)(\.html)?(#|$)/.test(id) ? 0.15 : 1;
}

export const SEARCH_OPTIONS = { prefix: true, fuzzy: 0.1, boost: { title: 6, titles: 1, text: 1 } } as const;
