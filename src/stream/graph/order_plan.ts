/**
 * Finds out where the results of an application depend on the order of records, and what each task must wait for.
 *
 * The plan is computed from the topology alone; runtime/order applies it when a task merges its inputs by time. A loop
 * is a cycle of tasks that write to each other through topics, as in a foreign-key join.
 */

import { changedStores, Flow, nodesFrom } from "./flow.ts";
import { reachable } from "../../common/core/collections/reachable.ts";
import type { Node } from "./node.ts";
import { internalTopics, type Subtopology, type Topology } from "./topology.ts";

/** How a task merges one of its topics with the others. */
export interface InputPlan {
  /** Among records with the same time, those of the topic with the lowest rank go first. */
  readonly rank: number;
  /**
   * The topics whose unprocessed records may still lead to records in this topic, in the order in which records pass
   * them. Empty if the task does not wait for them.
   */
  readonly upstream: readonly (readonly string[])[];
  /** Whether its records carry the order header: the writing task's input time, by which the reader sorts them. */
  readonly isOrdered: boolean;
  /** Whether its writers depend on the task that reads it. Its records are then processed as they come. */
  readonly isInLoop: boolean;
  /** Whether its records have passed a loop, so that the progress of the upstream tasks says nothing of their times. */
  readonly isAfterLoop: boolean;
  /** Whether it leads into a loop. Its records must then never wait for a topic of that loop. */
  readonly feedsLoop: boolean;
}

/** The joins that look up the rows which `node` changes. */
const lookUpsOf = (node: Node, { nodes }: Subtopology): Node[] =>
  nodes.filter(({ looksUp, stores }) => looksUp && changedStores(node).some((one) => stores.includes(one)));

/**
 * Whether the final results depend on the order of an operator's records. Those of a plain count do not, unless a
 * stream looks it up.
 */
function needsOrder(node: Node, subtopology: Subtopology): boolean {
  const { stores, kind, hasTimers } = node;
  return hasTimers === true || stores.some(({ isTimed }) => isTimed || kind !== "count") ||
    lookUpsOf(node, subtopology).length > 0;
}

/**
 * Whether the order of a topic shows in a sink. `nodes` are the operators that its records pass. The counts of a key
 * are the same in any order, until they are merged with other records.
 */
function showsOrder(nodes: readonly Node[], isInternal: boolean): boolean {
  const sources = nodes.filter(({ source }) => source !== undefined);
  const uncounted = reachable(sources, ({ roles, children }) => roles.includes("count") ? [] : children);
  return nodes.some(({ roles }) => roles.includes("merge")) ||
    (isInternal && [...uncounted].some(({ roles }) => roles.includes("sink")));
}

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

  /** Returns all source topics of the subtopologies that write `topic`. */
  sourcesOfWriters(topic: string): readonly string[] {
    return this.#flow.before(topic).flatMap((one) => this.#flow.readerOf(one).sources);
  }

  /** The joins that look up rows which the records of `topic` change. */
  #lookUpsOf(topic: string): Node[] {
    return this.#flow.nodesOf(topic).flatMap((node) => lookUpsOf(node, this.#flow.readerOf(topic)));
  }

  #plan(topic: string, isInternal: boolean): InputPlan {
    const flow = this.#flow;
    const ancestors = flow.ancestorsOf(topic);
    const descendants = flow.descendantsOf(topic);
    const isInLoop = flow.isInLoop(topic);
    const isTable = this.#lookUpsOf(topic).length > 0;
    const matters = isInLoop
      ? isTable
      : descendants.some((one) =>
        showsOrder(flow.nodesOf(one), isInternal) ||
        flow.nodesOf(one).some((node) => needsOrder(node, flow.readerOf(one)))
      );
    const sharesUpstreamTopic = flow.readerOf(topic).sources.some((other) =>
      other !== topic &&
      [other, ...flow.ancestorsOf(other)].some((one) => [topic, ...ancestors].includes(one))
    );
    const isIndependentTable = isTable && !sharesUpstreamTopic;
    const stages = [...Map.groupBy(matters ? ancestors : [], (one) => flow.depthOf(one))];
    return {
      // At equal times, table updates go first, so that a join finds them. If the table shares an upstream topic with
      // another input, the order of their paths decides instead.
      rank: isIndependentTable ? -1 : flow.turnOf(topic),
      upstream: stages.sort(([one], [other]) => one - other).map(([, topics]) => topics),
      isOrdered: isInternal && matters && !isInLoop,
      isInLoop,
      isAfterLoop: [topic, ...ancestors].some((one) => flow.isInLoop(one)),
      feedsLoop: flow.after(topic).some((one) => flow.isInLoop(one)),
    };
  }
}

/** Whether the records of one topic could overtake those of another while these wait in an asynchronous step. */
export function mayOvertake(subtopology: Subtopology): boolean {
  const { nodes } = subtopology;
  return nodes.filter(({ waits }) => waits).some((step) => {
    const after = nodesFrom([step]);
    const meetsOthers = (node: Node) =>
      nodes.some((other) =>
        !after.includes(other) &&
        (other.children.includes(node) || (node.sink !== undefined && other.sink?.name === node.sink.name))
      );
    return after.some((node) =>
      needsOrder(node, subtopology) || node.sink?.repartition !== undefined ||
      (node !== step && meetsOthers(node))
    );
  });
}
