/** Keeps home-made terms out of the documentation. The generated pages extend the check to help texts and configs. */

import { manualPages } from "../../src/manual/pages.ts";
import { type Check, type Problem, root } from "./check.ts";

/** Terms that have no legitimate use, each with the standard term. */
const TERMS: readonly (readonly [pattern: string, standard: string])[] = [
  ["processor time", "CPU time"],
  ["rented volumes?", "cloud disk"],
  ["system's cache", "page cache"],
  ["stream programs?", "stream application"],
  ["Kafka's clients|clients of Kafka", "Kafka clients"],
  ["positions? of (a |all )?groups?", "committed offsets"],
  ["TLS and logins", "TLS and authentication"],
  ["(?<!called )remote storage(?! manager)", "tiered storage"],
  ["rights", "permissions"],
  ["the trial", "the smoke test"],
  ["the gate", "the CI checks"],
];

/** Finds the terms in the prose of a Markdown file. Code and link targets are exempt, because they quote names. */
export function terminologyProblems(path: string, markdown: string): Problem[] {
  const prose = markdown.replaceAll(/```[^]*?```|`[^`]*`|\]\([^)]*\)/g, (code) => code.replaceAll(/./g, "-"));
  return TERMS.flatMap(([pattern, standard]) => {
    const matches = prose.matchAll(new RegExp(`\\b(${pattern.replaceAll(" ", "\\s+")})\\b`, "gi"));
    return Array.from(matches, (match) => ({
      at: `${path}:${prose.slice(0, match.index).split("\n").length}`,
      message: `write "${standard}" instead of "${match[0].replaceAll(/\s+/g, " ")}"`,
    }));
  });
}

export const terminologyCheck: Check = {
  name: "terminology",
  hint: "Use the term that a Kafka user would search for. For a generated page, change its source.",
  run() {
    const pages = manualPages.map(({ name }) => `src/manual/${name}.md`);
    const paths = [
      "README.md",
      ".github/ARCHITECTURE.md",
      ".github/CONTRIBUTING.md",
      ".github/CHANGELOG.md",
      ...pages,
    ];
    return {
      problems: paths.flatMap((path) => terminologyProblems(path, Deno.readTextFileSync(root + path))),
    };
  },
};
