/**
 * Computes watermarks for tasks that merge their inputs by time. A watermark guarantees that an input has no record
 * before a given time from a given offset on.
 *
 * A topic that others write needs only its end offset. A topic that the application writes also depends on the upstream
 * tasks, which commit only after their output is stored. Their commits give two kinds of watermarks:
 * - In a backlog: each upstream task that is behind writes nothing before the time that it has committed.
 * - Otherwise: all upstream tasks have processed the records that they had when the wait began. This holds soon under
 *   any traffic, so that a record with a timestamp in the future does not wait for that time.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import type { Topology } from "../../graph/topology.ts";
import { markIn } from "../../task/marks.ts";
import { ORDER_MARK } from "../../task/order_header.ts";
import { logFailure } from "../background.ts";
import type { InputQueue, Merge, Watermark } from "./merge.ts";

/**
 * A wait for the records that the upstream topics had at its beginning, on their way from stage to stage. A stage is
 * the set of upstream topics at the same distance from the sources.
 */
interface Barrier {
  readonly ends: Watermark["ends"];
  stage: number;
  /** The offsets up to which the topics of the current stage must be processed, by partition. */
  targets: ReadonlyMap<string, number> | null;
}

/**
 * The pause after a poll, in milliseconds: for end offsets alone, for the commits of other tasks, and after an error.
 */
const PAUSE_MS = { ends: 5, commits: 50, error: 1_000 };

interface WaitingParts extends ProgressParts {
  /** The merges of the tasks that run. */
  readonly merges: () => readonly Merge[];
  /** Runs the tasks, because they have new watermarks. */
  readonly onWatermarks: () => void;
}

/** Polls the cluster for watermarks while any task waits for one. */
export class WaitingTasks {
  readonly #parts: WaitingParts;
  readonly #barriers = new WeakMap<InputQueue, Barrier>();
  /** Whether a poll, or the pause after it, is in progress. */
  #isBusy = false;
  #pause: Timer | null = null;
  #isClosed = false;

  constructor(parts: WaitingParts) {
    this.#parts = parts;
  }

  /** Starts a poll if a task waits, unless one is in progress. */
  attend(): void {
    if (this.#isBusy || this.#isClosed) return;
    const waiting = this.#parts.merges().filter(({ isWaiting }) => isWaiting);
    if (waiting.length === 0) return;
    this.#isBusy = true;
    void this.#poll(waiting).then((pauseMs) => {
      if (this.#isClosed) return;
      this.#parts.onWatermarks();
      this.#pause = this.#parts.cluster.options.timers.after(pauseMs, () => {
        this.#isBusy = false;
        this.attend();
      });
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#pause?.cancel();
  }

  /** Resolves with the length of the pause before the next poll. */
  async #poll(waiting: readonly Merge[]): Promise<number> {
    try {
      await this.#look(waiting);
    } catch (error) {
      if (!this.#isClosed) {
        logFailure(this.#parts.cluster.options.logger, "put waiting records in order", error);
      }
      return PAUSE_MS.error;
    }
    const hasUpstream = waiting.some(({ queues }) => queues.some(({ plan }) => plan.upstream.length > 0));
    return hasUpstream ? PAUSE_MS.commits : PAUSE_MS.ends;
  }

  /** Gives new watermarks to the queues of `merges`. It changes no task, so it may run at any time. */
  async #look(merges: readonly Merge[]): Promise<void> {
    const asked = merges.flatMap(({ queues }) => {
      const ends = queues.map(({ input }) => input.endOffset);
      return queues.map((queue) => ({ queue, ends }));
    });
    // Each stage is read after the one before it, so that it has all that the commits of that one have written.
    const stagesOf = new Map<string, Position[][]>();
    for (const { queue: { input: { topic }, plan } } of asked) {
      if (stagesOf.has(topic)) continue;
      const stages: Position[][] = [];
      for (const topics of plan.upstream) stages.push(await positionsIn(this.#parts, topics));
      stagesOf.set(topic, stages);
    }
    const offsets = await endOffsets(this.#parts, asked.map(({ queue }) => queue.input));
    for (const [index, { queue, ends }] of asked.entries()) {
      const stages = stagesOf.get(queue.input.topic)!;
      const offset = offsets[index]!;
      const ms = stages.flat().filter(isBehind)
        .reduce((least, { marks }) => Math.min(least, markIn(marks, ORDER_MARK)), Infinity);
      const barrier = this.#barriers.get(queue) ?? { ends, stage: 0, targets: null };
      if (ms === Infinity || advanceBarrier(barrier, stages)) {
        this.#barriers.delete(queue);
        queue.add({ ms: Infinity, offset, ends: ms === Infinity ? ends : barrier.ends });
      } else this.#barriers.set(queue, barrier);
      if (ms >= 0 && ms < Infinity && !queue.plan.isAfterLoop) queue.add({ ms, offset, ends });
    }
  }
}

/** Moves a barrier through the stages that have reached it. Returns whether it has passed the last one. */
function advanceBarrier(barrier: Barrier, stages: readonly (readonly Position[])[]): boolean {
  for (const positions of stages.slice(barrier.stage)) {
    const targets = barrier.targets ??= new Map(positions.map((one) => [keyOf(one), one.endOffset]));
    if (positions.some((one) => isBehind(one) && one.offset < (targets.get(keyOf(one)) ?? 0))) return false;
    barrier.stage++;
    barrier.targets = null;
  }
  return true;
}

// Fetches the committed offsets and end offsets that show the progress of an application's tasks on all instances.

export interface ProgressParts {
  readonly cluster: Cluster;
  readonly topology: Topology;
  readonly committed: (places: readonly TopicPartition[]) => Promise<readonly CommittedOffset[]>;
}

/** How far a task has read a partition, according to its last commit. */
export interface Position extends TopicPartition {
  /** All records below this offset have been processed or deleted. */
  readonly offset: number;
  /** The end offset that the partition had before the commit was read. */
  readonly endOffset: number;
  /** The commit's metadata, which holds the task's saved times, such as stream time; empty if it has not committed. */
  readonly marks: string;
}

/**
 * Returns the end offsets of partitions, including open transactions. Committed records may wait behind one, and the
 * marker of a transaction that is known to be committed may not have reached the partition yet.
 */
function endOffsets({ cluster }: ProgressParts, places: readonly TopicPartition[]): Promise<number[]> {
  return findOffsets(cluster, places, { timestamp: LATEST, isolation: "read_uncommitted" });
}

export async function positionsIn(parts: ProgressParts, topics: readonly string[]): Promise<Position[]> {
  const places: TopicPartition[] = [];
  for (const topic of topics) {
    for (const { index } of (await parts.cluster.topic(topic)).partitions) {
      places.push({ topic, partition: index });
    }
  }
  const ends = await endOffsets(parts, places);
  const committed = new Map((await parts.committed(places)).map((one) => [keyOf(one), one]));
  const positions = places.map((place, index) => {
    const { offset = 0, metadata } = committed.get(keyOf(place)) ?? {};
    return { ...place, offset: Number(offset), endOffset: ends[index]!, marks: metadata ?? "" };
  });
  // Retention may have deleted the records that a task has not read.
  const behind = positions.filter(isBehind);
  const starts = behind.length === 0 ? [] : await findOffsets(parts.cluster, behind, { timestamp: EARLIEST });
  behind.forEach((position, index) => position.offset = Math.max(position.offset, starts[index]!));
  return positions;
}

export const isBehind = ({ offset, endOffset }: Position): boolean => offset < endOffset;
