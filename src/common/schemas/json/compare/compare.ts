/**
 * Checks whether one JSON Schema can read data written with another, by Confluent's documented rules. The contents of
 * `if`, `then` and `else` are not compared.
 */

import type { Incompatibility } from "../../schema.ts";
import type { Definitions, Subschema } from "../unify.ts";
import { compareArrays } from "./arrays.ts";
import { compareCombined } from "./combined.ts";
import { describe } from "./descriptions.ts";
import { finding, type Findings, NOTHING } from "./finding.ts";
import { compareObjects } from "./objects.ts";
import { compareNumbers, compareStrings, compareValues } from "./scalars.ts";
import { Pairs } from "../../pairs.ts";
import { type Shape, Shapes } from "./shapes.ts";

/** The maximum recursion depth. Deeper comparisons are postponed, to avoid a stack overflow. */
const MAX_DEPTH = 200;

/** Two schemas whose comparison is postponed, and the findings so far. */
interface Postponed {
  readonly writer: Shape;
  readonly reader: Shape;
  found: Findings;
}

export function findIncompatibilities(writer: Definitions, reader: Definitions): readonly Incompatibility[] {
  return new Comparison(new Shapes(writer), new Shapes(reader)).compareAll(writer[0]!, reader[0]!)
    .map(({ rule, path }) => ({ rule, path: `#/${path}`, description: describe(rule, `#/${path}`) }));
}

class Comparison {
  readonly #writer: Shapes;
  readonly #reader: Shapes;
  /** The comparison in the opposite direction, for `not`. */
  #opposite: Comparison | null;
  /** Caches the findings for each pair of schemas. To end recursion, a pair in progress counts as compatible. */
  #known = new Pairs<Findings>();
  readonly #later = new Pairs<Postponed>();
  readonly #postponedQueue: Postponed[] = [];
  #depth = 0;

  constructor(writer: Shapes, reader: Shapes, opposite: Comparison | null = null) {
    this.#writer = writer;
    this.#reader = reader;
    this.#opposite = opposite;
  }

  /**
   * Compares two schemas. To avoid a stack overflow, deeply nested subschemas are first assumed to be compatible, and
   * are checked afterwards. If the assumption was wrong, the whole comparison is repeated.
   */
  compareAll(writer: Subschema, reader: Subschema): Findings {
    for (;;) {
      this.#known = new Pairs();
      const found = this.compare(writer, reader);
      let isSettled = true;
      // The list grows during the loop as more comparisons are postponed.
      for (const later of this.#postponedQueue) {
        if (later.found.length > 0) continue;
        later.found = this.#compare(later.writer, later.reader);
        if (later.found.length > 0) isSettled = false;
      }
      if (isSettled) return found;
    }
  }

  readonly compare = (writer: Subschema, reader: Subschema): Findings =>
    this.#compare(this.#writer.of(writer), this.#reader.of(reader));

  #compare(writer: Shape, reader: Shape): Findings {
    if (writer.kind === "none" || reader.kind === "any") return NOTHING;
    const known = this.#known.get(writer, reader);
    if (known !== undefined) return known;
    if (this.#depth === MAX_DEPTH) return this.#compareLater(writer, reader);
    this.#known.set(writer, reader, NOTHING);
    this.#depth++;
    const found = this.#compareKinds(writer, reader);
    this.#depth--;
    return this.#known.set(writer, reader, found);
  }

  #compareLater(writer: Shape, reader: Shape): Findings {
    const known = this.#later.get(writer, reader);
    if (known !== undefined) return known.found;
    this.#postponedQueue.push(this.#later.set(writer, reader, { writer, reader, found: NOTHING }));
    return NOTHING;
  }

  #compareKinds(writer: Shape, reader: Shape): Findings {
    if (writer.kind === "combined" && reader.kind === "combined") {
      return compareCombined(writer, reader, this.compare);
    }
    if (reader.kind === "combined") {
      const { criterion, parts } = reader;
      const canRead = (criterion !== "allOf" || parts.length === 1) &&
        parts.some((part) => this.#compare(writer, this.#reader.of(part)).length === 0);
      return canRead ? NOTHING : finding("TYPE_CHANGED");
    }
    if (writer.kind === "combined") {
      const { criterion, parts } = writer;
      const canRead = (criterion === "allOf" || parts.length === 1) &&
        parts.some((part) => this.#compare(this.#writer.of(part), reader).length === 0);
      return canRead ? NOTHING : finding("TYPE_CHANGED");
    }
    if (writer.kind === "enum" && reader.kind === "enum") return compareValues(writer, reader);
    if (writer.kind === "not" && reader.kind === "not") {
      // `not` reverses the direction: every value that the reader excludes must also be excluded by the writer. So the
      // two inner schemas are compared with writer and reader swapped.
      this.#opposite ??= new Comparison(this.#reader, this.#writer, this);
      const isCompatible = this.#opposite.compare(reader.schema, writer.schema).length === 0;
      return isCompatible ? NOTHING : finding("NOT_TYPE_EXTENDED", "not");
    }
    if (writer.kind !== reader.kind) return finding("TYPE_CHANGED");
    if (!("keywords" in writer && "keywords" in reader)) return NOTHING;
    switch (reader.kind) {
      case "string":
        return compareStrings(writer.keywords, reader.keywords);
      case "number":
        return compareNumbers(writer.keywords, reader.keywords);
      case "array":
        return compareArrays(writer.keywords, reader.keywords, this.compare);
      case "object":
        return compareObjects(writer.keywords, reader.keywords, this.compare);
    }
  }
}
