/**
 * Normalizes the look-up key of a join or query, by encoding and decoding it with the key schema of the table's topic.
 * A store has keys as they are read, but a schema writes many values as the same key: with or without a default, a
 * number or a bigint, the name of an enum or its number.
 */

import { messageOf } from "../core/errors.ts";
import { shownValue, sortedKey, storedText } from "./values.ts";

/** Writes a key with one schema and message, and reads it again. Throws if the key does not match them. */
export type RoundTrip = (key: unknown) => unknown;

interface ReadKeysParts {
  /** Resolves with the round trip of the schema that keys are expected to have, or with null if there is none. */
  readonly expected: () => Promise<RoundTrip | null>;
  readonly warn: (kind: string, text: string) => void;
}

/** How many schemas and messages of a topic are tried. */
const MAX_SEEN = 20;

const rowOf = (key: unknown) => storedText(sortedKey(key));

/** Whether a store takes both as one key. */
function isSameRow(key: unknown, read: unknown): boolean {
  try {
    return rowOf(key) === rowOf(read);
  } catch {
    // A schema can write objects that no store takes.
    return false;
  }
}

export class ReadKeys {
  readonly #parts: ReadKeysParts;
  /** By the schemas and messages that keys of the topic have had. */
  readonly #seen = new Map<string | number, RoundTrip>();
  /** Stands in until a key has been seen; undefined until it is loaded. */
  #expected: RoundTrip | null | undefined;

  constructor(parts: ReadKeysParts) {
    this.#parts = parts;
  }

  async load(): Promise<void> {
    if (this.#expected === undefined) this.#expected = await this.#parts.expected();
  }

  /** Notes that the topic has keys of the schema and message `name`. */
  see(name: string | number, roundTrip: () => RoundTrip): void {
    if (this.#seen.has(name) || this.#seen.size === MAX_SEEN) return;
    this.#seen.set(name, roundTrip());
  }

  /** Returns `key` as it would be read. That is `key` itself if it has this form, or if it matches no schema. */
  of(key: unknown, onMismatch?: (error: unknown) => void): unknown {
    if (key === null) return key;
    const forms: unknown[] = [];
    const errors: unknown[] = [];
    for (
      const roundTrip of this.#seen.size === 0 && this.#expected ? [this.#expected] : this.#seen.values()
    ) {
      try {
        const read = roundTrip(key);
        if (isSameRow(key, read)) return key;
        forms.push(read);
      } catch (error) {
        errors.push(error);
      }
    }
    if (forms.length === 0 && errors.length > 0) onMismatch?.(errors[0]);
    return forms[0] ?? key;
  }

  /** Like {@link of}, and warns if the key matches none of the schemas. */
  forJoin(key: unknown): unknown {
    return this.of(key, (error) =>
      this.#parts.warn(
        "mismatch",
        `a join looks for the key ${shownValue(key)}, which does not match their schema: ${messageOf(error)}`,
      ));
  }
}
