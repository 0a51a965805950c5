/**
 * Remembers the schema with which each repartition topic serializes keys to choose their partitions, in the
 * application's own compacted topic. The hashed bytes of a key begin with the id of that schema, so a newer version of
 * the subject would send the key to another partition than its rows.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { isRetriable } from "../../../client/errors.ts";
import { PARTITIONER_NAMES, type PartitionerName } from "../../../client/partitioner.ts";
import { readEntries, writeEntry } from "../../../client/stream_application.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import { applicationTopic } from "../../../common/core/topic_names.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { type KnownStore, knownStores } from "../../graph/store_changes.ts";
import { joinedWith, type Topology } from "../../graph/topology.ts";
import type { KeyPrefix, PlacingSchema, PlacingSchemas } from "../../serdes/application_schemas.ts";
import { RegistryOutage, TaskError } from "../../../common/serdes/schemas.ts";
import { isDenied, rangesOf } from "./state_checks.ts";

/** Each repartition topic has a record of its own, so that instances do not overwrite those of other topics. */
const PREFIX = "keys of ";

/** Returns a test for whether `topic` feeds a store directly, and so determines the partitions of its rows. */
const isPlacedBy = (topic: string) => ({ placements = [] }: KnownStore) =>
  placements.some((one) => one.topic === topic);

/** The key of the record that saves a store's partitioner. Without that record, it is Java's murmur2. */
const hashEntry = ({ name }: KnownStore) => `partitioner of ${name}`;

export class KeyPlacements implements PlacingSchemas {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  readonly #formerStores: readonly KnownStore[];

  /** `formerStores` are those of the application's last version. */
  constructor(
    cluster: Cluster,
    topology: Topology,
    formerStores: readonly KnownStore[],
  ) {
    this.#cluster = cluster;
    this.#topology = topology;
    this.#formerStores = formerStores;
  }

  async kept(topic: string): Promise<PlacingSchema | undefined> {
    return this.#isOwn(topic) ? this.#formerOf(topic, await this.#read()) : undefined;
  }

  async choose(
    topic: string,
    newest: PlacingSchema,
    prefixFor: (message?: string) => KeyPrefix,
  ): Promise<PlacingSchema> {
    const all = await this.#read();
    const former = this.#formerOf(topic, all);
    // A topic that is joined with a source must follow the producers of that source.
    const chosen = this.#isOwn(topic) ? former ?? newest : newest;
    const [from, to] = [former ?? chosen, chosen].map(({ id, message }) =>
      id === newest.id ? prefixFor(message) : id
    );
    if (from !== to) this.#warnOfMove(topic, from!, to!);
    const text = JSON.stringify(chosen);
    if (text !== JSON.stringify(all.get(topic))) {
      await writeEntry(this.#cluster, this.#topology.applicationId, [PREFIX + topic, text]).catch(this.#fail);
    }
    return chosen;
  }

  /** Whether `topic` is a repartition topic that is not joined with a source topic, so that any schema will do. */
  #isOwn(topic: string): boolean {
    return this.#topology.schemas.repartitions?.get(topic)?.isOwn === true;
  }

  /** A new topic continues with the schema of the topic that has fed its stores, or of one that it is joined with. */
  #formerOf(topic: string, all: ReadonlyMap<string, PlacingSchema>): PlacingSchema | undefined {
    const fed = knownStores(this.#topology).filter(isPlacedBy(topic)).map(({ name }) => name);
    const before = this.#formerStores.filter(({ name }) => fed.includes(name))
      .flatMap(({ placements = [] }) => placements.map((one) => one.topic));
    return [topic, ...before, ...joinedWith(this.#topology, topic)].map((one) => all.get(one)).find(Boolean);
  }

  #warnOfMove(topic: string, from: KeyPrefix, to: KeyPrefix): void {
    if (this.#cluster.known(topic)?.partitions.length === 1) return;
    for (const { name } of knownStores(this.#topology).filter(isPlacedBy(topic))) {
      this.#cluster.options.logger.warn(
        `keys may be separated from their rows in store "${name}": "${topic}" has placed them with schema ` +
          `${from}, and now uses schema ${to} because it is joined with a source; begin again with ` +
          '"sluice stream reset"',
      );
    }
  }

  async #read(): Promise<ReadonlyMap<string, PlacingSchema>> {
    const entries = await readEntries(this.#cluster, this.#topology.applicationId).catch(this.#fail);
    return new Map(
      [...entries].flatMap(([name, text]) =>
        name.startsWith(PREFIX) ? [[name.slice(PREFIX.length), JSON.parse(text)]] : []
      ),
    );
  }

  /** Ends the task, because the record that waits for the schema is not at fault. */
  readonly #fail = (error: unknown): never => {
    const text = `cannot keep the schemas of keys in topic "${
      applicationTopic(this.#topology.applicationId)
    }": ${messageOf(error)}`;
    throw isRetriable(error) || error instanceof NetworkError
      ? new RegistryOutage(text)
      : new TaskError(text);
  };
}

// Chooses the partitioner of repartition topics, and stores it so that all instances and restarts use the same one.

interface Choice {
  /** The repartition topics that must share a partitioner. */
  readonly topics: readonly string[];
  /** The application's config `key.partitioner`. */
  readonly configured: PartitionerName | null;
  /** The partitioners that fit the sources with which `topics` are joined. */
  readonly fitting: readonly PartitionerName[];
}

/**
 * Returns the configured partitioner if there is one. Otherwise returns the stored one (Java's by default), unless no
 * state exists yet and only another one fits the sources. Saves a changed choice in the application's topic. Throws
 * {@link UsageError} if the config would separate keys from their existing state.
 */
export async function choosePartitioner(
  cluster: Cluster,
  topology: Topology,
  { topics, configured, fitting }: Choice,
): Promise<PartitionerName> {
  const { applicationId } = topology;
  const stores = knownStores(topology).filter((store) => topics.some((topic) => isPlacedBy(topic)(store)));
  const names = stores.length > 0
    ? stores.map(hashEntry)
    : topics.map((topic) => `partitioner of topic ${topic}`);
  try {
    // Another instance writes its entry before its first record, so the two are read in the opposite order.
    const feeding = topics.filter((topic) => stores.some(isPlacedBy(topic)));
    const ranges = await Promise.all(
      [...feeding, ...stores.map(({ topic }) => topic)].map((one) => rangesOf(cluster, one)),
    );
    const hasState = ranges.flat().some(({ highWatermark }) => highWatermark > 0);
    const entries = await readEntries(cluster, applicationId);
    const stored = PARTITIONER_NAMES.find((hash) => names.some((name) => entries.get(name) === hash)) ??
      "java";
    const chosen = configured ?? (hasState || fitting.includes(stored) ? stored : fitting[0] ?? stored);
    if (hasState && chosen !== stored) {
      throw new UsageError(
        `key.partitioner is ${chosen}, but store "${
          stores[0]!.name
        }" is partitioned by ${stored}; remove the ` +
          `config, or run "sluice stream reset ${applicationId}"`,
      );
    }
    for (const name of names) {
      if ((entries.get(name) ?? "java") !== chosen) await writeEntry(cluster, applicationId, [name, chosen]);
    }
    return chosen;
  } catch (error) {
    if (!isDenied(error)) throw error;
    // The choice cannot be saved. `fitting` comes from sampled keys and may differ at the next start, so stores must
    // not depend on it.
    return configured ?? (stores.length > 0 ? "java" : fitting[0] ?? "java");
  }
}
