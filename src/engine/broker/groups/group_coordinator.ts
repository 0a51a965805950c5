/**
 * The group coordinator of a broker. It has one shard for each `__consumer_offsets` partition that this broker leads.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import type { DeletedTopic, GroupResponse } from "../../coordinator/group/types.ts";
import type { ShardMarker } from "../../coordinator/shard.ts";
import { javaUuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { Later } from "../../../common/core/work/later.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { configResourceKey } from "../../../common/metadata/image.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { possibleReplicas, type TopicToCreate } from "../auto_topics.ts";
import { type CoordinatorParts, LedShards } from "../coordination/led_shards.ts";
import type { Partition } from "../replica/partition.ts";
import { groupConfigOf } from "./group_config.ts";
import { GroupHistory } from "./group_history.ts";
import { GroupCounters, GroupRunner, type ShardRequest } from "./group_runner.ts";
import { ReaderIndex } from "./reader_index.ts";

export interface GroupCoordinatorParts extends CoordinatorParts {
  readonly random: Random;
  readonly plugins: OffsetRules;
}

/**
 * Who sends a commit or a trim for a topic: its importer, a "local" client beside that importer, or a "former importer"
 * that has not learned of the end of its import.
 */
export type WriteOrigin = "importer" | "local" | "former importer";

/** The rules that the broker's plugins add to committed offsets; see plugins.ts. */
export interface OffsetRules {
  offsetsHeldUntilMs(groupId: string, topic: string): number;
  protectedTopicOf(groupId: string): string | undefined;
  originOf(clientId: string | null, topic: string): WriteOrigin | undefined;
}

export class GroupCoordinator {
  readonly counters = new GroupCounters();
  readonly history: GroupHistory;
  readonly readers: ReaderIndex;
  readonly shards: LedShards<GroupRunner>;
  readonly #parts: GroupCoordinatorParts;
  #topicsVersion = 0;
  readonly #warnings: WarningLimiter;

  constructor(parts: GroupCoordinatorParts) {
    this.#parts = parts;
    this.readers = new ReaderIndex(parts.clock);
    this.history = new GroupHistory(parts, {
      readers: this.readers,
      hasGroup: (groupId) => this.shards.shardOf(groupId)?.shard.hasGroup(groupId) ?? false,
    });
    this.#warnings = new WarningLimiter(parts);
    this.shards = new LedShards(OFFSETS_TOPIC, {
      ...parts,
      topic: () => offsetsTopic(parts),
      start: (partition) => this.#start(partition),
    });
  }

  /**
   * Handles a metadata change. Removes the offsets of deleted topics, and notes whether subscription patterns may now
   * match a different set of topics.
   */
  onMetadata(change: MetadataChange): void {
    const gone: DeletedTopic[] = [];
    let affectsPatterns = change.security;
    for (const topic of change.topics.values()) {
      if (topic.after === null) gone.push({ name: topic.name, topicId: topic.id });
      affectsPatterns ||= topic.before === null || topic.after === null;
    }
    if (affectsPatterns) this.#topicsVersion++;
    if (gone.length === 0) return;
    void runSteps(this.#forget(gone), { loop: this.#parts, what: `${OFFSETS_TOPIC}: topicsDeleted` });
  }

  /**
   * Removes the committed offsets of deleted topics, one `__consumer_offsets` partition per step.
   *
   * It is safe to do this gradually. Nobody commits offsets for a deleted topic. A new topic with the same name does
   * not inherit the old offsets, because its topic id differs.
   */
  *#forget(topics: readonly DeletedTopic[]): Generator<void> {
    for (const shard of [...this.shards]) yield shard.onTopicsDeleted(topics);
  }

  /**
   * A counter that increases when topics are created or deleted, and when permissions change. After such a change, a
   * subscription pattern may match a different set of topics.
   */
  get topicsVersion(): number {
    return this.#topicsVersion;
  }

  /**
   * Sends a request to the shard of a group; returns the result of `refuse` when this broker does not lead the shard.
   */
  ask<T extends GroupResponse>(
    groupId: string,
    request: ShardRequest,
    refuse: (errorCode: number) => T,
  ): T | Later<T> {
    const shard = this.shards.shardOf(groupId);
    if (shard === undefined) return refuse(ErrorCode.NOT_COORDINATOR);
    return shard.request(request).valueOrSelf() as T | Later<T>;
  }

  /**
   * Ends a transaction in a partition of `__consumer_offsets`. Resolves with an error code once the marker is
   * committed.
   */
  async endTransaction(index: number, marker: ShardMarker): Promise<number> {
    for (const shard of this.shards) {
      if (shard.partition.index !== index) continue;
      const { errorCode } = await shard.request({ type: "endTransaction", marker }) as { errorCode: number };
      return errorCode;
    }
    return ErrorCode.NOT_COORDINATOR;
  }

  /**
   * Logs a warning if `__consumer_offsets` has records of unknown types, such as those of a newer Kafka. The
   * broker keeps these records but does not use them. The warning is logged once, after all its shards are loaded.
   */
  #warnOfUnknownTypes(): void {
    const shards = [...this.shards];
    if (this.shards.isIncomplete || shards.some(({ isLoaded }) => !isLoaded)) return;
    const types = [...new Set(shards.flatMap(({ unknownTypes }) => [...unknownTypes]))].sort((a, b) => a - b);
    const recordTypes = types.join(", ");
    if (types.length === 0) return;
    this.#warnings.warn(
      "__consumer_offsets has unsupported record types; they are kept but ignored",
      { recordTypes },
      { key: recordTypes },
    );
  }

  #start(partition: Partition): GroupRunner {
    const { clock, timers, logger, config, random, metadata, plugins } = this.#parts;
    return new GroupRunner({
      counters: this.counters,
      history: this.history,
      topics: () => metadata.image.topics,
      onLoaded: () => this.#warnOfUnknownTypes(),
      partition,
      config: groupConfigOf(config, {
        overridesOf: (groupId) =>
          metadata.image.configs.get(configResourceKey(ConfigResourceType.GROUP, groupId)),
        maxRecordBytes: () => partition.log.config.maxMessageBytes,
        offsetsHeldUntilMs: (groupId, topic) =>
          plugins.protectedTopicOf(groupId) === topic ? Infinity : plugins.offsetsHeldUntilMs(groupId, topic),
        isProtected: (groupId, topic) => plugins.protectedTopicOf(groupId) === topic,
        commitOriginOf(clientId, topic) {
          const origin = plugins.originOf(clientId, topic);
          return origin === "importer" || origin === "local" ? origin : null;
        },
      }),
      newUuid: () => javaUuidFromRandom((length) => random.bytes(length)),
      clock,
      timers,
      logger,
    });
  }
}

function offsetsTopic({ config, metadata }: GroupCoordinatorParts): TopicToCreate {
  return {
    name: OFFSETS_TOPIC,
    partitions: config.get("offsets.topic.num.partitions"),
    replicationFactor: possibleReplicas(config.get("offsets.topic.replication.factor"), metadata, config),
    configs: {
      "cleanup.policy": "compact",
      "compression.type": "producer",
      "segment.bytes": String(config.get("offsets.topic.segment.bytes")),
    },
  };
}
