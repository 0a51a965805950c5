/** Finds out where the results of a program depend on the order of records, and what each task must wait for. */

import { changedStores, Flow, holdsBack, isFold, nodesFrom } from "./flow.ts";
import type { Node } from "./node.ts";
import { internalTopics, type Subtopology, type Topology } from "./topology.ts";
import { SUBSCRIPTIONS } from "../stores/subscription_store.ts";

/** How a task merges one of its topics with the others. */
export interface InputPlan {
  /** Among records with the same time, those of the topic with the lowest rank go first. */
  readonly rank: number;
  /**
   * The topics whose unprocessed records may still lead to records in this topic, in the order in which records pass
   * them. Empty if the task does not wait for them.
   */
  readonly upstream: readonly (readonly string[])[];
  /** Whether another topic of the task has records that come from the same input. */
  readonly isRelated: boolean;
  /** Whether its records carry the order header. */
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

/** The operators at which the results of `delay` leave their task, or meet other records. */
function mixersAfter(delay: Node, { nodes }: Subtopology): Node[] {
  const sharesStore = (one: Node, other: Node) =>
    changedStores(one).some((store) => changedStores(other).includes(store));
  // Each side of a join and each member of a cogroup has a node of its own.
  const sides = nodes.filter((one) => holdsBack(one) && sharesStore(one, delay));
  const after = nodesFrom(sides.flatMap(({ children }) => children));
  const others = nodes.filter((one) => !sides.includes(one) && !after.includes(one));
  return after.filter((node) =>
    node.sink !== undefined || others.some((one) => one.children.includes(node) || sharesStore(one, node))
  );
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

  /** The topics that the tasks read which write `topic`. */
  sourcesOfWriters(topic: string): readonly string[] {
    return this.#flow.before(topic).flatMap((one) => this.#flow.readerOf(one).sources);
  }

  /**
   * The warnings about results that depend on timing or on the partitions. `partitionsOf` is asked only about topics
   * that tasks read.
   */
  warnings(partitionsOf: (topic: string) => number = () => 1): string[] {
    return [
      ...this.#loopWarnings(),
      ...this.#delayWarnings(),
      ...this.#foldWarnings(),
      ...this.#windowWarnings(),
      ...this.#mixWarnings(partitionsOf),
    ];
  }

  /** A topic of the user gets no order header, so its reader cannot sort what several tasks have written. */
  #mixWarnings(partitionsOf: (topic: string) => number): string[] {
    const flow = this.#flow;
    return [...this.#inputs].filter(([topic, { upstream, isOrdered, isInLoop }]) => {
      if (upstream.length === 0 || isOrdered || isInLoop) return false;
      const writers = new Set(flow.before(topic).map((one) => flow.readerOf(one)));
      return writers.size > 1 || this.sourcesOfWriters(topic).some((one) => partitionsOf(one) > 1);
    }).map(([topic]) =>
      `several tasks write topic "${topic}", which the program also reads; where they write to the same ` +
      "partition, their records lose the order of time, and the results depend on when the program runs; " +
      "instead of reading the topic, go on from the stream that you write to it, with toTable() for a table"
    );
  }

  /** A store drops a window when its own operator has closed it, however far the other side of a join has come. */
  #windowWarnings(): string[] {
    const read = [...this.#inputs.keys()].flatMap((topic) => this.#flow.nodesOf(topic)).flatMap((
      { reads = [] },
    ) => reads);
    return [...new Set(read)].filter(({ closing }) => closing !== undefined).map(({ name }) =>
      `a join looks up the windows of store "${name}", which drops them when they close; results are missing or ` +
      "wrong if the other side comes later than the grace; use cogroup, or a grace that covers the delay"
    );
  }

  /** A task releases what it holds back by its own stream time, so a join may meet that earlier or later. */
  #delayWarnings(): string[] {
    const flow = this.#flow;
    const joins = [...this.#inputs.keys()].flatMap((topic) => {
      const nodes = flow.nodesOf(topic);
      const delayed = flow.behind(nodes.filter(holdsBack));
      // A table with a history has the row of a record's own time, whenever the record comes.
      const ofRecords = delayed.filter(({ looksUp, stores }) =>
        looksUp && stores[0]?.historyMs === undefined
      );
      return [...ofRecords, ...delayed.flatMap((node) => lookUpsOf(node, flow.subtopologyOf(node)))];
    });
    return [...new Set(joins.flatMap(({ stores }) => stores.slice(0, 1)))].map(({ name }) =>
      `the results of the join with store "${name}" depend on when the program runs and on its partitions: its ` +
      "records or rows are held back by suppress, onClose or an outer join; join before that, or look the rows " +
      "up in a table with a history"
    );
  }

  /** Results that were held back have no fixed place among those of other tasks, or of other branches. */
  #foldWarnings(): string[] {
    const flow = this.#flow;
    const delays = [...this.#inputs.keys()].flatMap((topic) => flow.nodesOf(topic)).filter(holdsBack);
    const folds = flow.behind(delays.flatMap((delay) => mixersAfter(delay, flow.subtopologyOf(delay))))
      .filter((node) => isFold(node) && !node.subtracts);
    return [...new Set(folds.map(({ stores }) => stores[0]!.name))].map((name) =>
      `the aggregate or processor with store "${name}" gets records that were held back by suppress, onClose or an ` +
      "outer join, in an order that depends on when the program runs and on its partitions; so do its results, " +
      "unless any order gives the same, as for a sum; aggregate before the delay, or sort by a time in the values"
    );
  }

  /** Records that pass a loop cannot be kept in order. */
  #loopWarnings(): string[] {
    const flow = this.#flow;
    const looped = [...this.#inputs].filter(([, { isInLoop }]) => isInLoop).map(([topic]) => topic);
    // While a stream waits for a loop, the topics that lead into the loop go ahead of it.
    const ahead = looped.filter((topic) => this.of(topic).upstream.length > 0)
      .flatMap((topic) => flow.readerOf(topic).sources).filter((topic) => this.of(topic).feedsLoop);
    const timed = [...looped, ...ahead].flatMap((topic) => flow.descendantsOf(topic)).flatMap((topic) => [
      ...this.#lookUpsOf(topic),
      ...flow.nodesOf(topic).filter((node) =>
        node.looksUp || changedStores(node).some(({ isTimed }) => isTimed)
      ),
    ]);
    const stores = [...timed, ...looped.flatMap((topic) => this.#aggregatesAfter(topic))]
      .flatMap((node) => node.stores.slice(0, 1));
    return [...new Set(stores)].map(({ name }) =>
      `the results of the join, window or aggregate with store "${name}" depend on when the program runs: its records or ` +
      "rows pass a foreign-key join or return to tasks that they have left, so they cannot be kept in the " +
      "order of their times"
    );
  }

  /**
   * The aggregates of streams that a topic of a loop makes depend on timing. A foreign-key join also skips outdated
   * results, so behind it even a count does.
   */
  #aggregatesAfter(topic: string): Node[] {
    const flow = this.#flow;
    const skips = flow.nodesOf(topic).some(({ stores }) =>
      stores.some(({ layout }) => layout === SUBSCRIPTIONS)
    );
    return flow.descendantsOf(topic).flatMap((one) => flow.nodesOf(one))
      .filter((node) => !node.subtracts && (isFold(node) || (skips && node.kind === "count")));
  }

  /** The joins that look up rows which the records of `topic` change. */
  #lookUpsOf(topic: string): Node[] {
    return this.#flow.nodesOf(topic).flatMap((node) => lookUpsOf(node, this.#flow.readerOf(topic)));
  }

  #plan(topic: string, isInternal: boolean): InputPlan {
    const flow = this.#flow;
    const [ancestors, descendants] = [flow.ancestorsOf(topic), flow.descendantsOf(topic)];
    const isInLoop = flow.isInLoop(topic);
    const isTable = this.#lookUpsOf(topic).length > 0;
    const matters = isInLoop
      ? isTable
      : descendants.some((one) => flow.nodesOf(one).some((node) => needsOrder(node, flow.readerOf(one))));
    const isRelated = flow.readerOf(topic).sources.some((other) =>
      other !== topic &&
      [other, ...flow.ancestorsOf(other)].some((one) => [topic, ...ancestors].includes(one))
    );
    const stages = [...Map.groupBy(matters ? ancestors : [], (one) => flow.depthOf(one))];
    return {
      // A record finds a row of its own time, unless both come from the same record and the row's turn is later.
      rank: isTable && !isRelated ? -1 : flow.turnOf(topic),
      isRelated: isRelated && !isInLoop,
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
  return nodesFrom(subtopology.nodes.filter(({ waits }) => waits))
    .some((node) => needsOrder(node, subtopology) || node.sink?.repartition !== undefined);
}
