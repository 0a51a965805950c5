/**
 * Loads the command-line library without its `Intl.Segmenter`, which it creates at import but needs only to wrap text.
 * Loading the Unicode data takes Bun 2 ms and 2.6 MiB, and Node and Deno 15 ms.
 */

import { lazily } from "../core/work/lazily.ts";

export const loadOptique = lazily(async () => {
  const { Segmenter } = Intl;
  class LazySegmenter {
    readonly #segmenter: () => Intl.Segmenter;

    constructor(...args: ConstructorParameters<typeof Segmenter>) {
      this.#segmenter = lazily(() => new Segmenter(...args));
    }

    segment(text: string): Intl.Segments {
      return this.#segmenter().segment(text);
    }
  }
  Object.assign(Intl, { Segmenter: LazySegmenter });
  try {
    await import("@optique/core/message");
  } finally {
    Object.assign(Intl, { Segmenter });
  }
});
