/** Checks the schemas of a source before its mirror is created. */

import { matchStored } from "../../../tools/admin/schemas/equivalence.ts";
import { encryptedSubjects, KEYS_NOT_COPIED } from "../../../tools/admin/schemas/omissions.ts";
import { type RegistryApi, type SchemaEntry, seen } from "../../../tools/admin/schemas/registry_api.ts";
import { versionsOf } from "../../../tools/admin/schemas/versions.ts";
import type { SourceProbe } from "../../../engine/broker/mirror_host.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { MirrorNotice } from "../../../common/protocol/own/mirrors.ts";
import { topicOf } from "../../../tools/registry/subjects.ts";
import { subjectNotice } from "./notices.ts";

/** A large registry must not prevent the creation. The running mirror makes the same checks without a time limit. */
const READ_TIMEOUT_MS = 5_000;
const MAX_NAMED_IDS = 10;

export function encryptionNotices(versions: readonly SchemaEntry[]): MirrorNotice[] {
  return encryptedSubjects(versions).sort().map((name) =>
    subjectNotice("note", { name, reason: KEYS_NOT_COPIED })
  );
}

/** Throws if an id has different schemas on the two sides. `local` is null if this cluster has no schemas. */
export async function probeSchemas(
  source: RegistryApi,
  { local, timers }: { readonly local: RegistryApi | null; readonly timers: Timers },
): Promise<Pick<SourceProbe, "notices" | "subjects">> {
  const entries = await within(timers, READ_TIMEOUT_MS, seen<SchemaEntry[]>(versionsOf(source, "")));
  if (!Array.isArray(entries)) {
    const reason = `not checked yet for colliding ids and encryption rules; see "sluice mirror status"`;
    return { notices: [subjectNotice("note", { name: "", reason })], subjects: new Map() };
  }
  if (local !== null) {
    const { collisions } = await matchStored(local, { entries, stored: await versionsOf(local, "") });
    const ids = [...new Set(collisions.map(({ id }) => String(id)))];
    if (ids.length > 0) {
      throw new Error(
        `these schema ids collide with other schemas in this cluster: ${firstOf(ids, MAX_NAMED_IDS)}; ` +
          "delete the local schemas permanently, or create the mirror without a registry",
      );
    }
  }
  return {
    notices: encryptionNotices(entries),
    subjects: new Map(entries.map(({ subject }) => [subject, topicOf(subject)])),
  };
}
