/**
 * The changes of mirrors: those that a user requests (AlterMirror), and those that a broker reports (UpdateMirror).
 */

import { validateTopicSettings } from "../../../common/config/changes/alter.ts";
import { assert } from "../../../common/core/assert.ts";
import { fitsString, MAX_STRING_BYTES } from "../../../common/core/bytes/bytes.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { isValidTopicName } from "../../../common/core/topic_names.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import {
  mirroredPartition,
  mirroredTopic,
  type MirroredTopicImage,
  type MirrorImage,
  mirrorRecord,
  mirrorsOf,
  partitionKey,
  PRODUCER_IDS,
  type Range,
  readOnlyTopic,
  topicsOfMirror,
} from "../../../common/metadata/mirrors.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { namedTopicConfigs } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { AlterMirrorRequest, UpdateMirrorRequest } from "../../../common/protocol/own/mirrors.ts";
import { topicSettingRecords } from "../../../engine/controller/config_changes.ts";
import { planPartitions } from "../../../engine/controller/handlers/37_create_partitions.ts";
import { isRefusal, type Refusal, refuse } from "../../../engine/controller/outcome.ts";
import type { ClusterView } from "../../../engine/controller/partitions/cluster_view.ts";
import type { TopicCreations } from "../../../engine/controller/partitions/topic_creation.ts";
import type { TopicPolicies } from "../../../engine/controller/partitions/topic_policies.ts";

// Validates an AlterMirror request and builds its metadata records, which the handler writes.
//
// A mirror replicates topics from a source cluster into read-only local topics. Failover takes two actions: "seal"
// stops the replication of a topic (state "promoting"), and "promote" then makes it writable (state "promoted").
// Deleting a mirror requires that all its topics are promoted, and keeps these topics.

const MAX_MIRRORS = 100;
/** Clusters assign producer ids upwards from 0, and only a cluster with a mirror ever reaches this one. */
const FIRST_UNRESERVED_PRODUCER_ID = 2 ** 48;

type Decision = MetadataRecordDraft[] | Refusal;

export function changeMirror(
  image: MetadataImage,
  request: AlterMirrorRequest,
  { nowMs }: { readonly nowMs: number },
): Decision {
  const { name, action } = request;
  if (action === "create") return create(image, request);
  const mirror = mirrorsOf(image).mirror.get(name);
  if (mirror === undefined) return refuse(ErrorCode.RESOURCE_NOT_FOUND, "there is no such mirror");
  switch (action) {
    case "alter":
      return settingsRecords(mirror, request);
    case "pause":
    case "resume":
      if (mirror.state === "promoted") return invalid("the mirror has been promoted");
      return [mirrorRecord("mirror", name, { ...mirror, state: action === "pause" ? "paused" : "running" })];
    case "seal":
      return advancePromotion(image, mirror, request);
    case "promote": {
      const records = advancePromotion(image, mirror, request);
      return isRefusal(records)
        ? records
        : [...promotionTimes(image, request.topics ?? [], nowMs), ...records];
    }
    case "delete":
      return remove(image, name);
    default:
      return invalid(`unknown action "${action}"`);
  }
}

function invalid(message: string): Refusal {
  return refuse(ErrorCode.INVALID_REQUEST, message);
}

function create(image: MetadataImage, request: AlterMirrorRequest): Decision {
  const { name, source, sourceClusterId, fromMs } = request;
  const existing = mirrorsOf(image).mirror;
  if (!isValidTopicName(name)) return invalid("invalid name; expected letters, digits, '.', '_' and '-'");
  if (existing.has(name)) return refuse(ErrorCode.DUPLICATE_RESOURCE, "the mirror already exists");
  if (existing.size >= MAX_MIRRORS) return invalid(`a cluster can have at most ${MAX_MIRRORS} mirrors`);
  if (source === null || sourceClusterId === null) return invalid("a mirror needs a source");
  if (sourceClusterId === image.clusterId) {
    return invalid(
      `${source} has the id of this cluster, ${sourceClusterId}; a cluster cannot mirror itself`,
    );
  }
  const records = settingsRecords(
    { state: "running", source, sourceClusterId, topics: ["*"], groups: ["*"], fromMs, bytesPerSecond: 0 },
    request,
  );
  return isRefusal(records) ? records : [...reserveProducerIds(image), ...records];
}

function settingsRecords(before: MirrorImage, request: AlterMirrorRequest): Decision {
  const { name, source, sourceClusterId } = request;
  if (source !== null && sourceClusterId !== before.sourceClusterId) {
    return invalid(`${source} belongs to cluster ${sourceClusterId}; expected ${before.sourceClusterId}`);
  }
  const mirror = {
    ...before,
    source: source ?? before.source,
    topics: request.topics ?? before.topics,
    groups: request.groups ?? before.groups,
    ...request.followTrims !== null && { followTrims: request.followTrims },
    bytesPerSecond: request.bytesPerSecond < 0 ? before.bytesPerSecond : request.bytesPerSecond,
  };
  const client = Object.fromEntries(request.clientConfigs.map(({ name, value }) => [name, value]));
  if (!fitsString(JSON.stringify(mirror))) return invalid(`the patterns exceed ${MAX_STRING_BYTES} bytes`);
  if (!fitsString(JSON.stringify(client))) {
    return invalid(`the client configs exceed ${MAX_STRING_BYTES} bytes`);
  }
  const record = mirrorRecord("mirror", name, mirror);
  return source === null ? [record] : [mirrorRecord("client", name, client), record];
}

