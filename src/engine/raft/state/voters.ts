/**
 * Tracks the voter sets and kraft.version values in the log (KIP-853). The newest voter set and the newest version take
 * effect at once, even before they are committed.
 */

import { type NodeId, type Offset, offset } from "../../../common/core/ids.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { KRaftVersionAt, ReplicaKey, Voter, VotersAt } from "../types.ts";

/**
 * Whether two keys can refer to the same replica. An unknown directory id, as in kraft.version 0, matches any directory
 * id.
 */
export function sameReplica(left: ReplicaKey, right: ReplicaKey): boolean {
  if (left.id !== right.id) return false;
  if (left.directoryId === right.directoryId) return true;
  return left.directoryId === ZERO_UUID || right.directoryId === ZERO_UUID;
}

/**
 * Whether `entry` and `key` have exactly the same node id and directory id. An unknown directory id in `entry` is not a
 * wildcard here, because the node may have got a new disk since the entry was written.
 */
export function isExactReplica(entry: ReplicaKey, key: ReplicaKey): boolean {
  return entry.id === key.id && entry.directoryId === key.directoryId;
}

/**
 * Returns a copy of `key` with only the node id and directory id. The argument may be a voter, which has more fields.
 */
export function keyOf(key: ReplicaKey): ReplicaKey {
  return { id: key.id, directoryId: key.directoryId };
}

/** A string key for maps, made of a replica's node id and directory id. */
export function keyText(key: ReplicaKey): string {
  return `${key.id}/${key.directoryId}`;
}

/** How many voters make a majority. */
export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The voter sets and versions in the log, newest last. Earlier ones are kept so that they can be restored when the log
 * is truncated.
 */
export class VoterHistory {
  #sets: VotersAt[];
  #versions: KRaftVersionAt[];

  constructor(sets: readonly VotersAt[], versions: readonly KRaftVersionAt[]) {
    this.#sets = [...sets];
    this.#versions = [...versions];
  }

  get latest(): VotersAt {
    return this.#sets.at(-1) ?? { offset: offset(-1), voters: [] };
  }

  get voters(): readonly Voter[] {
    return this.latest.voters;
  }

  get kraftVersion(): KRaftVersionAt {
    return this.#versions.at(-1) ?? { offset: offset(-1), version: 0 };
  }

  voter(id: NodeId): Voter | undefined {
    return this.voters.find((voter) => voter.id === id);
  }

  /**
   * Returns whether the replica is a voter. The node id must match, and so must the directory id unless it is unknown
   * on either side.
   */
  includes(key: ReplicaKey): boolean {
    return this.voters.some((voter) => sameReplica(voter, key));
  }

  /**
   * Whether the replica is a voter, or was removed from the voters by a change that may not be committed yet.
   *
   * A removed voter may become a candidate until its removal is committed. Its log may be the only log that is recent
   * enough to win an election (Raft thesis section 4.2.2).
   */
  mayNeed(key: ReplicaKey): boolean {
    return this.#sets.some(({ voters }) => voters.some((voter) => sameReplica(voter, key)));
  }

  /** Whether the replica is in any voter set whose record offset is in [`from`, `to`). */
  hadBetween(from: Offset, to: Offset, key: ReplicaKey): boolean {
    return this.#sets.some((set) =>
      set.offset >= from && set.offset < to && set.voters.some((voter) => isExactReplica(voter, key))
    );
  }

  append(sets: readonly VotersAt[], versions: readonly KRaftVersionAt[]): void {
    this.#sets.push(...sets);
    this.#versions.push(...versions);
  }

  /** Forgets the voter sets and kraft.version values that were written at or after `endOffset`. */
  truncateTo(endOffset: Offset): void {
    while ((this.#sets.at(-1)?.offset ?? -1) >= endOffset) this.#sets.pop();
    while ((this.#versions.at(-1)?.offset ?? -1) >= endOffset) this.#versions.pop();
  }

  /**
   * Replaces all voter sets and kraft.version values with those of a snapshot. In a static quorum, a snapshot contains
   * no voter set and no kraft.version, so the configured values are kept.
   */
  installSnapshot(voters: VotersAt | null, version: KRaftVersionAt | null): void {
    this.#sets = voters === null ? this.#sets.filter(({ offset }) => offset < 0) : [voters];
    this.#versions = version === null ? this.#versions.filter(({ offset }) => offset < 0) : [version];
  }

  /** Drops the voter sets and versions that a newer, committed record has replaced. */
  trimBelow(highWatermark: Offset): void {
    while (this.#sets.length > 1 && this.#sets[1]!.offset < highWatermark) this.#sets.shift();
    while (this.#versions.length > 1 && this.#versions[1]!.offset < highWatermark) this.#versions.shift();
  }

  /** Replaces the voter with the same id in memory only: kraft.version 0 cannot store new endpoints. */
  replaceInMemory(voter: Voter): void {
    const latest = this.latest;
    const voters = latest.voters.map((old) => old.id === voter.id ? voter : old);
    this.#sets[this.#sets.length - 1] = { offset: latest.offset, voters };
  }
}
