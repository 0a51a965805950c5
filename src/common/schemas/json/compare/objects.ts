/** Compares schemas of objects: their properties, and which of them are required. */

import { finderOf } from "../pattern.ts";
import type { Fields, Subschema } from "../unify.ts";
import {
  below,
  type Compare,
  compareLimits,
  compareRest,
  finding,
  type Findings,
  NOTHING,
} from "./finding.ts";
import { compareMembers, type Members } from "./members.ts";

type Names = readonly string[];

export function compareObjects(writer: Fields, reader: Fields, compare: Compare): Findings {
  const before = propertiesOf(writer);
  const after = propertiesOf(reader);
  return [
    ...below("properties", compareMembers(before, after, { noun: "PROPERTY", compare })),
    ...Array.from(after.needed).flatMap((name) => compareRequired(name, before, after)),
    ...compareRest(writer, reader, "additionalProperties", compare),
    ...compareRest(writer, reader, "unevaluatedProperties", compare),
    ...below("dependencies", compareDependents(writer, reader, compare)),
    ...compareLimits(writer, reader, ["maxProperties", "minProperties"]),
  ];
}

interface Properties extends Members {
  /** The required properties. */
  readonly needed: ReadonlySet<string>;
}

function propertiesOf(schema: Fields): Properties {
  const byPattern = Array.from(
    entriesOf<Subschema>(schema, "patternProperties"),
    ([pattern, subschema]) => [finderOf(pattern)!, subschema] as const,
  );
  return {
    named: entriesOf(schema, "properties"),
    needed: new Set(schema["required"] as Names | undefined),
    other: (name) => {
      const [, found] = byPattern.find(([matches]) => matches(name)) ?? [];
      return found ??
        (schema["additionalProperties"] ?? schema["unevaluatedProperties"] ?? true) as Subschema;
    },
  };
}

/**
 * Reports properties that the reader requires but the writer may omit. A required name that the reader does not list in
 * `properties` is ignored.
 */
function compareRequired(name: string, writer: Properties, reader: Properties): Findings {
  const schema = reader.named.get(name);
  // A required property with a default is compatible, because the reader uses the default if the property is missing.
  if (schema === undefined || (typeof schema === "object" && "default" in schema)) return NOTHING;
  if (writer.named.has(name)) {
    return writer.needed.has(name) ? NOTHING : finding("REQUIRED_ATTRIBUTE_ADDED", `required/${name}`);
  }
  // If the writer schema allows any additional property, `compareMembers` has already reported the incompatibility.
  return writer.other(name) === true
    ? NOTHING
    : finding("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", `properties/${name}`);
}

/** Compares `dependentRequired` and `dependentSchemas`, which apply only if an object has a certain property. */
function compareDependents(writer: Fields, reader: Fields, compare: Compare): Findings {
  const names = entriesOf<Names>(writer, "dependentRequired");
  const schemas = entriesOf<Subschema>(writer, "dependentSchemas");
  return [
    ...Array.from(entriesOf<Names>(reader, "dependentRequired"))
      .flatMap(([name, after]) => below(name, compareNames(names.get(name), after))),
    ...Array.from(entriesOf<Subschema>(reader, "dependentSchemas")).flatMap(([name, after]) => {
      const before = schemas.get(name);
      return below(name, before === undefined ? finding("DEPENDENCY_SCHEMA_ADDED") : compare(before, after));
    }),
  ];
}

function compareNames(before: Names | undefined, after: Names): Findings {
  if (before === undefined) return finding("DEPENDENCY_ARRAY_ADDED");
  if (after.every((name) => before.includes(name))) return NOTHING;
  const isExtended = before.every((name) => after.includes(name));
  return finding(isExtended ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_CHANGED");
}

function entriesOf<T>(schema: Fields, keyword: string): ReadonlyMap<string, T> {
  return new Map(Object.entries(schema[keyword] as Readonly<Record<string, T>> | undefined ?? {}));
}
