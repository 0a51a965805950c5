/**
 * Commits the processed offsets of a member: at intervals, before it rejoins or gives up partitions, and on request.
 * Commits run one at a time, so that the retry of an earlier one never undoes a later one.
 *
 * There is no timer here: `GroupConsumer` calls `runIfDue` while the application waits for records.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError, isConnectionError, isRetriable } from "../../errors.ts";
import { ONCE_IF_LASTING } from "../../warnings.ts";
import type { CoordinatorClient } from "../coordinator_client.ts";
import { commitOffsets, type Committer, type OffsetToCommit } from "../group_offsets.ts";
import type { GroupMembership } from "./membership.ts";
import type { GroupConsumerOptions } from "./options.ts";
import type { Commit, ReadPositions } from "./read_positions.ts";
import { keyOf } from "../topic_partitions.ts";

interface CommitsParts {
  readonly cluster: Cluster;
  readonly coordinator: CoordinatorClient;
  readonly membership: GroupMembership;
  readonly positions: ReadPositions;
  readonly options: GroupConsumerOptions;
  /** Whether the member has a generation, and has not been removed from the group since it got its partitions. */
  readonly isMember: () => boolean;
  /** See `MemberReader.awaitSeeks`. */
  readonly awaitSeeks: (timeoutMs: number) => Promise<void> | null;
}

/**
 * The timeout of the final commit before partitions are released. It is short, because other members wait for those
 * partitions.
 */
const LAST_COMMIT_TIMEOUT_MS = 5_000;

/** How often unchanged offsets are committed again. Kafka expires an old offset as soon as its group is empty. */
export const RENEWAL_INTERVAL_MS = 3_600_000;
/** A member that releases partitions renews offsets of this age, which is half of Kafka's shortest retention. */
const LAST_RENEWAL_AGE_MS = 30_000;

function notAMember(groupId: string): BrokerError {
  const why = "the consumer is no longer in the group, so its partitions may be reassigned; " +
    "it may have taken too long for a record";
  return new BrokerError(`cannot commit offsets for group "${groupId}"`, ErrorCode.UNKNOWN_MEMBER_ID, why);
}

export class Commits {
  readonly #parts: CommitsParts;
  readonly #warnings: WarningLimiter;
  #dueMs = 0;
  #last: Promise<unknown> = Promise.resolve();
  #isAutomaticRunning = false;
  #renewedMs: number;
  /** Whether the member has committed offsets in a transaction. */
  usesTransactions = false;

  constructor(parts: CommitsParts) {
    this.#parts = parts;
    this.#renewedMs = this.#nowMs();
    this.#warnings = new WarningLimiter(parts.cluster.options, ONCE_IF_LASTING);
  }

  /** Restarts the interval until the next commit. */
  restart(): void {
    this.#dueMs = this.#nowMs() + (this.#parts.options.autoCommitIntervalMs ?? Infinity);
  }

  /** Makes the next automatic commit due at once. */
  hurry(): void {
    this.#dueMs = 0;
  }

  /** Starts a commit if one is due. Returns the time at which the next commit is due, on the monotonic clock. */
  runIfDue(): number {
    if (this.#nowMs() < this.#dueMs) return this.#dueMs;
    this.restart();
    if (this.#isAutomaticRunning) return this.#dueMs;
    this.#isAutomaticRunning = true;
    this.#commit(undefined).then(() => this.#warnings.clear(), (error) => {
      if (!isRetriable(error) && !isConnectionError(error)) this.#onRefusal(error);
      else this.#warnings.warn("failed to commit offsets", { reason: messageOf(error) });
    }).finally(() => this.#isAutomaticRunning = false);
    return this.#dueMs;
  }

  /** When {@link renew} is due. A delayed renewal could undo a later transaction, so transactions end the renewals. */
  get renewalDueMs(): number {
    return this.#parts.options.renewsOffsets && !this.usesTransactions
      ? this.#renewedMs + RENEWAL_INTERVAL_MS
      : Infinity;
  }

  /** Commits the committed offsets again. Never rejects, because the next renewal is early enough. */
  async renew(): Promise<void> {
    const { positions, cluster: { options: { logger } } } = this.#parts;
    this.#renewedMs = this.#nowMs();
    this.#last = this.#last.then(() =>
      this.#send(positions.commitOf(positions.committedOffsets()), { timeoutMs: LAST_COMMIT_TIMEOUT_MS })
    ).catch((error) => logger.debug("failed to renew offsets", { reason: messageOf(error) }));
    await this.#last;
  }

