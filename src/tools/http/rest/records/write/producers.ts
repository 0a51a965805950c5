/**
 * The Kafka producers of one user of the REST interface.
 *
 * HTTP requests with the same acks setting share one producer. It batches the records that arrive in the same iteration
 * of the event loop, so a thousand single-record requests cause only a few appends.
 *
 * Records with a schema id use a separate pool of producers, called slots. A broker may need seconds to validate such a
 * record, and all later requests on the same connection would have to wait.
 */

import { serverStopping } from "../../../../admin/problem.ts";
import type { Cluster } from "../../../../../client/cluster.ts";
import { Producer } from "../../../../../client/producer/producer.ts";
import type { Timers } from "../../../../../common/platform/platform.ts";
import { within } from "../../../../../common/platform/time/within.ts";
import {
  GROWN_BATCH_BYTES,
  type ProducerOptions,
  type ProducerRecord,
} from "../../../../../client/producer/options.ts";
import { schemaDataOf } from "../../../../../common/schemas/wire_format.ts";

/** The valid values of the `acks` query parameter. */
export const acksNames = ["all", "1", "0"] as const;
type AcksName = (typeof acksNames)[number];

interface ProduceQuery {
  readonly acks: AcksName;
  /** Set if the sender means an existing topic, which must not be created again. */
  readonly topicId?: string | undefined;
}

const acksOf: Readonly<Record<AcksName, -1 | 0 | 1>> = { all: -1, "1": 1, "0": 0 };

/** The producer's size limit for a record. It is deliberately high, so that the broker's limits decide. */
export const MAX_RECORD_BYTES = 104_857_600;

const options: Partial<ProducerOptions> = {
  lingerMs: 0,
  // While two requests are in flight, the producer collects new records into the next batch.
  maxInFlight: 2,
  isShared: true,
  // Requests are independent, so none may fail only because an earlier one has used the topic.
  recreatesTopics: true,
  batchBytes: 262_144,
  maxBatchBytes: GROWN_BATCH_BYTES,
  timesOutOnSilence: true,
  // Sets no real limit here, because the broker enforces each topic's size limit.
  maxRequestBytes: MAX_RECORD_BYTES,
  bufferBytes: 67_108_864,
  requestTimeoutMs: 10_000,
  deliveryTimeoutMs: 15_000,
};

/**
 * A producer is replaced once it has written to more than this many topics and is idle, because it keeps state
 * for every topic.
 */
const MAX_TOPICS = 1_000;

/** How long shutdown waits for pending records to be stored, in milliseconds. */
const CLOSE_MS = 1_000;

/**
 * Records with a schema id are sent through a pool of producers, called slots. Each acks setting has `MAX_SLOTS` slots.
 * One topic may use at most `MAX_SLOTS_OF_TOPIC` slots at a time.
 */
const MAX_SLOTS = 16;
const MAX_SLOTS_OF_TOPIC = 2;

/** A producer, and the number of HTTP requests that are using it. */
interface ProducerSlot {
  open: { readonly producer: Producer; readonly cluster: Cluster } | null;
  /** The topic that this producer is currently used for. It is set when a request starts to use an idle producer. */
  topic: string;
  requests: number;
}

const newSlot = (): ProducerSlot => ({ open: null, topic: "", requests: 0 });

/** Opens and closes the Kafka clients of the producers. */
interface Clients {
  open(): Cluster;
  close(cluster: Cluster): void;
}

export class Producers {
  readonly #clients: Clients;
  readonly #createsTopics: boolean;
  /**
   * The producers for each acks setting: one (`plain`) for records without a schema id, a pool (`slots`) for records
   * with a schema id, and one (`existing`) that creates no topics.
   */
  readonly #byAcks = new Map(acksNames.map((acks) => [
    acks,
    { plain: newSlot(), existing: newSlot(), slots: Array.from({ length: MAX_SLOTS }, newSlot) },
  ]));
  #isClosed = false;

  constructor(clients: Clients, createsTopics: boolean) {
    this.#clients = clients;
    this.#createsTopics = createsTopics;
  }

  /** Closes the producers. Waits briefly for pending records, and then aborts the rest. */
  async close(timers: Timers): Promise<void> {
    this.#isClosed = true;
    const producers = [...this.#byAcks.values()].flatMap((all) => Object.values(all).flat())
      .flatMap(({ open }) => open?.producer ?? []);
    await within(timers, CLOSE_MS, Promise.all(producers.map((one) => one.close())));
    for (const producer of producers) producer.abort();
  }

  /**
   * Calls `send` with the producer for the records of one request. New partitions are used at once, because all nodes
   * must choose the same partition for a key.
   */
  async use<T>(
    topic: string,
    { acks, topicId }: ProduceQuery,
    records: readonly ProducerRecord[],
    send: (producer: Producer) => Promise<T>,
  ): Promise<T> {
    if (this.#isClosed) throw serverStopping();
    const { plain, existing, slots } = this.#byAcks.get(acks)!;
    const slot = topicId !== undefined ? existing : records.some(namesSchema) ? slotFor(topic, slots) : plain;
    if (slot.requests++ === 0) slot.topic = topic;
    try {
      const { producer, cluster } = this.#producerOf(slot, acks);
      // The sender may know of new partitions before this server does.
      const isUnknown = ({ partition }: ProducerRecord) =>
        partition !== undefined && cluster.known(topic)?.partitions[partition] === undefined;
      if (records.some(isUnknown)) cluster.expire(topic);
      // A node compares with its own metadata. `sluice dashboard` has none, so it looks the topic up each time.
      producer.revalidate(topic, 0);
      return await send(producer);
    } finally {
      slot.requests--;
    }
  }

  #producerOf(slot: ProducerSlot, acks: AcksName): NonNullable<ProducerSlot["open"]> {
    const { open } = slot;
    if (open !== null) {
      // The count includes the calling request.
      const isBusy = slot.requests > 1 || open.producer.bufferedBytes > 0;
      if (isBusy || open.producer.topicCount <= MAX_TOPICS) return open;
      open.producer.abort();
      this.#clients.close(open.cluster);
    }
    const cluster = this.#clients.open();
    const producer = new Producer(cluster, {
      ...options,
      acks: acksOf[acks],
      createsTopics: this.#createsTopics && slot !== this.#byAcks.get(acks)!.existing,
    });
    return slot.open = { producer, cluster };
  }
}

function namesSchema({ key, value, headers = [] }: ProducerRecord): boolean {
  return (schemaDataOf("key", key, headers) ?? schemaDataOf("value", value, headers)) !== null;
}

/**
 * Chooses a producer from the pool (a "slot") for records with a schema id. In order of preference:
 * - an idle producer, if the topic uses fewer than `MAX_SLOTS_OF_TOPIC` producers
 * - the least busy producer that the topic already uses
 * - the least busy of all producers
 */
function slotFor(topic: string, slots: readonly ProducerSlot[]): ProducerSlot {
  const own = slots.filter((slot) => slot.requests > 0 && slot.topic === topic);
  const idle = own.length < MAX_SLOTS_OF_TOPIC ? slots.find((slot) => slot.requests === 0) : undefined;
  return idle ?? (own.length > 0 ? own : slots).reduce((a, b) => b.requests < a.requests ? b : a);
}
