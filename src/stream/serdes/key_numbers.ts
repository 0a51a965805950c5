/**
 * Notices keys that are equal as numbers and differ in their types, as the typed values of an `int` and a `long` do.
 * A store keeps the types of its keys, so such keys never find each other.
 */

import { isRecord, typeOf } from "../../schemas/typed.ts";

/** How many places in keys are watched. */
const MAX_PLACES = 1_000;

/** The type of a number for which another type could stand; null for any other value. */
function numberTypeOf(value: unknown): string | null {
  if (typeof value === "number") return "number";
  // JSON's integers are numbers up to 2^53 and bigints from there on, so these never have equal values.
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? "bigint" : null;
  return typeOf(value) === "SluiceDecimal" ? `Decimal of scale ${(value as { scale: number }).scale}` : null;
}

export class KeyNumbers {
  readonly #warn: (text: string) => void;
  /** The first type at each place in the keys of a store, or null after the warning. */
  readonly #types = new Map<string, string | null>();
  #isIgnoring = false;

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  /** Runs `act` without noting its keys. Those of a query are not the program's. */
  ignoring<T>(act: () => T): T {
    this.#isIgnoring = true;
    try {
      return act();
    } finally {
      this.#isIgnoring = false;
    }
  }

  /** Notes a key that is written to a store or looked up. `place` is the store's name, followed by field names. */
  note(value: unknown, place: string): void {
    if (typeof value === "string" || this.#isIgnoring) return;
    const type = numberTypeOf(value);
    if (type === null) {
      if (Array.isArray(value)) value.forEach((one, index) => this.note(one, `${place}[${index}]`));
      else if (isRecord(value)) { for (const name in value) this.note(value[name], `${place}.${name}`); }
      return;
    }
    const first = this.#types.get(place);
    if (first === undefined && this.#types.size < MAX_PLACES) this.#types.set(place, type);
    if (!first || first === type) return;
    this.#types.set(place, null);
    this.#warn(
      `the keys of store "${place}" have the types ${first} and ${type}, which are never equal, so joins and ` +
        'aggregates miss rows; give them one type with selectKey, or with the option "reader" of schema()',
    );
  }
}
