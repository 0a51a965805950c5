/**
 * Advances the stream time of a task in the two cases where the task's own records do not determine it.
 *
 * Case 1: The task receives no records, and an idle timeout is set. Its stream time then follows the wall clock.
 *
 * Case 2: The task reads a repartition topic, and it or a downstream task uses stream time. Its stream time must not
 * pass that of the slowest upstream task, ignoring idle tasks. This limit is raised in three steps:
 * 1. Read the stream times that the upstream tasks have committed with their offsets.
 * 2. Read the end offsets of the repartition topics.
 * 3. When the task has read up to these end offsets, raise its limit to the times from step 1.
 *
 * An upstream task commits only after its output is stored. So at step 3, the task has read all output that the
 * upstream tasks produced up to those times. If they hold results back, the limit is lower by the longest delay.
 */

import { findOffsets, LATEST } from "../../client/offsets.ts";
import { holdsBack } from "../graph/flow.ts";
import { internalTopics, type Subtopology } from "../graph/topology.ts";
import { delayBefore, getsDelayed, heldSubtopologies, upstreamOf, usesTime } from "../graph/upstream.ts";
import { markIn } from "../task/marks.ts";
import { isBehind, type Position, positionsIn, type ProgressParts } from "./order/watermarks.ts";
import type { RunningTask } from "./running_task.ts";

/**
 * The delay, in milliseconds, with which idle upstream tasks follow the time of the other upstream tasks.
 *
 * An upstream task is idle when it has read all its records. Its own stream time then stops, which would block the
 * downstream tasks. So a substitute time is used for it: the largest timestamp that any upstream task had `IDLE_MS`
 * ago.
 */
const IDLE_MS = 1_000;
/**
 * The maximum length of a task's queue of future stream time limits. Each limit takes effect when the task has read all
 * records that were written before the limit was computed.
 */
const MAX_WAITING = 1_000;

interface StreamTimeParts extends ProgressParts {
  readonly idleTimeoutMs: number | null;
}

/** The progress of an upstream task, according to its last commit. */
interface Progress {
  /** Whether the task's topics have unprocessed records, not counting repartition topics. */
  readonly isBehind: boolean;
  readonly offsets: string;
  readonly timeMs: number;
  /** The largest timestamp that the task has read or written. */
  readonly latestMs: number;
  /** The limit that upstream tasks put on this task's stream time; null if there is none. */
  readonly limitMs: number | null;
}

/**
 * Returns the stream time up to which all `tasks` have written their output. A task that has read all its records is
 * assumed to have reached the timestamp `idleMs`.
 */
function limitOf(tasks: readonly Progress[], idleMs: number): number {
  const times = tasks.map(({ isBehind, timeMs, limitMs }) =>
    isBehind ? Math.min(timeMs, limitMs ?? Infinity) : limitMs === null ? Math.max(timeMs, idleMs) : limitMs
  );
  return times.reduce((least, time) => Math.min(least, time), Infinity);
}

interface TaskTimeState {
  /**
   * Future upper limits for the task's stream time. A limit takes effect when the task has read each topic up to its
   * offset in `ends`.
   */
  readonly waiting: { readonly limitMs: number; readonly ends: ReadonlyMap<string, number> }[];
  /**
   * Set while neither this task nor its upstream tasks have records to process. Holds the time at which this pause
   * began, the task's offsets and stream time at that moment, and the offsets of the upstream tasks.
   */
  quiet: {
    readonly sinceMs: number;
    readonly offsets: string;
    readonly timeMs: number;
    readonly stamp: string;
  } | null;
  /** The stream time that the task should advance to because it is idle; -1 if the idle timeout has not passed. */
  clockMs: number;
  /** An earlier sample of `directMs`: the time reached in the source topics that the application does not write. */
  direct: { readonly atMs: number; readonly ms: number } | null;
}

export class StreamTime {
  readonly #parts: StreamTimeParts;
  readonly #held: ReadonlySet<Subtopology>;
  readonly #delayed: ReadonlySet<Subtopology>;
  readonly #internal: ReadonlySet<string>;
  /** Warns of results that idle partitions hold back. Null if an idle timeout lets them emit their results. */
  readonly #quiet: QuietPartitions | null;
  readonly #taskStates = new WeakMap<RunningTask, TaskTimeState>();
  /** For each subtopology, recent samples of the largest timestamp of its upstream tasks, oldest first. */
  readonly #latest = new Map<Subtopology, { readonly atMs: number; readonly ms: number }[]>();

  constructor(parts: StreamTimeParts) {
    this.#parts = parts;
    this.#held = heldSubtopologies(parts.topology);
    this.#delayed = new Set([...this.#held].filter((one) => getsDelayed(parts.topology, one)));
    this.#internal = internalTopics(parts.topology);
    this.#quiet = parts.idleTimeoutMs === null ? new QuietPartitions(parts) : null;
  }

  /** Whether {@link look} must be called, because the stream time of some task or a warning depends on it. */
  get isNeeded(): boolean {
    const { topology } = this.#parts;
    return this.#held.size > 0 || (this.#quiet?.isNeeded ?? topology.subtopologies.some(usesTime));
  }

