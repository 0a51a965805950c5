/** Writes to one partition at a steady rate without waiting for replicas, like a producer with `acks=1`. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { Prng } from "../prng.ts";
import { batch } from "../../harness/batches.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { World } from "../world.ts";
import type { ScheduledEvent } from "../scheduler.ts";

const KEYS = 400;
const TOMBSTONE_SHARE = 0.15;
const VALUE = "v".repeat(100);

export class SteadyWriter {
  /** The pause between two writes. */
  intervalUs: number;
  /** The offset of the last value of each key that is not deleted. */
  readonly table = new Map<string, number>();
  readonly topic: string;
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #prng: Prng;
  #leader: Partition | undefined;
  #next: ScheduledEvent | undefined;

  /** Writes to partition 0 of `topic`. */
  constructor(world: World, cluster: SimCluster, options: { topic: string; intervalUs: number }) {
    this.#world = world;
    this.#cluster = cluster;
    this.#prng = world.prng.fork();
    this.topic = options.topic;
    this.intervalUs = options.intervalUs;
    this.#writeLater();
  }

  stop(): void {
    this.#next?.cancel();
  }

  resume(): void {
    this.#writeLater();
  }

  #writeLater(delayUs = Math.max(this.intervalUs, 1000 * (this.#leader?.producerDelayMs ?? 0))): void {
    this.#next = this.#world.scheduler.after(delayUs, "write", null, () => {
      this.#findLeader();
      // A paused process handles the write when it continues.
      const life = this.#leader && this.#cluster.node(this.#leader.localId)!.machine.life;
      const pausedUs = (life?.pausedUntilUs ?? 0) - this.#world.scheduler.nowUs;
      if (pausedUs > 0) return this.#writeLater(pausedUs);
      this.#write();
      this.#writeLater();
    });
  }

  #findLeader(): void {
    if (this.#leader?.isLeader !== true) {
      this.#leader = this.#cluster.nodes.flatMap(({ partitions }) => partitions)
        .find(({ topic, index, isLeader }) => isLeader && topic === this.topic && index === 0);
    }
  }

  #write(): void {
    const leader = this.#leader;
    if (leader === undefined || leader.tier?.isEndUnknown) return;
    const key = `k${this.#prng.below(KEYS)}`;
    const value = this.#prng.chance(TOMBSTONE_SHARE) ? null : VALUE;
    const result = leader.append(batch([{ key, value, timestamp: leader.log.context.clock.wallMs() }]));
    if (result.error !== null) return this.#world.findings.report("a leader takes writes", result.message);
    if (value === null) this.table.delete(JSON.stringify(key));
    else this.table.set(JSON.stringify(key), result.baseOffset);
  }
}
