/** The GUIDs of schemas. */

import { createHash } from "node:crypto";
import { javaUuid } from "../../common/core/bytes/uuid.ts";
import { listsOf } from "./changes/data_contract.ts";
import type { Metadata, RuleSet, StoredSchema } from "./records.ts";

/**
 * Returns the GUID of a schema: the MD5 hash of its content, formatted as a UUID. All registries compute the same GUID.
 *
 * An imported schema keeps the GUID that it came with, because records may refer to it.
 */
export function guidOf(schema: StoredSchema): string {
  return schema.guid ?? hashOf(schema, { isFormer: false });
}

/** All GUIDs by which records may refer to the schema. Sluice 0.1.0 computed a different GUID for some schemas. */
export function guidsOf(schema: StoredSchema): string[] {
  const isPlain = schema.references.length === 0 && schema.metadata === null && schema.ruleSet === null;
  return isPlain || schema.guid !== undefined
    ? [guidOf(schema)]
    : [guidOf(schema), hashOf(schema, { isFormer: true })];
}

/**
 * Computes a GUID as Confluent's registry does: version numbers are hashed as four bytes, and maps are sorted by key.
 * `isFormer` selects the hash of Sluice 0.1.0 instead.
 */
function hashOf(
  { schema, references, metadata, ruleSet }: StoredSchema,
  { isFormer }: { readonly isFormer: boolean },
): string {
  const entriesOf: EntriesOf = (map) => {
    const entries = Object.entries(map ?? {});
    return isFormer ? entries : entries.sort(([a], [b]) => a < b ? -1 : 1);
  };
  const hash = createHash("md5").update(schema);
  for (const { name, subject, version } of references) {
    hash.update(`${name}${subject}`);
    hash.update(
      isFormer ? `${version}` : Uint8Array.of(version >>> 24, version >>> 16, version >>> 8, version),
    );
  }
  // The byte 0x01 makes empty metadata hash differently from missing metadata. The same applies to the rule set.
  if (metadata !== null) hash.update("\x01").update(metadataText(metadata, entriesOf));
  if (ruleSet !== null) hash.update("\x01").update(rulesText(ruleSet, entriesOf));
  return javaUuid(hash.digest());
}

type EntriesOf = (map: object | undefined) => unknown[];

function metadataText({ tags, properties, sensitive }: Metadata, entriesOf: EntriesOf): string {
  return [entriesOf(tags), entriesOf(properties), sensitive ?? []].flat(3).join("");
}

function rulesText(ruleSet: RuleSet, entriesOf: EntriesOf): string {
  const lists = new Map(listsOf(ruleSet));
  const rules = ["migrationRules", "domainRules", "encodingRules"].flatMap((name) => lists.get(name) ?? []);
  return rules.map(({ name, doc, kind, mode, type, tags, params, expr, onSuccess, onFailure, disabled }) => {
    const texts = [name, doc, kind, mode, type, tags, entriesOf(params), expr, onSuccess, onFailure];
    return `${texts.flat(2).join("")}${disabled ? "\x01" : ""}`;
  }).join("");
}
