/**
 * The sizes and traffic of partitions, for the planner of replica moves. Brokers send them with a heartbeat, only on
 * request, because they are large and rarely needed. Lost when another controller becomes active.
 */

import type { NodeId, Uuid } from "../../core/ids.ts";
import type { BrokerHeartbeatRequest } from "../../protocol/messages/63_broker_heartbeat.ts";

export interface PartitionLoad {
  readonly sizeBytes: number;
  readonly bytesPerSecond: number;
}

export class PartitionLoads {
  /** Brokers that have not sent the requested loads yet. */
  readonly #asked = new Set<NodeId>();
  /** By topic id and partition. */
  #loads = new Map<string, PartitionLoad>();

  /** Requests the loads of brokers. */
  ask(brokers: Iterable<NodeId>): void {
    this.#loads = new Map();
    this.#asked.clear();
    for (const id of brokers) this.#asked.add(id);
  }

  /** Whether a broker must send its loads with the next heartbeat. */
  isAsked(id: NodeId): boolean {
    return this.#asked.has(id);
  }

  /** Stores the loads that a broker has sent. */
  take(id: NodeId, loads: BrokerHeartbeatRequest["loads"]): void {
    if (loads === null || !this.#asked.delete(id)) return;
    for (const { topicId, partitions } of loads) {
      for (const { partitionIndex, sizeBytes, bytesPerSecond } of partitions) {
        this.#loads.set(keyOf(topicId, partitionIndex), { sizeBytes, bytesPerSecond });
      }
    }
  }

  of(topicId: Uuid, index: number): PartitionLoad | undefined {
    return this.#loads.get(keyOf(topicId, index));
  }

  /** Deletes all loads after their use. */
  clear(): void {
    this.#asked.clear();
    this.#loads = new Map();
  }
}

function keyOf(topicId: Uuid, index: number): string {
  return `${topicId}-${index}`;
}
