/**
 * The static determinism check of `testStream` and `sluice stream test`. Tries to prove that the results of an
 * application depend only on its input, and returns a note (a warning text) for each operator where that fails.
 *
 * Facts, which are guarantees such as per-key order, start at the sources. The rules of each operator say which facts
 * it needs and preserves. A `Proof` maps each fact to null if it holds, or else to a caveat. The caveat
 * `TOLD` marks the results of an operator that already has a note, so that downstream operators do not repeat it.
 */

import { changedStores, Flow, nodesFrom, shareTopic } from "../flow.ts";
import type { Node } from "../node.ts";
import { OrderPlan } from "../order_plan.ts";
import { internalTopics, readersOf, type Subtopology, topicOf, type Topology } from "../topology.ts";
import {
  asEvents,
  type Caveat,
  common,
  type Fact,
  FACTS,
  factsOf,
  mixed,
  type Operator,
  type Proof,
  type Role,
  type Rule,
  RULES,
  sortingCaveat,
  Ties,
  TOLD,
  without,
} from "./rules.ts";

const TWO_WRITERS: Caveat =
  "tasks that do not wait for each other write that topic; merge() the streams, and call to() once";
const GLOBAL_ROWS =
  "a join with a global table can give other results from run to run: it needs each row as it was at " +
  "the time of the record, but a global table has only the newest one; join with table() instead";

/** What the input and the functions of an application may be like. A declaration cannot show that. */
export interface Assumptions {
  readonly partitionsOf?: (topic: string) => number;
  /** Records of one partition may have times that do not increase. */
  readonly hasNonIncreasingTimes?: boolean;
  /** Records of different partitions may have the same time. */
  readonly hasTies?: boolean;
  /** A record may arrive after newer ones. */
  readonly hasDisorder?: boolean;
  /** Processors may use time and the rows of other keys, and aggregates of tables may show the order of their rows. */
  readonly hasAnyCode?: boolean;
}

/**
 * Says of each operator whose results may differ from run to run what it needs, why that is uncertain, and what helps.
 */
export function orderNotes(topology: Topology, assumed: Assumptions = {}): string[] {
  const flow = new Flow(topology);
  const plan = new OrderPlan(topology);
  const layout = {
    flow,
    plan,
    internal: internalTopics(topology),
    partitionsOf: assumed.partitionsOf ?? (() => 1),
  };
  const notes = new Prover(topology, layout, assumed).notes();
  return assumed.hasDisorder && topology.globalTables.length > 0 ? [...notes, GLOBAL_ROWS] : notes;
}

class Prover {
  readonly #assumed: Assumptions;
  readonly #topology: Topology;
  readonly #layout: Layout;
  readonly #nodes: readonly Node[];
  readonly #proofs = new Map<Node, Proof>();
  readonly #operators: ReadonlyMap<Node, Operator>;
  readonly #notes = new Map<Node, string>();

