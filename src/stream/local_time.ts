/**
 * Limits stream time in a run without a broker. An upstream operator such as `suppress` emits results with old
 * timestamps. So that these are not late, the stream time of a downstream task stays behind by the longest such delay,
 * as runtime/stream_time.ts does on a cluster. Other tasks need no limit, because a local run delivers their records in
 * order.
 */

import type { Subtopology, Topology } from "./graph/topology.ts";
import { delayBefore, hasDelayedStreamTime, heldSubtopologies, upstreamOf } from "./graph/upstream.ts";
import type { Task } from "./task/task.ts";

interface Held {
  readonly upstream: readonly Subtopology[];
  readonly delayMs: number;
}

export class LocalTime {
  readonly #held = new Map<Subtopology, Held>();

  constructor(topology: Topology) {
    for (const one of heldSubtopologies(topology)) {
      if (!hasDelayedStreamTime(topology, one)) continue;
      this.#held.set(one, { upstream: upstreamOf(topology, one), delayMs: delayBefore(topology, one) });
    }
  }

  holds(subtopology: Subtopology): boolean {
    return this.#held.has(subtopology);
  }

  limitOf(task: Task): number {
    return this.holds(task.subtopology) ? task.context.mark("limit").ms : Infinity;
  }

  /**
   * Raises the limit of one of `tasks`, which are in the order of their subtopologies. Returns false if none can rise.
   * Call it when no record is on its way.
   */
  raise(tasks: readonly Task[]): boolean {
    const limitOf = ({ id }: Subtopology) => this.limitOf(tasks[id]!);
    for (const [subtopology, { upstream, delayMs }] of this.#held) {
      const latest = upstream.flatMap((
        { id },
      ) => [tasks[id]!.streamTimeMs, tasks[id]!.context.mark("sent").ms]);
      const times = upstream.map((one) => this.holds(one) ? limitOf(one) : Math.max(...latest));
      const limitMs = Math.min(...times) - delayMs;
      if (limitMs <= limitOf(subtopology)) continue;
      tasks[subtopology.id]!.raiseTimeLimit(limitMs);
      return true;
    }
    return false;
  }
}
