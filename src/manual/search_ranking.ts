/**
 * How the site and the dashboard rank the sections of the manual. Both use MiniSearch.
 *
 * VitePress sends these functions to the browser as source text, so they must not refer to anything outside themselves.
 */

/**
 * Splits a field, or a query if `field` is undefined, into terms of three kinds:
 *
 * - Words, without stop words and common endings, so that "rebalancing" finds "rebalance". Synonyms that run
 *   through the whole manual, such as "message" and "record", are one word.
 * - Whole identifiers such as `log.dirs`, because their parts are common words.
 * - Phrases of headings and keywords. They have no spaces, so that "healthcheck" finds "health check".
 */
function tokenize(text: string, field?: string): string[] {
  const stopWords =
    /^(a|an|and|are|as|at|be|by|can|do|does|for|from|get|how|i|in|into|is|it|me|my|of|on|or|s|sh|should|that|the|this|to|what|when|where|which|who|why|with)$/;
  const stem = (word: string) =>
    word.replace(/(?<=...)ies$/, "y").replace(/(?<=...)(?<!s)s$/, "").replace(/(?<=...)(ing|ed|ion|e)$/, "")
      .replace(/(?<=..)([gmnpt])\1$/, "$1");
  const unify = (word: string) =>
    word.replace(/^(messages?|msgs?)$/, "record").replace(/^(node|server)s?$/, "broker")
      .replace(/^remov(e[ds]?|ing)$/, "delete").replace(/^(configur\w+|settings?)$/, "config");
  const wordsOf = (phrase: string) =>
    (phrase.toLowerCase().replace(/node\.js/g, "nodejs").match(/[a-z\d]+/g) ?? []).filter((word) =>
      !stopWords.test(word)
    ).map(unify).map(
      stem,
    );
  const identifiers = text.toLowerCase().match(/[a-z\d]+([._][a-z\d]+)+/g) ?? [];
  if (field === "keywords") {
    return [
      ...identifiers,
      ...text.split(",").map((phrase) => wordsOf(phrase).join("")),
    ];
  }

  // A method name of another library, such as "getFailedJobs", can only be found by its words.
  const words = wordsOf(field === undefined ? text.replaceAll(/(?<=[a-z])(?=[A-Z][a-z])/g, " ") : text);
  // The words of a section's heading and keywords count once, however many keywords repeat them.
  if (field === "subjects") return [...new Set(words)];
  if (field === "text" || field === "titles") return [...words, ...identifiers];
  const phrases = [2, 3, 4, 5].flatMap((length) =>
    words.slice(length - 1).map((_, start) => words.slice(start, start + length).join(""))
  );
  return [...words, ...identifiers, ...phrases];
}

/**
 * Ranks guides above the sections of generated reference pages, which mention almost every term. The introductions of
 * these pages are exempt, so that a page can be found by its title. `id` ends in `/PAGE#ANCHOR`.
 */
function boostDocument(id: string): number {
  const [page, anchor] = id.replace(/^.*\//, "").replace(".html", "").split("#");
  const isReference = /^(cli(-.+)?|configs|extensions|metrics|admin-methods|sluice-client|sluice-stream)$/
    .test(page!);
  return isReference && !anchor?.startsWith(page!) ? 0.15 : 1;
}

/** The exact name of a config or metric outweighs any heading, and a phrase outweighs its single words. */
function boostTerm(term: string, _index: number, terms: string[]): number {
  if (/[._]/.test(term)) return 500;
  const isPhrase = terms.some((other) => other !== term && term.startsWith(other));
  return isPhrase ? 2 : 1;
}

export const INDEX_OPTIONS = { fields: ["title", "titles", "text", "keywords", "subjects"], tokenize };

export const SEARCH_OPTIONS = {
  prefix: true,
  fuzzy: 0.1,
  weights: { prefix: 0.1, fuzzy: 0.1 },
  boost: { keywords: 8, title: 2, subjects: 3, titles: 1, text: 1 },
  // The default `b` of 0.7 favors one-word headings and sections with few keywords too much.
  bm25: { k: 1.2, b: 0.3, d: 0.5 },
  boostDocument,
  boostTerm,
};
