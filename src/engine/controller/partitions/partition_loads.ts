/**
 * The sizes and traffic of partitions, and the sizes of disks, which the rebalancer uses to plan reassignments. Brokers
 * add them to a heartbeat only on request, because the data is large and rarely needed. The data is kept in memory
 * only, and is lost on a controller failover.
 */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { BrokerImage } from "../../../common/metadata/image.ts";
import type { BrokerHeartbeatRequest } from "../../../common/protocol/messages/63_broker_heartbeat.ts";

export interface PartitionLoad {
  readonly sizeBytes: number;
  readonly bytesPerSecond: number;
}

type Disks = NonNullable<BrokerHeartbeatRequest["disks"]>;

export class PartitionLoads {
  /** Brokers that have not sent the requested loads yet. */
  readonly #asked = new Set<NodeId>();
  /** The reported loads, keyed by topic id and partition index. */
  #loads = new Map<string, PartitionLoad>();
  readonly #disks = new Map<NodeId, Disks>();

  /** Discards the stored loads and marks `brokers` as having to report new ones. */
  ask(brokers: Iterable<NodeId>): void {
    this.clear();
    for (const id of brokers) this.#asked.add(id);
  }

  /** Whether the broker must report the size and traffic of its partitions in its next heartbeat. */
  isAsked(id: NodeId): boolean {
    return this.#asked.has(id);
  }

  /** Stores the loads that a broker has sent. Ignores loads that were not requested. */
  take(id: NodeId, { loads, disks }: Pick<BrokerHeartbeatRequest, "loads" | "disks">): void {
    if (loads === null || !this.#asked.delete(id)) return;
    this.#disks.set(id, disks ?? []);
    for (const { topicId, partitions } of loads) {
      for (const { partitionIndex, sizeBytes, bytesPerSecond } of partitions) {
        this.#loads.set(keyOf(topicId, partitionIndex), { sizeBytes, bytesPerSecond });
      }
    }
  }

  of(topicId: Uuid, index: number): PartitionLoad | undefined {
    return this.#loads.get(keyOf(topicId, index));
  }

  /** The disks that a broker has reported; none if it has not. */
  disksOf(id: NodeId): Disks {
    return this.#disks.get(id) ?? [];
  }

  /** The free bytes on the broker's emptiest disk that takes replicas; undefined if it has not reported them. */
  roomBytesOf({ id, cordonedLogDirs }: BrokerImage): number | undefined {
    const rooms = this.disksOf(id).filter((one) =>
      one.roomBytes >= 0 && !cordonedLogDirs.includes(one.directoryId)
    );
    return rooms.length === 0 ? undefined : Math.max(...rooms.map(({ roomBytes }) => roomBytes));
  }

  /** Discards the reported partition sizes and traffic rates. Call it when they are no longer needed. */
  clear(): void {
    this.#disks.clear();
    this.#asked.clear();
    this.#loads = new Map();
  }
}

function keyOf(topicId: Uuid, index: number): string {
  return `${topicId}-${index}`;
}
