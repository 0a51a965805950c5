/**
 * Preserves the log records of streams groups (KIP-1071), which Sluice does not support yet. Other broker software,
 * such as Kafka, may have written these records.
 *
 * The id of such a group cannot be used until DeleteGroups deletes the group. Kafka is less strict: it lets a classic
 * consumer take over the id of an empty streams group.
 */

import { ErrorCode } from "../../protocol/error_codes.ts";
import type { Moment } from "../shard.ts";
import type { Commit, Group } from "./group.ts";
import type { KeptRecord } from "./types.ts";

/** Kafka's default session timeout for members of streams groups. It starts when the coordinator loads the group. */
const SESSION_TIMEOUT_MS = 45_000;

interface ShardTimes {
  readonly now: Moment;
  readonly loadedAtMs: number;
}

export class KeptGroup implements Group {
  readonly groupId: string;
  readonly type = "streams";
  readonly protocolType = "streams";
  readonly epoch = 0;
  /** Always empty, because the members of a streams group are not tracked. */
  readonly members = { size: 0 };
  /** The group's records, keyed by their key bytes as a string. */
  readonly records = new Map<string, KeptRecord>();
  readonly #shard: ShardTimes;

  constructor(shard: ShardTimes, { key }: KeptRecord) {
    this.#shard = shard;
    this.groupId = key.groupId;
  }

  apply(record: KeptRecord): void {
    const name = String(record.keyBytes);
    if (record.value === null) this.records.delete(name);
    else this.records.set(name, record);
  }

  /**
   * The group's state. Sluice accepts no heartbeats for streams groups, so all their members time out. A group that was
   * loaded with members is therefore Stable for one session timeout, and then Empty.
   */
  get state(): "Empty" | "Stable" {
    const { now, loadedAtMs } = this.#shard;
    const hasMembers = [...this.records.values()].some(({ memberId }) => memberId !== null);
    return hasMembers && now.monotonicMs < loadedAtMs + SESSION_TIMEOUT_MS ? "Stable" : "Empty";
  }

  /**
   * Rejects offset commits from members. Two kinds of commit are accepted: a commit without an epoch while the group is
   * empty, and a transactional commit without a member id.
   */
  checkCommit({ type, request }: Commit): number {
    const { generationIdOrMemberEpoch: epoch, memberId, groupInstanceId } = request;
    const isAnonymous = type === "txnOffsetCommit" && epoch === -1 && memberId === "" &&
      groupInstanceId === null;
    const isOfNobody = epoch < 0 && this.state === "Empty";
    return isAnonymous || isOfNobody ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  checkOffsetFetch(): number {
    return ErrorCode.NONE;
  }

  checkOffsetDelete(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  subscription(): () => boolean {
    return () => true;
  }

  retentionStart(): null {
    return null;
  }

  tombstones(): KeptRecord[] {
    return Array.from(this.records.values(), (record) => ({ ...record, value: null }));
  }
}
