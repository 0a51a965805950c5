/**
 * Static reachability queries on a topology: which operators and topics the records of a topic can reach, also through
 * topics that the application writes and reads again. Used to plan record order, co-partitioning and stream time.
 */

import { addTo, mergedLists } from "../../common/core/collections/lists.ts";
import { reachable } from "../../common/core/collections/reachable.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { Node } from "./node.ts";
import { type Role, type Rule, RULES } from "./proof/rules.ts";
import { joinedIn, readersOf, repartitionOf, type Subtopology, topicOf, type Topology } from "./topology.ts";

/** Returns `nodes` and the operators after them in their subtopology. */
export const nodesFrom = (nodes: Iterable<Node>): Node[] => [...reachable(nodes, (node) => node.children)];

/** Whether an operator delays results until stream time advances, as `suppress` and outer joins do. */
export const holdsBack = ({ delayMs }: Node): boolean => delayMs !== undefined;

export const changedStores = ({ stores, reads = [] }: Node): StoreSpec[] =>
  stores.filter((one) => !reads.includes(one));

/**
 * Whether a record can have changed a store or have other results by the time that it fails after waiting in an
 * asynchronous step. Other records are processed during the wait, so these cannot be undone.
 */
export function mayFailPartly({ nodes }: Subtopology): boolean {
  return nodes.some((node) => {
    const leavesTraces = node.children.length > 1 || node.kind?.startsWith("flatMap") || node.hasTimers ||
      (node.stores.length > 0 && !node.looksUp);
    return leavesTraces && nodesFrom(node.children).some(({ waits }) => waits);
  });
}

/** Whether two operators write the same topic of the user. Any two that choose their topics by a function may. */
export const shareTopic = (one: Node, other: Node): boolean =>
  one.roles.includes("sink") && other.roles.includes("sink") && one.sink?.name === other.sink?.name;

const NEW_KEYS: readonly Role[] = ["rekey", "regroup"];

export class Flow {
  readonly #topology: Topology;
  /** All topics that tasks read. */
  readonly #topics: readonly string[];
  #breadthFirstTopics: readonly string[] | undefined;

  constructor(topology: Topology) {
    this.#topology = topology;
    this.#topics = topology.subtopologies.flatMap(({ sources }) => sources);
  }

  /** The subtopology that reads `topic`. */
  readerOf(topic: string): Subtopology {
    return this.#topology.subtopologies.find(({ sources }) => sources.includes(topic))!;
  }