  /** Queries the cluster for the progress of tasks. It changes no task, so it may run at any time. */
  async look(tasks: readonly RunningTask[]): Promise<void> {
    const { cluster, idleTimeoutMs, topology } = this.#parts;
    await this.#quiet?.look(tasks);
    for (const [subtopology, own] of Map.groupBy(tasks, (one) => one.subtopology)) {
      const isHeld = this.#held.has(subtopology);
      if (!isHeld && (idleTimeoutMs === null || !usesTime(subtopology))) continue;
      const before: Progress[] = [];
      for (const one of isHeld ? upstreamOf(topology, subtopology) : []) {
        before.push(...await this.#progressOf(one));
      }
      const limitMs = this.#limitFor(subtopology, before) - delayBefore(topology, subtopology);
      const directMs = isHeld ? await this.#directMsOf(subtopology) : -1;
      const inputs = own.flatMap((one) => one.inputs);
      const offsets = await findOffsets(cluster, inputs, { timestamp: LATEST });
      const ends = new Map(inputs.map((input, index) => [input, offsets[index]!]));
      for (const running of own) {
        const ofTask = new Map(running.inputs.map((input) => [input.topic, ends.get(input)!]));
        if (isHeld) this.#addLimit(running, Math.max(limitMs, this.#directLimit(running, directMs)), ofTask);
        this.#watchQuiet(running, ofTask, before);
      }
    }
  }

  /** Advances a task's stream time, using the progress that {@link look} has fetched from the cluster. */
  apply(running: RunningTask): void {
    this.#quiet?.check(running);
    const followed = this.#taskStates.get(running);
    if (followed === undefined) return;
    const { waiting, quiet, clockMs } = followed;
    const isDelayed = this.#delayed.has(running.subtopology);
    // A delayed result may be far older than its place in the order, so it must not wait in the input meanwhile.
    const has = isDelayed ? "hasProcessed" : "hasRead";
    const isRead = (ends: ReadonlyMap<string, number>) =>
      running.inputs.every((input) => !this.#internal.has(input.topic) || input[has](ends.get(input.topic)!));
    // Does not advance the time while asynchronous steps are running, because their results may have earlier
    // timestamps.
    if (!running.task.work.isIdle) return;
    while (waiting.length > 0 && isRead(waiting[0]!.ends)) {
      running.raiseTimeLimit(waiting.shift()!.limitMs);
    }
    // Upstream tasks that hold results back follow the clock, too, and this task must not pass them.
    const idleMs = Math.min(clockMs, isDelayed ? running.local.state.timeLimitMs : Infinity);
    if (quiet?.offsets === offsetsOf(running) && idleMs > running.task.streamTimeMs) {
      running.task.advanceTo(idleMs);
    }
  }

  #stateOf(running: RunningTask): TaskTimeState {
    const followed = this.#taskStates.get(running) ?? { waiting: [], quiet: null, clockMs: -1, direct: null };
    this.#taskStates.set(running, followed);
    return followed;
  }

  /**
   * Lets a topic that the task reads directly move its time, {@link IDLE_MS} later, while the upstream tasks are idle.
   * Upstream tasks that delay results may still have older ones, so these hold the time back.
   */
  #directLimit(running: RunningTask, ofAllMs: number): number {
    const { cluster } = this.#parts;
    const followed = this.#stateOf(running);
    const { direct } = followed;
    const atMs = cluster.options.clock.monotonicMs();
    if (direct !== null && atMs - direct.atMs < IDLE_MS) return -1;
    followed.direct = { atMs, ms: Math.max(running.directMs, ofAllMs) };
    return direct === null || this.#delayed.has(running.subtopology) ? -1 : direct.ms;
  }

  /** The largest `directMs` that a task of `subtopology` has committed. A quiet task would otherwise stay behind. */
  async #directMsOf({ sources }: Subtopology): Promise<number> {
    const direct = sources.filter((topic) => !this.#internal.has(topic));
    const positions = direct.length === 0 ? [] : await positionsIn(this.#parts, direct);
    return positions.reduce((most, { marks }) => Math.max(most, markIn(marks, "direct")), -1);
  }

  #addLimit(running: RunningTask, limitMs: number, ends: ReadonlyMap<string, number>): void {
    const { waiting } = this.#stateOf(running);
    if (limitMs <= (waiting.at(-1)?.limitMs ?? -1)) return;
    waiting[Math.min(waiting.length, MAX_WAITING)] = { limitMs, ends };
  }

