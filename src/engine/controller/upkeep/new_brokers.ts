/**
 * Tracks the brokers that have joined a cluster that already had partitions, so that the rebalancer assigns replicas to
 * them. A broker has joined when it is first unfenced. A broker that joined before any topic existed does not count,
 * and neither does a broker that restarts without replicas.
 *
 * Standby controllers track them too, so that a controller failover does not lose a join.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { isAlive, type MetadataImage } from "../../../common/metadata/image.ts";

export class NewBrokers {
  /** The brokers that have joined with the last change of the metadata. */
  readonly justJoined = new Set<NodeId>();
  /** The brokers that have had no replica since they joined, although there were enough partitions for all. */
  readonly awaitingShare = new Set<NodeId>();
  /** The brokers that have registered for the first time, until they are unfenced. */
  readonly #starting = new Set<NodeId>();

  onChange(change: MetadataChange, image: MetadataImage, before: MetadataImage): void {
    this.justJoined.clear();
    for (const id of change.brokers) {
      if (!before.brokers.has(id)) this.#starting.add(id);
      if (!isAlive(image, id) || !this.#starting.delete(id)) continue;
      const count = sum([...before.topics.byId.values()].map(({ partitions }) => partitions.length));
      if (count > 0) this.justJoined.add(id);
      if (count >= image.brokers.size) this.awaitingShare.add(id);
    }
    if (this.awaitingShare.size === 0) return;
    for (const { after, partitions } of change.topics.values()) {
      for (const index of partitions) {
        for (const id of after?.partitions[index]?.replicas ?? []) this.awaitingShare.delete(id);
      }
    }
  }
}