  /** The operators that the records of `topic` pass in the subtopology that reads it. */
  nodesOf(topic: string): Node[] {
    return nodesFrom(readersOf(this.#topology, this.readerOf(topic), topic));
  }

  /** The operators that get the keys which the records have in `topic`, and need those of a key in one task. */
  #needingKeysOf(topic: string): Node[] {
    const withSameKeys = reachable(
      readersOf(this.#topology, this.readerOf(topic), topic),
      ({ roles, children }) => roles.some((role) => NEW_KEYS.includes(role)) ? [] : children,
    );
    return [...withSameKeys].filter(({ stores, roles }) =>
      (stores.length > 0 || roles.includes("sink")) &&
      roles.some((role) => (RULES[role] as Rule).needs.includes("together"))
    );
  }

  /** For each operator that needs the records of a key in one task, the topics whose keys it gets. */
  topicsByKeyedNode(): Map<Node, string[]> {
    const topics = new Map<Node, string[]>();
    for (const topic of this.#topics) {
      for (const node of this.#needingKeysOf(topic)) addTo(topics, node, topic);
    }
    return topics;
  }

  /** The topics that tasks read, and to which a record of `topic` is written next, in the order of these writes. */
  after(topic: string): string[] {
    const { applicationId } = this.#topology;
    const passed = new Set<Node>();
    const pass = (node: Node): void => {
      if (passed.has(node)) return;
      passed.add(node);
      node.children.forEach(pass);
    };
    readersOf(this.#topology, this.readerOf(topic), topic).forEach(pass);
    const written = [...passed].flatMap(({ sink }) => sink ? topicOf(applicationId, sink) : []);
    return [...new Set(written)].filter((one) => this.#topics.includes(one));
  }

  subtopologyOf(node: Node): Subtopology {
    return this.#topology.subtopologies.find(({ nodes }) => nodes.includes(node))!;
  }

  /** `nodes` and all operators that their results reach, also through topics. */
  behind(nodes: readonly Node[]): Node[] {
    return [...reachable(nodes, ({ children, sink }) => {
      const topic = sink && topicOf(this.#topology.applicationId, sink);
      return topic !== undefined && this.#topics.includes(topic) ? this.nodesOf(topic) : children;
    })];
  }

  /** The topics whose records are written to `topic` next. */
  before(topic: string): string[] {
    return this.#topics.filter((one) => this.after(one).includes(topic));
  }

  /** `topic` and all topics that its records can reach. */
  descendantsOf(topic: string): string[] {
    return [...reachable([topic], (one) => this.after(one))];
  }

  /** The topics whose records can reach `topic`. */
  ancestorsOf(topic: string): string[] {
    return [...reachable(this.before(topic), (one) => this.before(one))];
  }

  /** The largest number of topics that a record passes before it reaches `topic`, without passing one twice. */
  depthOf(topic: string, passed: readonly string[] = []): number {
    const path = [...passed, topic];
    const earlier = this.before(topic).filter((one) => !path.includes(one));
    return Math.max(0, ...earlier.map((one) => 1 + this.depthOf(one, path)));
  }

  /**
   * Returns a sort key for the order in which a run without a broker processes the topics that one record reaches:
   * shorter paths first, and paths of equal length in the declaration order of their branches.
   */
  turnOf(topic: string): number {
    this.#breadthFirstTopics ??= [
      ...reachable(this.#topics.filter((one) => this.before(one).length === 0), (one) => this.after(one)),
    ];
    return this.depthOf(topic) * this.#topics.length + Math.max(0, this.#breadthFirstTopics.indexOf(topic));
  }

  /** Whether the tasks that write `topic` depend on the tasks that read it, as in a foreign-key join. */
  isInLoop(topic: string): boolean {
    const later = reachable(
      [this.readerOf(topic)],
      ({ sources }) => sources.flatMap((one) => this.after(one)).map((one) => this.readerOf(one)),
    );
    return this.before(topic).some((one) => later.has(this.readerOf(one)));
  }
}

// Finds the topics whose equal keys must be in the same partition, because one task has to get them all.

export interface KeyGroup {
  /** The topics whose producers choose the partitions. */
  readonly sources: readonly string[];
  /** The repartition topics whose keys the application places by a hash. */
  readonly own: readonly string[];
  /** False if the topics meet only in a sink, where keys from two tasks are just written in another order. */
  readonly hasState: boolean;
}

/**
 * Returns the groups of topics that feed the same join, keyed store or sink. A group that meets only in a sink is
 * returned only if it has both a source topic and a hashed repartition topic.
 */
export function keyGroupsOf(topology: Topology): KeyGroup[] {
  const meetings = [...new Flow(topology).topicsByKeyedNode()];
  const withState = [
    ...joinedIn(topology),
    ...meetings.filter(([{ stores }]) => stores.length > 0).map(([, topics]) => topics),
  ];
  const ofSinks = meetings.map(([, topics]) => topics.filter((topic) => !withState.flat().includes(topic)));
  return [withState, ofSinks].flatMap((lists) =>
    mergedLists(lists).map((topics): KeyGroup => ({
      sources: topics.filter((topic) => !repartitionOf(topology, topic)),
      own: topics.filter((topic) => {
        const { repartition } = repartitionOf(topology, topic) ?? {};
        return repartition !== undefined && !repartition.hasPartitioner;
      }),
      hasState: lists === withState,
    }))
  ).filter(({ sources, own, hasState }) => hasState || (sources.length > 0 && own.length > 0));
}

// Computes the order in which an at-least-once commit writes changelogs: downstream stores first. A crash between two
// writes then repeats a result instead of losing it.

/**
 * Returns a rank for each changelog; lower ranks go first. A store that remembers having passed a result on has a
 * higher rank than the state stores that got it. After a crash between the two, the result then comes again.
 */
export function changelogRanks({ subtopologies }: Topology): ReadonlyMap<string, number> {
  return new Map(subtopologies.flatMap(({ nodes, stores }) => {
    const after = new Map(nodes.map((node) => [node, nodesFrom(node.children)]));
    // An operator may list the state store of an earlier one only to read it, as `suppress` does.
    const filled = new Map(nodes.map((node) => {
      const earlier = nodes.filter((one) => after.get(one)!.includes(node)).flatMap(changedStores);
      return [node, changedStores(node).filter((store) => !earlier.includes(store))];
    }));
    const storesAfter = (store: StoreSpec) =>
      nodes.filter((node) => filled.get(node)!.includes(store)).flatMap((node) => after.get(node)!)
        .flatMap((node) => filled.get(node) ?? []);
    return stores.map(({ spec, changelog }) =>
      [changelog.topic, reachable([spec], storesAfter).size] as const
    );
  }));
}
