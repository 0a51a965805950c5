/**
 * Chooses a task's next record, so that the task gets the records of all its inputs in the order of their times.
 *
 * The earliest record that has arrived goes next, once no earlier one can still arrive. For an input that has no record
 * at hand, a watermark must say so; watermarks.ts asks the cluster for these.
 */

import type { Marks } from "../../task/marks.ts";
import { OVERTAKEN, TIED } from "../../task/record_problems.ts";
import type { Task } from "../../task/task.ts";
import type { Mark } from "../../task/task_parts.ts";
import type { Input } from "../input.ts";
import { Lane } from "./lane.ts";
import type { OrderPlan } from "../../graph/order_plan.ts";
import { Ties } from "./ties.ts";

/**
 * How many lanes commit the time that they have passed; the metadata of an offset has little room. After a restart, the
 * others may warn of a record that is only late within its own partition.
 */
const MAX_MARKED_LANES = 16;

export class Merge {
  readonly lanes: readonly Lane[];
  /** Whether the last call of {@link next} has found a record that must wait for a watermark. */
  isWaiting = false;
  readonly #feeders: readonly Lane[];
  readonly #orderMatters: boolean;
  /** The largest time that any lane has passed. */
  readonly #passed: Mark;
  readonly #ties = new Ties();

  constructor(task: Task, inputs: readonly Input[], plan: OrderPlan, marks: Marks) {
    const { sources } = task.subtopology;
    this.#orderMatters = inputs.length > 1 && plan.dependsOnMerge(task.subtopology);
    this.#passed = this.#orderMatters ? marks.of("passed") : { ms: -1 };
    const passedOf = (index: number) =>
      this.#orderMatters && index < MAX_MARKED_LANES ? marks.of(`passed${index}`) : { ms: -1 };
    this.lanes = inputs.toSorted((one, other) => sources.indexOf(one.topic) - sources.indexOf(other.topic))
      .map((input, index) =>
        new Lane(task, input, { index, plan: plan.of(input.topic), passed: passedOf(index) })
      );
    this.#feeders = this.lanes.filter(({ plan }) => plan.feedsLoop || plan.isInLoop);
  }

  /** The time of the earliest record that is at hand, as of the last call of {@link next}. */
  get earliestMs(): number {
    return earliest(this.lanes)?.timeMs ?? Infinity;
  }

  /** Returns the lane whose head goes next; null if there is none for now, or a promise to wait for first. */
  next(): Lane | Promise<void> | null {
    for (const lane of this.lanes) {
      const loading = lane.readTime();
      if (loading !== null) return loading;
    }
    const first = earliest(this.lanes);
    const obstacle = first && this.#obstacleFor(first);
    this.isWaiting = obstacle !== null;
    if (obstacle === null) return first;
    // The records that lead into a loop go ahead, because the loop would otherwise never be done.
    const feeder = obstacle.plan.isInLoop ? earliest(this.#feeders) : null;
    return feeder !== null && this.#obstacleFor(feeder) === null ? feeder : null;
  }

  /** Notes that the head of `lane` is processed. Returns a warning if it has arrived after its turn. */
  pass(lane: Lane): string | null {
    if (!this.#orderMatters || lane.timeMs < 0 || lane.isHeadUntimed) return lane.input.problem;
    // The task tells the proof of a record that is behind within its own partition.
    const ms = lane.passed.ms = Math.max(lane.passed.ms, lane.timeMs);
    this.#passed.ms = Math.max(this.#passed.ms, ms);
    const isOvertaken = this.#passed.ms > ms ||
      (lane.plan.isRows && this.lanes.some(({ plan, passed }) => !plan.isRows && passed.ms === ms));
    const isTied = this.#ties.isAmbiguous(lane);
    return lane.input.problem ?? (isOvertaken ? OVERTAKEN : isTied ? TIED : null);
  }

  #obstacleFor(lane: Lane): Lane | null {
    if (lane.plan.isInLoop) return null;
    for (const other of this.lanes) {
      const { isInLoop, upstream } = other.plan;
      if (isInLoop && (upstream.length === 0 || lane.plan.feedsLoop)) continue;
      if (!other.allows(lane)) return other;
    }
    return null;
  }
}

function earliest(lanes: readonly Lane[]): Lane | null {
  let first: Lane | null = null;
  for (const lane of lanes) {
    if (lane.input.head !== null && (first === null || lane.isBefore(first, first.timeMs))) first = lane;
  }
  return first;
}
