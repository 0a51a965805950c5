/** Tracks the current field or item during encoding and decoding, for error messages. */

import { MAX_NESTING } from "../core/text/exact_json.ts";
import { quoted } from "./json/text.ts";
import { SchemaError } from "./schema.ts";

/** The maximum number of path segments in an error message. */
const MAX_SHOWN = 20;

export class Path {
  readonly #steps: (string | number)[] = [];
  #depth = 0;

  enter(step: string | number): void {
    if (this.#depth === MAX_NESTING) this.fail(`the value is nested deeper than ${MAX_NESTING} levels`);
    this.#steps[this.#depth++] = step;
  }

  leave(): void {
    this.#depth--;
  }

  clear(): void {
    this.#depth = 0;
  }

  /** Prefixes `reason` with the current path, as in "lines[2].price: ...". */
  describe(reason: string): string {
    const steps = this.#steps.slice(0, Math.min(this.#depth, MAX_SHOWN));
    const place = steps.map((step) => typeof step === "number" ? `[${step}]` : `.${step.slice(0, 100)}`).join(
      "",
    );
    return place === "" ? reason : `${place.replace(/^\./, "")}: ${reason}`;
  }

  refuse(wanted: string, value: unknown): never {
    return this.fail(`expected ${wanted}, not ${quoted(value)}`);
  }

  fail(reason: string): never {
    throw new SchemaError(this.describe(reason));
  }
}
