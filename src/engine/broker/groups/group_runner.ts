/**
 * Runs the group shard of one `__consumer_offsets` partition that this broker leads. The shard is the state machine of
 * the partition's groups, and `ShardRunner` loads it and writes its records. This subclass adds the record format,
 * metrics and warnings.
 */

import { GroupShard } from "../../coordinator/group/group_shard.ts";
import { refuseGroupRequest } from "../../coordinator/group/refusal.ts";
import type {
  Append,
  Effects,
  GroupConfig,
  GroupEvent,
  GroupRecord,
  GroupRequest,
  GroupResponse,
  MemberIdSource,
  Moment,
} from "../../coordinator/group/types.ts";
import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import { endTxnMarkerOf } from "../../log/producers/producer_state.ts";
import type { BatchCursor } from "../../../common/records/batch.ts";
import { visitRecords } from "../coordination/log_replay.ts";
import { ShardRunner, type WithoutToken } from "../coordination/shard_runner.ts";
import type { KeyValue, RunnerParts } from "../coordination/shard_writer.ts";
import { decodeGroupRecord, encodeGroupRecord } from "./group_records.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { GroupHistory } from "./group_history.ts";

/** The counters of all groups of a broker. */
export class GroupCounters {
  /** The number of rebalances that completed their join phase. */
  rebalances = 0;
  /** The number of committed offsets that were written to the log. */
  offsetCommits = 0;
}

export interface GroupRunnerParts extends RunnerParts {
  readonly counters: GroupCounters;
  readonly history: GroupHistory;
  readonly config: GroupConfig;
  readonly newUuid: MemberIdSource;
  readonly topics: () => TopicsImage;
  /** Called when the whole log has been read. */
  readonly onLoaded: () => void;
}

export type ShardRequest = WithoutToken<GroupRequest>;

export class GroupRunner extends ShardRunner<GroupEvent, GroupRequest, GroupRecord, GroupResponse> {
  readonly shard: GroupShard;
  readonly #parts: GroupRunnerParts;
  readonly #warnings: WarningLimiter;
  /** Kafka's type numbers of the unknown records that were skipped while loading the log. */
  readonly unknownTypes = new Set<number>();

  constructor(parts: GroupRunnerParts) {
    super(parts);
    this.#warnings = new WarningLimiter(parts, { repeatMs: 10_000 });
    this.#parts = parts;
    this.shard = new GroupShard(parts.config, parts.newUuid);
  }

  /** Removes the offsets of deleted topics. */
  onTopicsDeleted(topics: readonly { readonly name: string; readonly topicId: string }[]): void {
    if (this.isLoaded) this.notice({ type: "topicsDeleted", topics });
  }

  protected override stepShard(event: GroupEvent, now: Moment): Effects {
    this.shard.useTopics(this.#parts.topics());
    const effects = this.shard.step(event, now);
    for (const { to } of effects.transitions) {
      if (to === "CompletingRebalance") this.#parts.counters.rebalances++;
    }
    for (const activity of effects.activity) this.#parts.history.add(activity);
    for (const group of effects.tooLarge) this.#warnTooLarge(group);
    if (event.type === "loaded") this.#parts.onLoaded();
    return effects;
  }

  #warnTooLarge(group: string): void {
    const { config } = this.#parts;
    this.#warnings.warn(
      "cannot store a consumer group: the metadata and assignments of its members are too large for one " +
        "record",
      {
        group,
        limit: `max.message.bytes=${config.maxRecordBytes} of ${this.partition.topic}`,
      },
      { key: group },
    );
  }

  protected override replay(batch: BatchCursor): number {
    const { producerId } = batch;
    if (batch.isControl) {
      const marker = endTxnMarkerOf(batch);
      if (marker !== null) this.shard.replayMarker({ producerId, committed: !marker.aborted });
      return 0;
    }
    const timestampMs = Number(batch.maxTimestamp);
    return visitRecords(batch, (key, value) => {
      const record = decodeGroupRecord(key, value);
      if (record === null) this.unknownTypes.add(new ByteReader(key).readInt16());
      else this.shard.replay(record, batch.isTransactional ? producerId : -1, timestampMs);
    }, this.#parts.logger);
  }

  protected override encode(record: GroupRecord): KeyValue {
    return encodeGroupRecord(record);
  }

  protected override ownerOf(what: GroupRecord | GroupEvent): string | undefined {
    if ("key" in what) return "group" in what.key ? what.key.group : what.key.groupId;
    if ("groupId" in what) return what.groupId;
    if ("request" in what) return what.request.groupId;
    return "group" in what ? what.group.groupId : undefined;
  }

  protected override refuse(request: GroupRequest, errorCode: number): GroupResponse {
    return refuseGroupRequest(request, errorCode);
  }

  protected override describe(): { readonly [what: string]: number } {
    return { groups: this.shard.groupCount };
  }

  protected override onWritten(appends: readonly Append[]): void {
    this.#parts.counters.offsetCommits += appends.reduce((sum, one) => sum + offsetsIn(one), 0);
  }
}

function offsetsIn({ records }: Append): number {
  return records.reduce(
    (sum, { type, value }) => sum + (type === "offsetCommit" && value !== null ? 1 : 0),
    0,
  );
}
