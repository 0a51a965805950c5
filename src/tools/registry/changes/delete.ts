/**
 * Deletes versions and subjects. A soft delete comes first, and existing data stays readable after it. A permanent
 * delete may follow.
 *
 * The functions only return the records for `_schemas`; `Registry.change` writes them. Soft-deleting a subject or its
 * last version also removes the subject's config and mode.
 */

import { refusals } from "../errors.ts";
import type { RegistryRecord, StoredSchema } from "../records.ts";
import { checkWritable } from "./register.ts";
import type { Basis, Decision } from "../registry.ts";
import { withoutSettings } from "./settings.ts";

/** Deletes a subject and returns the numbers of its deleted versions. */
export function deleteSubject(subject: string, basis: Basis, isPermanent: boolean): Decision<number[]> {
  const { state } = basis;
  if (!state.has(subject, "with")) throw refusals.noSubject(subject);
  if (!isPermanent && !state.has(subject, "without")) throw refusals.subjectDeleted(subject);
  checkWritable(subject, basis);
  const versions = state.versions(subject, isPermanent ? "with" : "without");
  for (const one of versions) checkUnused(one, basis);
  if (isPermanent && versions.some((one) => !one.deleted)) throw refusals.subjectNotDeleted(subject);
  const result = versions.map(({ version }) => version);
  const records: readonly RegistryRecord[] = isPermanent ? permanentDeletionRecords(versions, basis) : [
    { type: "DELETE_SUBJECT", subject, value: { version: result.at(-1)! } },
    ...withoutSettings(subject, basis),
  ];
  return { records, result };
}

/** Deletes a version and returns its number. `asked` is the version as the client specified it. */
export function deleteVersion(
  subject: string,
  asked: number | "latest",
  basis: Basis,
  isPermanent: boolean,
): Decision<number> {
  const { state } = basis;
  const schema = state.version(subject, asked, "with");
  if (schema === undefined) throw refusals.noVersionOf(subject, asked, state.has(subject, "with"));
  const { version, deleted } = schema;
  if (!isPermanent && deleted) throw refusals.versionDeleted(subject, version);
  checkWritable(subject, basis);
  checkUnused(schema, basis);
  if (isPermanent) {
    if (!deleted) throw refusals.versionNotDeleted(subject, version);
    return { records: permanentDeletionRecords([schema], basis), result: version };
  }
  const isLast = state.versions(subject, "without").length === 1;
  return {
    records: [
      { type: "SCHEMA", subject, version, value: { ...schema, deleted: true } },
      ...(isLast ? withoutSettings(subject, basis) : []),
    ],
    result: version,
  };
}

/**
 * Returns the registry records that permanently delete `versions`. Throws if a soft-deleted schema still refers to one
 * of the versions, because data written with that schema must stay readable. The last record, `usedIds`, prevents the
 * reuse of the deleted ids.
 */
function permanentDeletionRecords(versions: readonly StoredSchema[], { state }: Basis): RegistryRecord[] {
  const leaving = new Set(versions);
  for (const { subject, version } of versions) {
    const isNeeded = state.referrers(subject, version, "only").some((one) => !leaving.has(one));
    if (isNeeded) throw refusals.referencedByDeleted(subject, version);
  }
  return [
    ...versions.map(({ subject, version }) => ({ type: "SCHEMA", subject, version, value: null }) as const),
    state.usedIds,
  ];
}

/** Throws if a schema that is not deleted refers to this version. */
function checkUnused({ subject, version }: StoredSchema, { state }: Basis): void {
  if (state.referrers(subject, version).length > 0) throw refusals.referenced(subject, version);
}
