/**
 * The producers of the REST interface: one for each acks setting, shared by all requests. Records that arrive in the
 * same iteration of the event loop go into one batch per partition. So a thousand single-record requests cause only a
 * few appends.
 */

import type { Cluster } from "../../../../client/cluster.ts";
import { Producer } from "../../../../client/producer/producer.ts";
import type { Timers } from "../../../../platform/platform.ts";
import { within } from "../../../../platform/time/within.ts";
import type { ProducerOptions } from "../../../../client/producer/options.ts";

/** The values of acks in a query. */
export const acksNames = ["all", "1", "0"] as const;
export type AcksName = (typeof acksNames)[number];

const acksOf: Readonly<Record<AcksName, -1 | 0 | 1>> = { all: -1, "1": 1, "0": 0 };

/** The producer's size limit for a record. It is deliberately larger than any request that a broker accepts. */
export const MAX_RECORD_BYTES = 104_857_600;

const options: Partial<ProducerOptions> = {
  lingerMs: 0,
  // While a batch is in flight, the next one fills.
  maxInFlight: 2,
  isShared: true,
  batchBytes: 262_144,
  // Sets no real limit here, because the broker enforces each topic's size limit.
  maxRequestBytes: MAX_RECORD_BYTES,
  bufferBytes: 67_108_864,
  requestTimeoutMs: 10_000,
  deliveryTimeoutMs: 15_000,
};

/** A producer is replaced once it has written to more than this many topics, because it keeps state for every topic. */
const MAX_TOPICS = 1_000;

/** How long shutdown waits for pending records to be stored, in milliseconds. */
const CLOSE_MS = 1_000;

export class Producers {
  readonly #open: () => Cluster;
  readonly #createsTopics: boolean;
  readonly #producers = new Map<AcksName, Producer>();

  constructor(open: () => Cluster, createsTopics: boolean) {
    this.#open = open;
    this.#createsTopics = createsTopics;
  }

  /** Closes the producers. Waits briefly for pending records, and then aborts the rest. */
  async close(timers: Timers): Promise<void> {
    const producers = [...this.#producers.values()];
    await within(timers, CLOSE_MS, Promise.all(producers.map((one) => one.close())));
    for (const producer of producers) producer.abort();
  }

  /** Returns the shared producer for an acks setting, and creates it if needed. */
  of(acks: AcksName): Producer {
    let producer = this.#producers.get(acks);
    const isWorn = producer !== undefined && producer.topicCount > MAX_TOPICS && producer.bufferedBytes === 0;
    if (producer === undefined || isWorn) {
      producer = new Producer(this.#open(), {
        ...options,
        acks: acksOf[acks],
        createsTopics: this.#createsTopics,
      });
      this.#producers.set(acks, producer);
    }
    return producer;
  }
}
