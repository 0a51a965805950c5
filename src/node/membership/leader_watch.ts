/**
 * Logs a warning and searches for the quorum leader when a node has been without a leader for a long time. The node
 * cannot serve requests without a leader.
 */

import type { PeerTransport } from "../../quorum/peers/peer_transport.ts";
import type { Logger } from "../../core/logger.ts";
import type { Timer, Timers } from "../../platform/platform.ts";
import type { QuorumMember } from "../quorum_member.ts";

/** The time without a leader before the first warning. The interval then doubles, up to `LAST_WARNING_MS`. */
const FIRST_WARNING_MS = 5_000;
const LAST_WARNING_MS = 60_000;

const EMPTY_HELP =
  "this node has no metadata, and begins no new cluster beside a controller that has some; if most " +
  'controllers have lost their disks, see "sluice help troubleshooting"';

export class LeaderWatch {
  readonly #member: QuorumMember;
  readonly #transport: PeerTransport;
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #recall: () => Promise<void>;
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(
    watched: { readonly member: QuorumMember; readonly transport: PeerTransport },
    tools: { readonly timers: Timers; readonly logger: Logger; recall(): Promise<void> },
  ) {
    this.#member = watched.member;
    this.#transport = watched.transport;
    this.#timers = tools.timers;
    this.#logger = tools.logger;
    this.#recall = tools.recall;
  }

  /**
   * Call this when the node joins the quorum. Before that, the node is still recovering its logs, and it is normal that
   * it has no leader.
   */
  start(): void {
    this.#member.quorum.onLeadership(() => this.#look());
    this.#look();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #look(): void {
    const isLed = this.#member.quorum.leadership.leaderId >= 0;
    if (isLed || this.#isStopped) {
      this.#timer?.cancel();
      this.#timer = null;
    } else if (this.#timer === null) this.#arm(FIRST_WARNING_MS);
  }

  #arm(delayMs: number): void {
    this.#timer = this.#timers.after(delayMs, () => {
      const voters = this.#member.quorum.voters.map(({ id }) => id).join();
      const reasons = this.#transport.troubles.join("; ");
      const help = this.#member.quorum.logEndOffset === 0 && this.#member.controller !== null
        ? { help: EMPTY_HELP }
        : {};
      this.#logger.warn("this node cannot find an active controller", { voters, reasons, ...help });
      void this.#recall();
      this.#arm(Math.min(delayMs * 2, LAST_WARNING_MS));
    });
  }
}
