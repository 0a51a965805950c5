/**
 * Empties the registry when a test cluster is reset. Every subject starts again at version 1.
 *
 * Serializers cache schema ids, and their records must stay readable. So each id is kept as a soft-deleted version of
 * one reserved subject in its context, with the id as the version number.
 */

import type { RegistryRecord, StoredSchema } from "../records.ts";
import type { Basis, Decision } from "../registry.ts";
import type { RegistryState } from "../state.ts";
import { contextOf, contextPrefix, parseSubject, subjectSeenFrom } from "../subjects.ts";

const RETIRED_SUBJECT = "_retired";

/** Returns the names of the deleted subjects. */
export function reset({ state }: Basis): Decision<string[]> {
  const subjects = state.subjects("with").filter((one) => parseSubject(one).name !== RETIRED_SUBJECT);
  const versions = subjects.flatMap((subject) => state.versions(subject));
  const { configs, modes } = state.settingOwners;
  const records: RegistryRecord[] = [
    ...versions.map((one): RegistryRecord => {
      const value = retired(one, state);
      return { type: "SCHEMA", subject: value.subject, version: value.version, value };
    }),
    ...versions.map(({ subject, version }) => ({ type: "SCHEMA", subject, version, value: null }) as const),
    ...configs.map((subject) => ({ type: "CONFIG", subject, value: null }) as const),
    ...modes.map((subject) => ({ type: "MODE", subject, value: null }) as const),
  ];
  return { records, result: subjects };
}

function retired(schema: StoredSchema, state: RegistryState): StoredSchema {
  const placeOf = ({ subject, id }: StoredSchema) => ({
    subject: contextPrefix(contextOf(subject)) + RETIRED_SUBJECT,
    version: id,
  });
  const references = schema.references.map((reference) => {
    const subject = subjectSeenFrom(contextOf(schema.subject), reference.subject);
    const target = state.version(state.resolveAlias(subject), reference.version, "with");
    return target === undefined ? reference : { ...reference, ...placeOf(target) };
  });
  return { ...schema, ...placeOf(schema), references, deleted: true };
}
