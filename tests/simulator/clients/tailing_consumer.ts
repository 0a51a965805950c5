/** Follows all partitions of a topic from the beginning, without a group. */

import { rackOf } from "../cluster/cluster_plan.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";
import type { ClientOptions } from "./client_context.ts";
import { fetchOnce } from "./fetch_once.ts";
import type { IncrementalFetch } from "./incremental_fetch.ts";
import { PartitionReader } from "./partition_reader.ts";
import { SessionClient } from "./client.ts";

export class TailingConsumer extends SessionClient {
  readonly #readers: readonly PartitionReader[];
  readonly #rackId: string;
  /** The fetch sessions with nodes, if this consumer uses sessions. */
  readonly #sessions: Map<number, IncrementalFetch> | undefined;
  #round = 0;

  constructor(options: ClientOptions, topic: KnownTopic) {
    super(options);
    const { context, prng } = options;
    this.#rackId = context.cluster.plan.hasRacks ? rackOf(prng.below(100)) : "";
    this.#sessions = prng.chance(0.5) ? new Map() : undefined;
    this.#readers = Array.from(
      { length: topic.partitions },
      (_, partition) => new PartitionReader(options.context, this.session, { topic, partition, position: 0 }),
    );
  }

  /** When production has ended, the consumer must have read all records. */
  get isSettled(): boolean {
    const { phase, round } = this.options.context;
    if (phase === "healed") return round === this.#round && this.#readers.every((reader) => reader.answered);
    return this.#readers.every(isAtEnd);
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    this.#beginRound(context.round);
    // At the end the consumer may be far behind, and each segment may hold only a few records.
    const isDraining = context.phase === "draining";
    const behind = this.#readers.filter((reader) => !isDraining || !isAtEnd(reader));
    if (this.#sessions !== undefined) await this.#fetch(behind);
    else if (prng.chance(0.5)) await this.#fetch(inTurn(behind, prng.below(behind.length + 1)));
    else for (const reader of behind) await this.#fetch([reader]);
    if (context.phase === "faults" && prng.chance(0.02)) this.#startOver();
    return (isDraining ? 1 : context.pace) * prng.below(120);
  }

  async #fetch(readers: readonly PartitionReader[]): Promise<void> {
    const { context, prng } = this.options;
    await fetchOnce(this.session, readers, {
      maxWaitMs: prng.pick([0, 10, 500]),
      // A session lists a partition again when its fetch parameters change.
      maxBytes: this.#sessions === undefined || prng.chance(0.1)
        ? prng.pick([1, 500, 20_000, 1_000_000])
        : 5000,
      maxTotalBytes: prng.pick([1, 500, 2000, 1_000_000]),
      rackId: this.#rackId,
      sessions: this.#sessions,
    });
    for (const reader of readers) {
      if (context.phase === "faults") reader.answered = false;
      if (prng.chance(0.1)) await reader.askForEnd();
    }
  }

  #beginRound(round: number): void {
    if (round === this.#round) return;
    this.#round = round;
    for (const reader of this.#readers) reader.answered = false;
  }

  /** Old records are served from a different place than new ones. */
  #startOver(): void {
    for (const reader of this.#readers) reader.position = Math.max(0, reader.bounds.logStartOffset);
  }
}

/** Rotates the list, because the first partitions of a request are served first. */
function inTurn<T>(all: readonly T[], first: number): T[] {
  return [...all.slice(first), ...all.slice(0, first)];
}

/** Whether the reader has read all records that existed at the last response, and all acknowledged records. */
function isAtEnd({ position, bounds, history }: PartitionReader): boolean {
  return position >= bounds.highWatermark && position >= history.acknowledgedEnd;
}
