/**
 * Transfers the record locks of share groups in a planned leader change, so that records in progress are not
 * redelivered. Each broker has one instance, which acts for both the old and the new leader.
 *
 * The old leader stores the acknowledgements that it has taken, and leaves its locks here. The new leader asks for them
 * as soon as it is named, and reads no group's state before it has the response. The workers then renew and acknowledge
 * at the new leader. If a step fails, the locks are gone and the records are delivered again, as after a crash.
 */

import type { HeldLock } from "../../coordinator/share/share_partition.ts";
import { addTo } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { MetadataImage, PartitionImage } from "../../../common/metadata/image.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { shareLocks } from "../../../common/protocol/own/share_locks.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Peers } from "../peers.ts";
import { isPlanned } from "../replica/role.ts";

/** How long the old leader tries to store its last acknowledgements. */
export const LAST_WRITE_MS = 3_000;
/** How long the old and the new leader wait for each other. */
const HANDOVER_TIMEOUT_MS = LAST_WRITE_MS + 1_000;

interface HandoverParts {
  readonly nodeId: NodeId;
  readonly platform: Pick<Platform, "clock" | "timers">;
  readonly metadata: MetadataCache;
  readonly logger: Logger;
}

interface HandoverPartition {
  readonly topicId: Uuid;
  readonly index: number;
}

interface PartitionWithEpoch extends HandoverPartition {
  readonly leaderEpoch: number;
}

/** The locks of one group in one partition, and the state that they belong to. */
export interface GroupLocks {
  readonly groupId: string;
  readonly stateEpoch: number;
  readonly ordersKeys: boolean;
  readonly locks: readonly HeldLock[];
}

/** The locks of a partition that no share partition has now. */
interface Kept extends HandoverPartition {
  groups: GroupLocks[];
  /** Resolves when `groups` is complete. */
  arrived: Promise<unknown>;
  /** The number of promises passed to `keep` that are still pending. */
  awaited: number;
}

/** Whether the locks of the leader epoch of `before` are still good in that of `after`. */
function keepsLocks(before: PartitionImage, after: PartitionImage): boolean {
  return after.leader === before.leader ? after.leaderRecoveryState === 0 : isPlanned(before, after);
}

export class LockHandover {
  readonly #broker: HandoverParts;
  readonly #peers: Peers;
  readonly #kept = new Map<string, Kept>();
  /** The old leaders whose responses are due; one entry for each request. */
  readonly #asked: NodeId[] = [];
  #onKeptChanged = () => {};

  constructor(broker: HandoverParts, peers: Peers) {
    this.#broker = broker;
    this.#peers = peers;
  }

  /** Whether a broker's response is due. A stopping leader is fenced during the handover, and still responds. */
  awaits(id: NodeId): boolean {
    return this.#asked.includes(id);
  }

  /** Keeps locks for the partition's next leader epoch. `coming` must not reject. */
  keep({ topicId, index }: HandoverPartition, coming: Promise<readonly GroupLocks[]>): void {
    const key = keyOf({ topicId, index });
    const kept = this.#kept.get(key) ?? { topicId, index, groups: [], arrived: coming, awaited: 0 };
    this.#kept.set(key, kept);
    kept.awaited++;
    const added = coming.then((groups) => {
      kept.awaited--;
      this.#replace(kept, [...kept.groups, ...groups]);
    });
    kept.arrived = Promise.all([kept.arrived, added]);
  }

