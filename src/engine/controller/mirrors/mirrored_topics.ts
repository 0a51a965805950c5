/**
 * Builds the metadata records for an UpdateMirror request, in which a broker reports on the source cluster of a mirror.
 * The records create local topics, follow the source's partition counts and configs, and note partitions that have
 * stopped or missed records.
 */

import { assert } from "../../../common/core/assert.ts";
import { validateTopicSettings } from "../../../common/config/changes/alter.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { type MetadataImage } from "../../../common/metadata/image.ts";
import {
  mirroredPartition,
  mirroredTopic,
  type MirroredTopicImage,
  mirrorRecord,
  mirrorsOf,
  partitionKey,
  type Range,
} from "../../../common/metadata/mirrors.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { UpdateMirrorRequest } from "../../../common/protocol/own/mirrors.ts";
import { topicSettingRecords } from "../config_changes.ts";
import { planPartitions } from "../handlers/37_create_partitions.ts";
import { isRefusal, type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "../partitions/cluster_view.ts";
import type { TopicCreations } from "../partitions/topic_creation.ts";
import { partitionRemovals } from "./mirror_changes.ts";
import { namedTopicConfigs } from "../../../common/metadata/replication_marks.ts";
import type { TopicPolicies } from "../partitions/topic_policies.ts";

/**
 * The maximum number of stored offset ranges that the source deleted before they were mirrored. Beyond it, the last
 * range of a partition grows to include the next one.
 */
const MAX_MISSED_RANGES = 20;

type SourceTopic = UpdateMirrorRequest["topics"][number];
type Decision = MetadataRecordDraft[] | Refusal;

export interface TopicPlanning {
  readonly mirror: string;
  readonly view: ClusterView;
  readonly policies: TopicPolicies;
  readonly creations: TopicCreations;
  readonly random: (bound: number) => number;
}

/** Creates the local topic, or gives it the source's new partitions and changed configs. */
export function* followTopic(topic: SourceTopic, planning: TopicPlanning): PlainSteps<Decision> {
  const { view, mirror } = planning;
  const { name, startOffsets } = topic;
  const entry = mirroredTopic(view.image, name);
  if (entry?.mirror !== mirror) return yield* createTopic(topic, planning);
  if (entry.state !== "mirroring") return [];
  const changes = configRecords(planning, topic, entry);
  const first = view.image.topics.byName.get(name)!.partitions.length;
  if (isRefusal(changes) || startOffsets.length <= first) return changes;
  const added = yield* planPartitions(
    view,
    { name, count: startOffsets.length, assignments: null },
    planning,
  );
  return isRefusal(added)
    ? added
    : [...changes, ...startRecords(entry.topicId, startOffsets, first), ...added];
}

function* createTopic(topic: SourceTopic, { view, mirror, creations }: TopicPlanning): PlainSteps<Decision> {
  const { name, sourceTopicId, startOffsets, configs } = topic;
  const numPartitions = startOffsets.length;
  const created = yield* creations.plan({
    name,
    numPartitions,
    replicationFactor: -1,
    assignments: [],
    configs,
  });
  if (isRefusal(created)) return created;
  const topicId = created.result.topicId!;
  assert(!view.image.topics.byName.has(name), "a mirror never takes over an existing topic");
  const deleted = mirrorsOf(view.image).topic.get(name);
  // The entry comes before the topic, so that no broker ever sees the topic as writable.
  return [
    ...deleted === undefined ? [] : partitionRemovals(view.image, new Set([deleted.topicId])),
    mirrorRecord("topic", name, {
      mirror,
      topicId,
      sourceTopicId,
      state: "mirroring",
      configs: configsOf(topic),
    }),
    ...startRecords(topicId, startOffsets, 0),
    ...created.records,
  ];
}

function configsOf({ configs }: SourceTopic): Record<string, string> {
  return Object.fromEntries(configs.map(({ name, value }) => [name, value]));
}

function startRecords(
  topicId: string,
  startOffsets: readonly number[],
  first: number,
): MetadataRecordDraft[] {
  return startOffsets.flatMap((startOffset, index) =>
    index < first || startOffset === 0
      ? []
      : mirrorRecord("partition", partitionKey(topicId, index), { startOffset })
  );
}

/** Applies the configs that the source has changed since they were last copied. */
function configRecords(
  { view, policies }: TopicPlanning,
  topic: SourceTopic,
  entry: MirroredTopicImage,
): Decision {
  const configs = configsOf(topic);
  const before = namedTopicConfigs(view.image, topic.name);
  const after = new Map(before);
  for (const name of Object.keys({ ...entry.configs, ...configs })) {
    const value = configs[name];
    if (value === undefined) after.delete(name);
    else if (value !== entry.configs[name]) after.set(name, value);
  }
  const problem = validateTopicSettings(after) ?? view.tieringProblem(after, before);
  if (problem !== null) return refuse(ErrorCode.INVALID_CONFIG, problem);
  return policies.admit(topic.name, { configs: after }) ?? [
    ...topicSettingRecords(view, view.image.topics.byName.get(topic.name)!, { configs: after }),
    mirrorRecord("topic", topic.name, { ...entry, configs }),
  ];
}

/** Records that a partition has stopped, or what it may have missed. Only its current leader may report that. */
export function recordIncident(
  image: MetadataImage,
  report: UpdateMirrorRequest["partitions"][number],
): Decision {
  const { topicId, partition, leaderEpoch, stopReason, missedFrom, missedTo, lateTo, comparedTo } = report;
  if (image.topics.byId.get(topicId as Uuid)?.partitions[partition]?.leaderEpoch !== leaderEpoch) {
    return refuse(ErrorCode.FENCED_LEADER_EPOCH, "the partition has another leader");
  }
  const before = mirroredPartition(image, topicId, partition);
  const after = {
    ...before,
    ...stopReason !== null && { stopReason },
    ...missedTo >= 0 && { missed: withRange(before.missed ?? [], { from: missedFrom, to: missedTo }) },
    ...lateTo > (before.lateTo ?? 0) && { lateTo },
    ...comparedTo > (before.comparedTo ?? 0) && { comparedTo },
  };
  return [mirrorRecord("partition", partitionKey(topicId, partition), after)];
}

function withRange(ranges: readonly Range[], added: Range): Range[] {
  const kept = ranges.filter(({ to }) => to < added.from).slice(0, MAX_MISSED_RANGES - 1);
  const merged = [...ranges.slice(kept.length), added];
  const from = Math.min(...merged.map(({ from }) => from));
  return [...kept, { from, to: Math.max(...merged.map(({ to }) => to)) }];
}
