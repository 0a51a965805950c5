/**
 * Notices equal keys that are in different partitions because of their schema ids. Producers hash the bytes of a key,
 * which begin with the id, so a key's partition changes with its schema. Each table of a CDC connector has its own.
 * The same happens to the readers of a sink whose subject gets a new version.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { fetchOnce } from "../../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { messageOf, UsageError } from "../../../core/errors.ts";
import { Flow } from "../../graph/flow.ts";
import { placingSerdeOf, repartitionOf, serdesOfSource, type Topology } from "../../graph/topology.ts";
import { idInKey, RegistryOutage } from "../../serdes/schemas.ts";
import { HASH_NAMES, hashesFitting } from "./partitioners.ts";

/** How many partitions of a topic are sampled at the start, and how much of each end. */
const SAMPLED_PARTITIONS = 8;
const SAMPLE_BYTES = 16_384;
/** How many keys of a topic must fit a hash, and how many of its ids are kept. */
const MAX_KEYS = 1_000;
const MAX_IDS = 20;

const REMEDY = 'place the keys by their values: stream(topic, options).repartition({ key: "json" }), ' +
  'followed by toTable() for a table, on each side of a join; if the program has state, then run "sluice stream reset"';

/** What the keys of a topic have shown. */
interface Seen {
  /** The ids at their start; null stands for a key without one. */
  readonly ids: Set<ReturnType<typeof idInKey>>;
  /** The hashes that explain their partitions. Without any, the producer may well place them by their values. */
  hashes: readonly string[];
  keys: number;
}

export class KeySchemas {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  /** The topics that need equal keys in the same partition, if any of them has keys with a schema. */
  readonly #groups: readonly (readonly string[])[];
  readonly #seen = new Map<string, Seen>();
  readonly #warned = new Set<readonly string[]>();

