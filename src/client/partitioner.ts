/**
 * Chooses the partition of a record. By default, a key maps to the same partition as in the Java client; the hashes of
 * librdkafka and sarama are alternatives. Records without a key go to one random partition for about one batch
 * (KIP-480, KIP-794).
 */

import type { Random } from "../common/platform/platform.ts";
import { extendCrc32 } from "../common/records/checksums/crc32.ts";
import { murmur2 } from "./murmur2.ts";

/** Returns the partition for a key, in a topic with `count` partitions. The key may be a range of its array. */
export function partitionOfKey(key: Uint8Array, count: number, from = 0, to: number = key.length): number {
  return (murmur2(key, from, to) & 0x7fffffff) % count;
}

/** Returns the partition that librdkafka, and so kcat and Confluent's clients, choose for a key by default. */
export function crcPartitionOfKey(key: Uint8Array, count: number, from = 0, to: number = key.length): number {
  return (extendCrc32(0, key, from, to) >>> 0) % count;
}

/** Returns the partition that sarama and kafka-go's `Hash` choose for a key, by FNV-1a. */
function fnvPartitionOfKey(key: Uint8Array, count: number, from = 0, to: number = key.length): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = from; at < to; at++) hash = Math.imul(hash ^ key[at]!, 0x01000193);
  return Math.abs(hash % count);
}

/** The default partitioners of the common clients, in the order of preference. */
export const PARTITIONERS = {
  java: partitionOfKey,
  librdkafka: crcPartitionOfKey,
  sarama: fnvPartitionOfKey,
} as const;

export type PartitionerName = keyof typeof PARTITIONERS;

export const PARTITIONER_NAMES = Object.keys(PARTITIONERS) as readonly PartitionerName[];

/** The values of a tool's option `partitioner`. With "keep", records stay in the partitions that they name. */
export const PARTITIONER_CHOICES = [...PARTITIONER_NAMES, "keep"] as const;
export type PartitionerChoice = typeof PARTITIONER_CHOICES[number];

/** Chooses partitions for the records of one topic that have no key. */
export class StickyPartitioner {
  readonly #random: Random;
  readonly #stickyBytes: number;
  #partition = -1;
  #bytesLeft = 0;

  /** The partitioner picks a random partition, possibly the same one, after every `stickyBytes` bytes of records. */
  constructor(random: Random, stickyBytes: number) {
    this.#random = random;
    this.#stickyBytes = stickyBytes;
  }

  /**
   * Returns the partition for a record that is `bytes` long. `usable` lists the partitions that have a leader. If that
   * list is empty, all `count` partitions are used.
   */
  next(bytes: number, usable: readonly number[], count: number): number {
    if (this.#bytesLeft <= 0) {
      this.#partition = usable.length > 0
        ? usable[this.#random.below(usable.length)]!
        : this.#random.below(count);
      this.#bytesLeft = this.#stickyBytes;
    }
    this.#bytesLeft -= bytes;
    return this.#partition;
  }

  /** Makes the next record pick a partition again. Called after each metadata update. */
  moveOn(): void {
    this.#bytesLeft = 0;
  }
}
