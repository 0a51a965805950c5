/**
 * Creates missing topics through the controller: those in Metadata requests, the coordinators' internal topics,
 * dead-letter topics, and the internal topics of streams groups. The callers decide whether creation is allowed, for
 * example by `auto.create.topics.enable`.
 */

import { STATE_TOPICS } from "../../common/config/changes/state_topics.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import { isAlive, type MetadataImage } from "../../common/metadata/image.ts";
import { isCordoned } from "../../common/metadata/directories.ts";
import { replicaPlaces } from "../../common/metadata/machines.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { createTopics, type CreateTopicsRequest } from "../../common/protocol/messages/19_create_topics.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { ControllerChannel } from "./controller_link/controller_channel.ts";
import type { LogFields, Logger } from "../../common/core/logger.ts";
import type { MetadataCache } from "./metadata/metadata_cache.ts";
import { within } from "../../common/platform/time/within.ts";
import { EventLog } from "../../common/core/event_log.ts";

export interface TopicToCreate {
  readonly name: string;
  /** The number of partitions; -1 selects the controller's default. */
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs?: Readonly<Record<string, string>>;
}

/**
 * Returns the replication factor for a coordinator's topic: the configured value, but at most the number of live
 * brokers that are not drained. With several brokers per machine (`broker.cores`), machines are counted instead. Without
 * this limit, a cluster with too few brokers could never create the topic, and clients would hang.
 */
export function possibleReplicas(configured: number, { image }: MetadataCache, config: BrokerConfig): number {
  const alive = [...image.brokers.values()].filter((one) => isAlive(image, one.id) && !isCordoned(one));
  return Math.max(1, Math.min(configured, replicaPlaces(alive, config.values)));
}

/** A function that sends a CreateTopics request to the controller, as a client or as this broker. */
export type AskController = (request: CreateTopicsRequest) => Promise<Decoded<typeof createTopics.response>>;

/** A topic that is being created. `settle` passes the resulting error code to all requests that wait for the topic. */
interface Creation {
  readonly topic: TopicToCreate;
  readonly settle: (errorCode: number) => void;
}

interface Refused {
  readonly topic: string;
  readonly reason: string | number;
}

/**
 * The maximum number of topics that one Metadata request may create. Further topics are reported as unknown, and the
 * client requests them again if it needs them.
 */
export const MAX_TOPICS_PER_REQUEST = 1_000;
/** The maximum numbers of topics and of partitions in one request to the controller. */
const TOPICS_PER_PART = 64;
const PARTITIONS_PER_PART = 1_000;
/** The timeout of a CreateTopics request to the controller. */
const CREATE_TIMEOUT_MS = 5_000;
/** How long to wait for a new topic's leaders to appear in this broker's metadata. */
const VISIBLE_TIMEOUT_MS = 5_000;
/**
 * How long a response waits for a topic to be created. The wait is short, because it also delays later responses on the
 * connection. After the timeout the client gets LEADER_NOT_AVAILABLE and retries.
 */
const RESPONSE_TIMEOUT_MS = 500;
/**
 * How long the broker remembers a deleted topic. During this time, the first request for the topic gets
 * UNKNOWN_TOPIC_OR_PARTITION, because the client may only be checking that the topic is gone.
 */
const DELETION_REMEMBERED_MS = 5_000;

/** How long the broker reports that it failed to create a topic of a streams group, before it tries again. */
const RETRY_AFTER_MS = 10_000;

interface AutoTopicsParts extends Pick<Platform, "timers" | "clock"> {
  readonly config: BrokerConfig;
  readonly channel: ControllerChannel;
  readonly metadata: MetadataCache;
  readonly logger: Logger;
}

export class AutoTopics {
  readonly #parts: AutoTopicsParts;
  readonly #events: EventLog;
  /** Creations in progress by topic name; each resolves with an error code. */
  readonly #inProgress = new Map<string, Promise<number>>();
  /** The deletion time of each recently deleted topic, by topic name, oldest first. */
  readonly #deletedAtMs = new Map<string, number>();

  /** The recent failures of {@link createInBackground} by topic name, oldest first. */
  readonly #failures = new Map<string, { readonly reason: string; readonly atMs: number }>();

  constructor(parts: AutoTopicsParts) {
    this.#parts = parts;
    this.#events = new EventLog(parts);
  }

