/**
 * Warns if joined topics write an equal key as different bytes, such as "text" and "json" do. The bytes choose the
 * partition, so such keys go to different tasks.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { isSameList } from "../../../core/collections/lists.ts";
import { placingSerdeOf, repartitionOf, type Topology } from "../../graph/topology.ts";
import { innerKeyOf, partitionKeyOf } from "../../serdes/serde.ts";

export class KeySerdes {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  /** The topics whose first key is still to come, each with the topics that it is joined with. */
  readonly #unchecked = new Map<string, readonly string[]>();

  constructor(cluster: Cluster, topology: Topology) {
    this.#cluster = cluster;
    this.#topology = topology;
    // Keys with a schema are left to `KeySchemas`.
    const isCompared = (topic: string) =>
      !repartitionOf(topology, topic)?.repartition?.hasPartitioner &&
      placingSerdeOf(topology, topic)?.writerId === undefined;
    for (const all of topology.subtopologies.flatMap(({ copartitioned }) => copartitioned)) {
      const group = all.filter(isCompared);
      for (const topic of group) this.#unchecked.set(topic, group);
    }
  }

  examine(fetched: FetchedRecords): void {
    const { topic } = fetched;
    const group = this.#unchecked.get(topic);
    if (group === undefined || this.#cluster.known(topic)?.partitions.length === 1) return;
    for (const { key } of fetched.records()) {
      if (key === null) continue;
      this.#unchecked.delete(topic);
      const other = group.find((other) => this.#differs(key, topic, other));
      if (other === undefined) return;
      for (const one of group) this.#unchecked.delete(one);
      return this.#cluster.options.logger.warn(
        "the joined topics have different key serdes, so records with the same key may not be joined",
        {
          reason: `"${topic}" and "${other}"; repartition({ key }) one side with the serde of the other, ` +
            'and run "sluice stream reset"',
        },
      );
    }
  }

  #differs(bytes: Uint8Array, topic: string, other: string): boolean {
    const [own, theirs] = [topic, other].map((name) => placingSerdeOf(this.#topology, name));
    if (own === undefined || theirs === undefined || own === theirs) return false;
    try {
      const key = (repartitionOf(this.#topology, topic) ? innerKeyOf(own) : own).deserialize(bytes, topic);
      const placed = partitionKeyOf(own, key, topic).slice();
      return !isSameList(placed, partitionKeyOf(theirs, key, other));
    } catch {
      // A key that a serde refuses fails its record, which reports the error.
      return false;
    }
  }
}