  /**
   * Commits all processed offsets one last time, before the member releases partitions. Never rejects. If automatic
   * commits are off, it only renews the committed offsets.
   */
  async commitLast(): Promise<void> {
    const { renewsOffsets, autoCommitIntervalMs } = this.#parts.options;
    if (renewsOffsets && this.#nowMs() - this.#renewedMs >= LAST_RENEWAL_AGE_MS) await this.renew();
    if (autoCommitIntervalMs === null) return;
    // If the offset of a seek is not found, the other offsets can still be committed.
    await this.#parts.awaitSeeks(LAST_COMMIT_TIMEOUT_MS)?.catch((error) => this.#onRefusal(error));
    await this.#commit(undefined, { timeoutMs: LAST_COMMIT_TIMEOUT_MS }).catch((error) =>
      this.#onRefusal(error)
    );
  }

  /** Resolves when the commits so far have ended. */
  async settled(): Promise<void> {
    await this.#last;
  }

  /** The member's identity for a commit. Throws {@link BrokerError} when the member is not in the group. */
  committer(): Committer {
    const { membership: { memberId, generationId }, options: { groupId, groupInstanceId } } = this.#parts;
    // Without a generation, the coordinator would take the request for one of an admin client. With a new generation
    // after a removal, it would accept the offsets of partitions that other members have read meanwhile.
    if (!this.#parts.isMember()) throw notAMember(groupId);
    return { groupId, memberId, generationId, groupInstanceId };
  }

  /**
   * Commits `chosen`, or else the processed offsets. Throws {@link BrokerError} if the coordinator rejects one of them;
   * the others may still be committed.
   */
  commit(chosen?: readonly OffsetToCommit[]): Promise<void> {
    const { awaitSeeks, cluster } = this.#parts;
    return this.#commit(chosen, {
      after: () => chosen ? null : awaitSeeks(cluster.options.requestTimeoutMs),
    });
  }

  #commit(
    chosen: readonly OffsetToCommit[] | undefined,
    { after, ...options }: { readonly timeoutMs?: number; readonly after?: () => Promise<void> | null } = {},
  ): Promise<void> {
    const { membership, positions, options: { groupId } } = this.#parts;
    const { losses } = membership;
    const done = this.#last.then(after).then(() => {
      if (membership.losses !== losses) throw notAMember(groupId);
      return this.#send(positions.commitOf(chosen), options);
    });
    this.#last = done.catch(() => {});
    return done;
  }

  async #send(commit: Commit, options: { readonly timeoutMs?: number }): Promise<void> {
    if (commit.offsets.length === 0) return;
    const { coordinator, membership } = this.#parts;
    const committer = this.committer();
    const { groupId, generationId } = committer;
    const { losses } = membership;
    const results = await commitOffsets(coordinator, committer, commit.offsets, options);
    const refused = results.filter((one) => one.errorCode !== ErrorCode.NONE);
    commit.onCommitted(new Set(refused.map(keyOf)));
    const [first] = refused;
    if (first === undefined) return;
    // Retries with the new member epoch if the coordinator raised it while the commit was in flight (KIP-848).
    if (first.errorCode === ErrorCode.STALE_MEMBER_EPOCH) {
      await membership.refreshEpoch?.();
      const isNewer = membership.losses === losses && membership.generationId > generationId;
      if (isNewer) return await this.#send(commit, options);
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