  /** Resolves when the former leader has stored its last changes, and its locks are here. */
  async arrived(place: HandoverPartition): Promise<void> {
    if (this.#broker.metadata.isBehind) await this.#broker.metadata.whenCaughtUp();
    await this.#kept.get(keyOf(place))?.arrived;
  }

  /** Removes the locks of a group. Returns those that fit its state. */
  take(place: HandoverPartition, { groupId, stateEpoch, ordersKeys }: Omit<GroupLocks, "locks">): HeldLock[] {
    const kept = this.#kept.get(keyOf(place));
    if (kept === undefined) return [];
    const own = kept.groups.filter((one) => one.groupId === groupId);
    this.#replace(kept, kept.groups.filter((one) => one.groupId !== groupId));
    return own.flatMap((one) =>
      one.stateEpoch === stateEpoch && one.ordersKeys === ordersKeys ? one.locks : []
    );
  }

  /** Removes and returns the locks of partitions that another broker leads now. */
  async give(places: readonly PartitionWithEpoch[]) {
    const { metadata, nodeId, platform: { clock } } = this.#broker;
    const isKnown = (image: MetadataImage) =>
      places.every((place) => (stateOf(image, place)?.leaderEpoch ?? Infinity) >= place.leaderEpoch);
    await metadata.waitFor(isKnown, HANDOVER_TIMEOUT_MS);
    const wanted = places.flatMap((place) => this.#kept.get(keyOf(place)) ?? []);
    await Promise.all(wanted.map(({ arrived }) => arrived));
    const nowMs = clock.monotonicMs();
    return wanted.filter((kept) => stateOf(metadata.image, kept)?.leader !== nodeId).flatMap((kept) => {
      const { topicId, index, groups } = kept;
      this.#replace(kept, []);
      return groups.map(({ locks, ...group }) => ({
        topicId,
        index,
        ...group,
        locks: locks.map(({ dueMs, key, ...lock }) => ({
          ...lock,
          key: key ?? 0,
          leftMs: Math.max(0, Math.ceil(dueMs - nowMs)),
        })),
      }));
    });
  }

  /**
   * Asks for the locks of partitions that were handed to this broker, and drops those that another change has ended.
   */
  onMetadata({ topics }: MetadataChange): void {
    const { nodeId, metadata } = this.#broker;
    if (topics.size === 0 || metadata.topic(SHARE_STATE_TOPIC) === undefined) return;
    const wanted = new Map<NodeId, PartitionWithEpoch[]>();
    for (const { id: topicId, before: old, after: now, partitions } of topics.values()) {
      for (const index of partitions) {
        const before = old?.partitions[index];
        const after = now?.partitions[index];
        if (before === undefined || before.leaderEpoch === after?.leaderEpoch) continue;
        const isKept = after !== undefined && keepsLocks(before, after);
        if (isKept && (before.leader === nodeId || before.leader === after.leader)) continue;
        if (this.#kept.delete(keyOf({ topicId, index }))) this.#onKeptChanged();
        if (!isKept || after.leader !== nodeId) continue;
        addTo(wanted, before.leader, { topicId, index, leaderEpoch: after.leaderEpoch });
      }
    }
    for (const [leader, places] of wanted) {
      const response = this.#ask(leader, places);
      for (const place of places) this.keep(place, response.then((all) => all.get(keyOf(place)) ?? []));
    }
  }

  /** For a broker that stops: resolves when the new leaders have taken the locks, or have had the time for it. */
  async handedOver(): Promise<void> {
    const { nodeId, metadata, platform: { clock, timers } } = this.#broker;
    const isDue = (kept: Kept) =>
      stateOf(metadata.image, kept)?.leader !== nodeId &&
      (kept.awaited > 0 || kept.groups.some((group) => isLive(group, clock.monotonicMs())));
    const isOver = () => ![...this.#kept.values()].some(isDue);
    if (isOver()) return;
    const over = new Promise<void>((resolve) => this.#onKeptChanged = () => void (isOver() && resolve()));
    await within(timers, HANDOVER_TIMEOUT_MS, over);
  }

  async #ask(leader: NodeId, partitions: readonly PartitionWithEpoch[]): Promise<Map<string, GroupLocks[]>> {
    const { logger, platform: { clock, timers } } = this.#broker;
    const byPlace = new Map<string, GroupLocks[]>();
    this.#asked.push(leader);
    try {
      const response = await within(
        timers,
        HANDOVER_TIMEOUT_MS,
        this.#peers.send(leader, shareLocks, { partitions }),
      );
      const nowMs = clock.monotonicMs();
      for (const { topicId, index, locks, ...group } of response?.shares ?? []) {
        const held = locks.map(({ leftMs, key, ...lock }) => ({
          ...lock,
          key: key || null,
          dueMs: nowMs + leftMs,
        }));
        addTo(byPlace, keyOf({ topicId, index }), { ...group, locks: held });
      }
    } catch (error) {
      // Kafka lacks the API. The workers warn of the locks that they lose.
      logger.debug("cannot take over record locks", { broker: leader, reason: messageOf(error) });
    }
    this.#asked.splice(this.#asked.indexOf(leader), 1);
    return byPlace;
  }

  #replace(kept: Kept, groups: readonly GroupLocks[]): void {
    const nowMs = this.#broker.platform.clock.monotonicMs();
    kept.groups = groups.filter((group) => isLive(group, nowMs));
    const isEmpty = kept.groups.length + kept.awaited === 0;
    if (isEmpty && this.#kept.get(keyOf(kept)) === kept) this.#kept.delete(keyOf(kept));
    this.#onKeptChanged();
  }
}

function isLive({ locks }: GroupLocks, nowMs: number): boolean {
  return locks.some(({ dueMs }) => dueMs > nowMs);
}

function keyOf({ topicId, index }: HandoverPartition): string {
  return `${topicId}:${index}`;
}

function stateOf(image: MetadataImage, { topicId, index }: HandoverPartition): PartitionImage | undefined {
  return image.topics.byId.get(topicId)?.partitions[index];
}
