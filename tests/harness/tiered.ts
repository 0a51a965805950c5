/** A node whose topics move to a folder soon, for tests of remote storage. */

import { deleteRecords } from "../../src/common/protocol/messages/21_delete_records.ts";
import { temporaryDirectory } from "./broker.ts";
import { batch, recordsIn } from "./batches.ts";
import { check, createTopic, type Place, produceTo, tryFetch } from "./requests.ts";
import type { WireClient } from "./wire.ts";

/** Of a segment that takes one of {@link fill}'s batches. */
const SEGMENT_BYTES = 1_000;

/** Configs of a node that looks for work all the time. */
export function tieredNode(
  folder = temporaryDirectory(),
): Readonly<Record<string, string | number | boolean>> {
  return {
    "remote.storage.url": `file://${folder}`,
    "remote.log.manager.task.interval.ms": 20,
    "log.retention.check.interval.ms": 20,
    "log.initial.task.delay.ms": 0,
    "log.segment.delete.delay.ms": 0,
  };
}

/** Configs of a node that keeps no deleted topic for `topic undelete`. */
export const DELETES_AT_ONCE = { "delete.topic.keep.ms": 0 };

/** The files of a folder whose names end with `suffix`, the oldest segment first. */
export function storedFiles(folder: string, suffix: string): string[] {
  const found: string[] = [];
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) found.push(...storedFiles(`${folder}/${name}`, suffix));
    else if (name.endsWith(suffix)) found.push(`${folder}/${name}`);
  }
  return found.sort();
}

/** Creates a topic that keeps as little as possible on the disk. */
export async function createTiered(
  client: WireClient,
  topic: string,
  configs: Readonly<Record<string, string>> = {},
): Promise<string> {
  return await createTopic(client, topic, {
    configs: {
      "remote.storage.enable": "true",
      "internal.segment.bytes": String(SEGMENT_BYTES),
      "local.retention.bytes": "1",
      ...configs,
    },
  });
}

/** Deletes the records of partition 0 below an offset. */
export async function deleteBelow(client: WireClient, topic: string, offset: number) {
  const { topics } = await client.send(deleteRecords, 2, {
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs: 10_000,
  });
  return topics[0]!.partitions[0]!;
}

/** Produces batches of ten records, each of which fills a segment; the values are the offsets. */
export async function fill(client: WireClient, place: Place, segments: number, from = 0): Promise<void> {
  for (let at = from; at < from + segments * 10; at += 10) {
    const records = Array.from({ length: 10 }, (_, index) => ({
      value: String(at + index).padEnd(80, "."),
      timestamp: TIME_0 + at + index,
    }));
    await produceTo(client, place, batch(records));
  }
}

/** The timestamp of the first of {@link fill}'s records; each is a millisecond later than the one before. */
export const TIME_0 = Date.now() - 100_000;

/** The offsets and values from `offset` to the high watermark, as a consumer reads that waits for what must come. */
export async function readTiered(
  client: WireClient,
  place: Place,
  offset: number,
  options: Parameters<typeof tryFetch>[3] = {},
): Promise<string[]> {
  const found: string[] = [];
  for (let position = offset;;) {
    const read = await tryFetch(client, place, position, { maxWaitMs: 5_000, ...options });
    check(`fetch ${place.topic} from ${position}`, read.errorCode);
    for (const record of recordsIn(read.records)) {
      if (record.offset < position) continue;
      found.push(`${record.offset} ${new TextDecoder().decode(record.value!).replace(/\.+$/, "")}`);
      position = record.offset + 1;
    }
    if (position >= read.highWatermark) return found;
  }
}

/** What {@link readTiered} gives of what {@link fill} has produced. */
export function filled(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => `${from + index} ${from + index}`);
}
