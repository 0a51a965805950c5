/** The common parts of heartbeats in groups whose coordinator assigns the partitions (KIP-848, KIP-932). */

import { messageOf } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import type { Random } from "../../common/platform/platform.ts";
import { MAX_RETRY_MS, retryWaitMs } from "../../common/platform/time/backoff.ts";
import type { ClusterOptions } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { ONCE_IF_LASTING } from "../warnings.ts";

export const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;

/** The partitions of one topic in a heartbeat. */
export interface AssignedTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

const FIRST_PAUSE_MS = 20;
const GROWTH = 1.5;

/** Chooses the pause before the next heartbeat, in milliseconds. */
export class HeartbeatPauses {
  #shortMs = FIRST_PAUSE_MS;
  #failures = 0;
  readonly #random: Random;
  readonly #warnings: WarningLimiter;

  constructor(options: Pick<ClusterOptions, "clock" | "logger" | "random">) {
    this.#random = options.random;
    this.#warnings = new WarningLimiter(options, ONCE_IF_LASTING);
  }

  /**
   * Returns the delay until the next heartbeat after a successful one. A member that is waiting for partitions uses
   * less than `intervalMs`, because only a heartbeat response can bring its assignment.
   */
  after(intervalMs: number, { isWaiting }: { readonly isWaiting: boolean }): number {
    this.#failures = 0;
    this.#warnings.clear();
    if (isWaiting) return this.short(intervalMs);
    this.#shortMs = FIRST_PAUSE_MS;
    return intervalMs;
  }

  /** Returns the back-off after a failed heartbeat. */
  afterFailure(error: unknown): number {
    const problem = error instanceof BrokerError ? "refuses the heartbeat; retrying" : "does not respond";
    this.#warnings.warn(
      `the group coordinator ${problem}`,
      { reason: messageOf(error) },
      { key: "heartbeat" },
    );
    return retryWaitMs(++this.#failures, FIRST_PAUSE_MS, this.#random);
  }

  /** Returns a short pause that grows with each call, up to `maxMs`. */
  short(maxMs = MAX_RETRY_MS): number {
    return this.#shortMs = Math.min(this.#shortMs * GROWTH, maxMs);
  }
}