  constructor(cluster: Cluster, topology: Topology) {
    this.#cluster = cluster;
    this.#topology = topology;
    const flow = new Flow(topology);
    const groups = topology.subtopologies.flatMap(({ sources, copartitioned }) => [
      ...copartitioned,
      ...sources.filter((topic) =>
        !copartitioned.flat().includes(topic) && flow.nodesOf(topic).some(({ stores }) => stores.length > 0)
      ).map((topic) => [topic]),
    ]);
    const hasSchema = (topic: string) => placingSerdeOf(topology, topic)?.writerId !== undefined;
    this.#groups = groups.filter((group) =>
      group.some(hasSchema) && group.every((topic) => (cluster.known(topic)?.partitions.length ?? 0) > 1)
    );
    for (const topic of this.#groups.flat()) {
      this.#seen.set(topic, { ids: new Set(), hashes: HASH_NAMES, keys: 0 });
    }
  }

  /** Looks at the oldest and the newest keys. Throws {@link UsageError} if a join cannot find its rows. */
  async checkAtStart(): Promise<void> {
    for (const [topic, seen] of this.#seen) {
      const internal = repartitionOf(this.#topology, topic);
      if (internal === undefined) await this.#sample(topic, (fetched) => this.#note(fetched));
      else if (!internal.repartition!.hasPartitioner) {
        seen.ids.add(await internal.keySerde!.writerId?.(topic) ?? null);
      }
    }
    this.#judge();
    const nodes = this.#topology.subtopologies.flatMap((one) => one.nodes);
    for (const { name, repartition, keySerde } of nodes.flatMap(({ sink }) => sink ?? [])) {
      if (repartition !== undefined || keySerde?.writerId === undefined) continue;
      // A program needs no right to read its sinks, and a sink may never get a record.
      await this.#checkSink(name, keySerde.writerId).catch((error) => {
        if (error instanceof RegistryOutage) throw error;
        this.#cluster.options.logger.warn(`cannot tell whether the keys of "${name}" keep their schema`, {
          reason: messageOf(error),
        });
      });
    }
  }

  /** Warns if the program is about to write the keys of a sink with a schema that none of its keys has. */
  async #checkSink(topic: string, writerId: (topic: string) => Promise<number | undefined>): Promise<void> {
    if (this.#cluster.known(topic) === undefined) return;
    const ids = new Set<ReturnType<typeof idInKey>>();
    await this.#sample(topic, (fetched) => {
      for (const { key, headers } of fetched.records()) {
        const id = key && idInKey(key, headers);
        if (id !== null && ids.size < MAX_IDS) ids.add(id);
      }
    });
    const id = ids.size === 0 ? undefined : await writerId(topic);
    if (id === undefined || ids.has(id)) return;
    this.#cluster.options.logger.warn(
      `the keys of "${topic}" have schema ${
        [...ids].join(" and ")
      }, but are now written with schema ${id}; ` +
        "equal keys get other bytes and partitions, so updates and tombstones miss the earlier records",
      {
        reason:
          "to keep the keys, write them with schema({ subject }) and a subject that has only their schema",
      },
    );
  }

  /** Like {@link checkAtStart}, for records that the program is about to process. */
  check(fetched: FetchedRecords): void {
    if (this.#seen.has(fetched.topic) && repartitionOf(this.#topology, fetched.topic) === undefined) {
      this.#note(fetched);
      this.#judge();
    }
  }

  async #sample(topic: string, note: (fetched: FetchedRecords) => void): Promise<void> {
    const cluster = this.#cluster;
    const isolation = "read_committed";
    const places = (await cluster.topic(topic)).partitions.map(({ index }) => ({ topic, partition: index }));
    const starts = await findOffsets(cluster, places, { timestamp: EARLIEST });
    const ends = await findOffsets(cluster, places, { timestamp: LATEST, isolation });
    const filled = [...places.keys()].filter((index) => starts[index]! < ends[index]!);
    for (const index of filled.slice(0, SAMPLED_PARTITIONS)) {
      // The last offset may be a transaction's marker.
      for (const offset of new Set([starts[index]!, Math.max(starts[index]!, ends[index]! - 2)])) {
        note(await fetchOnce(cluster, places[index]!, { offset, maxBytes: SAMPLE_BYTES, isolation }));
      }
    }
  }

  #note(fetched: FetchedRecords): void {
    const { topic, partition } = fetched;
    const seen = this.#seen.get(topic)!;
    const count = this.#cluster.known(topic)?.partitions.length;
    const hasSchema = serdesOfSource(this.#topology, topic)?.keySerde.writerId !== undefined;
    for (const { key, headers } of fetched.records()) {
      if (key === null) continue;
      if (seen.ids.size < MAX_IDS) seen.ids.add(hasSchema ? idInKey(key, headers) : null);
      if (count && seen.keys++ < MAX_KEYS) {
        seen.hashes = hashesFitting(seen.hashes, { key, partition, count });
      }
    }
  }

  #judge(): void {
    for (const group of this.#groups) {
      const topics = group.map((topic) => ({ topic, ...this.#seen.get(topic)! }))
        .filter(({ ids, hashes }) => ids.size > 0 && hashes.length > 0);
      const all = new Set(topics.flatMap(({ ids }) => [...ids]));
      if (all.size < 2) continue;
      const each = topics.map(({ topic, ids }) =>
        `"${topic}" has ${[...ids].map((id) => id ?? "none").join(" and ")}`
      );
      const text = `equal keys are in different partitions, because their schema ids differ (${
        each.join(", ")
      })`;
      if (topics.some((one) => topics.some((other) => [...one.ids].every((id) => !other.ids.has(id))))) {
        throw new UsageError(`the join cannot find its rows: ${text}; ${REMEDY}`);
      }
      if (!this.#warned.has(group)) this.#cluster.options.logger.warn(text, { reason: REMEDY });
      this.#warned.add(group);
    }
  }
}