  constructor(topology: Topology, layout: Layout, assumed: Assumptions) {
    this.#assumed = assumed;
    this.#topology = topology;
    this.#layout = layout;
    this.#nodes = topology.subtopologies.flatMap(({ nodes }) => nodes);
    this.#operators = new Map(this.#nodes.map((node) => [node, {
      isRepartitioned: nodesFrom([node]).some(({ sink }) => sink?.repartition),
    }]));
  }

  notes(): string[] {
    // Topics and shared stores can form cycles. Each round only adds caveats, so the rounds end.
    for (let former = -1, size = 0; size !== former;) {
      const done = new Set<Node>();
      for (const node of this.#nodes) this.#proofOf(node, done);
      [former, size] = [size, [...this.#proofs.values()].reduce((sum, proof) => sum + sizeOf(proof), 0)];
    }
    return [...new Set(this.#notes.values())];
  }

  /** Returns what holds for the results of `node`. Within a cycle, that is the proof of the last round, if any. */
  #proofOf(node: Node, done: Set<Node>): Proof[] {
    if (!done.has(node)) {
      done.add(node);
      const proof = this.#prove(node, (nodes) => nodes.flatMap((one) => this.#proofOf(one, done)));
      const former = this.#proofs.get(node);
      this.#proofs.set(node, former === undefined ? proof : common([former, proof]));
    }
    const proof = this.#proofs.get(node);
    return proof === undefined ? [] : [proof];
  }

  #prove(node: Node, proofsOf: (nodes: readonly Node[]) => Proof[]): Proof {
    if (node.source !== undefined) return this.#read(node, proofsOf);
    const peers = this.#peersOf(node);
    const parents = proofsOf(peers.flatMap((one) => this.#parentsOf(one)));
    const met = proofsOf(node.meets ?? []);
    const ofCode: Role[] = !this.#assumed.hasAnyCode ? [] : [
      ...node.hasTimers ? ["streamTime" as const] : [],
      ...node.hasTimers && node.stores.length > 0 ? ["otherRows" as const] : [],
      ...node.roles.includes("subtract") ? ["lists" as const] : [],
    ];
    const rules = [...ofCode, ...node.roles].map((role): Rule => RULES[role]);
    const needsOfOthers = rules.flatMap((rule) => rule.needsOfOthers ?? []);

    let proof = mixed([...node.roles.includes("sides") ? [common(parents)] : parents, ...met]);
    if (peers.length > 1) proof = asEvents(proof);
    if (new Set(peers.map((one) => this.#layout.flow.subtopologyOf(one))).size > 1) {
      proof = without(proof, ["order", "last", "place"], TWO_WRITERS);
    }
    let problem = ownProblemOf(node) ?? unmet(common(met), { needs: needsOfOthers });
    if (needsOfOthers.length > 0 && proof.place === common(parents).place) {
      proof = { ...proof, order: common(parents).order };
    }
    // The rows of a table make no results of their own.
    if (node.looksUp) {
      proof = { ...proof, ties: common(parents).ties, nonIncreasing: common(parents).nonIncreasing };
    }
    for (const rule of rules) {
      problem ??= unmet(proof, rule);
      proof = rule.gives(proof, this.#operators.get(node)!);
    }
    if (problem === null) return proof;
    // The sides of a join are one operator to the user.
    const sides = (node.meets ?? []).flatMap(({ children }) => children);
    const isTold = problem === TOLD || sides.some((side) => this.#notes.get(side)?.endsWith(problem));
    if (!isTold && !this.#notes.has(node)) {
      this.#notes.set(
        node,
        `the results of ${nameOf(node)} can differ from run to run${problem}`,
      );
    }
    return { ...proof, ...factsOf(() => TOLD) };
  }

  #read(node: Node, proofsOf: (nodes: readonly Node[]) => Proof[]): Proof {
    const subtopology = this.#layout.flow.subtopologyOf(node);
    const topics = subtopology.sources.filter((topic) =>
      readersOf(this.#topology, subtopology, topic).includes(node)
    );
    const { hasNonIncreasingTimes, hasTies, hasDisorder } = this.#assumed;
    const read = mixed(topics.map((topic) => {
      const written = proofsOf(this.#nodes.filter((one) => this.#sinkOf(one) === topic));
      const before = written.length === 0 ? null : common(written);
      const proof = afterTopic(topic, before, this.#layout);
      const isMixed = hasTies && before !== null && before.partitions > 1;
      const ofInput = [
        before === null && hasDisorder && RULES.behind,
        node.timeOf && hasDisorder && RULES.untimed,
        isMixed && RULES.tied,
        isMixed && before.together !== null && RULES.tiedKey,
      ];
      return ofInput.reduce((all, rule) => rule ? rule.gives(all) : all, proof);
    }));
    const nonIncreasing = Math.max(
      read.nonIncreasing,
      hasNonIncreasingTimes && !node.source!.repartition ? Ties.TOGETHER : Ties.NONE,
    );
    // A pattern may have no topics yet.
    return {
      ...read,
      nonIncreasing,
      topics: new Set([...read.topics, ...node.source!.pattern ? [node.source!.name] : []]),
    };
  }

  #parentsOf(node: Node): Node[] {
    return this.#nodes.filter(({ children }) => children.includes(node));
  }

  #sinkOf({ sink }: Node): string | undefined {
    return sink && topicOf(this.#topology.applicationId, sink);
  }

  /** `node` and the operators whose records end in the same place: a topic, or a store of processors. */
  #peersOf(node: Node): Node[] {
    const isPeer = (other: Node) =>
      node.roles.includes("sink")
        ? shareTopic(node, other)
        : node.hasTimers && other.hasTimers && changedStores(other).some((one) => node.stores.includes(one));
    return this.#nodes.filter((other) => other === node || isPeer(other));
  }
}

const sizeOf = (proof: Proof): number =>
  Object.keys(FACTS).filter((fact) => proof[fact as Fact] !== null).length + proof.topics.size +
  proof.waits.size + proof.ties + proof.nonIncreasing + proof.partitions;

/** Returns the end of the note about the first need that `proof` does not meet; null if it meets all. */
function unmet(proof: Proof, { needs, unless }: Pick<Rule, "needs" | "unless">): string | null {
  const unproven = needs.filter((fact) => proof[fact] !== null);
  const first = unproven.find((one) => proof[one] !== TOLD);
  if (first === undefined) return unproven.length > 0 ? TOLD : null;
  // The last value is uncertain because the records or their order are.
  const fact = first !== "last"
    ? first
    : (["records", "order"] as const).find((one) => proof[one] !== null) ?? first;
  const exception = unless !== undefined ? `, unless ${unless}` : "";
  return `${exception}: it needs ${FACTS[fact]}, but ${proof[fact]}`;
}

/** Returns the end of the note about an operator that no input can make certain. */
function ownProblemOf({ reads = [] }: Node): string | null {
  const windows = reads.find(({ closing }) => closing !== undefined);
  return windows === undefined ? null : `: it looks up the windows of store "${windows.name}", which drops ` +
    "them when they close; use cogroup, or a grace that covers the delay of the other side";
}

function nameOf({ kind = "toTable", sink, stores: [store], roles }: Node): string {
  if (roles.includes("sink")) return sink === undefined ? "to() with a function" : `to("${sink.name}")`;
  const step = roles.includes("regroup") ? "groupBy" : kind;
  return store === undefined ? step : `${step} with store "${store.name}"`;
}

// The step of the check that crosses a topic: computes which guarantees still hold for the records that a task reads
// from it.
//
// A `Proof` maps each guarantee to null if it holds, or to a `Caveat`: the text that tells the user why it may not.
// `without` withdraws guarantees, unless its caveat is null. "place" means that records are in time order, "turn" that
// equal times keep their write order, and "time" that stream time is deterministic. `ties` tracks the results of one
// input record, and `nonIncreasing` the records of one partition whose timestamps do not increase.

export interface Layout {
  readonly flow: Flow;
  readonly plan: OrderPlan;
  readonly internal: ReadonlySet<string>;
  readonly partitionsOf: (topic: string) => number;
}

const LOOP: Caveat = "the topology has a cycle between tasks, so their records cannot be ordered; " +
  "move the first part into a separate application";
const AHEAD: Caveat =
  "a topic that also feeds a foreign-key join or a regrouping is read ahead while a stream waits for that step; " +
  "move that step into a separate application";
const TIED: Caveat =
  "the results of one record pass two repartition topics, and reach the second from different tasks; " +
  "set the last key before the first one";
const NON_INCREASING: Caveat =
  "records of one partition with non-increasing timestamps pass two repartition topics, and reach the second " +
  "from different tasks; set the last key before the first one";
const HELD_TIME: Caveat =
  "stream time behind a repartition topic follows the commits of the tasks before it; use windows";

/** `written` is what holds for the records that the application writes to `topic`; null if it writes none. */
function afterTopic(topic: string, written: Proof | null, layout: Layout): Proof {
  const { flow, plan, internal, partitionsOf } = layout;
  const { sources } = flow.readerOf(topic);
  const partitions = partitionsOf(topic);
  const before = written === null ? common([]) : inTopic(topic, written, layout);
  const spread = partitions === 1
    ? null
    : `topic "${topic}" has ${partitions} partitions, each with a task ` +
      "of its own; use aggregates and windows, or topics of one partition";
  const spreadOut = (ties: number) =>
    ties === Ties.NONE ? ties : partitions === 1 ? Ties.TOGETHER : Ties.APART;
  let read: Proof = {
    ...without(before, ["time"], spread),
    together: null,
    alone: spread,
    partitions,
    topics: new Set([...before.topics, topic]),
    ties: spreadOut(before.ties),
    nonIncreasing: spreadOut(before.nonIncreasing),
  };
  if (sources.length > 1 && sources.some((one) => internal.has(one))) {
    read = without(read, ["time"], HELD_TIME);
  }
  const awaitsLoop = sources.some((one) => plan.of(one).isInLoop && plan.of(one).upstream.length > 0);
  return awaitsLoop && plan.of(topic).feedsLoop
    ? without(read, ["sequence", "place", "timely", "time"], AHEAD)
    : read;
}

function inTopic(topic: string, written: Proof, { flow, plan, internal, partitionsOf }: Layout): Proof {
  const { isInLoop, isOrdered, upstream } = plan.of(topic);
  if (isInLoop) return without(written, ["order", "sequence", "last", "place", "timely", "time"], LOOP);
  const writers = [...new Set<Subtopology>(flow.before(topic).map((one) => flow.readerOf(one)))];
  const inputs = writers.flatMap(({ sources }) => sources);
  const isSpread = writers.length > 1 || inputs.some((one) => partitionsOf(one) > 1);
  const unsorted = `several tasks write topic "${topic}", and its reader cannot sort their records; ` +
    (internal.has(topic)
      ? "continue with table operators"
      : "continue from the stream that you write to it, with toTable() for a table");
  const isAwaited = upstream.length > 0 || flow.readerOf(topic).sources.length === 1;
  let proof = written;
  if (!isAwaited || (isSpread && !isOrdered)) {
    proof = without(proof, internal.has(topic) ? ["place"] : ["place", "timely"], unsorted);
  }
  if (isSpread && proof.ties === Ties.APART) proof = without(proof, ["place"], TIED);
  if (isSpread && proof.nonIncreasing === Ties.APART) proof = without(proof, ["turn"], NON_INCREASING);
  // The records of a key that come from several tasks can be sorted only by time.
  if (proof.together !== null) proof = without(proof, ["order", "last"], sortingCaveat(proof));
  proof = without(proof, ["sequence", "time"], sortingCaveat(proof));
  return without(proof, ["time"], inputs.length > 1 ? HELD_TIME : null);
}
