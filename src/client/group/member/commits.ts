/** Commits the processed offsets of a member: at intervals, when it loses partitions, and on request. */

import { messageOf } from "../../../core/errors.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError } from "../../errors.ts";
import { NO_GENERATION } from "../consumer_protocol.ts";
import type { CoordinatorClient } from "../coordinator_client.ts";
import { commitOffsets, type Committer, type OffsetToCommit } from "../group_offsets.ts";
import type { GroupMembership } from "./membership.ts";
import type { GroupConsumerOptions } from "./options.ts";
import type { ReadPositions } from "./read_positions.ts";
import { keyOf } from "../topic_partitions.ts";

interface CommitsParts {
  readonly cluster: Cluster;
  readonly coordinator: CoordinatorClient;
  readonly membership: GroupMembership;
  readonly positions: ReadPositions;
  readonly options: GroupConsumerOptions;
}

/**
 * The timeout of the final commit before partitions are released. It is short, because other members wait for those
 * partitions.
 */
const LAST_COMMIT_TIMEOUT_MS = 5_000;

export function notAMember(groupId: string): BrokerError {
  const why = "the consumer is no longer in the group, so its partitions may be reassigned";
  return new BrokerError(`cannot commit offsets for group "${groupId}"`, ErrorCode.UNKNOWN_MEMBER_ID, why);
}

export class Commits {
  readonly #parts: CommitsParts;
  #dueMs = 0;
  #running: Promise<void> | null = null;

  constructor(parts: CommitsParts) {
    this.#parts = parts;
  }

  /** Restarts the interval until the next commit. */
  restart(): void {
    this.#dueMs = this.#nowMs() + (this.#parts.options.autoCommitIntervalMs ?? Infinity);
  }

  /** Starts a commit if one is due. Returns the time at which the next commit is due, on the monotonic clock. */
  runIfDue(): number {
    if (this.#nowMs() < this.#dueMs) return this.#dueMs;
    this.restart();
    if (this.#running !== null) return this.#dueMs;
    this.#running = this.commit(this.#parts.positions.uncommitted())
      .catch((error) => this.#onRefusal(error))
      .finally(() => this.#running = null);
    return this.#dueMs;
  }

  /** Commits all processed offsets one last time, before the member releases partitions. Never rejects. */
  async commitLast(): Promise<void> {
    if (this.#parts.options.autoCommitIntervalMs === null) return;
    await this.settled();
    await this.commit(this.#parts.positions.uncommitted(), { timeoutMs: LAST_COMMIT_TIMEOUT_MS })
      .catch((error) => this.#onRefusal(error));
  }

  /** Resolves when no commit is running. */
  async settled(): Promise<void> {
    await this.#running;
  }

  /** The member's identity for a commit. Throws {@link BrokerError} when the member is not in the group. */
  committer(): Committer {
    const { membership: { memberId, generationId }, options: { groupId, groupInstanceId } } = this.#parts;
    // A member without a generation must not commit. The coordinator would treat such a request as a commit from an
    // admin client, and might accept it.
    if (generationId === NO_GENERATION) throw notAMember(groupId);
    return { groupId, memberId, generationId, groupInstanceId };
  }

  /**
   * Commits the offsets. Throws {@link BrokerError} if the coordinator rejects one of them; the others may still be
   * committed.
   */
  async commit(
    offsets: readonly OffsetToCommit[],
    options: { readonly timeoutMs?: number } = {},
  ): Promise<void> {
    if (offsets.length === 0) return;
    const { coordinator, membership, positions } = this.#parts;
    const committer = this.committer();
    const { groupId, generationId } = committer;
    const { losses } = membership;
    const results = await commitOffsets(coordinator, committer, offsets, options);
    const refused = results.filter((one) => one.errorCode !== ErrorCode.NONE);
    const refusedKeys = new Set(refused.map(keyOf));
    positions.onCommitted(offsets.filter((one) => !refusedKeys.has(keyOf(one))));
    const [first] = refused;
    if (first === undefined) return;
    // Retries with the new member epoch if the coordinator raised it while the commit was in flight (KIP-848).
    if (first.errorCode === ErrorCode.STALE_MEMBER_EPOCH) {
      await membership.refreshEpoch?.();
      const isNewer = membership.losses === losses && membership.generationId > generationId;
      if (isNewer) return await this.commit(offsets, options);
    }
    // Ignores the error code if the member has joined again meanwhile, because the error then concerns an earlier
    // generation.
    if (generationId === membership.generationId) membership.onErrorCode(first.errorCode);
    throw new BrokerError(
      `cannot commit the offset of ${keyOf(first)} for group "${groupId}"`,
      first.errorCode,
    );
  }

  /** Only logs a failed commit. Nothing is lost yet, because the next commit includes all uncommitted offsets again. */
  #onRefusal(error: unknown): void {
    const { logger } = this.#parts.cluster.options;
    const isRebalancing = error instanceof BrokerError && error.code === ErrorCode.REBALANCE_IN_PROGRESS;
    if (isRebalancing) logger.debug("failed to commit offsets", { reason: messageOf(error) });
    else logger.warn("failed to commit offsets", { reason: messageOf(error) });
  }

  #nowMs(): number {
    return this.#parts.cluster.options.clock.monotonicMs();
  }
}
