/**
 * Chooses a task's next record, so that the task gets the records of all its inputs in the order of their times.
 *
 * The earliest record that has arrived goes next, once no earlier one can still arrive. For an input that has no record
 * at hand, a watermark must say so; watermarks.ts asks the cluster for these.
 *
 * A watermark guarantees that no unread record of an input is earlier than a given time. A loop is a cycle of tasks, as
 * in a foreign-key join. Records of its topics never wait, and records that feed it do not wait for those topics.
 */

import type { Task } from "../../task/task.ts";
import type { Input } from "../input.ts";
import { InputQueue } from "./input_queue.ts";
import type { OrderPlan } from "../../graph/order_plan.ts";

export class Merge {
  readonly queues: readonly InputQueue[];
  /** Whether the last call of {@link next} has found a record that must wait for a watermark. */
  isWaiting = false;
  readonly #feeders: readonly InputQueue[];

  constructor(task: Task, inputs: readonly Input[], plan: OrderPlan) {
    const { sources } = task.subtopology;
    this.queues = inputs.toSorted((one, other) => sources.indexOf(one.topic) - sources.indexOf(other.topic))
      .map((input, index) => new InputQueue(task, input, { index, plan: plan.of(input.topic) }));
    this.#feeders = this.queues.filter(({ plan }) => plan.feedsLoop || plan.isInLoop);
  }

  /** The time of the earliest record that is at hand, as of the last call of {@link next}. */
  get earliestMs(): number {
    return earliest(this.queues)?.timeMs ?? Infinity;
  }

  /** Returns the queue whose head goes next; null if there is none for now, or a promise to wait for first. */
  next(): InputQueue | Promise<void> | null {
    for (const queue of this.queues) {
      const loading = queue.readTime();
      if (loading !== null) return loading;
    }
    const first = earliest(this.queues);
    const obstacle = first && this.#blockingQueueOf(first);
    this.isWaiting = obstacle !== null;
    if (obstacle === null) return first;
    // The records that lead into a loop go ahead, because the loop would otherwise never be done.
    const feeder = obstacle.plan.isInLoop ? earliest(this.#feeders) : null;
    return feeder !== null && this.#blockingQueueOf(feeder) === null ? feeder : null;
  }

  #blockingQueueOf(queue: InputQueue): InputQueue | null {
    if (queue.plan.isInLoop) return null;
    for (const other of this.queues) {
      const { isInLoop, upstream } = other.plan;
      if (isInLoop && (upstream.length === 0 || queue.plan.feedsLoop)) continue;
      if (!other.allows(queue)) return other;
    }
    return null;
  }
}

function earliest(queues: readonly InputQueue[]): InputQueue | null {
  let first: InputQueue | null = null;
  for (const queue of queues) {
    if (queue.input.head !== null && (first === null || queue.isBefore(first, first.timeMs))) first = queue;
  }
  return first;
}
