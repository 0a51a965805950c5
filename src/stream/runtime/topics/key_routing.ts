/**
 * Checks that topics whose equal keys must reach one task are co-partitioned, and chooses a matching partitioner
 * ("hash") for the application's `own` repartition topics among them. The partitioner of a source topic comes from its
 * config or from a sample of its keys. If several fit, the choice is repeated when the first record arrives.
 *
 * A mismatch prevents the start if the key schemas differ, or if the topics have not been processed together yet.
 * Otherwise it is a warning. While the application runs, keys in unexpected partitions are only counted for a warning.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { NO_KEYS, partitioningOf, sharedHashes } from "../../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { UsageError } from "../../../core/errors.ts";
import { type KeyGroup, keyGroupsOf } from "../../graph/key_groups.ts";
import { knownStores } from "../../graph/store_changes.ts";
import { internalTopics, joinedIn, placingSerdeOf, type Topology } from "../../graph/topology.ts";
import { learnKeySchemas } from "../../serdes/key_examples.ts";
import type { RecordWarnings } from "../record_warnings.ts";
import { Flow } from "../../graph/flow.ts";
import { choosePartitioner } from "../state/stored_partitioner.ts";
import { unprocessedIn } from "../state/route_changes.ts";
import { isUnread, positionsOf } from "../state/state_checks.ts";
import { countExisting } from "./internal_topics.ts";
import { countPartitions, type PartitionCounts } from "./partition_counts.ts";
import { adviceOn, type Placed, type SourceKeys, splitOf } from "./split_keys.ts";

const MISPLACED =
  "a key is not in the partition that the partitioner selects, so it may miss equal keys in a join or an aggregate; if " +
  'producers use different partitioners, or the topic has grown, read it with repartition() and run "sluice stream ' +
  'reset"; if they choose partitions themselves, set the topic config key.partitioner=custom';

interface Routing extends KeyGroup {
  hash: PartitionerName | null;
  /** The partitioners that fit all keys so far. Empty if keys are not checked. */
  expected: readonly PartitionerName[];
  /** While the sources leave the partitioner open: the topics whose first record fixes it. */
  fixedBy: readonly string[];
}

interface RoutingOptions {
  /** The application's config `key.partitioner`. */
  readonly partitioner: PartitionerName | null;
  readonly warn: (text: string) => void;
  /** Set for a check before the internal topics exist. */
  readonly planned?: PartitionCounts;
}

/**
 * Throws if the sources are missing or do not fit together. Call it first, so that a refused start creates no topic.
 * Compares the sources only if the application needs internal topics and none exists yet.
 */
export async function checkSources(
  cluster: Cluster,
  topology: Topology,
  partitioner: PartitionerName | null,
): Promise<void> {
  const counts = await countExisting(cluster, topology);
  const internal = [...internalTopics(topology)];
  if (internal.length === 0 || internal.some((topic) => counts.has(topic))) return;
  const planned = countPartitions(topology, counts);
  await new KeyRouting(cluster, topology, { partitioner, planned, warn: () => {} }).start();
}

export class KeyRouting {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  readonly #options: RoutingOptions;
  readonly #routings: readonly Routing[];
  readonly #byTopic: ReadonlyMap<string, Routing>;

