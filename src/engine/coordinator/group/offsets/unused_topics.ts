/** Adds the list of unused topics (see topic_use.ts) to the record of a group before it is appended. */

import { sum } from "../../../../common/core/collections/lists.ts";
import type { GroupMetadataValue } from "../../../../common/protocol/records/groups/offsets.ts";
import { type Group, isOfType } from "../group.ts";
import type { GroupConfig, GroupRecord } from "../types.ts";
import type { OffsetStore } from "./offset_store.ts";
import { entriesWithin } from "./topic_use.ts";

/** The first version of a classic group's record with tagged fields (KIP-915). */
const TAGGED_VERSION = 4;

interface Shard {
  readonly config: GroupConfig;
  readonly groups: ReadonlyMap<string, Group>;
  readonly offsets: OffsetStore;
}

/** Returns any other record as it is. */
export function withUnusedTopics({ config, groups, offsets }: Shard, record: GroupRecord): GroupRecord {
  if (record.value === null) return record;
  // The list must never be the reason why a record is too large.
  const maxBytes = config.maxRecordBytes / 2;
  if (record.type === "groupMetadata") {
    const group = groups.get(record.key.group);
    if (!isOfType(group, "classic")) return record;
    // A classic group has already changed when its record is written.
    const unused = group.topicUse.unused((topic) => group.mayUse(topic));
    const unusedTopics = entriesWithin(unused, maxBytes - memberBytes(record.value));
    if (unusedTopics.length === 0) return record;
    return { ...record, value: { ...record.value, unusedTopics }, valueVersion: TAGGED_VERSION };
  }
  if (record.type !== "consumerGroup" && record.type !== "streamsGroup") return record;
  const group = groups.get(record.key.groupId);
  if (!isOfType(group, "consumer") && !isOfType(group, "streams")) return record;
  const unused = group.topicUse.unused(group.subscription(), offsets.group(group.groupId).keys());
  return {
    ...record,
    value: { ...record.value, unusedTopics: entriesWithin(unused, maxBytes) },
  } as GroupRecord;
}

function memberBytes({ members }: GroupMetadataValue): number {
  return sum(
    members.flatMap((one) =>
      [
        one.memberId,
        one.groupInstanceId ?? "",
        one.clientId,
        one.clientHost,
        one.subscription,
        one.assignment,
      ]
        .map(({ length }) => length)
    ),
  );
}
