/**
 * Brings equal keys to one task. The program places its new keys with the hash of the sources that they meet. If these
 * disagree among their first keys, it ends before the record that shows this. One that has read many keys, or already has
 * that fault, goes on with its state, and is told at each start. Each record of such a source must be in the
 * partition in which its key was seen before, and in which the program places that key.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import {
  commonestPartitioner,
  judgedKeys,
  sampleKeys,
  SeenKeys,
  sharedHashes,
} from "../../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { UsageError } from "../../../core/errors.ts";
import { type KeyGroup, keyGroupsOf } from "../../graph/key_groups.ts";
import { knownStores } from "../../graph/store_changes.ts";
import { internalTopics, joinedIn, placingSerdeOf, type Topology } from "../../graph/topology.ts";
import { learnKeySchemas } from "../../serdes/key_examples.ts";
import type { ProblemCounts } from "../problem_counts.ts";
import { isDenied } from "../state/application.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { hashEntry, isPlacedBy } from "../state/key_placements.ts";
import { unprocessedIn } from "../state/route_changes.ts";
import { isUnread, positionsOf, rangesOf } from "../state/state_checks.ts";
import { countExisting } from "./internal_topics.ts";
import { countPartitions, type PartitionCounts } from "./partition_counts.ts";
import { adviceOn, type Placed, type SourceKeys, splitOf } from "./split_keys.ts";

/** The pause between two looks at the topics: while several hashes fit them, and later. */
const REVIEW_MS = { open: 1_000, settled: 30_000 };
/** While a source has few keys, so many looks in a row that find nothing new need no pause. */
const PROMPT_REVIEWS = 50;

const MISPLACED =
  "a key is not in the expected partition, so it misses equal keys in a join or an aggregate; producers " +
  'use different partitioners, or the topic has grown; read it with repartition(), and run "sluice stream reset"';

interface Routing extends KeyGroup {
  hash: PartitionerName | null;
  /** The hashes that explain all sources. */
  fitting: readonly PartitionerName[];
  /** Whether further keys may still change the hash. */
  isOpen: boolean;
  /** Whether a key in an unexpected partition is a problem that has not been told. */
  isChecked: boolean;
  readonly seen: SeenKeys;
  /** The sources that had no keys. */
  readonly empty: Set<string>;
  reviewedMs: number;
  promptReviews: number;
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
  readonly #routings: readonly Routing[];
  readonly #byTopic: ReadonlyMap<string, Routing>;

