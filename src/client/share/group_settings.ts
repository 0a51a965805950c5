/**
 * Configures the share group of a queue before its worker joins. A config for which the group has a value of its own
 * stays as it is, unless the worker was given that value as an option.
 *
 * Every group gets `share.auto.offset.reset=earliest` and delayed delivery. Only a new group also gets a retry
 * back-off, read_committed and a dead-letter topic, which is created here. "Letters" are dead-letter records.
 */

import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { Retries } from "../../platform/time/retries.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeConfigs as describeConfigsApi } from "../../protocol/messages/32_describe_configs.ts";
import { shareGroupDescribe } from "../../protocol/messages/77_share_group_describe.ts";
import { alterConfigs, type ConfigChange, describeConfigs, ResourceType } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isConnectionError, mustSucceed } from "../errors.ts";
import { featureLevel } from "../features.ts";
import type { CoordinatorClient } from "../group/coordinator_client.ts";
import { ensureLetterTopic, letterTopicName, letterTopicProblem } from "./letter_topic.ts";

export const OFFSET_RESET = "share.auto.offset.reset";
export const DELAYED_DELIVERY = "share.delayed.delivery.enable";
const DELIVERY_LIMIT = "share.delivery.count.limit";
const ATTEMPTS = "share.delivery.attempts";
export const KEY_ORDER = "share.key.order.enable";
const BACKOFF = "share.retry.backoff.ms";
const MAX_BACKOFF = "share.retry.backoff.max.ms";
const ISOLATION = "share.isolation.level";
const WHOLE_LETTERS = DeadLetterConfig.whole;
const COPIED_LETTERS = "errors.deadletterqueue.copy.record.enable";

/** The configs that every group of a worker gets, and those that only a new group gets. */
const OF_ALL_GROUPS = { [OFFSET_RESET]: "earliest", [DELAYED_DELIVERY]: "true" };
const OF_NEW_GROUPS = { [BACKOFF]: "1000", [ISOLATION]: "read_committed" };
/** How long to wait until every broker has the new configs. */
const CONFIG_WAIT_MS = 10_000;

/** The errors of a dead-letter topic that ACLs or a topic policy forbid. The worker must not start and drop jobs. */
const FORBIDDEN: readonly number[] = [ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.POLICY_VIOLATION];

/** The most deliveries that a group may allow on Sluice. */
export const MAX_ATTEMPTS = 1_000;

/** What a worker is told about retries. It writes these values into its group's configs. */
export interface RetryChoices {
  readonly attempts?: number | undefined;
  readonly backoffMs?: number | undefined;
  readonly maxBackoffMs?: number | undefined;
}

export interface QueueOptions {
  readonly topic: string;
  readonly groupId: string;
  readonly retries: RetryChoices;
}

export class GroupSettings {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #groupId: string;
  readonly #retries: RetryChoices;
  readonly #coordinator: CoordinatorClient;
  /** The configs that the brokers know; empty if this user may not read them. */
  readonly #configs = new Map<string, { readonly value: string | null; readonly isOwn: boolean }>();

  constructor(cluster: Cluster, coordinator: CoordinatorClient, queue: QueueOptions) {
    this.#cluster = cluster;
    this.#coordinator = coordinator;
    this.#topic = queue.topic;
    this.#groupId = queue.groupId;
    this.#retries = queue.retries;
  }

  /** How often a record is delivered at most; Infinity if that is unknown. */
  get deliveryLimit(): number {
    return Number(this.valueOf(ATTEMPTS)) || Number(this.valueOf(DELIVERY_LIMIT) ?? Infinity);
  }

  /** The value of a config after {@link prepare}; null if it is unknown. */
  valueOf(name: string): string | null {
    return this.#configs.get(name)?.value ?? null;
  }

  /** Whether the group has a value of its own. */
  has(name: string): boolean {
    return this.#configs.get(name)?.isOwn ?? false;
  }

