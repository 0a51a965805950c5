/** What a consumer reads: named topics, topics by pattern, and chosen partitions. It follows changes of the topics. */

import type { Subscribed } from "./index.d.cts";
import type { Cluster } from "../../client/cluster.ts";
import type { Position } from "../../client/consumer/positions.ts";
import type { ChosenPartition } from "../../client/consumer/topics_reader.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { checkValue } from "../../common/core/input/options.ts";
import { TEXT } from "../../common/core/input/rules.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import { checkChosen, positionOf } from "./places.ts";

/** How often a consumer looks for new topics and partitions, in milliseconds. */
export const LOOKUP_INTERVAL_MS = 10_000;
/**
 * After this many consecutive lookups have missed a topic, a pattern match is dropped; a named topic stays, with a
 * warning. One broker may have stale metadata.
 */
const MISSED_LOOKUPS = 2;

export class Subscription {
  readonly chosen: readonly ChosenPartition[];
  readonly #cluster: Cluster;
  readonly #names: readonly string[];
  readonly #patterns: readonly RegExp[];
  /** The topics that match a pattern or are named, each with the number of lookups in a row that have missed it. */
  readonly #misses = new Map<string, number>();
  #lookups: Repeater | null = null;
  #isStopped = false;

  /** Throws {@link UsageError} for an invalid entry. `startAt` applies to chosen partitions without an offset. */
  constructor(cluster: Cluster, given: Subscribed | readonly Subscribed[], startAt: Position) {
    const all = [given].flat();
    if (all.length === 0) throw new UsageError("consume: the list of topics is empty");
    const names: string[] = [];
    const patterns: RegExp[] = [];
    const chosen: ChosenPartition[] = [];
    for (const one of all) {
      if (typeOf(one) === "RegExp") patterns.push(one as RegExp);
      else if (typeOf(one) === "Object") {
        const { topic, partition, offset } = checkChosen(one as Exclude<Subscribed, string | RegExp>);
        chosen.push({ topic, partition, start: offset === undefined ? startAt : positionOf(offset) });
      } else {
        checkValue("consume: the topic", one, TEXT);
        names.push(one as string);
      }
    }
    this.#cluster = cluster;
    this.#names = [...new Set(names)];
    this.#patterns = patterns;
    this.chosen = chosen;
    const last = new Map(chosen.map((one) => [keyOf(one), one]));
    const twice = chosen.find((one) => last.get(keyOf(one)) !== one || this.#readsAllPartitionsOf(one.topic));
    if (twice !== undefined) throw new UsageError(`consume: the list of topics has ${keyOf(twice)} twice`);
  }

  /** The topics of which all partitions are read. */
  get topics(): string[] {
    return [...this.#misses.keys()];
  }

  /** The topics and patterns that the application has named. */
  get description(): string[] {
    return [...this.#named, ...this.#patterns.map(String)];
  }

  /** Whether the consumer has something else to read or to wait for if `topic` is gone. */
  outlives(topic: string): boolean {
    return this.#patterns.length > 0 ||
      this.#named.some((other) => other !== topic && this.#cluster.known(other) !== undefined);
  }

  /** Whether the consumer reads any partition of `topic`, now or when it exists. */
  includes(topic: string): boolean {
    return this.#named.includes(topic) || this.#readsAllPartitionsOf(topic);
  }

  /**
   * Looks the topics up, and lets the brokers create missing ones that are subscribed by name. Throws if a chosen
   * partition does not exist.
   */
  async open(): Promise<void> {
    const { logger } = this.#cluster.options;
    for (const name of this.#names) this.#misses.set(name, 0);
    await this.#lookUp();
    await Promise.all(this.#named.map(async (topic) => {
      if (this.#cluster.known(topic) !== undefined) return;
      await this.#cluster.topic(topic, { allowAutoCreate: this.#names.includes(topic) });
      logger.warn(`topic "${topic}" did not exist; it was created, and the consumer waits for records`);
    }));
    for (const { topic, partition } of this.chosen) {
      const count = this.#cluster.known(topic)?.partitions.length ?? 0;
      if (partition < count) continue;
      const reason = `there is no such partition; the topic has ${count}`;
      throw new BrokerError(keyOf({ topic, partition }), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, reason);
    }
    if (this.#misses.size + this.chosen.length > 0) return;
    logger.warn("a consumer waits for a topic that matches its pattern", {
      reason: this.#patterns.join(", "),
    });
  }

  /** Calls `onLookup` with the {@link topics} after each of the regular lookups, which also refresh their metadata. */
  follow(onLookup: (topics: readonly string[]) => void): void {
    if (this.#isStopped) return;
    let isFirst = true;
    this.#lookups = new Repeater(this.#cluster.options.timers, async () => {
      try {
        if (!isFirst) await this.#lookUp().then(() => this.#isStopped || onLookup(this.topics));
      } catch (error) {
        const { logger } = this.#cluster.options;
        if (!this.#isStopped) logger.warn("failed to check for new partitions", { reason: messageOf(error) });
      }
      isFirst = false;
      return LOOKUP_INTERVAL_MS;
    });
    void this.#lookups.run();
  }

  /** Returns the same subscription in a new cluster, where the offsets of chosen partitions mean nothing. */
  inCluster(cluster: Cluster, startAt: Position): Subscription {
    const chosen = this.chosen.map(({ topic, partition }) => ({ topic, partition }));
    return new Subscription(cluster, [...this.#names, ...this.#patterns, ...chosen], startAt);
  }

  stop(): void {
    this.#isStopped = true;
    this.#lookups?.cancel();
  }

  get #named(): string[] {
    return [...new Set([...this.#names, ...this.chosen.map(({ topic }) => topic)])];
  }

  #readsAllPartitionsOf(topic: string): boolean {
    // `search` ignores the `lastIndex` of a global pattern, which `test` would move.
    return this.#names.includes(topic) || this.#patterns.some((pattern) => topic.search(pattern) >= 0);
  }

  async #lookUp(): Promise<void> {
    const response = await this.#cluster.refresh(this.#patterns.length > 0 ? null : this.#named);
    const found = new Set(
      response.topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE).flatMap((
        { name, isInternal },
      ) =>
        name !== null && (isInternal ? this.#names.includes(name) : this.#readsAllPartitionsOf(name))
          ? [name]
          : []
      ),
    );
    for (const topic of found) this.#misses.set(topic, 0);
    for (const [topic, misses] of this.#misses) {
      if (found.has(topic)) continue;
      this.#cluster.askAnother();
      this.#misses.set(topic, misses + 1);
      if (misses + 1 !== MISSED_LOOKUPS) continue;
      if (!this.#names.includes(topic)) this.#misses.delete(topic);
      else this.#cluster.options.logger.warn("a consumer waits for a topic that is gone", { reason: topic });
    }
  }
}
