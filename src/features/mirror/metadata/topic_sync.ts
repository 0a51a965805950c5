/**
 * Compares a mirror's source cluster with the local metadata, and asks the controller to create new topics and
 * partitions and to apply changed configs. It never deletes topics. The mirror's coordinator runs it periodically.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { partitionRefusal } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { EARLIEST, LATEST, offsetsOrRefusals, type PartialOffsets } from "../../../client/offsets.ts";
import { mirroredTopic } from "../../../common/metadata/mirrors.ts";
import { withCause } from "../../../common/protocol/own/mirrors.ts";
import type { MirrorContext } from "../context.ts";
import { type SyncResult, topicNotice } from "./notices.ts";
import { findTopics, type SourceTopic } from "./source_topics.ts";

const TOPICS_PER_UPDATE = 50;

export async function syncTopics(mirror: MirrorContext): Promise<SyncResult> {
  const { source, metadata } = await mirror.refreshedSource("metadata", null);
  const names = metadata.topics.flatMap(({ name }) => name ?? []);
  const { topics, notices } = await findTopics(source, mirror.settings, { names, broker: mirror.broker });
  const changed = topics.filter((topic) => isChanged(topic, mirror));
  const onFailure = (name: string, reason: string) => notices.push(topicNotice("pending", { name, reason }));
  for (let at = 0; at < changed.length; at += TOPICS_PER_UPDATE) {
    const some = changed.slice(at, at + TOPICS_PER_UPDATE);
    const { offsets: starts, refusals } = await startOffsetsOf(source, some, mirror.settings.fromMs);
    const updates = some.map(({ name, topicId, partitions, configs }) => ({
      name,
      sourceTopicId: topicId,
      startOffsets: partitions.map(({ index }) => starts.get(keyOf({ topic: name, partition: index })) ?? -1),
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    }));
    const unknown = updates.filter(({ startOffsets }) => startOffsets.includes(-1));
    const ready = updates.filter((update) => !unknown.includes(update));
    for (const { name, startOffsets } of unknown) {
      const key = startOffsets.map((_, partition) => keyOf({ topic: name, partition })).find((key) =>
        refusals.has(key)
      );
      onFailure(
        name,
        key === undefined ? "a partition has no reachable leader at the source" : withCause(
          "the source refuses to look up its first offset",
          partitionRefusal(key, refusals.get(key)),
        ),
      );
    }
    for (const { name, reason } of await mirror.update({ topics: ready })) {
      onFailure(name, withCause("this cluster refuses to create or change it", reason));
    }
  }
  const matching = [...topics, ...notices.filter(({ blocksPromotion }) => blocksPromotion)];
  return { notices, compared: new Set(matching.map(({ name }) => name)).size };
}

function isChanged({ name, partitions, configs }: SourceTopic, { image }: MirrorContext): boolean {
  const entry = mirroredTopic(image, name);
  return entry === null || partitions.length > image.topics.byName.get(name)!.partitions.length ||
    Object.keys({ ...configs, ...entry.configs }).some((config) => configs[config] !== entry.configs[config]);
}

/**
 * The first offset to copy from each partition whose leader responds: the earliest if `fromMs` is negative, otherwise
 * the first at or after that time, or the end if there is none. -1 means unknown.
 */
async function startOffsetsOf(
  source: Cluster,
  topics: readonly SourceTopic[],
  fromMs: number,
): Promise<PartialOffsets> {
  const places = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ index }) => ({ topic: name, partition: index }))
  );
  if (fromMs < 0) return await offsetsOrRefusals(source, places, { timestamp: EARLIEST });
  // The ends come first, so that a record that arrives between the two requests is not skipped.
  const ends = await offsetsOrRefusals(source, places, { timestamp: LATEST, isolation: "read_committed" });
  const found = await offsetsOrRefusals(source, places, { timestamp: fromMs });
  return {
    offsets: new Map(
      [...found.offsets].map(([key, offset]) => [key, offset >= 0 ? offset : ends.offsets.get(key) ?? -1]),
    ),
    refusals: new Map([...ends.refusals, ...found.refusals]),
  };
}
