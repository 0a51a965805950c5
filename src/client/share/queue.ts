/**
 * Uses a topic and a share group as a job queue. Prepares the group for its workers, and reports whether work is left.
 */

import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { Retries } from "../../platform/time/retries.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeConfigs as describeConfigsApi } from "../../protocol/messages/32_describe_configs.ts";
import { alterConfigs, type ConfigChange, describeConfigs, ResourceType } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import { startingPoints } from "../consumer/positions.ts";
import { BrokerError, isConnectionError, mustSucceed } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { alterStartOffsets, fetchStartOffsets } from "../group/start_offsets.ts";

const OFFSET_RESET = "share.auto.offset.reset";
export const DELAYED_DELIVERY = "share.delayed.delivery.enable";
const DELIVERY_LIMIT = "share.delivery.count.limit";
/**
 * Default configs for a queue's group. Each is set only if the group has no value of its own and the brokers support
 * it.
 */
const QUEUE_CONFIGS: ReadonlyMap<string, string> = new Map([
  [OFFSET_RESET, "earliest"],
  [DELAYED_DELIVERY, "true"],
]);
/** How long to wait until every broker has the new configs. */
const CONFIG_WAIT_MS = 10_000;

export class Queue {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #groupId: string;
  readonly #coordinator: CoordinatorClient;
  /** Whether the group reads a partition from the beginning if the group has no start offset for that partition. */
  #readsBacklog = false;
  /** The group's delivery count limit, as read by {@link prepare}; Infinity if the brokers do not report it. */
  deliveryLimit = Infinity;
  hasDeadLetters = false;

  constructor(cluster: Cluster, { topic, groupId }: { readonly topic: string; readonly groupId: string }) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#groupId = groupId;
    this.#coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
  }

  /**
   * Configures the group to start with the existing records and to respect due times. If the group already has its own
   * value for a config, that value is kept.
   */
  async prepare(): Promise<void> {
    const resource = { type: ResourceType.GROUP, name: this.#groupId };
    let isChosen = false;
    try {
      const configs = await describeConfigs(this.#cluster, resource);
      const valueOf = (config: string) => configs.find(({ name }) => name === config)?.value;
      this.deliveryLimit = Number(valueOf(DELIVERY_LIMIT) ?? Infinity);
      this.hasDeadLetters = Boolean(valueOf(DeadLetterConfig.topic));
      const chosen = configs.find(({ name, source }) => name === OFFSET_RESET && source === "group");
      isChosen = chosen !== undefined;
      this.#readsBacklog = chosen?.value === "earliest";
      const changes = configs.filter(({ name, source }) => QUEUE_CONFIGS.has(name) && source !== "group")
        .map(({ name }) => ({ name, value: QUEUE_CONFIGS.get(name)! }));
      if (changes.length === 0) return;
      mustSucceed(
        `cannot configure group "${this.#groupId}"`,
        await alterConfigs(this.#cluster, resource, changes),
      );
      this.#readsBacklog ||= !isChosen;
      await Promise.all([...this.#cluster.brokers.keys()].map((id) => this.#awaitConfigs(id, changes)));
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.GROUP_AUTHORIZATION_FAILED) throw error;
      if (!isChosen) await this.#storeStartOffsets();
    }
  }

  /** Whether every record is finished. Waiting records, and records held by other workers, are not finished. */
  async isEmpty(): Promise<boolean> {
    return (await this.#partitions()).every(({ logStartOffset, endOffset, startOffset, lag }) => {
      if (logStartOffset === endOffset) return true;
      return startOffset < 0 ? !this.#readsBacklog : startOffset >= endOffset || lag === 0;
    });
  }

  /**
   * Waits until a broker has received the new group configs. With the old configs, a worker's first fetch would make
   * the group skip the existing records permanently.
   */
  async #awaitConfigs(brokerId: number, changes: readonly ConfigChange[]): Promise<void> {
    const retries = new Retries(this.#cluster.options, { timeoutMs: CONFIG_WAIT_MS });
    const configurationKeys = changes.map(({ name }) => name);
    const resources = [{ resourceType: ResourceType.GROUP, resourceName: this.#groupId, configurationKeys }];
    try {
      do {
        const { results } = await this.#cluster.send(brokerId, describeConfigsApi, { resources });
        const isSet = ({ name, value }: ConfigChange) =>
          results[0]?.configs.some((one) => one.name === name && one.value === value);
        if (changes.every(isSet)) return;
      } while (await retries.next());
      const reason = `broker ${brokerId} did not get the configs within ${CONFIG_WAIT_MS} ms`;
      throw new BrokerError(`cannot configure group "${this.#groupId}"`, ErrorCode.REQUEST_TIMED_OUT, reason);
    } catch (error) {
      // Connection errors are ignored. A broker that is down loads the new configs on restart, before it serves
      // requests.
      if (!isConnectionError(error)) throw error;
    }
  }

  /**
   * Makes the group read the existing records. If the group has no start offset for a partition, sets it to the
   * partition's log start offset.
   *
   * This is the fallback for a user who may not change the group's configs. It needs only the permissions of a worker,
   * but works only while the group has no members.
   */
  async #storeStartOffsets(): Promise<void> {
    const unstarted = async () => (await this.#partitions()).filter(({ startOffset }) => startOffset < 0);
    const offsets = (await unstarted())
      .map(({ partition, logStartOffset }) => ({ topic: this.#topic, partition, offset: logStartOffset }));
    if (offsets.length === 0) return;
    const results = await alterStartOffsets(this.#coordinator, this.#groupId, offsets);
    if (results[0]?.errorCode !== ErrorCode.NON_EMPTY_GROUP) {
      for (const one of results) {
        mustSucceed(`cannot set the start offsets of share group "${this.#groupId}"`, one);
      }
    } else if ((await unstarted()).some(({ logStartOffset, endOffset }) => logStartOffset < endOffset)) {
      this.#cluster.options.logger.warn(
        "cannot set the start offset of the share group, so the group may skip existing records",
        {
          reason: "the group has other members, and this user is not authorized to set the group config " +
            `${OFFSET_RESET}`,
        },
      );
    }
  }

  /**
   * Returns four values for each partition: the log start offset, the log end offset, the group's start offset and the
   * group's lag. The last two are -1 if unknown.
   */
  async #partitions() {
    const topic = this.#topic;
    const places = (await this.#cluster.topic(topic)).partitions.map(({ index }) => ({
      topic,
      partition: index,
    }));
    const points = await startingPoints(this.#cluster, places, { at: "start" });
    const stored = await fetchStartOffsets(this.#coordinator, this.#groupId, places);
    const byIndex = new Map(stored.map((one) => [one.partition, one]));
    return points.map(({ partition, startOffset: logStartOffset, endOffset }) => {
      const { offset: startOffset = -1, lag = -1 } = byIndex.get(partition) ?? {};
      return { partition, logStartOffset, endOffset, startOffset, lag };
    });
  }
}
