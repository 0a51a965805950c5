/**
 * Logs controller elections for operators: why an election began, who requested and got votes, who won, and in which
 * epoch. An isolated node keeps retrying its election, but logs only its first pre-vote. Nothing is logged in a quorum
 * of one voter.
 */

import { type LeaderEpoch, NO_NODE, type NodeId } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Effect, EffectOf, RaftEvent } from "../raft/step.ts";
import type { VoteRequest } from "../raft/messages.ts";
import type { Raft } from "../raft/raft.ts";
import type { Role } from "../raft/types.ts";

/** The fields of a replica that change in elections. */
type Observed = Pick<Raft, "role" | "leaderId" | "leaderEpoch" | "voters">;

export class ElectionLog {
  readonly #logger: Logger;
  #role: Role = "unattached";
  /** The last leader that this node knew. */
  #leaderId: NodeId = NO_NODE;
  #unreachable: ReadonlySet<NodeId> = new Set();
  /** Whether the process of the last known leader seems to have exited. */
  #hasLeaderExited = false;
  /** True after the start of an election has been logged, until its winner is logged. */
  #isPreVoteLogged = false;
  /** The id and epoch of the last rejected candidate, so that each rejection is logged only once. */
  #lastRejected = "";

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Logs the election events of one raft step. Call it after each step. */
  onStep(event: RaftEvent, effects: readonly Effect[], raft: Observed): void {
    if (event.type === "unreachable") this.#unreachable = event.ids;
    // A follower sends requests only to its leader, so this failure concerns the leader.
    if (event.type === "requestFailed" && event.refused === true && this.#role === "follower") {
      this.#hasLeaderExited = true;
    }
    // Logs elections only if there are several voters, because a single voter requests no votes.
    if (raft.voters.length > 1) {
      if (raft.role !== this.#role) this.#onRole(raft);
      if (event.type === "request" && event.request.type === "vote" && !event.request.preVote) {
        this.#onVote(event.request, effects, raft);
      }
      for (const effect of effects) {
        if (effect.type === "leaderChanged") this.#onLeader(effect.leaderId, effect.leaderEpoch);
        else if (effect.type === "appendControl") this.#onWon(effect);
      }
    }
    this.#role = raft.role;
    if (raft.leaderId !== NO_NODE) this.#leaderId = raft.leaderId;
  }

  #onRole({ role, leaderEpoch }: Observed): void {
    if (role === "prospective" && !this.#isPreVoteLogged) {
      this.#isPreVoteLogged = true;
      const reason = this.#reason();
      this.#logger.info("starting a pre-vote among the controllers", {
        epoch: leaderEpoch,
        reason,
      });
    } else if (role === "candidate") {
      this.#logger.info("starting an election as a candidate for quorum leader", { epoch: leaderEpoch });
    }
  }

  #reason(): string {
    const leader = this.#leaderId;
    if (this.#role !== "follower") {
      return leader === NO_NODE ? "no leader is known" : `node ${leader} is no longer the leader`;
    }
    if (this.#hasLeaderExited) return `the process of the leader, node ${leader}, has exited`;
    return this.#unreachable.has(leader)
      ? `other nodes cannot reach the leader, node ${leader}, either`
      : `timeout waiting for the leader, node ${leader}`;
  }

  #onVote({ replicaKey, replicaEpoch }: VoteRequest, effects: readonly Effect[], raft: Observed): void {
    const fields = { candidate: replicaKey.id, epoch: replicaEpoch };
    const isGranted = effects.some((effect) =>
      effect.type === "reply" && effect.reply.type === "vote" && effect.reply.voteGranted
    );
    if (isGranted) return this.#logger.info("voted for a controller", fields);
    const refused = `${replicaKey.id} ${replicaEpoch}`;
    if (refused === this.#lastRejected) return;
    this.#lastRejected = refused;
    const reason = replicaEpoch < raft.leaderEpoch
      ? `epoch ${raft.leaderEpoch} has begun`
      : raft.leaderId !== NO_NODE
      ? `node ${raft.leaderId} leads`
      : "this node voted for another candidate, or has a newer log";
    this.#logger.info("rejected a vote request from a controller", { ...fields, reason });
  }

  #onLeader(leader: NodeId, epoch: LeaderEpoch): void {
    if (leader === NO_NODE) return;
    this.#isPreVoteLogged = this.#hasLeaderExited = false;
    this.#logger.info("the metadata quorum has a leader", { leader, epoch });
  }

  #onWon({ records, leaderEpoch }: EffectOf<"appendControl">): void {
    for (const record of records) {
      if (record.type !== "leaderChange") continue;
      const votes = record.grantingVoters.map(({ id }) => id).join();
      this.#logger.info("elected leader of the metadata quorum", { epoch: leaderEpoch, votes });
    }
  }
}