  /** Wraps `ask`, so that each topic that it creates is logged with the fields of `cause`. */
  logged(ask: AskController, cause: LogFields): AskController {
    return async (request) => {
      const response = await ask(request);
      for (const { name, errorCode, numPartitions } of response.topics) {
        if (errorCode !== ErrorCode.NONE) continue;
        this.#events.info(
          "created a topic automatically",
          { topic: name, partitions: numPartitions > 0 ? numPartitions : undefined, ...cause },
          { subject: name },
        );
      }
      return response;
    };
  }

  /** Remembers which topics were deleted. */
  onMetadata(change: MetadataChange): void {
    if (change.topics.size === 0) return;
    const now = this.#parts.clock.monotonicMs();
    for (const [name, deletedAtMs] of this.#deletedAtMs) {
      if (now - deletedAtMs < DELETION_REMEMBERED_MS) break;
      this.#deletedAtMs.delete(name);
    }
    for (const { name, after } of change.topics.values()) {
      this.#deletedAtMs.delete(name);
      if (after === null) this.#deletedAtMs.set(name, now);
    }
  }

  /**
   * Like {@link create}, for topics that a client requested. Resolves with an error code for each topic: that of the
   * controller if it refuses the topic.
   *
   * `ask` sends the CreateTopics requests on behalf of the client, so that the client's permissions and quotas apply.
   *
   * The first request for a recently deleted topic gets UNKNOWN_TOPIC_OR_PARTITION, because the client may only be
   * checking that the topic is gone. The topic is still created again. Kafka returns this error to the first request
   * for any missing topic.
   */
  async createForClient(names: readonly string[], ask: AskController): Promise<ReadonlyMap<string, number>> {
    const partitions = this.#parts.config.get("num.partitions");
    this.#begin(
      names.map((name) => ({
        name,
        partitions: STATE_TOPICS.includes(name) ? 1 : partitions,
        replicationFactor: -1,
      })),
      ask,
    );
    const gone = names.filter((name) => this.#takeRecentDeletion(name));
    const told = new Set(gone);
    const codes = await this.#awaitErrorCodes(names.filter((name) => !told.has(name)));
    for (const name of gone) codes.set(name, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    return codes;
  }

  /**
   * Starts to create the internal topics of a streams group, on behalf of a member that keeps asking for them. Returns
   * the topics whose last attempt has failed, each with the reason.
   */
  createInBackground(topics: readonly TopicToCreate[], ask: AskController): Refused[] {
    const { clock } = this.#parts;
    for (const [name, { atMs }] of this.#failures) {
      if (clock.monotonicMs() - atMs < RETRY_AFTER_MS) break;
      this.#failures.delete(name);
    }
    const due = topics.filter(({ name }) => !this.#failures.has(name)).slice(0, MAX_TOPICS_PER_REQUEST);
    this.#begin(due, async (request) => {
      const response = await ask(request);
      for (const { name, errorCode, errorMessage } of response.topics) {
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
        this.#failures.set(name, { reason: errorMessage ?? `error ${errorCode}`, atMs: clock.monotonicMs() });
      }
      return response;
    });
    return topics.flatMap(({ name }) => {
      const reason = this.#failures.get(name)?.reason;
      return reason === undefined ? [] : [{ topic: name, reason }];
    });
  }

  /** Returns true if the topic was deleted recently. Only the first call after the deletion returns true. */
  #takeRecentDeletion(name: string): boolean {
    const deletedAtMs = this.#deletedAtMs.get(name) ?? -Infinity;
    this.#deletedAtMs.delete(name);
    return this.#parts.clock.monotonicMs() - deletedAtMs < DELETION_REMEMBERED_MS;
  }

  /**
   * Creates `topic`, unless its creation is already in progress. Resolves with NONE once this broker knows the topic's
   * leaders.
   *
   * Resolves with an error code after a short timeout, or at once if there is no active controller. The creation then
   * continues in the background.
   */
  async create(topic: TopicToCreate): Promise<number> {
    this.#begin([topic], (request) => {
      return this.#parts.channel.send(createTopics, request, { timeoutMs: CREATE_TIMEOUT_MS });
    });
    return (await this.#awaitErrorCodes([topic.name])).get(topic.name)!;
  }

  /**
   * Waits briefly for topics that are being created, and returns an error code for each. A topic that is not ready in
   * time gets LEADER_NOT_AVAILABLE.
   */
  async #awaitErrorCodes(names: readonly string[]): Promise<Map<string, number>> {
    const codes = new Map<string, number>(names.map((name) => [name, ErrorCode.LEADER_NOT_AVAILABLE]));
    if (names.length === 0 || !this.#parts.channel.hasController) return codes;
    const all = names.map(async (name) => codes.set(name, await this.#inProgress.get(name)!));
    await within(this.#parts.timers, RESPONSE_TIMEOUT_MS, Promise.all(all));
    return codes;
  }

  /** Starts the creation of the topics that are not being created yet. */
  #begin(topics: readonly TopicToCreate[], ask: AskController): void {
    const begun = topics.filter(({ name }) => !this.#inProgress.has(name)).map((topic): Creation => {
      const { promise, resolve } = Promise.withResolvers<number>();
      this.#inProgress.set(topic.name, promise);
      const settle = (errorCode: number) => {
        this.#inProgress.delete(topic.name);
        resolve(errorCode);
      };
      return { topic, settle };
    });
    if (begun.length > 0) void this.#createAll(begun, ask);
  }

  /**
   * Creates the topics with several small CreateTopics requests, so that other requests can run in between. Logs all
   * failures in one line.
   */
  async #createAll(creations: readonly Creation[], ask: AskController): Promise<void> {
    const partitions = Math.max(1, ...creations.map(({ topic }) => topic.partitions));
    const size = Math.max(1, Math.min(TOPICS_PER_PART, Math.floor(PARTITIONS_PER_PART / partitions)));
    const refusals: Refused[] = [];
    for (let at = 0; at < creations.length; at += size) {
      if (at > 0) {
        await this.#parts.metadata.whenCaughtUp();
        await this.#parts.timers.yield();
      }
      refusals.push(...await this.#createPart(creations.slice(at, at + size), ask));
    }
    const [first] = refusals;
    if (first === undefined) return;
    if (refusals.length === 1) return this.#parts.logger.warn("could not create a topic", { ...first });
    const { topic, reason } = first;
    this.#parts.logger.warn("could not create topics", { topics: refusals.length, first: topic, reason });
  }

  /**
   * Sends one CreateTopics request for `creations`, and resolves with the topics that were rejected. Each accepted
   * creation completes later, when its topic has leaders.
   */
  async #createPart(creations: readonly Creation[], ask: AskController): Promise<Refused[]> {
    let response: Awaited<ReturnType<AskController>>;
    try {
      response = await ask({
        topics: creations.map(({ topic }) => requestOf(topic)),
        timeoutMs: CREATE_TIMEOUT_MS,
        validateOnly: false,
      });
    } catch (error) {
      for (const { settle } of creations) settle(ErrorCode.LEADER_NOT_AVAILABLE);
      // Clients retry, and a controller that stays unreachable has a warning of its own.
      const fields = { topics: creations.length, first: creations[0]!.topic.name, reason: messageOf(error) };
      this.#parts.logger.info("postponed the creation of topics", fields);
      return [];
    }
    const results = new Map(response.topics.map((one) => [one.name, one]));
    const refusals: Refused[] = [];
    const created = creations.filter(({ topic: { name }, settle }) => {
      const result = results.get(name);
      const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return true;
      const refusal = { topic: name, reason: result?.errorMessage ?? errorCode };
      // Clients repeat the request for as long as they run, so the lines about a policy are limited.
      if (errorCode !== ErrorCode.POLICY_VIOLATION) refusals.push(refusal);
      else this.#events.info("refused to create a topic automatically", refusal, { subject: name });
      settle(errorCode);
      return false;
    });
    void this.#settleWhenLed(created);
    return refusals;
  }

  async #settleWhenLed(creations: readonly Creation[]): Promise<void> {
    const isLed = ({ topics }: MetadataImage, { topic: { name } }: Creation) =>
      topics.byName.get(name)?.partitions.every(({ leader }) => leader >= 0) === true;
    await this.#parts.metadata.waitFor(
      (image) => creations.every((one) => isLed(image, one)),
      VISIBLE_TIMEOUT_MS,
    );
    for (const one of creations) {
      one.settle(isLed(this.#parts.metadata.image, one) ? ErrorCode.NONE : ErrorCode.LEADER_NOT_AVAILABLE);
    }
  }
}

/** Converts a topic to its entry in a CreateTopics request. */
function requestOf(topic: TopicToCreate): CreateTopicsRequest["topics"][number] {
  return {
    name: topic.name,
    numPartitions: topic.partitions,
    replicationFactor: topic.replicationFactor,
    assignments: [],
    configs: Object.entries(topic.configs ?? {}).map(([name, value]) => ({ name, value })),
  };
}
