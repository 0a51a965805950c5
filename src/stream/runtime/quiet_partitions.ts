/**
 * Warns, once for each subtopology, when an idle partition holds back results, such as final windows, that are already
 * due by the stream time of other partitions. Used only without an idle timeout. The task cannot adopt the stream time
 * of the others, because later records of its partition might then be dropped as late.
 */

import { holdsBack } from "../graph/flow.ts";
import type { Subtopology } from "../graph/topology.ts";
import { markIn } from "../task/marks.ts";
import { type Position, positionsIn, type ProgressParts } from "./order/progress.ts";
import type { RunningTask } from "./running_task.ts";

/** How long results may be overdue without a warning, in milliseconds. It is also the pause between two polls. */
const OVERDUE_MS = 3_000;

const WARNING =
  "an idle partition holds back results that are already due in other partitions, so it depends on the " +
  "partitions when and whether they are written; pass --idle-timeout, or use fewer partitions";

export class QuietPartitions {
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
