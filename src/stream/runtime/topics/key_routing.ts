/**
 * Checks that topics whose equal keys must reach one task are co-partitioned, and chooses a matching partitioner
 * ("hash") for the application's `own` repartition topics among them. The partitioner of a source topic comes from its
 * config or from a sample of its keys. If several fit the sources, the choice is repeated at the first record.
 *
 * A mismatch is reported, not corrected. It prevents the start if the key schemas differ, if the group has several
 * topics and the application has no committed offsets, or if a new join source causes it. Otherwise it is a warning.
 * While the application runs, keys in unexpected partitions are only counted for a warning.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { NO_KEYS, prevailingPartitioningOf, sharedHashes } from "../../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { UsageError } from "../../../common/core/errors.ts";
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
import { checkSinks } from "./sinks.ts";
import { adviceOn, type Placed, type SourceKeys, type Split, splitOf } from "./split_keys.ts";

const MISPLACED =
  "a key is not in the partition that the partitioner selects, so it may miss equal keys in a join or an aggregate; if " +
  'producers use different partitioners, or the topic has grown, read it with repartition() and run "sluice stream ' +
  'reset"; if they choose partitions themselves, set the topic config key.partitioner=custom';

interface Routing extends KeyGroup {
  hash: PartitionerName | null;
  /** The partitioners that fit all keys so far. Empty if keys are not checked. */
  expected: readonly PartitionerName[];
  /** While the sources leave the partitioner open: the topics whose first record decides it. */
  decidedBy: readonly string[];
}

/** The application's progress in the sources of one key group. */
interface Progress {
  /** All committed offsets of the application. */
  readonly committed: readonly CommittedOffset[];
  /** For each source, a sample of the last keys before the committed offsets. */
  readonly processed: readonly SourceKeys[];
}

interface RoutingOptions {
  /** The application's config `key.partitioner`. */
  readonly partitioner: PartitionerName | null;
  readonly warn: (text: string) => void;
  /** The planned partition counts. Set only for the dry run of {@link checkSources}, which saves no choice. */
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
  #ofSinks: ReadonlyMap<string, PartitionerName> = new Map();

