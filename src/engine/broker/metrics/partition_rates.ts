/** The throughput of each partition: its bytes in and out in the last minute or two. */

import { every } from "../../../common/platform/time/repeater.ts";
import type { Clock, Timer, Timers } from "../../../common/platform/platform.ts";
import type { Partition } from "../replica/partition.ts";

const SAMPLE_MS = 60_000;

/** The total bytes that each partition had transferred at the time `atMs`. */
interface Sample {
  readonly atMs: number;
  readonly bytes: WeakMap<Partition, number>;
}

function bytesOf({ traffic }: Partition): number {
  return traffic.bytesIn + traffic.bytesOut + traffic.replicationBytesIn + traffic.replicationBytesOut;
}

export class PartitionRates {
  readonly #clock: Clock;
  readonly #partitions: () => Iterable<Partition>;
  /** The last two samples, the older one first. */
  #samples: readonly Sample[];
  readonly #timer: Timer;

  constructor(
    { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
    partitions: () => Iterable<Partition>,
  ) {
    this.#clock = clock;
    this.#partitions = partitions;
    this.#samples = [this.#take()];
    this.#timer = every({ clock, timers }, SAMPLE_MS, () => {
      this.#samples = [this.#samples.at(-1)!, this.#take()];
    });
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** Returns the partition's throughput in bytes per second, incoming and outgoing combined. */
  of(partition: Partition): number {
    const [{ atMs, bytes }] = this.#samples as readonly [Sample];
    const seconds = Math.max(1, (this.#clock.monotonicMs() - atMs) / 1000);
    return Math.round((bytesOf(partition) - (bytes.get(partition) ?? 0)) / seconds);
  }

  #take(): Sample {
    const bytes = new WeakMap<Partition, number>();
    for (const partition of this.#partitions()) bytes.set(partition, bytesOf(partition));
    return { atMs: this.#clock.monotonicMs(), bytes };
  }
}
