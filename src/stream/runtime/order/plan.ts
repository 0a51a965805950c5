/** Finds out where the results of a program depend on the order of records, and what each task must wait for. */

import { Flow, nodesFrom } from "../../graph/flow.ts";
import type { Node } from "../../graph/node.ts";
import { internalTopics, type Subtopology, type Topology } from "../../graph/topology.ts";

/** How a task merges one of its topics with the others. */
export interface InputPlan {
  /** Among records with the same time, those of the topic with the lowest rank go first. */
  readonly rank: number;
  /**
   * The topics whose unprocessed records may still lead to records in this topic, in the order in which records pass
   * them. Empty if the task does not wait for them.
   */
  readonly upstream: readonly (readonly string[])[];
  /** Whether its records carry the order header. */
  readonly isOrdered: boolean;
  /** Whether its writers depend on the task that reads it. Its records are then processed as they come. */
  readonly isInLoop: boolean;
  /** Whether its records have passed a loop, so that the progress of the upstream tasks says nothing of their times. */
  readonly isAfterLoop: boolean;
  /** Whether it leads into a loop. Its records must then never wait for a topic of that loop. */
  readonly feedsLoop: boolean;
}

/** Whether the final results of an operator depend on the order of its records. Those of a plain count do not. */
function needsOrder({ stores, kind, hasTimers }: Node): boolean {
  return hasTimers === true || stores.some(({ isTimed }) => isTimed || kind !== "count");
}

const changedStores = ({ stores, reads = [] }: Node) => stores.filter((one) => !reads.includes(one));

export class OrderPlan {
  readonly #flow: Flow;
  readonly #inputs: ReadonlyMap<string, InputPlan>;
  /** Whether any task waits for other tasks. */
  readonly hasWaits: boolean;
  readonly hasOrderedTopics: boolean;

  constructor(topology: Topology) {
    this.#flow = new Flow(topology);
    const internal = internalTopics(topology);
    const topics = topology.subtopologies.flatMap(({ sources }) => sources);
    this.#inputs = new Map(topics.map((topic) => [topic, this.#plan(topic, internal.has(topic))]));
    this.hasWaits = [...this.#inputs.values()].some(({ upstream }) => upstream.length > 0);
    this.hasOrderedTopics = topics.some((topic) => this.isOrdered(topic));
  }

  of(topic: string): InputPlan {
    return this.#inputs.get(topic)!;
  }

  isOrdered(topic: string): boolean {
    return this.#inputs.get(topic)?.isOrdered ?? false;
  }

  /** The topics that the tasks read which write `topic`. */
  sourcesOfWriters(topic: string): readonly string[] {
    return this.#flow.before(topic).flatMap((one) => this.#flow.readerOf(one).sources);
  }

  /** The warnings about results that depend on timing, because records pass a loop on their way to them. */
  warnings(): string[] {
    const flow = this.#flow;
    const looped = [...this.#inputs].filter(([, { isInLoop }]) => isInLoop).map(([topic]) => topic);
    // While a stream waits for a loop, the topics that lead into the loop go ahead of it.
    const ahead = looped.filter((topic) => this.of(topic).upstream.length > 0)
      .flatMap((topic) => flow.readerOf(topic).sources).filter((topic) => this.of(topic).feedsLoop);
    const stores = [...looped, ...ahead].flatMap((topic) => flow.descendantsOf(topic)).flatMap((topic) => [
      ...this.#lookUpsOf(topic),
      ...flow.nodesOf(topic).filter((node) =>
        node.looksUp || changedStores(node).some(({ isTimed }) => isTimed)
      ),
    ]).flatMap((node) => node.stores.slice(0, 1));
    return [...new Set(stores)].map(({ name }) =>
      `the results of the join or window with store "${name}" depend on when the program runs: its records or ` +
      "rows pass a foreign-key join or return to tasks that they have left, so they cannot be kept in the " +
      "order of their times"
    );
  }

  /** The joins that look up rows which the records of `topic` change. */
  #lookUpsOf(topic: string): Node[] {
    const stores = this.#flow.nodesOf(topic).flatMap(changedStores);
    return this.#flow.readerOf(topic).nodes
      .filter((node) => node.looksUp && node.stores.some((one) => stores.includes(one)));
  }

  #plan(topic: string, isInternal: boolean): InputPlan {
    const flow = this.#flow;
    const [ancestors, descendants] = [flow.ancestorsOf(topic), flow.descendantsOf(topic)];
    const isInLoop = flow.isInLoop(topic);
    const isTable = this.#lookUpsOf(topic).length > 0;
    const matters = isInLoop
      ? isTable
      : descendants.some((one) => flow.nodesOf(one).some(needsOrder) || this.#lookUpsOf(one).length > 0);
    const isRelated = flow.readerOf(topic).sources.some((other) =>
      other !== topic &&
      [other, ...flow.ancestorsOf(other)].some((one) => [topic, ...ancestors].includes(one))
    );
    const stages = [...Map.groupBy(matters ? ancestors : [], (one) => flow.depthOf(one))];
    return {
      // A record finds a row of its own time, unless both come from the same record and the row's way is longer.
      rank: isTable && !isRelated ? -1 : flow.depthOf(topic),
      upstream: stages.sort(([one], [other]) => one - other).map(([, topics]) => topics),
      isOrdered: isInternal && matters && !isInLoop,
      isInLoop,
      isAfterLoop: [topic, ...ancestors].some((one) => flow.isInLoop(one)),
      feedsLoop: flow.after(topic).some((one) => flow.isInLoop(one)),
    };
  }
}

/** Whether the records of one topic could overtake those of another while these wait in an asynchronous step. */
export function mayOvertake({ nodes }: Subtopology): boolean {
  return nodesFrom(nodes.filter(({ waits }) => waits))
    .some((node) => needsOrder(node) || node.sink?.repartition !== undefined);
}
