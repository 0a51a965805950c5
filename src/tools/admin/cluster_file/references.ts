/**
 * The references between the schemas of a cluster file. Version numbers differ between registries once versions were
 * deleted, so a reference may instead name an `entry`: a position in its subject's list of versions in the file.
 */

import type { SchemaReference, StoredSchema } from "../../registry/records.ts";
import { contextOf, subjectSeenFrom } from "../../registry/subjects.ts";
import { integer } from "../schema.ts";
import type { Field } from "./field.ts";

/** The version number with which a schema reference selects the latest version. */
export const LATEST = -1;

export interface WantedReference extends SchemaReference {
  /** The position in the subject's list in the file, from 1. If set, `version` is ignored. */
  readonly entry: number | undefined;
}

export function readReference(field: Field): WantedReference {
  const { name, subject, version, entry } = field.fields(["name", "subject", "version", "entry"]);
  if (version && entry) throw field.invalid('"version" cannot be used together with "entry"');
  return {
    name: (name ?? field.missing("name")).text(),
    subject: (subject ?? field.missing("subject")).text(),
    version: version?.read(integer({ minimum: 1 })) ?? LATEST,
    entry: entry?.read(integer({ minimum: 1 })),
  };
}

/**
 * Formats the references of a version for an export. A reference uses `entry` if its target may get another version
 * number in a new registry. `subjects` has all exported versions, in order.
 */
export function exportedReferences(
  { subject: own, references }: StoredSchema,
  subjects: ReadonlyMap<string, readonly StoredSchema[]>,
): unknown[] {
  return references.map(({ name, subject, version }) => {
    const listed = subjects.get(subjectSeenFrom(contextOf(own), subject)) ?? [];
    const entry = listed.findIndex((one) => one.version === version) + 1;
    // Versions that differ only in their metadata or rules become one version.
    const keepsNumber = entry === version && !listed.slice(0, entry).some(hasRules);
    return entry === 0 || keepsNumber ? { name, subject, version } : { name, subject, entry };
  });
}

/** Whether a version has metadata or rules, which a cluster file cannot hold. */
export function hasRules({ metadata, ruleSet }: StoredSchema): boolean {
  return metadata !== null || ruleSet !== null;
}