  #watchQuiet(running: RunningTask, ends: ReadonlyMap<string, number>, before: readonly Progress[]): void {
    const { idleTimeoutMs, cluster } = this.#parts;
    if (idleTimeoutMs === null) return;
    const followed = this.#stateOf(running);
    const nowMs = cluster.options.clock.monotonicMs();
    const offsets = offsetsOf(running);
    const timeMs = running.task.streamTimeMs;
    const isBehind = before.some((one) => one.isBehind) || timeMs < 0 ||
      running.inputs.some(({ topic, offset }) => offset < ends.get(topic)!);
    // The idle timeout also restarts when an upstream task makes progress. The upstream task may have a backlog, and
    // may produce records for this task's partition only later.
    const stamp = before.map((one) => one.offsets).join();
    if (isBehind || followed.quiet?.offsets !== offsets || followed.quiet.stamp !== stamp) {
      followed.quiet = isBehind ? null : { sinceMs: nowMs, offsets, timeMs, stamp };
      followed.clockMs = -1;
      return;
    }
    const quietMs = nowMs - followed.quiet.sinceMs;
    // Advances the time only in whole seconds, to limit the number of commits. Every advance causes a commit.
    if (quietMs >= idleTimeoutMs) {
      followed.clockMs = followed.quiet.timeMs + Math.floor(quietMs / 1_000) * 1_000;
    }
  }

  #limitFor(subtopology: Subtopology, before: readonly Progress[]): number {
    const atMs = this.#parts.cluster.options.clock.monotonicMs();
    const latest = this.#latest.get(subtopology) ?? [];
    this.#latest.set(subtopology, latest);
    latest.push({ atMs, ms: before.reduce((most, { latestMs }) => Math.max(most, latestMs), -1) });
    while (latest.length > 1 && atMs - latest[1]!.atMs >= IDLE_MS) latest.shift();
    return limitOf(before, atMs - latest[0]!.atMs >= IDLE_MS ? latest[0]!.ms : -1);
  }

  async #progressOf(subtopology: Subtopology): Promise<Progress[]> {
    const isHeld = this.#held.has(subtopology);
    const positions = await positionsIn(this.#parts, subtopology.sources);
    return [...Map.groupBy(positions, ({ partition }) => partition).values()].map((ofTask) => {
      const marks = ofTask.find(({ marks }) => marks)?.marks ?? "";
      const timeMs = markIn(marks, "time");
      return {
        isBehind: ofTask.some((one) => isBehind(one) && !(isHeld && this.#internal.has(one.topic))),
        offsets: ofTask.map(({ offset }) => offset).join(),
        timeMs,
        latestMs: Math.max(timeMs, markIn(marks, "sent")),
        limitMs: isHeld ? markIn(marks, "limit") : null,
      };
    });
  }
}

const offsetsOf = ({ inputs }: RunningTask) => inputs.map(({ offset }) => offset).join();

// Warns, once for each subtopology, when an idle partition holds back results, such as final windows, that are already
// due by the stream time of other partitions. Used only without an idle timeout. The task cannot adopt the stream time
// of the others, because later records of its partition might then be dropped as late.

/** How long results may be overdue without a warning, in milliseconds. It is also the pause between two polls. */
const OVERDUE_MS = 3_000;

const WARNING =
  "an idle partition holds back results that are already due in other partitions, so it depends on the " +
  "partitions when and whether they are written; pass --idle-timeout, or use fewer partitions";

class QuietPartitions {
  readonly #parts: ProgressParts;
  /**
   * The committed progress of all tasks at the last poll, for each subtopology that holds results back and has no
   * warning.
   */
  readonly #watched = new Map<Subtopology, readonly Position[]>();
  /** The progress at the poll before the last one, with which a task is still to be compared. */
  readonly #due = new WeakMap<RunningTask, readonly Position[]>();
  #lookedMs = -Infinity;

  constructor(parts: ProgressParts) {
    this.#parts = parts;
    for (const one of parts.topology.subtopologies) if (one.nodes.some(holdsBack)) this.#watched.set(one, []);
  }

  get isNeeded(): boolean {
    return this.#watched.size > 0;
  }

  /** Asks the cluster how far all tasks have come. It changes no task, so it may run at any time. */
  async look(tasks: readonly RunningTask[]): Promise<void> {
    const nowMs = this.#parts.cluster.options.clock.monotonicMs();
    if (nowMs - this.#lookedMs < OVERDUE_MS) return;
    this.#lookedMs = nowMs;
    for (const [subtopology, own] of Map.groupBy(tasks, (one) => one.subtopology)) {
      const former = this.#watched.get(subtopology);
      if (former === undefined) continue;
      const positions = await positionsIn(this.#parts, subtopology.sources);
      if (this.#watched.has(subtopology)) this.#watched.set(subtopology, positions);
      for (const running of own) this.#due.set(running, former);
    }
  }

  /** Warns if the task has processed all that it had at the earlier poll, and holds results that were due then. */
  check(running: RunningTask): void {
    const { task, subtopology, inputs, name } = running;
    const positions = this.#due.get(running);
    if (positions === undefined || !this.#watched.has(subtopology) || !task.work.isIdle) return;
    this.#due.delete(running);
    const hasCaughtUp = positions.every(({ topic, partition, endOffset }) =>
      partition !== task.partition ||
      inputs.every((one) => one.topic !== topic || one.hasProcessed(endOffset))
    );
    const latestOf = (mark: string) =>
      positions.reduce((ms, one) => Math.max(ms, markIn(one.marks, mark)), -1);
    if (!hasCaughtUp || !task.holdsResultsAt(latestOf)) return;
    this.#watched.delete(subtopology);
    this.#parts.cluster.options.logger.warn(WARNING, { task: name, reason: `task ${name}` });
  }
}
