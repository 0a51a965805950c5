/**
 * Makes a new version of a subject from an existing one, with other tags, metadata or rules.
 *
 * It implements `POST /subjects/{subject}/versions/{version}/tags`. The existing version is not modified. The result
 * goes through `register`, which reuses the newest version if it is equal and no number was requested.
 */

import { listsOf, mergeRules, ruleSetOf } from "./data_contract.ts";
import { refusals } from "../errors.ts";
import type { Metadata, RuleSet, StoredSchema } from "../records.ts";
import { register, type TagChanges } from "./register.ts";
import type { Basis, Decision } from "../registry.ts";

export interface VersionEdit {
  /** The number that the new version must get; null for any. */
  readonly version: number | null;
  readonly tagging: TagChanges;
  readonly metadata: Metadata | null;
  readonly ruleSet: RuleSet | null;
  readonly rulesToMerge: RuleSet | null;
  readonly rulesToRemove: readonly string[];
}

export async function editVersion(
  subject: string,
  asked: number | "latest",
  edit: VersionEdit,
  basis: Basis,
): Promise<Decision<StoredSchema>> {
  const { state } = basis;
  const former = state.version(subject, asked);
  if (former === undefined) throw refusals.noVersionOf(subject, asked, state.has(subject, "without"));
  const { schemaType, schema, references } = former;
  const { records, result } = await register({
    subject,
    schemaType,
    schema,
    references,
    metadata: edit.metadata ?? former.metadata,
    ruleSet: rulesOf(former, edit),
    id: null,
    version: edit.version ?? -1,
    normalize: false,
    tagging: edit.tagging,
  }, basis);
  return { records, result: result.version };
}

function rulesOf(
  former: StoredSchema,
  { ruleSet, rulesToMerge, rulesToRemove }: VersionEdit,
): RuleSet | null {
  const own = ruleSet ?? former.ruleSet;
  if (own === null && rulesToMerge === null) return null;
  const merged = mergeRules(own ?? {}, rulesToMerge ?? {});
  const kept = listsOf(merged).map((
    [name, rules],
  ) => [name, rules.filter((rule) => !rulesToRemove.includes(rule.name ?? ""))]);
  return ruleSetOf({ ...merged, ...Object.fromEntries(kept) });
}