  constructor(cluster: Cluster, topology: Topology, options: RoutingOptions) {
    this.#cluster = cluster;
    this.#topology = topology;
    this.#options = options;
    this.#routings = keyGroupsOf(topology).map((group) => ({
      ...group,
      hash: null,
      expected: [],
      fixedBy: [],
    }));
    this.#byTopic = new Map(
      this.#routings.flatMap((one) => [...one.sources, ...one.own].map((topic) => [topic, one])),
    );
  }

  /** The hash with which the program places the keys of a topic that it writes. */
  readonly hashOf = (topic: string): PartitionerName => {
    const routing = this.#byTopic.get(topic);
    return routing?.own.includes(topic) ? routing.hash ?? "java" : "java";
  };

  /** Chooses the hashes, when all topics exist. Throws {@link UsageError} if equal keys cannot meet. */
  async start(): Promise<void> {
    for (const routing of this.#routings) await this.#choose(routing, { isStart: true });
  }

  /**
   * Call it before a task processes `fetched`. Counts the keys that are in unexpected partitions. Also makes the final
   * choice of a partitioner that was still open.
   */
  async check(fetched: FetchedRecords, warnings: RecordWarnings): Promise<void> {
    const { topic, partition } = fetched;
    for (const routing of this.#routings) {
      if (routing.fixedBy.includes(topic)) await this.#choose(routing, { isStart: false });
    }
    const routing = this.#byTopic.get(topic);
    if (routing === undefined || routing.expected.length === 0 || routing.own.includes(topic)) return;
    const count = this.#countOf(topic);
    fetched.forEach((record) => {
      const { key } = record;
      if (!key?.length) return true;
      const fitting = routing.expected.filter((hash) => PARTITIONERS[hash](key, count) === partition);
      if (fitting.length > 0) routing.expected = fitting;
      else warnings.onProblem({ topic, record, problem: MISPLACED }, partition);
      return true;
    });
  }

  #countOf(topic: string): number {
    return this.#options.planned?.get(topic) ?? this.#cluster.known(topic)?.partitions.length ?? 1;
  }

  async #choose(routing: Routing, { isStart }: { readonly isStart: boolean }): Promise<void> {
    const { own, hasState } = routing;
    const { partitioner: configured, planned } = this.#options;
    const topology = this.#topology;
    const count = Math.max(...[...routing.sources, ...own].map((topic) => this.#countOf(topic)));
    const sources = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic)));
    const message = sources.flatMap(({ examples }) => examples)[0]?.message;
    if (isStart && message !== undefined) {
      const ofOwn = own.map((topic) => [topic, message] as const);
      topology.schemas.joinedMessages = new Map([...topology.schemas.joinedMessages ?? [], ...ofOwn]);
    }
    if (count === 1) return;
    const fitting = sharedHashes(sources);
    if (own.length === 0) routing.hash = fitting[0] ?? null;
    else if (planned !== undefined) routing.hash = configured ?? fitting[0] ?? "java";
    else {routing.hash = await choosePartitioner(this.#cluster, topology, {
        topics: own,
        configured,
        fitting,
      });}
    const isOpen = isStart && configured === null && sources.length > 0 && fitting.length > 1;
    routing.fixedBy = isOpen ? own.flatMap((topic) => [topic, ...new Flow(topology).before(topic)]) : [];
    if (!hasState) return;
    const isEarly = planned !== undefined && own.some((one) => placingSerdeOf(topology, one)?.beforeWriting);
    const problem = await this.#problemOf(routing, { sources, own, count, hash: routing.hash, isEarly });
    if (problem === null) {
      routing.expected = own.length === 0 || isOpen ? fitting : [routing.hash!];
      return;
    }
    if (isStart && problem.isRefused) throw new UsageError(problem.text);
    routing.expected = [];
    this.#options.warn(problem.text);
  }

  /** Explains why equal keys do not meet; null if they do. `isRefused` is set if the problem must prevent the start. */
  async #problemOf(routing: Routing, placed: Placed) {
    const { sources, own, count, hash } = placed;
    const topics = [...routing.sources, ...own];
    const topology = this.#topology;
    const split = topics.some((topic) => this.#countOf(topic) !== count)
      ? { reason: "their numbers of partitions differ", cause: "counts" } as const
      : await splitOf(topology, placed);
    if (split === null) return null;
    const positions = await positionsOf(this.#cluster, topology.applicationId);
    const read = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic, positions)));
    const fitting = sharedHashes(sources);
    const isPinnedByState = own.length > 0 && this.#options.partitioner === null && fitting.length > 0 &&
      !fitting.includes(hash!);
    const before = { ...placed, sources: read, hash: isPinnedByState ? hash : sharedHashes(read)[0] ?? hash };
    const isNew = ({ topic, keys }: SourceKeys) =>
      joinedIn(topology).flat().includes(topic) && keys.length > 0 && isUnread(positions, topic);
    // State for each partition of one topic may be intended, and merged topics may have no key in common.
    const isRefused = split.cause === "schemas" || (topics.length > 1 && positions.length === 0) ||
      (sources.some(isNew) && await splitOf(topology, before) === null);
    const { advice, losesRows } = adviceOn(split, placed, { read, stores: knownStores(topology) });
    // Records on their way were placed with the hash of a source, which the corrected program no longer follows.
    const waiting = await Promise.all(own.map((topic) => unprocessedIn(this.#cluster, topic, positions)));
    const needsReset = losesRows || !isRefused || waiting.some(Boolean);
    const reset = `run "sluice stream reset ${topology.applicationId}"`;
    const end = isPinnedByState ? `, or only ${reset}` : needsReset ? `; then ${reset}` : "";
    const text = `equal keys of "${
      topics.join('" and "')
    }" are not co-partitioned: ${split.reason}; ${advice}${end}`;
    return { text, isRefused };
  }

  /** The newest keys of a source, or the last ones that the program has read up to its `positions`. */
  async #keysOf(topic: string, positions?: readonly CommittedOffset[]): Promise<SourceKeys> {
    const needsSample = this.#countOf(topic) > 1 ||
      placingSerdeOf(this.#topology, topic)?.reading !== undefined;
    const partitioning = needsSample
      ? await partitioningOf(this.#cluster, topic, { part: positions, needsSample })
      : NO_KEYS;
    const examples = positions ? [] : await learnKeySchemas(this.#topology, topic, partitioning.keys);
    return { topic, examples, ...partitioning };
  }
}