  /**
   * Sets the configs. If permissions or broker support are missing for a default, logs a warning with the consequences.
   * Throws if an explicit retry option cannot be applied, or if the group has no dead-letter topic and may not get one.
   */
  async prepare(): Promise<void> {
    let obstacle: string | null;
    try {
      obstacle = await this.#configure();
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.GROUP_AUTHORIZATION_FAILED) throw error;
      if (this.#configs.size === 0 && Object.values(this.#retries).some((one) => one !== undefined)) {
        throw error;
      }
      obstacle = error.message;
    }
    await this.#setRetries();
    await this.#checkLetterTopic();
    if (obstacle === null) return;
    const harms = [
      !this.has(DeadLetterConfig.topic) && "jobs that are rejected or reach the delivery limit are dropped",
      this.has(DeadLetterConfig.topic) && !this.#configs.has(WHOLE_LETTERS) &&
      "dead letters lack the job's headers, and a job whose dead-letter record cannot be written is dropped",
      !this.has(BACKOFF) && "failed jobs are retried at once",
      !this.has(ISOLATION) && "jobs of aborted transactions run",
      !this.has(OFFSET_RESET) && "a new partition's jobs are skipped until a worker has found the partition",
    ].filter(Boolean);
    if (harms.length === 0) return;
    const caveat = this.#configs.size === 0 ? "unless the group was configured otherwise, " : "";
    this.#cluster.options.logger.warn(caveat + harms.join("; "), { reason: obstacle });
  }

  async #checkLetterTopic(): Promise<void> {
    const name = this.valueOf(DeadLetterConfig.topic);
    if (name === this.#topic) {
      this.#cluster.options.logger.warn(
        "jobs that are rejected or reach the delivery limit are retried forever",
        {
          reason:
            `topic "${name}" is the dead-letter topic of group "${this.#groupId}"; use another group for it`,
        },
      );
    }
    const reason = name ? await letterTopicProblem(this.#cluster, name) : null;
    if (reason === null) return;
    const fate = this.valueOf(WHOLE_LETTERS) === "true" ? "wait for their dead letters" : "are dropped";
    this.#cluster.options.logger.warn(`jobs that are rejected or reach the delivery limit ${fate}`, {
      reason,
    });
  }

  /** Returns why the group lacks a part of its protection, or null. */
  async #configure(): Promise<string | null> {
    // A group gets its configs before its first member. So the configs of a group that exists by now are complete.
    const isNew = await this.#isNew();
    for (const { name, value, source } of await describeConfigs(this.#cluster, this.#resource)) {
      this.#configs.set(name, { value, isOwn: source === "group" });
    }
    const letters = await this.#letterConfigs(isNew);
    await this.#set({
      ...OF_ALL_GROUPS,
      ...isNew && OF_NEW_GROUPS,
      ...typeof letters !== "string" && letters,
    });
    if (typeof letters === "string") return letters;
    return isNew && !this.#configs.has(BACKOFF) ? "these brokers lack Sluice's configs for queues" : null;
  }

  /** Returns the configs that give the group dead letters, or why it has none. */
  async #letterConfigs(isNew: boolean): Promise<Record<string, string> | string> {
    const cluster = this.#cluster;
    const isChosen = this.has(DeadLetterConfig.topic);
    if (isChosen && !isNew) return {};
    if (!this.#configs.has(DeadLetterConfig.topic) || await featureLevel(cluster, "share.version") < 2) {
      return "dead letters need the feature share.version 2";
    }
    const name = await letterTopicName(cluster, this.#groupId);
    // The configs of a deleted group stay, but its topic may be gone.
    if (isChosen && this.valueOf(DeadLetterConfig.topic) !== name) return {};
    try {
      await this.#alter([{ name: DeadLetterConfig.topic, value: name }], { validateOnly: true });
      if (!isNew) {
        return `group "${this.#groupId}" has no ${DeadLetterConfig.topic}; "sluice help queues" shows how to set it`;
      }
      await ensureLetterTopic(cluster, name, this.#topic);
    } catch (error) {
      if (!(error instanceof BrokerError) || error.retriable) throw error;
      if (isChosen) return {};
      if (!FORBIDDEN.includes(error.code)) return error.message;
      const cause = error.message.replace(/ \(\w+\)$/, "");
      const remedy = isNew ? `allow the dead-letter topic "${name}", or set` : "set";
      const reason =
        `${cause}; ${remedy} the group's ${DeadLetterConfig.topic} to a topic that you may write, ` +
        "or to an empty string to drop failed jobs";
      throw new BrokerError(`cannot start a worker of group "${this.#groupId}"`, error.code, reason);
    }
    const content = this.#configs.has(WHOLE_LETTERS) ? WHOLE_LETTERS : COPIED_LETTERS;
    return isChosen ? {} : { [DeadLetterConfig.topic]: name, [content]: "true" };
  }

  async #isNew(): Promise<boolean> {
    const { groups } = await this.#coordinator.ask(shareGroupDescribe, {
      groupIds: [this.#groupId],
      includeAuthorizedOperations: false,
    });
    // A group of another kind has the same error code, but must not be configured.
    const { errorCode, errorMessage } = groups[0]!;
    return errorCode === ErrorCode.GROUP_ID_NOT_FOUND && !/not a share group/i.test(errorMessage ?? "");
  }

  /** Throws `BrokerError` if the brokers or the user's permissions do not allow a choice. */
  async #setRetries(): Promise<void> {
    const { attempts, backoffMs, maxBackoffMs } = this.#retries;
    const chosen = Object.entries({
      [this.#configs.has(ATTEMPTS) ? ATTEMPTS : DELIVERY_LIMIT]: attempts,
      [BACKOFF]: backoffMs,
      [MAX_BACKOFF]: maxBackoffMs,
    }).flatMap(([name, value]) => value === undefined ? [] : [{ name, value: String(value) }]);
    const unknown = chosen.find(({ name }) => !this.#configs.has(name));
    if (unknown !== undefined) {
      const reason = `these brokers do not support ${unknown.name}`;
      throw new BrokerError(`cannot configure group "${this.#groupId}"`, ErrorCode.INVALID_CONFIG, reason);
    }
    await this.#change(chosen.filter(({ name, value }) => this.valueOf(name) !== value));
  }

  /** Sets the configs for which the group has no value of its own. */
  async #set(wanted: Readonly<Record<string, string>>): Promise<void> {
    await this.#change(
      Object.entries(wanted).filter(([name]) => this.#configs.get(name)?.isOwn === false)
        .map(([name, value]) => ({ name, value })),
    );
  }

  async #change(changes: readonly { readonly name: string; readonly value: string }[]): Promise<void> {
    if (changes.length === 0) return;
    await this.#alter(changes);
    for (const { name, value } of changes) this.#configs.set(name, { value, isOwn: true });
    await Promise.all([...this.#cluster.brokers.keys()].map((id) => this.#awaitConfigs(id, changes)));
  }

  async #alter(changes: readonly ConfigChange[], options = {}): Promise<void> {
    const outcome = await alterConfigs(this.#cluster, this.#resource, changes, options);
    mustSucceed(`cannot configure group "${this.#groupId}"`, outcome);
  }

  get #resource() {
    return { type: ResourceType.GROUP, name: this.#groupId };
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
}
