/**
 * An operator who changes what the applications rely on. One topic grows, is deleted, and comes back with any number of
 * partitions. It has one replica, so its partitions go offline with their brokers. Quotas come and go, too.
 */

import { ZERO_UUID } from "../../../../src/common/core/bytes/uuid.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../../src/common/protocol/messages/20_delete_topics.ts";
import { createPartitions } from "../../../../src/common/protocol/messages/37_create_partitions.ts";
import { alterClientQuotas } from "../../../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { APPLICATION } from "../../model/topic_catalog.ts";
import { SessionClient } from "../client.ts";

/** The catalog leaves topics with this prefix to their application. */
export const CHANGING = `${APPLICATION}-changing`;
/** A client uses new partitions within 10 s. */
const FOLLOWED_US = 11e6;
const TIMEOUT_MS = 3000;

export class ChangingTopic extends SessionClient {
  #isChanging = true;
  /** Since when the cluster has had the present topic, without faults. */
  #sinceUs = Infinity;

  get isSettled(): boolean {
    return !this.#isChanging;
  }

  protected override get isBusy(): boolean {
    return this.#isChanging;
  }

  /** Whether the topic exists, and all its partitions have leaders. */
  get isAvailable(): boolean {
    return this.#count > 0 && this.options.context.healedUs < Infinity;
  }

  /** The number of partitions that every client must use by now; null if a client may still use another. */
  get knownCount(): number | null {
    const { world, healedUs } = this.options.context;
    const isKnown = world.scheduler.nowUs > Math.max(this.#sinceUs, healedUs) + FOLLOWED_US;
    return isKnown && this.isAvailable ? this.#count : null;
  }

  get #count(): number {
    const topics = this.options.context.cluster.newestImage?.topics.byId.values() ?? [];
    return [...topics].find(({ name }) => name === CHANGING)?.partitions.length ?? 0;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (context.phase !== "faults") {
      // One change comes without faults, so that nothing but time makes the clients look the topic up.
      await this.#change();
      while (!await this.#setQuota(null));
      this.#sinceUs = context.world.scheduler.nowUs + 1000 * TIMEOUT_MS;
      this.#isChanging = false;
    } else if (prng.chance(0.2)) await this.#setQuota(prng.pick([2000, 20_000, null]));
    else await this.#change();
    return prng.below(4000);
  }

  async #change(): Promise<void> {
    const { prng } = this.options;
    if (this.#count === 0) return await this.#create();
    if (this.#count < 5 && prng.chance(0.5)) {
      const topics = [{ name: CHANGING, count: this.#count + 1, assignments: null }];
      await this.session.send(createPartitions, { topics, timeoutMs: TIMEOUT_MS, validateOnly: false });
      return;
    }
    const topics = [{ name: CHANGING, topicId: ZERO_UUID }];
    await this.session.send(deleteTopics, { topics, topicNames: [CHANGING], timeoutMs: TIMEOUT_MS });
    if (prng.chance(0.6)) await this.#create();
  }

  async #create(): Promise<void> {
    const numPartitions = 1 + this.options.prng.below(4);
    const configs = [{ name: "min.insync.replicas", value: "1" }];
    const topics = [{ name: CHANGING, numPartitions, replicationFactor: 1, assignments: [], configs }];
    await this.session.send(createTopics, { topics, timeoutMs: TIMEOUT_MS });
  }

  /**
   * Sets the bytes per second that two of the applications may write and read, or removes the limits. Returns whether
   * it has.
   */
  async #setQuota(rate: number | null): Promise<boolean> {
    const ops = ["producer_byte_rate", "consumer_byte_rate"]
      .map((key) => ({ key, value: rate ?? 0, remove: rate === null }));
    const entries = ["sender-1", "reader-1"]
      .map((entityName) => ({ entity: [{ entityType: "client-id", entityName }], ops }));
    const response = await this.session.send(alterClientQuotas, { entries, validateOnly: false });
    return response?.entries.every(({ errorCode }) => errorCode === 0) ?? false;
  }
}
