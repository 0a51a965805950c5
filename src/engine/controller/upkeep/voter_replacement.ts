/**
 * Replaces a quorum voter that has not fetched for `controller.seat.timeout.ms`. A spare controller becomes a voter in
 * its place, so that the quorum can tolerate another failure. If the replaced voter comes back, it is an observer.
 * Without a spare controller, the voter stays. If the number of voters is even, it is removed without a replacement.
 *
 * Voters are replaced only in clusters where controllers become voters automatically. A voter list from the
 * configuration never changes.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { isRemoved } from "../../../common/metadata/removed_nodes.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { type ReplicaProgress, SUPPORTED_KRAFT_VERSIONS } from "../../raft/types.ts";
import type { ControllerContext } from "../context.ts";
import type { UpkeepTask } from "./task.ts";

/** The number of voter checks per `controller.seat.timeout.ms`. */
const CHECKS_PER_TIMEOUT = 10;
/** An observer can be promoted to replace an unresponsive voter only if the observer has fetched within this time. */
const MAX_SUCCESSOR_SILENCE_MS = 2_000;
const REQUEST_TIMEOUT_MS = 10_000;

export class VoterReplacement implements UpkeepTask {
  readonly firstMs = 0;
  readonly #controller: ControllerContext;
  /** The epoch in which this controller is the quorum leader, and the time at which it became the leader. */
  #term = { epoch: -1, sinceMs: 0 };

  constructor(controller: ControllerContext) {
    this.#controller = controller;
  }

  get #timeoutMs(): number {
    const { config } = this.#controller;
    const join = "controller.quorum.auto.join.enable";
    const isListed = config.get("controller.quorum.voters").length > 0;
    const isAutoJoin = !isListed && (config.get(join) || !config.statics.has(join));
    return isAutoJoin && config.get("controller.seat.timeout.ms") || Infinity;
  }

  intervalMs(): number {
    return this.#timeoutMs / CHECKS_PER_TIMEOUT;
  }

  async run(): Promise<null> {
    const { quorum, platform } = this.#controller;
    const nowMs = platform.clock.monotonicMs();
    const epoch = quorum.leadership.leaderEpoch;
    if (this.#term.epoch !== epoch) this.#term = { epoch, sinceMs: nowMs };
    const { voters, observers } = quorum.describe();
    const silent = voters.find((one) => this.#isSilent(one, nowMs));
    if (silent === undefined) return null;
    // If the number of voters is even, the unresponsive voter is removed without a replacement. Fault tolerance stays
    // the same: for example, four voters and three voters both tolerate one failure.
    const isEvenCount = voters.length % 2 === 0;
    const heir = isEvenCount ? undefined : observers.find((one) => this.#mayVote(one, nowMs));
    if (!isEvenCount && (heir === undefined || !await this.#addVoter(heir))) return null;
    await this.#remove(silent);
    return null;
  }

  /**
   * Returns whether a voter has not fetched from this leader within the timeout. Time before this node became the
   * leader does not count.
   */
  #isSilent({ id, lastFetchMs }: ReplicaProgress, nowMs: number): boolean {
    const sinceMs = Math.max(lastFetchMs, this.#term.sinceMs);
    return id !== this.#controller.meta.nodeId && nowMs - sinceMs >= this.#timeoutMs;
  }

  /**
   * Whether an observer of the quorum may become a voter. It must be a registered controller that has fetched recently
   * and was not removed from the cluster.
   */
  #mayVote({ id, lastFetchMs }: ReplicaProgress, nowMs: number): boolean {
    const { image } = this.#controller.quorum;
    return image.controllers.has(id) && !isRemoved(image, id) &&
      nowMs - lastFetchMs < MAX_SUCCESSOR_SILENCE_MS;
  }

  async #addVoter({ id, directoryId }: ReplicaProgress): Promise<boolean> {
    const { endpoints } = this.#controller.quorum.image.controllers.get(id)!;
    const voter = { id, directoryId, endpoints, ...SUPPORTED_KRAFT_VERSIONS };
    return await this.#ask(id, "replaced an unreachable voter with another node", {
      type: "addVoter",
      voter,
      timeoutMs: REQUEST_TIMEOUT_MS,
      ackWhenCommitted: true,
    });
  }

  async #remove({ id, directoryId }: ReplicaProgress): Promise<boolean> {
    return await this.#ask(id, "removed a voter that has been unreachable for too long", {
      type: "removeVoter",
      voterKey: { id, directoryId },
      timeoutMs: REQUEST_TIMEOUT_MS,
    });
  }

  async #ask(
    id: NodeId,
    what: string,
    request: Parameters<ControllerContext["quorum"]["request"]>[0],
  ): Promise<boolean> {
    const { quorum, logger } = this.#controller;
    const { reply: { errorCode } } = await quorum.request(request);
    if (errorCode === ErrorCode.NONE) logger.warn(what, { controller: id });
    else {
      logger.debug("cannot change the voters yet", {
        controller: id,
        reason: errorInfo(errorCode).name,
      });
    }
    return errorCode === ErrorCode.NONE;
  }
}
