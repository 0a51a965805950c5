/**
 * Reads and writes the metadata of a stream application: named text entries in a compacted topic with one partition.
 */

import type { Cluster } from "./cluster.ts";
import { TopicFollower } from "./consumer/topic_follower.ts";
import { Producer } from "./producer/producer.ts";
import { storeRecords } from "./producer/store_records.ts";
import { encodeUtf8, textOf } from "../common/core/bytes/bytes.ts";
import { applicationTopic } from "../common/core/topic_names.ts";

/** The name of the entry that lists the state stores and topics of an application. */
export const APPLICATION_ENTRY = "application";

export async function readEntries(
  cluster: Cluster,
  applicationId: string,
): Promise<ReadonlyMap<string, string>> {
  const entries = new Map<string, string>();
  await new TopicFollower(applicationTopic(applicationId), {
    clear: () => entries.clear(),
    apply(fetched) {
      for (const { key, value } of fetched.records()) {
        const name = (key && textOf(key)) ?? "";
        if (value === null) entries.delete(name);
        else entries.set(name, textOf(value) ?? "");
      }
    },
  }).read(cluster);
  return entries;
}

export async function writeEntry(
  cluster: Cluster,
  applicationId: string,
  [name, text]: readonly [string, string],
): Promise<void> {
  const producer = new Producer(cluster, { idempotent: false, maxInFlight: 1, lingerMs: 0 });
  const record = { key: encodeUtf8(name), value: encodeUtf8(text), partition: 0 };
  await storeRecords(producer, applicationTopic(applicationId), [record]).finally(() => producer.abort());
}
