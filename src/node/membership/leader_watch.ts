/**
 * Logs a warning and searches for the quorum leader when a node has been without a leader for a long time. A starting
 * node cannot serve until it has found one, so `waitReason` explains the wait to clients and health probes. `recall`
 * queries other brokers for the current controllers.
 */

import type { PeerTransport } from "../../engine/quorum/peers/peer_transport.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import type { QuorumMember } from "../quorum_member.ts";

const CHECK_INTERVAL_MS = 5_000;
/** Reporting begins after this many checks without a leader, because a single check may coincide with an election. */
const FIRST_MISSES = 2;
/** This many checks in a row without a leader, which take 15 to 20 s, are more than a start or an election explains. */
const WARNING_MISSES = 4;

const EMPTY_HELP =
  "this node has no metadata; a new cluster is formed only when all its voters run and none has metadata. If most " +
  'controllers have lost their disks, see "sluice help troubleshooting"';

const DENIED = "this node is not authorized to use the controllers";
const DENIED_HELP =
  "add its principal to super.users on all nodes; the log of a controller names that principal";

export class LeaderWatch {
  readonly #member: QuorumMember;
  readonly #transport: PeerTransport;
  readonly #platform: Pick<Platform, "clock" | "timers">;
  readonly #logger: Logger;
  readonly #recall: () => Promise<void>;
  #timer: Timer | null = null;
  #isStopped = false;
  /** The checks in a row that found no leader. The start counts as one. */
  #misses = 1;
  #contactMs = -Infinity;
  /** Called when {@link waitReason} begins to have a value. */
  onWaiting: () => void = () => {};

  constructor(
    watched: { readonly member: QuorumMember; readonly transport: PeerTransport },
    tools: Pick<Platform, "clock" | "timers"> & { readonly logger: Logger; recall(): Promise<void> },
  ) {
    this.#member = watched.member;
    this.#transport = watched.transport;
    this.#platform = tools;
    this.#logger = tools.logger;
    this.#recall = tools.recall;
  }

  /**
   * Call this when the node joins the quorum. Before that, the node is still recovering its logs, and it is normal that
   * it has no leader.
   */
  start(): void {
    if (!this.#isStopped) this.#timer = every(this.#platform, CHECK_INTERVAL_MS, () => this.#check());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Says what the node is waiting for, once that has taken longer than an election; otherwise null. */
  get waitReason(): string | null {
    const { quorum } = this.#member;
    if (this.#misses < FIRST_MISSES || quorum.hasQuorumContact) return null;
    if (this.#transport.isDenied) return `${DENIED}; ${DENIED_HELP}`;
    const missing = quorum.voters.filter(({ endpoints }) => this.#transport.hasFailed(endpoints)).map((
      { id },
    ) => id);
    const detail = missing.length === 0
      ? "no controller is active"
      : `it cannot reach ${missing.length === 1 ? "node" : "nodes"} ${missing.join(", ")}`;
    return `the node is starting and is waiting for its quorum: ${detail}`;
  }

  /** Polls, because a node that cannot be elected keeps the id of a dead leader, and so sees no change. */
  #check(): void {
    const { quorum, controller } = this.#member;
    // On a busy machine a node is often out of touch for a moment. Any contact since the last check starts the count
    // again.
    const hadContact = quorum.lastContactMs > this.#contactMs;
    this.#contactMs = quorum.lastContactMs;
    if ((hadContact || quorum.hasQuorumContact) && this.#misses >= WARNING_MISSES) {
      this.#logger.info("this node has found an active controller again");
    }
    const misses = this.#misses = quorum.hasQuorumContact ? 0 : hadContact ? 1 : this.#misses + 1;
    if (misses === FIRST_MISSES) this.onWaiting();
    if (misses === 0 || misses !== FIRST_MISSES && misses % WARNING_MISSES !== 0) return;
    const { isDenied, troubles } = this.#transport;
    const message = isDenied ? DENIED : "this node cannot find an active controller";
    this.#logger[misses === WARNING_MISSES ? "warn" : "info"](message, {
      voters: quorum.voters.map(({ id }) => id).join(),
      ...troubles.length > 0 && { reasons: troubles.join("; ") },
      ...quorum.logEndOffset === 0 && controller !== null && { help: EMPTY_HELP },
      ...isDenied && { help: DENIED_HELP },
    });
    if (quorum.leadership.leaderId < 0) void this.#recall();
  }
}