  constructor(cluster: Cluster, topology: Topology, options: RoutingOptions) {
    this.#cluster = cluster;
    this.#topology = topology;
    this.#options = options;
    this.#routings = keyGroupsOf(topology).map((group) => ({
      ...group,
      hash: null,
      expected: [],
      decidedBy: [],
    }));
    this.#byTopic = new Map(
      this.#routings.flatMap((one) => [...one.sources, ...one.own].map((topic) => [topic, one])),
    );
  }

  /** The partitioner for a topic that the application writes. */
  readonly hashOf = (topic: string): PartitionerName => {
    const routing = this.#byTopic.get(topic);
    return routing?.own.includes(topic) ? routing.hash ?? "java" : this.#ofSinks.get(topic) ?? "java";
  };

  /** Chooses the hashes, when all topics exist. Throws {@link UsageError} if equal keys cannot meet. */
  async start(): Promise<void> {
    this.#ofSinks = await checkSinks(this.#cluster, this.#topology);
    for (const routing of this.#routings) await this.#chooseAndCheck(routing, { isStart: true });
  }

  /**
   * Call it before a task processes `fetched`. Counts the keys that are in unexpected partitions. Also makes the final
   * choice of a partitioner that was still open.
   */
  async check(fetched: FetchedRecords, warnings: RecordWarnings): Promise<void> {
    const { topic, partition } = fetched;
    for (const routing of this.#routings) {
      if (routing.decidedBy.includes(topic)) await this.#chooseAndCheck(routing, { isStart: false });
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

  /**
   * Samples the sources of a key group and chooses its partitioner. Then checks co-partitioning, if the group has state
   * and several partitions.
   */
  async #chooseAndCheck(routing: Routing, { isStart }: { readonly isStart: boolean }): Promise<void> {
    const { own, hasState } = routing;
    const { partitioner: configured, planned } = this.#options;
    const topology = this.#topology;
    const isDryRun = planned !== undefined;
    const count = Math.max(...[...routing.sources, ...own].map((topic) => this.#countOf(topic)));
    const sources = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic)));
    if (isStart) this.#inheritProtobufKeyType(own, sources);
    if (count === 1) return;

    const fitting = sharedHashes(sources);
    if (own.length === 0) {
      routing.hash = fitting[0] ?? null;
    } else if (isDryRun) {
      routing.hash = configured ?? fitting[0] ?? "java";
    } else {
      routing.hash = await choosePartitioner(this.#cluster, topology, { topics: own, configured, fitting });
    }
    // Later records may narrow the choice, but only in a group that has sources.
    const isProvisional = isStart && configured === null && sources.length > 0 && fitting.length > 1;
    routing.decidedBy = isProvisional
      ? own.flatMap((topic) => [topic, ...new Flow(topology).before(topic)])
      : [];
    if (!hasState) return;

    // The key schema of a repartition topic is chosen only once the topic exists. Until then, it is too early to
    // compare serialized keys.
    const awaitsKeySchema = isDryRun && own.some((one) => placingSerdeOf(topology, one)?.beforeWriting);
    const placed = { sources, own, count, hash: routing.hash, awaitsKeySchema };
    const problem = await this.#problemOf(routing, placed);
    if (problem === null) {
      routing.expected = own.length === 0 || isProvisional ? fitting : [routing.hash!];
      return;
    }
    if (isStart && problem.preventsStart) throw new UsageError(problem.text);
    routing.expected = [];
    this.#options.warn(problem.text);
  }

  /**
   * Makes the Protobuf message type of the sampled source keys the default for the repartition topics. The type is
   * encoded in the key bytes, so equal keys of different types would hash differently.
   */
  #inheritProtobufKeyType(repartitionTopics: readonly string[], sources: readonly SourceKeys[]): void {
    const messageType = sources.flatMap(({ examples }) => examples)[0]?.message;
    if (messageType === undefined) return;
    const { schemas } = this.#topology;
    const added = repartitionTopics.map((topic) => [topic, messageType] as const);
    schemas.joinedMessages = new Map([...schemas.joinedMessages ?? [], ...added]);
  }

  /** Explains why the topics are not co-partitioned, and how to correct that. Returns null if no mismatch is found. */
  async #problemOf(routing: Routing, placed: Placed) {
    const topics = [...routing.sources, ...placed.own];
    const split = topics.some((topic) => this.#countOf(topic) !== placed.count)
      ? { reason: "their numbers of partitions differ", cause: "counts" } as const
      : await splitOf(this.#topology, placed);
    if (split === null) return null;
    const committed = await positionsOf(this.#cluster, this.#topology.applicationId);
    const processed = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic, committed)));
    const progress = { committed, processed };
    // A single topic is exempt, because the application may intend to keep separate state for each partition.
    const isFirstRunOfSeveralTopics = topics.length > 1 && committed.length === 0;
    const preventsStart = split.cause === "schemas" || isFirstRunOfSeveralTopics ||
      await this.#isCausedByNewJoinSource(placed, progress);
    const remedy = await this.#remedyFor(split, placed, { ...progress, preventsStart });
    const names = topics.join('" and "');
    const text = `equal keys of "${names}" are not co-partitioned: ${split.reason}; ${remedy}`;
    return { text, preventsStart };
  }

  /**
   * Whether a join has an unread source with keys, while the keys processed so far were co-partitioned. A new source
   * that is only merged does not count, because it may share no key with the other topics.
   */
  async #isCausedByNewJoinSource(placed: Placed, { committed, processed }: Progress): Promise<boolean> {
    const isNewJoinSource = ({ topic, keys }: SourceKeys) =>
      joinedIn(this.#topology).flat().includes(topic) && keys.length > 0 && isUnread(committed, topic);
    if (!placed.sources.some(isNewJoinSource)) return false;
    const previousHash = this.#isPinnedByState(placed)
      ? placed.hash
      : sharedHashes(processed)[0] ?? placed.hash;
    const previousSplit = await splitOf(this.#topology, {
      ...placed,
      sources: processed,
      hash: previousHash,
    });
    return previousSplit === null;
  }

  /** Whether the sources agree on a partitioner, but the repartition topics keep another one for their state stores. */
  #isPinnedByState({ sources, own, hash }: Placed): boolean {
    const fitting = sharedHashes(sources);
    return own.length > 0 && this.#options.partitioner === null && fitting.length > 0 &&
      !fitting.includes(hash!);
  }

  /** Advises which sources to repartition, and whether to reset the application afterwards or instead. */
  async #remedyFor(
    split: Split,
    placed: Placed,
    { committed, processed, preventsStart }: Progress & { readonly preventsStart: boolean },
  ): Promise<string> {
    const topology = this.#topology;
    const { advice, losesState } = adviceOn(split, placed, {
      read: processed,
      stores: knownStores(topology),
    });
    // Following the advice can change the partitioner of the repartition topics. Their unprocessed records would then
    // be in the wrong partitions.
    const backlogs = await Promise.all(
      placed.own.map((topic) => unprocessedIn(this.#cluster, topic, committed)),
    );
    const reset = `run "sluice stream reset ${topology.applicationId}"`;
    if (this.#isPinnedByState(placed)) return `${advice}, or only ${reset}`;
    // An application that runs despite the mismatch builds its state from misplaced keys.
    const needsReset = losesState || !preventsStart || backlogs.some(Boolean);
    return needsReset ? `${advice}; then ${reset}` : advice;
  }

  /** Samples the newest keys of a source, or the last ones before the `committed` offsets. */
  async #keysOf(topic: string, committed?: readonly CommittedOffset[]): Promise<SourceKeys> {
    const needsSample = this.#countOf(topic) > 1 ||
      placingSerdeOf(this.#topology, topic)?.reading !== undefined;
    const partitioning = needsSample
      ? await prevailingPartitioningOf(this.#cluster, topic, { part: committed, needsSample })
      : NO_KEYS;
    const examples = committed ? [] : await learnKeySchemas(this.#topology, topic, partitioning.keys);
    return { topic, examples, ...partitioning };
  }
}
