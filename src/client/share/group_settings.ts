/**
 * Configures the share group of a queue before its worker joins. A config for which the group has a value of its own
 * stays as it is, unless the worker was given that value as an option.
 *
 * A worker starts only if its group can keep the promise that each job completes or becomes a dead-letter record
 * ("letter"). The dead-letter topic is created here.
 */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { DeadLetterConfig, DELAYED_DELIVERY } from "../../common/core/dead_letters.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeConfigs as describeConfigsApi } from "../../common/protocol/messages/32_describe_configs.ts";
import { shareGroupDescribe } from "../../common/protocol/messages/77_share_group_describe.ts";
import { alterConfigs, type ConfigChange, describeConfigs, topicConfigValue } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isConnectionError, mustSucceed } from "../errors.ts";
import { featureLevel } from "../features.ts";
import type { CoordinatorClient } from "../group/coordinator_client.ts";
import { ensureLetterTopic, letterTopicName, letterTopicProblem } from "./letter_topic.ts";

export const OFFSET_RESET = "share.auto.offset.reset";
const DELIVERY_LIMIT = "share.delivery.count.limit";
const ATTEMPTS = "share.delivery.attempts";
export const KEY_ORDER = "share.key.order.enable";
const BACKOFF = "share.retry.backoff.ms";
const MAX_BACKOFF = "share.retry.backoff.max.ms";
const ISOLATION = "share.isolation.level";
const WHOLE_LETTERS = DeadLetterConfig.whole;
const COPIED_LETTERS = "errors.deadletterqueue.copy.record.enable";

/** The configs without which a group would skip jobs, run them early, or run those of aborted transactions. */
const REQUIRED = { [OFFSET_RESET]: "earliest", [DELAYED_DELIVERY]: "true", [ISOLATION]: "read_committed" };
const DEFAULT_BACKOFF = { [BACKOFF]: "1000" };
/** How long to wait until every broker has the new configs. */
const CONFIG_WAIT_MS = 10_000;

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
  /** The configs that the brokers know. */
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

  /** Sets the configs. Throws `BrokerError` if the group lacks one that this user or these brokers cannot set. */
  async prepare(): Promise<void> {
    await this.#mustBeShareGroup();
    try {
      await this.#configure();
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.GROUP_AUTHORIZATION_FAILED) throw error;
      throw this.#refusal(
        error.code,
        "a worker needs DESCRIBE_CONFIGS on its group, and ALTER_CONFIGS until the group is set up, " +
          "or else jobs could be dropped",
      );
    }
    await this.#setRetries();
    await this.#checkLetterTopic();
  }

  #refusal(code: number, reason: string): BrokerError {
    return new BrokerError(`cannot start a worker of group "${this.#groupId}"`, code, reason);
  }

  async #configure(): Promise<void> {
    for (const { name, value, source } of await describeConfigs(this.#cluster, this.#resource)) {
      this.#configs.set(name, { value, isOwn: source === "group" });
    }
    const missing = this.#unset({ ...REQUIRED, ...await this.#letterConfigs() });
    if (missing.length > 0) await this.#change([...missing, ...this.#unset(DEFAULT_BACKOFF)]);
  }

  /** Returns the configs that give the group dead letters, and creates their topic unless the user has chosen one. */
  async #letterConfigs(): Promise<Record<string, string>> {
    const cluster = this.#cluster;
    const chosen = this.has(DeadLetterConfig.topic) ? this.valueOf(DeadLetterConfig.topic) : null;
    if (chosen === "" || !this.#configs.has(DeadLetterConfig.topic)) return {};
    const optOut = `the group's ${DeadLetterConfig.topic} to an empty string to drop failed jobs`;
    if (await featureLevel(cluster, "share.version") < 2) {
      const reason =
        `dead letters need the feature share.version 2; run "sluice cluster upgrade", or set ${optOut}`;
      throw this.#refusal(ErrorCode.UNSUPPORTED_VERSION, reason);
    }
    const name = await letterTopicName(cluster, this.#groupId);
    const configs = {
      [DeadLetterConfig.topic]: name,
      [this.#configs.has(WHOLE_LETTERS) ? WHOLE_LETTERS : COPIED_LETTERS]: "true",
    };
    // The configs of a deleted group stay, but its topic may be gone.
    if (chosen !== null && (chosen !== name || await letterTopicProblem(cluster, name) === null)) {
      return configs;
    }
    try {
      if (chosen === null) {
        await this.#alter([{ name: DeadLetterConfig.topic, value: name }], { validateOnly: true });
      }
      await ensureLetterTopic(cluster, name, this.#topic);
    } catch (error) {
      if (!(error instanceof BrokerError) || error.retriable) throw error;
      if (error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) throw error;
      throw this.#refusal(
        error.code,
        `${
          error.message.replace(/ \(\w+\)$/, "")
        }; allow the dead-letter topic "${name}", or set the group's ` +
          `${DeadLetterConfig.topic} to a topic that you may write, or to an empty string to drop failed jobs`,
      );
    }
    return configs;
  }

  async #checkLetterTopic(): Promise<void> {
    const { logger } = this.#cluster.options;
    const name = this.valueOf(DeadLetterConfig.topic);
    if (name === "") return;
    if (!this.#configs.has(WHOLE_LETTERS)) {
      const harm = name === null
        ? "jobs that are rejected or reach the delivery limit are dropped"
        : "dead letters lack the job's headers, and a job whose dead-letter record cannot be written is dropped";
      logger.warn(`${harm}; failed jobs are retried at once`, {
        reason: "these brokers lack Sluice's configs for queues",
      });
    }
    if (name === null) return;
    const problem = name === this.#topic
      ? `topic "${name}" is the dead-letter topic of this group; use another group for it`
      : (await topicConfigValue(this.#cluster, name, "cleanup.policy"))?.includes("compact")
      ? `the dead-letter topic "${name}" is compacted, which would delete failed jobs; set its cleanup.policy to delete`
      : await letterTopicProblem(this.#cluster, name);
    if (problem !== null) throw this.#refusal(ErrorCode.INVALID_CONFIG, problem);
  }

  /** A group of another kind must not be configured. */
  async #mustBeShareGroup(): Promise<void> {
    const { groups } = await this.#coordinator.ask(shareGroupDescribe, {
      groupIds: [this.#groupId],
      includeAuthorizedOperations: false,
    });
    // A missing group has the same error code.
    const { errorCode, errorMessage } = groups[0]!;
    if (/not a share group/i.test(errorMessage ?? "")) throw this.#refusal(errorCode, errorMessage!);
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

  /** Returns those of the configs that the brokers know, and for which the group has no value of its own. */
  #unset(wanted: Readonly<Record<string, string>>): { readonly name: string; readonly value: string }[] {
    return Object.entries(wanted).filter(([name]) => this.#configs.get(name)?.isOwn === false)
      .map(([name, value]) => ({ name, value }));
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
    return { type: ConfigResourceType.GROUP, name: this.#groupId };
  }

  /**
   * Waits until a broker has received the new group configs. With the old configs, a worker's first fetch would make
   * the group skip the existing records permanently.
   */
  async #awaitConfigs(brokerId: number, changes: readonly ConfigChange[]): Promise<void> {
    const retries = new Retries(this.#cluster.options, { timeoutMs: CONFIG_WAIT_MS });
    const configurationKeys = changes.map(({ name }) => name);
    const resources = [{
      resourceType: ConfigResourceType.GROUP,
      resourceName: this.#groupId,
      configurationKeys,
    }];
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
