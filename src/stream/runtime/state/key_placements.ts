/**
 * Remembers the schema with which each repartition topic places its keys. The hashed bytes of a key begin with the id
 * of that schema, so a newer version of the subject would send the key to another partition than its rows.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { TopicFollower } from "../../../client/consumer/topic_follower.ts";
import { isRetriable } from "../../../client/errors.ts";
import { Producer } from "../../../client/producer/producer.ts";
import { storeRecords } from "../../../client/producer/store_records.ts";
import { encodeUtf8, textOf } from "../../../core/bytes/bytes.ts";
import { messageOf } from "../../../core/errors.ts";
import { NetworkError } from "../../../platform/network/network.ts";
import { type KnownStore, knownStores } from "../../graph/store_changes.ts";
import { joinedWith, type Topology } from "../../graph/topology.ts";
import {
  type KeyPrefix,
  type PlacingSchema,
  type PlacingSchemas,
  RegistryOutage,
} from "../../serdes/schemas.ts";
import { TaskError } from "../../task/task_error.ts";

/** Each repartition topic has a record of its own, so that instances do not overwrite those of other topics. */
const PREFIX = "keys of ";

const isPlacedBy = (topic: string) => ({ placements = [] }: KnownStore) =>
  placements.some((one) => one.topic === topic);

export class KeyPlacements implements PlacingSchemas {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  readonly #topic: string;
  readonly #formerStores: readonly KnownStore[];

  /** `topic` is the application's own topic, and `formerStores` are those of the program's last version. */
  constructor(
    cluster: Cluster,
    topology: Topology,
    { topic, formerStores }: { readonly topic: string; readonly formerStores: readonly KnownStore[] },
  ) {
    this.#cluster = cluster;
    this.#topology = topology;
    this.#topic = topic;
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
      const producer = new Producer(this.#cluster, { idempotent: false, maxInFlight: 1, lingerMs: 0 });
      const record = { key: encodeUtf8(PREFIX + topic), value: encodeUtf8(text), partition: 0 };
      await storeRecords(producer, this.#topic, [record]).catch(this.#fail).finally(() => producer.abort());
    }
    return chosen;
  }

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
    const all = new Map<string, PlacingSchema>();
    await new TopicFollower(this.#topic, {
      clear: () => all.clear(),
      apply(fetched) {
        for (const { key, value } of fetched.records()) {
          const name = key && textOf(key);
          if (!name?.startsWith(PREFIX)) continue;
          if (value === null) all.delete(name.slice(PREFIX.length));
          else all.set(name.slice(PREFIX.length), JSON.parse(textOf(value) ?? ""));
        }
      },
    }).read(this.#cluster).catch(this.#fail);
    return all;
  }

  /** Ends the task, because the record that waits for the schema is not at fault. */
  readonly #fail = (error: unknown): never => {
    const text = `cannot keep the schemas of keys in topic "${this.#topic}": ${messageOf(error)}`;
    throw isRetriable(error) || error instanceof NetworkError
      ? new RegistryOutage(text)
      : new TaskError(text);
  };
}
