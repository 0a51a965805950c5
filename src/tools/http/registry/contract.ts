/**
 * Parses schema metadata, rules and tag changes (Confluent's data contracts) from request bodies. Unknown fields are
 * dropped and the rest is put in a fixed order, so that equal content compares as equal.
 */

import { ruleSetOf } from "../../registry/changes/data_contract.ts";
import type { Metadata, Rule, RuleSet } from "../../registry/records.ts";
import type { EntityTags } from "../../registry/sandbox/job_runner.ts";
import {
  type Fields,
  flagIn,
  given,
  mapIn,
  objectIn,
  objectsIn,
  textIn,
  textsIn,
  unreadable,
} from "./fields.ts";

const KINDS = ["TRANSFORM", "CONDITION"];
const MODES = ["UPGRADE", "DOWNGRADE", "UPDOWN", "READ", "WRITE", "WRITEREAD"];

export function metadataIn(fields: Fields, name: string): Metadata | null {
  const found = objectIn(fields, name);
  return found === null ? null : given<Metadata>({
    tags: mapIn(found, "tags", textsIn),
    properties: mapIn(found, "properties", textIn),
    sensitive: textsIn(found, "sensitive"),
  });
}

export function ruleSetIn(fields: Fields, name: string): RuleSet | null {
  const found = objectIn(fields, name);
  if (found === null) return null;
  const lists = ["migrationRules", "domainRules", "encodingRules"];
  const rules = lists.map((list) => [list, (objectsIn(found, list) ?? []).map(ruleOf)]);
  return ruleSetOf({ ...Object.fromEntries(rules), enableAt: textIn(found, "enableAt") });
}

/** The tags to add to records and fields of a schema, or to remove from them. */
export function entityTagsIn(fields: Fields, name: string): EntityTags[] {
  return (objectsIn(fields, name) ?? []).map((one) => {
    const entity = objectIn(one, "schemaEntity") ?? {};
    const path = textIn(entity, "entityPath");
    const type = textIn(entity, "entityType")?.toLowerCase();
    if (path === null || (type !== "sr_record" && type !== "sr_field")) {
      throw unreadable(name, 'a path and the type "sr_record" or "sr_field" for each entity');
    }
    return { entity: { path: path.replace(/^\./, ""), type }, tags: textsIn(one, "tags") ?? [] };
  });
}

function ruleOf(fields: Fields): Rule {
  const rule = {
    name: textIn(fields, "name"),
    doc: textIn(fields, "doc"),
    kind: choiceIn(fields, "kind", KINDS),
    mode: choiceIn(fields, "mode", MODES),
    type: textIn(fields, "type"),
    tags: textsIn(fields, "tags"),
    params: mapIn(fields, "params", textIn),
    expr: textIn(fields, "expr"),
    onSuccess: textIn(fields, "onSuccess"),
    onFailure: textIn(fields, "onFailure"),
  };
  const set = Object.entries(rule).filter(([, value]) => value !== null && Object.keys(value).length > 0);
  return { ...Object.fromEntries(set), disabled: flagIn(fields, "disabled") ?? false };
}

function choiceIn(fields: Fields, name: string, choices: readonly string[]): string | null {
  const text = textIn(fields, name);
  if (text === null || choices.includes(text)) return text;
  throw unreadable(name, choices.join(", "));
}
