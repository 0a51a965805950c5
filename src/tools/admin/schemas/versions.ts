/** Lists the schema versions of any registry: with `GET /schemas` if that works, and otherwise subject by subject. */

import { listedSchemas, listedVersions } from "./listings.ts";
import type { RegistryApi, SchemaEntry, SchemaVersion } from "./registry_api.ts";
import { readSubjects } from "./registry_reader.ts";

export function compareVersions(a: SchemaEntry, b: SchemaEntry): number {
  return a.subject === b.subject ? a.version - b.version : a.subject < b.subject ? -1 : 1;
}

/** Fetches the live schemas of the subjects that start with `prefix`, sorted by subject and version. */
export async function schemasOf(
  registry: RegistryApi,
  prefix: string,
  { newestOnly }: { readonly newestOnly: boolean },
): Promise<SchemaEntry[]> {
  const listed = await listedSchemas(registry, prefix, { newestOnly });
  if (listed.length > 0) return listed.sort(compareVersions);
  return [...(await readSubjects(registry, prefix)).values()]
    .flatMap(({ versions }) =>
      versions.flatMap(({ deleted, ...entry }) => deleted ? [] : entry).sort(compareVersions).slice(
        newestOnly ? -1 : 0,
      )
    )
    .sort(compareVersions);
}

/** Like {@link schemasOf} for all versions, including soft-deleted ones. */
export async function versionsOf(registry: RegistryApi, prefix: string): Promise<SchemaVersion[]> {
  const listed = await listedVersions(registry, prefix);
  if (listed.length > 0) return listed.sort(compareVersions);
  return [...(await readSubjects(registry, prefix)).values()].flatMap(({ versions }) => versions).sort(
    compareVersions,
  );
}
