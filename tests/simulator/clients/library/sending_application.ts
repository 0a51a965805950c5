/** Sends records without waiting for them. Some are too large, some calls are aborted, and all memory is used again. */

import { partitionOfKey } from "../../../../src/client/partitioner.ts";
import { SILENT_MS } from "../../../../src/client/warnings.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { isKafkaError } from "../../../../src/package/client/index.cjs";
import type { Client, ConnectOptions, Sent } from "../../../../src/package/client/index.d.cts";
import { RECORD_NAME, recordName } from "../../model/sent_records.ts";
import { CHANGING } from "./changing_topic.ts";
import { Application } from "./application.ts";
import type { ApplicationHost } from "./application_host.ts";

/** The topics refuse larger batches. */
export const MAX_BATCH_BYTES = 3000;
/** Members take longer for a record with this text than their group allows. */
export const SLOW = "slow";

const KEYS = ["ant", "bee", "cat", "dog", "elk", "fox", null] as const;
const PADDINGS = [0, 0, 0, 50, 900];
/** The paddings of first records that fill two batches, of which the broker refuses the first. */
const OPENING = [0, 32_000, 900];
const latin1 = new TextDecoder("latin1");

interface Drawn {
  readonly name: string;
  readonly key: string | null;
  readonly value: Uint8Array;
}

export class SendingApplication extends Application {
  #bufferBytes = 0;
  /** The size of the values of the unsettled calls with one record. A list may hold only some of its records. */
  #pendingBytes = 0;
  #number = 0;
  #running: ApplicationHost | null = null;
  /** The last round in which a record of the changing topic went where a new client would send it. */
  #followedRound = -1;

  get isSettled(): boolean {
    const { phase, round } = this.options.context;
    if (phase !== "healed") return this.#running?.life.alive !== true;
    const { awaitsFollowers, changing } = this.plan;
    return this.hasProgressed && (!awaitsFollowers || !changing.isAvailable || this.#followedRound === round);
  }

  protected override get isBusy(): boolean {
    return this.options.context.isProducing;
  }

  protected override connectOptions(): ConnectOptions {
    const { prng } = this.options;
    this.#bufferBytes = prng.pick([20_000, 1_000_000]);
    return { sendBuffer: this.#bufferBytes, linger: prng.pick([0, 0, 30]) };
  }

  protected async main(kafka: Client, host: ApplicationHost): Promise<void> {
    const { context, prng } = this.options;
    this.#running = host;
    this.#pendingBytes = 0;
    host.onWrite = (bytes) => {
      for (const [name] of latin1.decode(bytes).matchAll(RECORD_NAME)) this.plan.sent.onLeft(name);
    };
    const send = (topic: string, records: Drawn[]) =>
      context.world.spawn(this.name, () => this.#send(kafka, host, topic, records));
    if (prng.chance(0.8)) {
      send(
        this.plan.from.name,
        OPENING.map((padding) => this.#draw(host, padding, "ant")),
      );
    }
    while (context.isProducing && !host.stopping.signal.aborted) {
      for (let calls = prng.pick([1, 1, 2, 6]); calls > 0; calls--) {
        const topic = prng.chance(0.7) ? this.plan.from.name : CHANGING;
        const draw = () =>
          this.#draw(host, prng.chance(0.03) ? MAX_BATCH_BYTES : prng.pick(PADDINGS), prng.pick(KEYS));
        send(topic, Array.from({ length: prng.pick([1, 1, 1, 4]) }, draw));
      }
      await host.timers.sleep(prng.chance(0.4) ? prng.below(3) : prng.below(context.isOver ? 2000 : 500));
      context.world.findings.require(
        this.#pendingBytes <= this.#bufferBytes,
        "waiting records stay within the send buffer",
        () => `${host.life.name} holds ${this.#pendingBytes} of ${this.#bufferBytes} bytes`,
      );
    }
  }

  #draw(host: ApplicationHost, padding: number, key: string | null): Drawn {
    const { context, prng } = this.options;
    const name = recordName(host.life.name, this.#number++);
    const isSlow = this.#number === 40 && prng.chance(0.3);
    // A JSON string loses its quotes if it is read and written anew.
    const value = `"${name}${isSlow ? SLOW : ""}${"x".repeat(padding)}"`;
    this.plan.sent.onSent(name, { value, round: context.phase === "healed" ? context.round : -1 });
    return { name, key, value: encodeUtf8(value) };
  }

  async #send(kafka: Client, host: ApplicationHost, topic: string, records: readonly Drawn[]): Promise<void> {
    const { context, prng } = this.options;
    const abort = prng.chance(0.15) ? new AbortController() : undefined;
    const count = topic === CHANGING ? this.plan.changing.knownCount : this.plan.from.partitions;
    const { round } = context;
    const call = kafka.send(topic, records.map(({ key, value }) => ({ key, value })), {
      signal: abort?.signal,
    });
    for (const { value } of records) value.fill(0);
    const giveUp = () => {
      for (const { name } of records) this.plan.sent.onRejected(name);
      abort?.abort();
    };
    const timers = [
      abort && host.timers.after(prng.pick([0, 10, 1000]), giveUp),
      host.afterRunning(SILENT_MS + 3000, () => this.#expectWarning(host, records[0]!.name)),
    ];
    const heldBytes = records.length === 1 ? records[0]!.value.length : 0;
    this.#pendingBytes += heldBytes;
    const results = await this.#resultsOf(host.inTime("send", this.plan.deliveryTimeoutMs, call), abort);
    this.#pendingBytes -= heldBytes;
    for (const timer of timers) timer?.cancel();
    records.forEach((record, index) => {
      const sent = results[index];
      if (!sent) return this.plan.sent.onRejected(record.name);
      context.note(this.name, "sent", record.name, topic, sent.partition, sent.offset);
      if (topic !== CHANGING) this.#onStored(record.name, sent);
      if (count === null || record.key === null) return;
      this.#checkPartition(record, sent, count);
      if (topic === CHANGING) this.#followedRound = round;
    });
  }

  /** The places of the stored records. */
  async #resultsOf(call: Promise<Sent[]>, abort: AbortController | undefined) {
    try {
      return await call;
    } catch (error) {
      if (error !== abort?.signal.reason) this.expectPassing(error, "MESSAGE_TOO_LARGE");
      return isKafkaError(error) ? error.sent ?? [] : [];
    }
  }

  #onStored(name: string, sent: Sent): void {
    this.plan.sent.onAcknowledged(name, sent);
    this.options.context.world.onTold("produced");
    this.onProgress();
  }

  #checkPartition({ name, key }: Drawn, { partition }: Sent, count: number): void {
    this.options.context.world.findings.require(
      partitionOfKey(encodeUtf8(key!), count) === partition,
      "a key goes to the partition that a new client would choose",
      () => `${name} with the key ${key} is in partition ${partition} of ${count}`,
    );
  }

  #expectWarning(host: ApplicationHost, name: string): void {
    this.options.context.world.findings.require(
      host.warnings > 0,
      "no record is retried for long without a warning",
      () => name,
    );
  }
}