  constructor(cluster: Cluster, topology: Topology, warn: (text: string) => void, planned?: PartitionCounts) {
    [this.#cluster, this.#topology, this.#warn, this.#planned] = [cluster, topology, warn, planned];
    this.#routings = keyGroupsOf(topology).map((group) => ({
      ...group,
      ...{ hash: null, fitting: [], isOpen: false, isChecked: false },
      ...{ seen: new SeenKeys(), empty: new Set(), reviewedMs: -Infinity, promptReviews: 0 },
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
    for (const routing of this.#routings) await this.#review(routing);
  }

  /** Checks the records that a task is about to process. */
  async check(fetched: FetchedRecords, problems: ProblemCounts): Promise<void> {
    const { topic, partition } = fetched;
    const routing = this.#byTopic.get(topic);
    // These records may get new keys, and the keys that decide their hash may all have gone to other instances.
    for (const other of this.#routings) {
      if (other !== routing && other.isOpen && this.#mayReview(other)) await this.#review(other);
    }
    const count = this.#countOf(topic);
    if (routing === undefined || count === 1) return;
    if (routing.empty.has(topic)) await this.#review(routing, topic);
    let mayReview = this.#mayReview(routing) && (routing.hash !== null || routing.promptReviews > 0);
    if (routing.own.includes(topic) || !(mayReview || routing.isChecked)) return;
    for (const record of fetched.records()) {
      const { key } = record;
      if (!key?.length) continue;
      const fits = (hash: PartitionerName | null) =>
        hash !== null && PARTITIONERS[hash](key, count) === partition;
      let isHashed = fits(routing.hash);
      const stillFits = (hash: PartitionerName) => hash === routing.hash ? isHashed : fits(hash);
      if (mayReview && !(routing.fitting.length > 0 && routing.fitting.every(stillFits))) {
        await this.#review(routing);
        mayReview = false;
        isHashed = fits(routing.hash);
      }
      const hasMoved = routing.seen.hasMoved(key, partition, isHashed);
      if (routing.isChecked && (hasMoved || (routing.own.length > 0 && !isHashed))) {
        problems.add({ topic, record, problem: MISPLACED }, partition);
      }
    }
  }

  #mayReview({ promptReviews, reviewedMs, isOpen }: Routing): boolean {
    const sinceMs = this.#cluster.options.clock.monotonicMs() - reviewedMs;
    return promptReviews > 0 || sinceMs >= REVIEW_MS[isOpen ? "open" : "settled"];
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
    const fitting = sharedHashes(sources);
    const wanted = fitting[0] ?? commonestPartitioner(sources.flatMap(({ keys }) => keys), count);
    const hash = own.length === 0 || count === 1 ? fitting[0] ?? null : await this.#keptHash(own, wanted);
    const isNews = isFirst || filled !== undefined || fitting.length !== routing.fitting.length;
    const prompt = isNews ? PROMPT_REVIEWS : routing.promptReviews - 1;
    routing.promptReviews = sources.every(({ isPlain }) => isPlain) ? 0 : prompt;
    [routing.hash, routing.fitting] = [hash, fitting];
    routing.isOpen = own.length > 0 && sources.length > 0 && count > 1 && fitting.length > 1;
    routing.reviewedMs = this.#cluster.options.clock.monotonicMs();
    const isEarly = !!this.#planned && own.some((one) => placingSerdeOf(this.#topology, one)?.beforeWriting);
    if (count > 1 && hasState) await this.#judge(routing, { sources, own, count, hash, isEarly });
    // A refused source stays empty here, so that no record of it passes the check.
    for (const { topic, keys } of sources) {
      routing.seen.add(keys, hash, count);
      if (keys.length > 0 || topic === filled) empty.delete(topic);
      else if (isFirst) empty.add(topic);
    }
  }

  /** Throws if equal keys do not meet. Warns instead if the program has long been running, or already has that fault. */
  async #judge(routing: Routing, placed: Placed): Promise<void> {
    const { sources, own, count, hash } = placed;
    const topics = [...routing.sources, ...own];
    const topology = this.#topology;
    const split = topics.some((topic) => this.#countOf(topic) !== count)
      ? { reason: "their numbers of partitions differ", cause: "counts" } as const
      : await splitOf(topology, placed);
    routing.isChecked = split === null;
    if (split === null) return;
    const positions = await positionsOf(this.#cluster, topology.applicationId);
    const read = await Promise.all(routing.sources.map((topic) => this.#keysOf(topic, positions)));
    const isHeld = own.length > 0 && routing.fitting.length > 0 && !routing.fitting.includes(hash!);
    const before = { ...placed, sources: read, hash: isHeld ? hash : sharedHashes(read)[0] ?? hash };
    const isYoung = ({ topic, keys, isPlain }: SourceKeys, at: number) =>
      joinedIn(topology).flat().includes(topic) && sources[at]!.keys.length > keys.length &&
      (keys.length === 0 ? isUnread(positions, topic) : !isPlain);
    // State for each partition of one topic may be intended, and merged topics may have no key in common.
    const isRefused = split.cause === "schemas" || (topics.length > 1 && positions.length === 0) ||
      (read.some(isYoung) && await splitOf(topology, before) === null);
    const { advice, losesRows } = adviceOn(split, placed, { read, stores: knownStores(topology) });
    // Records on their way were placed with the hash of a source, which the corrected program no longer follows.
    const waiting = await Promise.all(own.map((topic) => unprocessedIn(this.#cluster, topic, positions)));
    const needsReset = losesRows || !isRefused || waiting.some(Boolean);
    const reset = `run "sluice stream reset ${topology.applicationId}"`;
    const end = isHeld ? `, or only ${reset}` : needsReset ? `; then ${reset}` : "";
    const problem = `equal keys of "${topics.join('" and "')}" do not meet: ${split.reason}; ${advice}${end}`;
    if (isRefused) throw new UsageError(problem);
    routing.promptReviews = 0;
    this.#warn(problem);
  }

  /** The newest keys of a source, or the last ones that the program has read up to its `positions`. */
  async #keysOf(topic: string, positions?: readonly CommittedOffset[]): Promise<SourceKeys> {
    const count = this.#countOf(topic);
    const isNeeded = count > 1 || placingSerdeOf(this.#topology, topic)?.reading !== undefined;
    const keys = isNeeded ? await sampleKeys(this.#cluster, topic, positions) : [];
    const examples = positions ? [] : await learnKeySchemas(this.#topology, topic, keys);
    return { topic, examples, ...judgedKeys(keys, count) };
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
      const names = stores.map(hashEntry);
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
