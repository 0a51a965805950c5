/**
 * Brings equal keys to one task. The program places its new keys with the hash of the sources that they meet. If these
 * disagree, the program ends before it joins the first record of a source; one that has read them all before goes on
 * with its state, and is told at each start. After that, each record of such a source is checked against the hash.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { areEnoughKeys, fittingPartitioners, newestKeys } from "../../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { UsageError } from "../../../core/errors.ts";
import { type KeyGroup, keyGroupsOf } from "../../graph/key_groups.ts";
import { knownStores } from "../../graph/store_changes.ts";
import { internalTopics, joinedIn, placingSerdeOf, type Topology } from "../../graph/topology.ts";
import { learnKeySchemas } from "../../serdes/key_examples.ts";
import type { ProblemCounts } from "../problem_counts.ts";
import { isDenied } from "../state/application.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { isPlacedBy } from "../state/key_placements.ts";
import { isUnread, positionsOf, rangesOf } from "../state/state_checks.ts";
import { countExisting } from "./internal_topics.ts";
import { countPartitions, type PartitionCounts } from "./partition_counts.ts";
import {
  differingBytes,
  differingHashes,
  differingSchemas,
  type Placed,
  type SourceKeys,
} from "./split_keys.ts";

/** How soon a misplaced key leads to another look at the topics: while several hashes fit them, and later. */
const REVIEW_MS = { open: 1_000, settled: 30_000 };

const REPARTITIONED = "stream(topic).repartition(), and add toTable() for a table";
const MISPLACED =
  "a key is not in the partition that the partitioner of the other keys chooses, so it misses " +
  "equal keys in a join or an aggregate; let all producers use one partitioner, or call repartition()";

interface Routing extends KeyGroup {
  hash: PartitionerName | null;
  /** Whether further keys may still change the hash. */
  isOpen: boolean;
  /** Whether a key in another partition than its hash chooses is a problem that has not been told. */
  isChecked: boolean;
  /** The sources that had no keys. */
  readonly empty: Set<string>;
  reviewedMs: number;
}

/** Throws if the sources are missing or do not fit together. Call it first, so that a refused start creates no topic. */
export async function checkSources(cluster: Cluster, topology: Topology): Promise<void> {
  const counts = await countExisting(cluster, topology);
  const internal = [...internalTopics(topology)];
  if (internal.length === 0 || internal.some((topic) => counts.has(topic))) return;
  await new KeyRouting(cluster, topology, () => {}, countPartitions(topology, counts)).start();
}

export class KeyRouting {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  readonly #warn: (warning: string) => void;
  /** Set for a check before the internal topics exist. */
  readonly #planned: PartitionCounts | undefined;
  readonly #byTopic = new Map<string, Routing>();