/**
 * Mirrored batches keep their producer ids. A local producer with one of those ids could be fenced, or have its batches
 * dropped as duplicates. The first mirror therefore makes the cluster skip the ids that sources use.
 */
function reserveProducerIds({ nextProducerId: from }: MetadataImage): MetadataRecordDraft[] {
  const to = FIRST_UNRESERVED_PRODUCER_ID;
  if (from >= to) return [];
  return [
    { type: "ProducerIdsRecord", data: { brokerId: -1, brokerEpoch: -1, nextProducerId: to } },
    mirrorRecord("reserved", PRODUCER_IDS, { from, to }),
  ];
}

/**
 * Seals or promotes the listed topics; repeating a request is harmless. With `isFinal`, the mirror itself becomes
 * "promoted" and adds no further topics.
 */
function advancePromotion(image: MetadataImage, mirror: MirrorImage, request: AlterMirrorRequest): Decision {
  const { name, action, isFinal } = request;
  const topics = topicsOfMirror(image, name);
  const listed = new Set(request.topics);
  const records: MetadataRecordDraft[] = [];
  for (const topic of listed) {
    const entry = topics.get(topic);
    if (entry === undefined) return invalid(`the mirror has no topic "${topic}"`);
    if (action === "promote" && entry.state === "mirroring") return invalid(`topic "${topic}" is not sealed`);
    const state = action === "seal" ? "promoting" : "promoted";
    if (entry.state !== "promoted") records.push(mirrorRecord("topic", topic, { ...entry, state }));
  }
  const isForced = request.failoverOffsets.length > 0;
  for (const { topic, partition, offset } of isForced ? request.failoverOffsets : request.endOffsets) {
    const entry = topics.get(topic);
    if (!listed.has(topic) || image.topics.byName.get(topic)!.partitions[partition] === undefined) {
      return invalid(
        `invalid end offset for ${topic}-${partition}; expected a partition of a listed topic`,
      );
    }
    // The offsets of a repeated promotion would include the markers that the first one has appended.
    if (entry?.state !== "mirroring") continue;
    const before = mirroredPartition(image, entry.topicId, partition);
    records.push(
      mirrorRecord("partition", partitionKey(entry.topicId, partition), {
        ...before,
        endOffset: offset,
        ...isForced && { failoverOffset: offset },
      }),
    );
  }
  if (!isFinal) return records;
  if ([...topics].some(([topic, { state }]) => state === "mirroring" && !listed.has(topic))) {
    return invalid("the mirror has a topic that is new, or that this user is not authorized to describe");
  }
  return [mirrorRecord("mirror", name, { ...mirror, state: "promoted" }), ...records];
}

/** Stores the time for the topics that become writable now, and removes that of deleted topics. */
function promotionTimes(
  image: MetadataImage,
  topics: readonly string[],
  nowMs: number,
): MetadataRecordDraft[] {
  const deleted = [...mirrorsOf(image).promotion.keys()].filter((id) =>
    image.topics.byId.get(id as Uuid) === undefined
  );
  const promoted = topics.flatMap((topic) => readOnlyTopic(image, topic)?.topicId ?? []);
  return [
    ...deleted.map((id) => mirrorRecord("promotion", id, null)),
    ...promoted.map((id) => mirrorRecord("promotion", id, nowMs)),
  ];
}

function remove(image: MetadataImage, name: string): Decision {
  const readOnly = [...topicsOfMirror(image, name)].filter(([, { state }]) => state !== "promoted");
  if (readOnly.length > 0) {
    return invalid(`the mirror still has ${counted(readOnly.length, "read-only topic")}`);
  }
  const topics = [...mirrorsOf(image).topic].filter(([, { mirror }]) => mirror === name);
  return [
    ...partitionRemovals(image, new Set(topics.map(([, { topicId }]) => topicId))),
    ...topics.map(([topic]) => mirrorRecord("topic", topic, null)),
    mirrorRecord("mirror", name, null),
    mirrorRecord("client", name, null),
  ];
}

/** The records that remove the partition entries of these topics. */
function partitionRemovals(
  image: MetadataImage,
  topicIds: ReadonlySet<string>,
): MetadataRecordDraft[] {
  return [...mirrorsOf(image).partition.keys()]
    .filter((key) => topicIds.has(key.slice(0, key.lastIndexOf("/"))))
    .map((key) => mirrorRecord("partition", key, null));
}

// Builds the metadata records for an UpdateMirror request, in which a broker reports on the source cluster of a mirror.
// The records create local topics, follow the source's partition counts and configs, and note partitions that have
// stopped or missed records.

/**
 * The maximum number of stored offset ranges that the source deleted before they were mirrored. Beyond it, the last
 * range of a partition grows to include the next one.
 */
const MAX_MISSED_RANGES = 20;

type SourceTopic = UpdateMirrorRequest["topics"][number];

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
