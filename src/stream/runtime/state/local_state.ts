/**
 * The state stores of a task in this instance, and their positions in the changelogs. The disk holds only committed
 * state. Changes become permanent on disk at a checkpoint, and a checkpoint is written only right after a commit, or
 * after committed changelog records were restored.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Database, Table } from "../../../common/platform/database.ts";
import type { StateMemory } from "../../stores/rows/memory.ts";
import { type StateSummary, TaskState } from "../../task/task_state.ts";
import type { Subtopology, Topology } from "../../graph/topology.ts";
import type { StateDirectory } from "./state_directory.ts";
import type { TopicLimits } from "../topics/topic_limits.ts";
import { heldSubtopologies } from "../../graph/upstream.ts";

/** The minimum time between checkpoints, in milliseconds. */
const CHECKPOINT_INTERVAL_MS = 2_000;
/** The pause between checkpoints is at least the duration of the last checkpoint, multiplied by this factor. */
const CHECKPOINT_SPACING = 20;
/**
 * The version of the row format in local databases. Increase it when the format changes, so that a release rebuilds
 * the databases that it cannot read.
 */
const FORMAT = 2;
/** Format 1 has no types of keys, so its rows are also rows of format 2. */
const inCurrentFormat = (identity: string) => identity.replace(/^\[1,/, "[2,");
const SUMMARY_TABLE = "summary";
const SUMMARY_KEY = encodeUtf8("summary");

/** The objects that all tasks and standby replicas of this instance share to keep their state. */
export interface StateParts {
  readonly cluster: Cluster;
  readonly topology: Topology;
  readonly memory: StateMemory;
  /** The directory of the state stores on disk; null if the state stores are kept in memory. */
  readonly directory: StateDirectory | null;
  readonly limits: TopicLimits;
}

interface Checkpoint extends StateSummary {
  /**
   * Identifies what the checkpoint belongs to: the format version, the state stores, their layouts, and the topic ids
   * of their changelogs.
   */
  readonly identity: string;
  readonly positions: readonly (readonly [topic: string, offset: number])[];
  /** The time at which the checkpoint was written, in Unix milliseconds. */
  readonly writtenMs: number;
}

export class LocalState {
  readonly state: TaskState;
  /**
   * The next offset to read in each changelog, by topic. A changelog that has not been read or written yet has no
   * entry.
   */
  readonly positions = new Map<string, number>();
  readonly #parts: StateParts;
  readonly #subtopology: Subtopology;
  readonly #partition: number;
  #opening: Promise<void> | null = null;
  #disk: { readonly database: Database; readonly summaries: Table; readonly identity: string } | null = null;
  #dueMs = 0;
  /**
   * The changelog positions in the last checkpoint, joined into one string. A checkpoint is skipped if they are
   * unchanged.
   */
  #saved = "";
  #isClosed = false;

  constructor(parts: StateParts, subtopology: Subtopology, partition: number) {
    this.#parts = parts;
    this.#subtopology = subtopology;
    this.#partition = partition;
    const { topology, memory, limits } = parts;
    this.state = new TaskState(subtopology.stores, memory, {
      keyForm: topology.keyForm,
      isTimeHeld: heldSubtopologies(topology).has(subtopology),
      maxRowBytes: (topic) => limits.maxRowBytes(topic),
      timeProblem: (topic, timestamp) => limits.timeProblem(topic, timestamp),
    });
  }

  /** Loads the last checkpoint, if it is usable. Called before the state stores get a record. */
  open(): Promise<void> {
    return this.#opening ??= this.#open().catch((error) => {
      this.#opening = null;
      throw error;
    });
  }

  /** Throws if the database has failed, even if the user's application has caught the original error. */
  check(): void {
    this.#disk?.summaries.get(SUMMARY_KEY);
  }

  /** Writes a checkpoint if one is due. The state stores must match {@link positions} exactly. */
  async checkpoint({ isForced = false }: { readonly isForced?: boolean } = {}): Promise<void> {
    const { clock } = this.#parts.cluster.options;
    const startMs = clock.monotonicMs();
    if (this.#disk === null || (!isForced && startMs < this.#dueMs)) return;
    const positions = [...this.positions];
    if (positions.join() === this.#saved) return;
    const { database, summaries, identity } = this.#disk;
    const checkpoint: Checkpoint = { ...this.state.save(), identity, positions, writtenMs: clock.wallMs() };
    summaries.put(SUMMARY_KEY, encodeUtf8(JSON.stringify(checkpoint)));
    await database.commit();
    this.#saved = positions.join();
    const nowMs = clock.monotonicMs();
    this.#dueMs = nowMs + Math.max(CHECKPOINT_INTERVAL_MS, CHECKPOINT_SPACING * (nowMs - startMs));
  }

  /** Frees the memory; the disk keeps the last checkpoint. */
  close(): void {
    this.#isClosed = true;
    this.state.close();
    void this.#disk?.database.close();
    this.#disk = null;
  }

  async #open(): Promise<void> {
    const { directory, cluster } = this.#parts;
    if (directory === null || this.#subtopology.stores.length === 0) return;
    const identity = await this.#identity();
    if (this.#isClosed) return;
    const name = `${this.#subtopology.id}_${this.#partition}`;
    const database = await directory.open(name, (found) => this.#isUsable(checkpointIn(found), identity));
    if (this.#isClosed) return void database.close();
    try {
      this.#disk = { database, identity, summaries: database.table(SUMMARY_TABLE) };
    } catch (error) {
      void database.close();
      throw error;
    }
    const checkpoint = checkpointIn(database);
    this.state.attach(database, checkpoint);
    for (const [topic, offset] of checkpoint?.positions ?? []) this.positions.set(topic, offset);
    this.#saved = [...this.positions].join();
    this.#dueMs = cluster.options.clock.monotonicMs() + CHECKPOINT_INTERVAL_MS;
  }

  /**
   * Returns the string that identifies this task's stores in a checkpoint. It includes the changelogs' topic ids, to
   * detect a recreated topic or a different cluster.
   */
  async #identity(): Promise<string> {
    const stores: unknown[] = [];
    for (const { name, spec, changelog } of this.#subtopology.stores) {
      const { topicId } = await this.#parts.cluster.topic(changelog.topic);
      stores.push([name, topicId, spec.layout, spec.retentionMs, spec.historyMs]);
    }
    return JSON.stringify([FORMAT, this.#partition, this.#parts.topology.keyForm.isSorted, stores]);
  }

  async #isUsable(checkpoint: Checkpoint | null, identity: string): Promise<boolean> {
    if (checkpoint === null) return true;
    if (inCurrentFormat(checkpoint.identity) !== identity) return false;
    const { cluster, limits } = this.#parts;
    const places = checkpoint.positions.map(([topic]) => ({ topic, partition: this.#partition }));
    const starts = await findOffsets(cluster, places, { timestamp: EARLIEST });
    const ends = await findOffsets(cluster, places, { timestamp: LATEST });
    const ageMs = cluster.options.clock.wallMs() - checkpoint.writtenMs;
    return checkpoint.positions.every(([topic, offset], index) => {
      if (offset < starts[index]! || offset > ends[index]!) return false;
      // Rejects a checkpoint that is older than `delete.retention.ms`, if the changelog has newer records. Compaction
      // may have removed tombstones among those records, and the state store would then keep deleted rows. The `+ 1`
      // skips the marker of the last transaction.
      return !(ends[index]! > offset + 1 && ageMs > limits.tombstonesKeptMs(topic));
    });
  }
}

function checkpointIn(database: Database): Checkpoint | null {
  const bytes = database.table(SUMMARY_TABLE).get(SUMMARY_KEY);
  return bytes === null ? null : JSON.parse(decodeUtf8(bytes, 0, bytes.length));
}