  constructor(cluster: Cluster, topology: Topology, warn: (text: string) => void, planned?: PartitionCounts) {
    [this.#cluster, this.#topology, this.#warn, this.#planned] = [cluster, topology, warn, planned];
    for (const group of keyGroupsOf(topology)) {
      const unseen = { hash: null, isOpen: false, isChecked: false, reviewedMs: -Infinity };
      const routing = { ...group, ...unseen, empty: new Set<string>() };
      for (const topic of [...group.sources, ...group.own]) this.#byTopic.set(topic, routing);
    }
  }

  /** The hash with which the program places the keys of a topic that it writes. */
  readonly hashOf = (topic: string): PartitionerName => {
    const routing = this.#byTopic.get(topic);
    return routing?.own.includes(topic) ? routing.hash ?? "java" : "java";
  };

  /** Chooses the hashes, when all topics exist. Throws {@link UsageError} if equal keys cannot meet. */
  async start(): Promise<void> {
    for (const routing of new Set(this.#byTopic.values())) await this.#review(routing);
  }

  /** Call it now and then, because the keys that decide may all go to the tasks of other instances. */
  async follow(): Promise<void> {
    for (const routing of new Set(this.#byTopic.values())) if (routing.isOpen) await this.#review(routing);
  }

  /** Checks the records that a task is about to process. */
  async check(fetched: FetchedRecords, problems: ProblemCounts): Promise<void> {
    const { topic, partition } = fetched;
    const routing = this.#byTopic.get(topic);
    const count = this.#countOf(topic);
    if (routing === undefined || count === 1 || routing.sources.length + routing.own.length === 1) return;
    if (routing.empty.has(topic)) await this.#review(routing, topic);
    if (routing.hash === null || !routing.sources.includes(topic)) return;
    for (const record of fetched.records()) {
      const { key } = record;
      if (!key?.length || PARTITIONERS[routing.hash](key, count) === partition) continue;
      const sinceMs = this.#cluster.options.clock.monotonicMs() - routing.reviewedMs;
      if (sinceMs >= REVIEW_MS[routing.isOpen ? "open" : "settled"]) {
        await this.#review(routing);
        return await this.check(fetched, problems);
      }
      if (routing.isChecked) problems.add({ topic, record, problem: MISPLACED }, partition);
    }
  }

  #countOf(topic: string): number {
    return this.#planned?.get(topic) ?? this.#cluster.known(topic)?.partitions.length ?? 1;
  }

  /** `filled` is a source that has got its first records. They may have no keys. */
  async #review(routing: Routing, filled?: string): Promise<void> {
    const { own, empty, hasState } = routing;
    const count = Math.max(...[...routing.sources, ...own].map((topic) => this.#countOf(topic)));
    const isFirst = routing.reviewedMs === -Infinity;
    const sources = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic)));
    const message = sources.flatMap(({ examples }) => examples)[0]?.message;
    const { schemas } = this.#topology;
    if (isFirst && message !== undefined) {
      const ofOwn = own.map((topic) => [topic, message] as const);
      schemas.joinedMessages = new Map([...schemas.joinedMessages ?? [], ...ofOwn]);
    }
    const fitting = PARTITIONER_NAMES.filter((name) => sources.every((one) => one.fitting.includes(name)));
    const hash = own.length === 0 || count === 1
      ? fitting[0] ?? null
      : await this.#keptHash(own, fitting[0] ?? "java");
    routing.hash = hash;
    routing.isOpen = own.length > 0 && sources.length > 0 && count > 1 && fitting.length > 1;
    routing.reviewedMs = this.#cluster.options.clock.monotonicMs();
    if (count > 1 && hasState) await this.#judge(routing, { sources, own, count, hash }, fitting);
    // A refused source stays empty here, so that no record of it passes the check.
    for (const { topic, keys } of sources) {
      if (keys.length > 0 || topic === filled) empty.delete(topic);
      else if (isFirst) empty.add(topic);
    }
  }

  /** Throws if equal keys do not meet. Warns instead if the results already have that fault. */
  async #judge(routing: Routing, placed: Placed, fitting: readonly PartitionerName[]): Promise<void> {
    const { sources, own, count, hash } = placed;
    const topics = [...routing.sources, ...own];
    const { applicationId } = this.#topology;
    // The schema with which the program writes its keys is chosen only when their topic exists.
    const isEarly = this.#planned && own.some((one) => placingSerdeOf(this.#topology, one)?.beforeWriting);
    const ofSchemas = differingSchemas(placed);
    const ofHashes = differingHashes(placed);
    const reason = topics.some((topic) => this.#countOf(topic) !== count)
      ? "their numbers of partitions differ; call repartition() after merge()"
      : ofSchemas ?? ofHashes ?? (isEarly ? null : await differingBytes(this.#topology, placed));
    routing.isChecked = reason === null && (own.length > 0 || sources.some(({ isPlain }) => isPlain));
    if (reason === null) return;
    const positions = await positionsOf(this.#cluster, applicationId);
    const unread = sources.flatMap(({ topic, keys }) =>
      keys.length > 0 && isUnread(positions, topic) ? topic : []
    );
    const moved = (unread.length > 0 ? unread : routing.sources).join('" and "');
    const advice = reason === ofHashes ? `; read "${moved}" with ${REPARTITIONED}` : "";
    const problem = `equal keys of "${topics.join('" and "')}" do not meet: ${reason}${advice}`;
    // State for each partition of one topic may be intended, and merged topics may have no key in common.
    const isRefused = ofSchemas !== null || (topics.length > 1 && positions.length === 0) ||
      unread.some((topic) => joinedIn(this.#topology).flat().includes(topic));
    const isHeld = own.length > 0 && fitting.length > 0 && !fitting.includes(hash!);
    const reset = `"sluice stream reset ${applicationId}"`;
    const whole = isHeld ? `${problem}, or only run ${reset}` : problem;
    if (isRefused) throw new UsageError(whole);
    this.#warn(isHeld ? whole : `${problem}; then run ${reset}`);
  }

  async #keysOf(topic: string): Promise<SourceKeys> {
    const count = this.#countOf(topic);
    const isNeeded = count > 1 || placingSerdeOf(this.#topology, topic)?.reading !== undefined;
    const keys = isNeeded ? await newestKeys(this.#cluster, topic) : [];
    const isPlain = areEnoughKeys(keys, count);
    const examples = await learnKeySchemas(this.#topology, topic, keys);
    return { topic, keys, fitting: fittingPartitioners(keys, count), isPlain, examples };
  }

  /**
   * Returns the hash that has placed the rows of the stores behind `own`. While there are none, it notes `wanted` for
   * these stores, and returns that. Rows without a note are placed by Java's hash.
   */
  async #keptHash(own: readonly string[], wanted: PartitionerName): Promise<PartitionerName> {
    const cluster = this.#cluster;
    const { applicationId } = this.#topology;
    const stores = knownStores(this.#topology).filter((store) =>
      own.some((topic) => isPlacedBy(topic)(store))
    );
    if (stores.length === 0 || this.#planned !== undefined) return wanted;
    try {
      // Another instance writes its note before its first record, so these are read in the opposite order.
      const feeding = own.filter((topic) => stores.some(isPlacedBy(topic)));
      const ranges = await Promise.all(
        [...feeding, ...stores.map(({ topic }) => topic)].map((one) => rangesOf(cluster, one)),
      );
      const entries = await readEntries(cluster, applicationId);
      const names = stores.map(({ name }) => `partitioner of ${name}`);
      const noted = PARTITIONER_NAMES.find((hash) => names.some((name) => entries.get(name) === hash)) ??
        "java";
      const hash = ranges.flat().some(({ highWatermark }) => highWatermark > 0) ? noted : wanted;
      for (const name of names) {
        if ((entries.get(name) ?? "java") !== hash) await writeEntry(cluster, applicationId, [name, hash]);
      }
      return hash;
    } catch (error) {
      if (isDenied(error)) return "java";
      throw error;
    }
  }
}
