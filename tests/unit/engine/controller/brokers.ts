/** Brokers that a controller hears of, in time that a test moves on. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { alterPartition } from "../../../../src/common/protocol/messages/56_alter_partition.ts";
import { World } from "./world.ts";

export class Brokers {
  readonly world: World;
  readonly epochs = new Map<number, number>();

  constructor(world: World) {
    this.world = world;
  }

  static async start(count: number, settings: Parameters<typeof World.start>[0] = {}): Promise<Brokers> {
    const brokers = new Brokers(await World.start(settings));
    for (let id = 1; id <= count; id++) await brokers.add(id);
    return brokers;
  }

  async add(id: number): Promise<void> {
    this.epochs.set(id, await this.world.addBroker(id));
  }

  /** Lets time pass while all brokers are alive; what is being copied is copied at once. */
  async pass(durationMs: number, copies = true): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
      this.world.run(500);
      for (const [id, epoch] of this.epochs) await this.world.heartbeat(id, epoch);
      if (copies) await this.finishMoves();
    }
  }

  get moving(): [topic: string, index: number][] {
    const { topics } = this.world.controller.image;
    return [...topics.byName.values()].flatMap(({ name, partitions }) =>
      partitions.flatMap(({ addingReplicas, removingReplicas }, index): [string, number][] =>
        addingReplicas.length + removingReplicas.length > 0 ? [[name, index]] : []
      )
    );
  }

  async finishMoves(): Promise<void> {
    for (const [topic, index] of this.moving) {
      const { replicas } = this.world.partition(topic, index);
      await this.setIsr(topic, index, replicas.filter((id) => this.epochs.has(id)));
    }
  }

  async setIsr(topic: string, index: number, isr: readonly number[]): Promise<void> {
    const { leader, leaderEpoch, partitionEpoch } = this.world.partition(topic, index);
    const answer = await this.world.ask(alterPartition, {
      brokerId: leader,
      brokerEpoch: this.epochs.get(leader)!,
      topics: [{
        topicId: this.world.controller.image.topics.byName.get(topic)!.id,
        partitions: [{
          partitionIndex: index,
          leaderEpoch,
          partitionEpoch,
          newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: this.epochs.get(brokerId)! })),
        }],
      }],
    });
    const code = answer.topics[0]!.partitions[0]!.errorCode;
    // The change may end a reassignment that takes the leader away.
    assert.ok(code === ErrorCode.NONE || code === ErrorCode.NEW_LEADER_ELECTED, String(code));
  }

  /** How many replicas each broker has. */
  get counts(): number[] {
    const counts = new Map([...this.epochs.keys()].map((id) => [id, 0]));
    for (const { partitions } of this.world.controller.image.topics.byName.values()) {
      for (const { replicas } of partitions) {
        for (const id of replicas) counts.set(id, (counts.get(id) ?? 0) + 1);
      }
    }
    return [...counts.values()];
  }
}
