/** The share coordinator of a broker: a shard for each `__share_group_state` partition that is led here. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import {
  nameOf,
  type ShareKey,
  stateError,
  type StateEvent,
  type StateOperation,
  type StateRecord,
  type StateRequest,
  type StateResponse,
} from "../../coordinator/share/state_requests.ts";
import { type StateConfig, type StateEffects, StateShard } from "../../coordinator/share/state_shard.ts";
import type { Moment } from "../../coordinator/shard.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  shareSnapshotKey,
  shareSnapshotValue,
  shareUpdateValue,
} from "../../../common/protocol/records/groups/share_state.ts";
import type { BatchCursor } from "../../../common/records/batch.ts";
import { possibleReplicas, type TopicToCreate } from "../auto_topics.ts";
import { type CoordinatorParts, LedShards } from "../coordination/led_shards.ts";
import { visitRecords } from "../coordination/log_replay.ts";
import { ShardRunner } from "../coordination/shard_runner.ts";
import type { KeyValue } from "../coordination/shard_writer.ts";
import { decodeValue, encodeRecord } from "../groups/group_records.ts";
import type { Partition } from "../replica/partition.ts";

/** Kafka's type numbers for the two kinds of share state record. Both kinds use the same key format. */
const SNAPSHOT = 0;
const UPDATE = 1;

export class StateCoordinator {
  readonly shards: LedShards<StateRunner>;

  constructor(parts: CoordinatorParts) {
    this.shards = new LedShards(SHARE_STATE_TOPIC, {
      ...parts,
      topic: () => stateTopic(parts),
      start: (partition) => new StateRunner({ ...parts, partition }),
    });
  }

  /** Deletes the share group state of each topic that this metadata change has deleted. */
  onMetadata(change: MetadataChange): void {
    const topicIds = new Set(
      [...change.topics.values()].filter(({ after }) => after === null).map(({ id }) => id),
    );
    if (topicIds.size > 0) { for (const shard of this.shards) shard.onTopicsDeleted(topicIds); }
  }

  async ask(key: ShareKey, operation: StateOperation): Promise<StateResponse> {
    const shard = this.shards.shardOf(nameOf(key));
    if (shard === undefined) return stateError(ErrorCode.NOT_COORDINATOR);
    const response = await shard.request({ ...operation, key });
    if (operation.type !== "initialize" || response.errorCode !== ErrorCode.NONE) return response;
    // Flushes a newly initialized share state to disk before responding. The group coordinator never repeats an
    // initialization that has succeeded, so the state must survive a power failure.
    const { partition } = shard;
    return await partition.flushed(partition.log.logEndOffset)
      ? response
      : stateError(ErrorCode.NOT_COORDINATOR);
  }
}

export class StateRunner extends ShardRunner<StateEvent, StateRequest, StateRecord, StateResponse> {
  readonly shard: StateShard;
  readonly #parts: CoordinatorParts;

  constructor(parts: CoordinatorParts & { readonly partition: Partition }) {
    super(parts);
    this.#parts = parts;
    const { config, metadata, partition } = parts;
    this.shard = new StateShard(stateConfigOf(config), {
      topics: () => metadata.image.topics,
      endOffset: () => partition.log.logEndOffset,
    });
  }

  onTopicsDeleted(topicIds: ReadonlySet<Uuid>): void {
    if (this.isLoaded) this.notice({ type: "topicsDeleted", topicIds });
  }

  protected override stepShard(event: StateEvent, now: Moment): StateEffects {
    const effects = this.shard.step(event, now);
    if (effects.neededFrom !== null) void this.#prune(effects.neededFrom);
    if (effects.cut !== null) {
      const { key: { groupId: group, topicId, partition }, offset } = effects.cut;
      const topic = this.#parts.metadata.image.topics.byId.get(topicId)?.name ?? topicId;
      const message =
        "the log has lost records that a share group had read; the group continues with the new records";
      this.#parts.logger.warn(message, { group, topic, partition, offset });
    }
    return effects;
  }

  /**
   * Deletes the state records below `neededFrom`. Newer snapshots replace these records. The log is flushed first, so
   * that the snapshots are safely on disk.
   */
  async #prune(neededFrom: number): Promise<void> {
    const { partition } = this;
    const offset = Math.min(neededFrom, partition.highWatermark);
    if (offset <= partition.log.logStartOffset) return;
    const isFlushed = await partition.flushed(partition.log.logEndOffset);
    if (isFlushed && this.isLoaded && partition.isLeader && !partition.log.isBusy) {
      partition.raiseLogStart(offset);
    }
  }

  protected override replay(batch: BatchCursor): number {
    if (batch.isControl) return 0;
    return visitRecords(batch, (key, value) => {
      const record = decodeStateRecord(key, value);
      if (record !== null) this.shard.replay(record, batch.baseOffset);
    }, this.#parts.logger);
  }

  protected override encode(record: StateRecord): KeyValue {
    return encodeStateRecord(record);
  }

  protected override ownerOf(what: StateRecord | StateEvent): string | undefined {
    return "key" in what ? nameOf(what.key) : undefined;
  }

  protected override refuse(_request: StateRequest, errorCode: number): StateResponse {
    return stateError(errorCode);
  }

  protected override describe(): { readonly [what: string]: number } {
    return { sharePartitions: this.shard.size };
  }
}

/** Encodes a record of `__share_group_state`. The bytes are valid until the next record is encoded. */
export function encodeStateRecord({ type, key, value }: StateRecord): KeyValue {
  const [prefix, message] = type === "snapshot" ? [SNAPSHOT, shareSnapshotValue] : [UPDATE, shareUpdateValue];
  return encodeRecord({ prefix, key: shareSnapshotKey, value: message }, { key, value });
}

/** Decodes a record of `__share_group_state`. Returns null for a record type newer than Kafka 4.4. */
export function decodeStateRecord(keyBytes: Uint8Array, bytes: Uint8Array | null): StateRecord | null {
  const reader = new ByteReader(keyBytes);
  const prefix = reader.readInt16();
  if (prefix !== SNAPSHOT && prefix !== UPDATE) return null;
  const key = codecOf(shareSnapshotKey, 0).decode(reader);
  if (prefix === SNAPSHOT) {
    return { type: "snapshot", key, value: bytes && decodeValue(shareSnapshotValue, bytes).value };
  }
  return bytes && { type: "update", key, value: decodeValue(shareUpdateValue, bytes).value };
}

export function stateConfigOf(config: BrokerConfig): StateConfig {
  return {
    updatesPerSnapshot: config.get("share.coordinator.snapshot.update.records.per.snapshot"),
    writeTimeoutMs: config.get("share.coordinator.write.timeout.ms"),
    coldSnapshotIntervalMs: config.get("share.coordinator.cold.partition.snapshot.interval.ms"),
    pruneIntervalMs: config.get("share.coordinator.state.topic.prune.interval.ms"),
  };
}

function stateTopic({ config, metadata }: CoordinatorParts): TopicToCreate {
  const replicas = config.get("share.coordinator.state.topic.replication.factor");
  return {
    name: SHARE_STATE_TOPIC,
    partitions: config.get("share.coordinator.state.topic.num.partitions"),
    replicationFactor: possibleReplicas(replicas, metadata, config),
    configs: {
      "cleanup.policy": "delete",
      "compression.type": "producer",
      "min.insync.replicas": String(config.get("share.coordinator.state.topic.min.isr")),
      "retention.ms": "-1",
      "segment.bytes": String(config.get("share.coordinator.state.topic.segment.bytes")),
    },
  };
}
