/** Implements the `Schema` interface of src/common/schemas/schema.ts for JSON Schema. */

import { checkNesting, parseExact, printExact } from "../../core/text/exact_json.ts";
import { messageOf } from "../../core/errors.ts";
import { placeOfError } from "../../core/text/json_syntax.ts";
import { encodeUtf8, textOf } from "../../core/bytes/utf8.ts";
import { decodeText } from "../json_output.ts";
import { type Schema, SchemaError } from "../schema.ts";
import { cellTypesOf } from "./cell_types.ts";
import { type Check, checkerOf } from "./check.ts";
import { findIncompatibilities } from "./compare/compare.ts";
import { maxCheapBytes } from "./cost.ts";
import { Defaults } from "./defaults.ts";
import { largeNumbersIn, lostFractionIn, standInsFor } from "./numbers.ts";
import { inShapeOf } from "./shape.ts";
import { editTags } from "./tags.ts";
import { compactJson, sortedJson } from "./text.ts";
import { type Definitions, unify } from "./unify.ts";
import { exactValueOf } from "./values.ts";

export function parseJsonSchema(text: string, references: ReadonlyMap<string, string>): Schema<Definitions> {
  const unified = (rewrite = (json: string) => json) =>
    unify(
      parseJson(rewrite(text), "the schema"),
      new Map([...references].map(([name, one]) => [name, parseJson(rewrite(one), `the schema "${name}"`)])),
    );
  const definitions = unified();
  const [root] = definitions;
  const title = JSON.parse(text)?.title;
  let check: Check | undefined;
  let limits: readonly bigint[] | undefined;

  /** Returns the validation error of the data, or null. Throws {@link SchemaError} if the data are not JSON. */
  function problemOf(json: string): string | null {
    const value = parseJson(json, "the data");
    const standIns = standInsFor(json, limits ??= [text, ...references.values()].flatMap(largeNumbersIn));
    check ??= checkerOf(definitions);
    if (standIns === null) return check(value) ?? lostFractionIn(json, check);
    const problem = checkerOf(unified(standIns.put))(JSON.parse(standIns.put(json)));
    return problem === null ? lostFractionIn(json, check) : standIns.takeBack(problem);
  }

  const schema: Schema<Definitions> = {
    type: "JSON",
    model: definitions,
    canonical: compactJson(text),
    // The schema's `title` serves as the record name, because clients derive subject names from it.
    recordName: typeof title === "string" ? title : null,
    fieldNames: typeof root === "object" ? Object.keys(root["properties"] ?? {}) : [],
    cellTypes: () => cellTypesOf(definitions),
    get normalized() {
      return sortedJson(parseExact(schema.canonical));
    },
    withTags: (edit) => editTags(schema.canonical, edit),
    incompatibilitiesWith: (writer) => findIncompatibilities(writer.model, definitions),
    writeJson(data, output) {
      const json = textOf(data.readView(data.remaining)) ?? output.path.fail("the data is not UTF-8");
      const problem = problemOf(json);
      if (problem !== null) output.remark(problem);
      output.json(compactJson(json));
    },
    get maxCheapBytes() {
      return maxCheapBytes(schema.canonical, references);
    },
    readTyped: (data) => exactValueOf(decodeText(schema, data)),
    converterFrom(writer) {
      const root = parseExact(text);
      const defaults = new Defaults(text, references);
      return (data) =>
        encodeUtf8(printExact(inShapeOf(root, defaults.addTo(parseExact(decodeText(writer, data))))));
    },
    encode(json) {
      const problem = problemOf(json);
      if (problem !== null) throw new SchemaError(problem);
      return encodeUtf8(compactJson(json));
    },
  };
  return schema;
}

/** Parses JSON. Throws {@link SchemaError} if it is invalid; `what` names the text in the error message. */
function parseJson(text: string, what: string): unknown {
  try {
    checkNesting(text);
    return JSON.parse(text);
  } catch (error) {
    throw new SchemaError(`${what} is not valid JSON${placeOfError(text)}: ${messageOf(error)}`);
  }
}
