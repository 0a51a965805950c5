/**
 * The error policy of a fetcher, which reports each response and failure here. If a method returns, the fetcher
 * retries. If it throws, the fetcher stops reading all partitions. Failures that persist cause rate-limited warnings.
 */

import { messageOf } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { MetadataResponse } from "../../common/protocol/messages/03_metadata.ts";
import type { ClusterOptions } from "../cluster.ts";
import {
  BrokerError,
  type PartitionError,
  partitionRefusal,
  topicDeleted,
  UnreachableError,
} from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { MissingTopics } from "../missing_topics.ts";
import { EVERY_MINUTE, SILENT_MS } from "../warnings.ts";
import type { FetcherOptions } from "./options.ts";
import type { Reading } from "./reading.ts";

export class ReadTroubles {
  readonly warnings: WarningLimiter;
  readonly #cluster: ClusterOptions;
  readonly #options: FetcherOptions;
  readonly #missing = new MissingTopics();
  #outageSinceMs: number | null = null;

  constructor(cluster: ClusterOptions, options: FetcherOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.warnings = new WarningLimiter(cluster, EVERY_MINUTE);
  }

  /** The cluster is reachable. */
  onResponse(): void {
    this.#outageSinceMs = null;
    this.#options.onResponse?.();
  }

  /** A broker did not respond about `readings`. Throws {@link UnreachableError} if none has for `outageTimeoutMs`. */
  onNoResponse(error: unknown, readings: readonly Reading[]): void {
    for (const reading of readings) this.onFailure(reading, messageOf(error));
    const nowMs = this.#cluster.clock.monotonicMs();
    this.#outageSinceMs ??= nowMs;
    if (nowMs - this.#outageSinceMs <= this.#options.outageTimeoutMs) return;
    throw error instanceof UnreachableError ? error : new UnreachableError(messageOf(error));
  }

  /**
   * A leader returned an error for one partition. A topic authorization error throws at once, unless `mayVanish` allows
   * it. Otherwise this throws only if `all` partitions have had non-retriable errors for `outageTimeoutMs`.
   */
  onRefusal(reading: Reading, response: PartitionError | undefined, all: Iterable<Reading>): void {
    const refusal = partitionRefusal(`cannot fetch ${keyOf(reading)}`, response);
    if (refusal.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) this.#onGone(reading.topic, refusal);
    this.#cluster.logger.debug("a fetch request was rejected", { reason: refusal.message });
    this.onFailure(reading, refusal.message);
    const nowMs = this.#cluster.clock.monotonicMs();
    reading.refusedSinceMs = refusal.retriable ? null : reading.refusedSinceMs ?? nowMs;
    const isHopeless = (one: Reading) =>
      nowMs - (one.refusedSinceMs ?? nowMs) > this.#options.outageTimeoutMs;
    if (isHopeless(reading) && [...all].every(isHopeless)) throw refusal;
  }

  /** An attempt to read a partition has failed, and will be repeated. */
  onFailure(reading: Reading, reason: string): void {
    const nowMs = this.#cluster.clock.monotonicMs();
    reading.failingSinceMs ??= nowMs;
    if (nowMs - reading.failingSinceMs >= SILENT_MS) this.warn(reading, reason);
  }

  warn({ topic }: Pick<Reading, "topic">, reason: string): void {
    this.warnings.warn("failed to read a partition; retrying", { reason }, { key: topic });
  }

  /** Looks for topics that were deleted, or that the client may no longer read. */
  onMetadata(response: MetadataResponse): void {
    for (const topic of this.#missing.update(response)) this.#onGone(topic, topicDeleted(topic));
    for (const { name, errorCode } of response.topics) {
      if (name === null || errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) continue;
      this.#onGone(name, new BrokerError(`topic "${name}"`, errorCode));
    }
  }

  #onGone(topic: string, error: BrokerError): void {
    if (this.#options.mayVanish?.(topic) !== true) throw error;
    if (!error.retriable) this.warn({ topic }, error.message);
  }
}
