/**
 * Standby replicas of stores whose tasks run in other instances. The replicas follow the changelogs, so that a task can
 * start quickly.
 */

import { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { BRIEF_RETRY_MS, RangeReader, WithheldError } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { DatabaseError } from "../../../common/platform/database.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { markIn } from "../../task/marks.ts";
import type { Subtopology } from "../../graph/topology.ts";
import { LocalState, type StateParts } from "./local_state.ts";
import { ACCEPTABLE_LAG, type Lags, type StandbyPlan } from "../task_assignor.ts";

/** How often to fetch new records, in milliseconds. */
const INTERVAL_MS = 500;
/** How long to wait for the leader of a changelog, in milliseconds. */
const LIST_OFFSETS_TIMEOUT_MS = 1_000;

/** A changelog partition that a standby replica reads. */
interface Changelog extends TopicPartition {
  readonly copy: Following;
  /** The state store that is restored from this changelog. */
  readonly store: string;
  /** The changelog partition's end offset when it was last looked up. */
  end: number;
}

interface Following {
  readonly name: string;
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly local: LocalState;
  readonly changelogs: Changelog[];
  /** Whether the end offsets of the copy's changelogs have been looked up. */
  hasEndOffsets: boolean;
  hasCaughtUp: boolean;
}

/** The next offset of a changelog; undefined while it is unknown. */
const positionOf = ({ copy, topic }: Changelog) => copy.local.positions.get(topic);

interface StandbysParts extends StateParts {
  readonly committed: (places: readonly TopicPartition[]) => Promise<readonly CommittedOffset[]>;
  /** Called when every task that will move to this instance has an up-to-date standby replica here. */
  readonly onReady: () => void;
}

export class Standbys {
  readonly #parts: StandbysParts;
  readonly #cluster: Cluster;
  /** The standby replicas, by task name. */
  readonly #copies = new Map<string, Following>();
  #plan: StandbyPlan = { copies: [], moving: [] };
  /**
   * The tasks that get no new standby replica, because their earlier copy did not fit into memory or could not be read.
   */
  readonly #refused = new Set<string>();
  /** The tasks whose standby replicas were reported to the group leader as up to date. */
  #reported: ReadonlySet<string> = new Set();
  #isRestoring = false;
  readonly #reading: Repeater;

  constructor(parts: StandbysParts) {
    this.#parts = parts;
    // Uses a separate connection, so that large fetches do not delay commits.
    this.#cluster = new Cluster(parts.cluster.options);
    parts.memory.onFull = () => this.#freeMemory();
    this.#reading = new Repeater(this.#cluster.options.timers, () => this.#catchUp()).runAfter(0);
  }

  /**
   * Starts a standby replica for each new task in `plan`, and drops the replicas of tasks that `plan` no longer lists.
   */
  follow(plan: StandbyPlan): void {
    this.#plan = plan;
    const wanted = new Set(plan.copies);
    for (const copy of this.#copies.values()) if (!wanted.has(copy.name)) this.#drop(copy);
    for (const name of wanted) {
      if (!this.#reading.isCancelled && !this.#copies.has(name) && !this.#refused.has(name)) this.#add(name);
    }
    this.#rebalanceIfReady();
  }

  /**
   * Returns the lag of each standby replica by task name. Call it only to report them to the group leader: it also
   * records which replicas the leader now knows to be up to date.
   */
  lags(): Lags {
    this.#reported = new Set([...this.#copies.keys()].filter((name) => this.#isReady(name)));
    return Object.fromEntries([...this.#copies.values()].map((copy) => [copy.name, lagOf(copy)]));
  }

  /**
   * Hands over the standby state of a task that now starts on this instance, and stops updating it. Returns null if
   * there is no copy.
   */
  take(name: string): LocalState | null {
    const copy = this.#copies.get(name);
    this.#copies.delete(name);
    return copy?.local ?? null;
  }

  /** Turns the state of a task into a standby replica, after the task has stopped running on this instance. */
  keep(name: string, local: LocalState): void {
    if (this.#reading.isCancelled) local.close();
    else this.#add(name, local);
  }

  close(): void {
    this.#reading.cancel();
    for (const copy of this.#copies.values()) this.#drop(copy);
    this.#cluster.close();
  }

  /** Adds a standby replica. If the task ran on this instance before, `left` is its state, which the replica reuses. */
  #add(name: string, left: LocalState | null = null): void {
    const [id, partition] = name.split("_").map(Number) as [number, number];
    const subtopology = this.#parts.topology.subtopologies[id]!;
    const local = left ?? new LocalState(this.#parts, subtopology, partition);
    const hasEndOffsets = left !== null;
    const copy: Following = {
      name,
      subtopology,
      partition,
      local,
      changelogs: [],
      hasEndOffsets,
      hasCaughtUp: false,
    };
    for (const { name: store, changelog: { topic } } of subtopology.stores) {
      copy.changelogs.push({ copy, topic, partition, store, end: local.positions.get(topic) ?? 0 });
    }
    this.#copies.set(name, copy);
  }

  /** Reads one round, and returns the pause before the next one. */
  async #catchUp(): Promise<number> {
    try {
      return await this.#readRound() ? 0 : INTERVAL_MS;
    } catch (error) {
      const { logger } = this.#cluster.options;
      if (!this.#reading.isCancelled) logger.debug("could not read changelogs", { reason: messageOf(error) });
      return INTERVAL_MS;
    }
  }

  /** Fetches once from each changelog with new records; returns whether there are more. */
  async #readRound(): Promise<boolean> {
    const changelogs = await this.#withLeader([...this.#copies.values()].flatMap((copy) => copy.changelogs));
    if (changelogs.length === 0) return false;
    const copies = new Set(changelogs.map(({ copy }) => copy));
    for (const copy of copies) await copy.local.open().catch((error) => this.#onError(copy, error));
    await this.#refreshOffsets(changelogs.filter((one) => this.#isFollowed(one)));
    this.#noteCaughtUp();
    let hasMore = false;
    for (const changelog of changelogs) {
      // Uses `!==` instead of `<`, because the copy's position can be beyond the end offset. That happens if the
      // changelog has lost records, or if an open transaction keeps the end offset low. Only a fetch shows which of the
      // two has happened.
      if (this.#isFollowed(changelog) && positionOf(changelog) !== changelog.end) {
        hasMore = await this.#readPiece(changelog) || hasMore;
      }
    }
    this.#rebalanceIfReady();
    return hasMore;
  }

  /**
   * Returns only the changelogs whose partition has a leader, so that a partition without a leader does not block the
   * others.
   */
  async #withLeader(changelogs: readonly Changelog[]): Promise<readonly Changelog[]> {
    const hasLeader = ({ topic, partition }: Changelog) =>
      (this.#cluster.known(topic)?.partitions[partition]?.leaderId ?? -1) >= 0;
    const lost = changelogs.filter((one) => !hasLeader(one));
    if (lost.length === 0) return changelogs;
    await this.#cluster.refresh([...new Set(lost.map(({ topic }) => topic))]);
    return changelogs.filter(hasLeader);
  }

  /** Looks up the start and end offsets of changelogs. */
  async #refreshOffsets(changelogs: readonly Changelog[]): Promise<void> {
    const find = (places: readonly Changelog[], timestamp: number) =>
      findOffsets(this.#cluster, places, {
        timestamp,
        isolation: "read_committed",
        timeoutMs: LIST_OFFSETS_TIMEOUT_MS,
      });
    const begun = changelogs.filter((one) => positionOf(one) === undefined);
    const starts = await find(begun, EARLIEST);
    const ends = await find(changelogs, LATEST);
    for (const [index, one] of begun.entries()) {
      if (this.#isFollowed(one)) one.copy.local.positions.set(one.topic, starts[index]!);
    }
    for (const [index, one] of changelogs.entries()) {
      one.end = ends[index]!;
      one.copy.hasEndOffsets = true;
    }
    await this.#followTime([...new Set(changelogs.map(({ copy }) => copy))]);
  }

  /**
   * Gives each standby replica the same upper limit on stream time as its active task. Without the limit, rows could
   * expire earlier in the replica than in the active task. The limit is read from the metadata of the active task's
   * committed offsets.
   */
  async #followTime(copies: readonly Following[]): Promise<void> {
    for (const { subtopology, partition, local, changelogs } of copies) {
      if (!local.state.isTimeHeld) continue;
      const offsets = await this.#parts.committed(subtopology.sources.map((topic) => ({ topic, partition })));
      const limitMs = markIn(offsets.find(({ metadata }) => metadata)?.metadata ?? "", "limit");
      if (this.#isFollowed(changelogs[0]!)) local.state.marks.of("limit").ms = limitMs;
    }
  }

  /**
   * Fetches once from a changelog and applies the records to its standby replica. Returns whether there is more to
   * read.
   */
  async #readPiece(changelog: Changelog): Promise<boolean> {
    const { copy, end, topic } = changelog;
    const fetched = await this.#fetch(changelog);
    if (fetched === null || !this.#isFollowed(changelog)) return false;
    try {
      this.#restore(changelog, fetched);
      const position = Math.max(positionOf(changelog)!, Math.min(fetched.nextOffset, end));
      copy.local.positions.set(topic, position);
      await copy.local.checkpoint();
      return position < end;
    } catch (error) {
      if (this.#isFollowed(changelog)) this.#dropForSession(copy, messageOf(error));
      return false;
    }
  }

  #restore({ copy: { local }, store, end }: Changelog, fetched: FetchedRecords): void {
    this.#isRestoring = true;
    try {
      for (const record of fetched.records()) if (record.offset < end) local.state.restore(store, record);
    } finally {
      this.#isRestoring = false;
    }
  }

  /** Drops a copy whose database has failed. After other errors, the next round retries. */
  #onError(copy: Following, error: unknown): void {
    if (!(error instanceof DatabaseError)) throw error;
    if (this.#copies.get(copy.name) === copy) this.#dropForSession(copy, error.message);
  }

  /**
   * Fetches the next records of a changelog; null if there are none. If the offset is out of range, recreates the
   * standby replica and returns null.
   */
  async #fetch(changelog: Changelog): Promise<FetchedRecords | null> {
    try {
      return await new RangeReader(this.#cluster, changelog, {
        from: positionOf(changelog)!,
        isolation: "read_committed",
        emptyRetryMs: BRIEF_RETRY_MS,
      }).next();
    } catch (error) {
      // The next round tries again, and the other changelogs need not wait for that.
      if (error instanceof WithheldError) return null;
      if (!(error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE)) throw error;
      if (this.#isFollowed(changelog)) {
        this.#drop(changelog.copy);
        this.#add(changelog.copy.name);
      }
      return null;
    }
  }

  #isFollowed({ copy }: Changelog): boolean {
    return this.#copies.get(copy.name) === copy;
  }

  #noteCaughtUp(): void {
    for (const copy of this.#copies.values()) {
      if (copy.hasCaughtUp || lagOf(copy) !== 0) continue;
      copy.hasCaughtUp = true;
      this.#cluster.options.logger.info("a standby replica has caught up", { task: copy.name });
    }
  }

  #isReady(name: string): boolean {
    const copy = this.#copies.get(name);
    return copy !== undefined && (lagOf(copy) ?? Infinity) <= ACCEPTABLE_LAG;
  }

  /**
   * Requests a rebalance so that tasks can move to this instance. Every such task must first have an up-to-date standby
   * replica here. Does nothing if the group leader already knows that the replicas are up to date.
   */
  #rebalanceIfReady(): void {
    const moving = this.#plan.moving.filter((name) => !this.#refused.has(name));
    const isKnown = moving.every((name) => this.#reported.has(name));
    if (!isKnown && moving.every((name) => this.#isReady(name))) this.#parts.onReady();
  }

  /**
   * Drops the most recently added standby replica to free memory for active tasks. Returns false if no replica can be
   * dropped.
   */
  #freeMemory(): boolean {
    const last = [...this.#copies.values()].at(-1);
    if (this.#isRestoring || last === undefined) return false;
    this.#dropForSession(last, "active tasks need its memory");
    return true;
  }

  #dropForSession(copy: Following, reason: string): void {
    this.#cluster.options.logger.warn("dropped the standby replica of a task's state", {
      task: copy.name,
      reason,
    });
    this.#refused.add(copy.name);
    this.#drop(copy);
  }

  #drop(copy: Following): void {
    this.#copies.delete(copy.name);
    copy.local.close();
  }
}

/** Returns how many changelog records a standby replica has not applied yet; null while that is unknown. */
function lagOf({ changelogs, hasEndOffsets }: Following): number | null {
  let lag = 0;
  for (const changelog of changelogs) {
    const position = positionOf(changelog);
    if (position === undefined || !hasEndOffsets) return null;
    lag += Math.max(0, changelog.end - position);
  }
  return lag;
}
