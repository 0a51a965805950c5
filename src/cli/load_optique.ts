/**
 * Loads the command-line library without `Intl.Segmenter`, which it creates at import but needs only to wrap text.
 * Loading the Unicode data takes Bun 2 ms and 2.6 MiB, and Node and Deno 15 ms. A Node.js that is installed without that
 * data, as on RHEL, crashes when it segments text.
 */

import { lazily } from "../common/core/work/lazily.ts";

/** Splits a text into characters with their combining marks, which is exact enough to wrap help and error messages. */
class CharacterSegmenter {
  segment(text: string): { readonly segment: string }[] {
    return Array.from(text.matchAll(/.\p{M}*/gsu), ([segment]) => ({ segment }));
  }
}

export const loadOptique = lazily(async () => {
  const { Segmenter } = Intl;
  Object.assign(Intl, { Segmenter: CharacterSegmenter });
  try {
    await import("@optique/core/message");
  } finally {
    Object.assign(Intl, { Segmenter });
  }
});
