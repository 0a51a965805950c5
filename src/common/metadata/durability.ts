/**
 * Decides whether a replica flushes records before they count as committed. The rule is that `acks=all` survives the
 * failure of any one machine, power included: by replication where the in-sync replicas are on two machines, and
 * otherwise by a flush.
 */

import type { NodeId } from "../core/ids.ts";

/** When the replicas of a topic flush before they acknowledge. */
export type Flushing = "always" | "on one machine" | "never";

/** The topic configs that decide it. */
interface FlushConfigs {
  readonly "flush.messages": number;
  readonly "flush.before.ack": boolean;
}

export function flushingOf(topic: FlushConfigs): Flushing {
  if (topic["flush.messages"] === 1) return "always";
  return topic["flush.before.ack"] ? "on one machine" : "never";
}

interface Replicas {
  readonly leader: NodeId;
  readonly isr: readonly NodeId[];
  /** The ISR that the leader has requested. The controller may already have applied it. */
  readonly proposedIsr?: readonly NodeId[] | undefined;
}

/** The broker that decides. */
export interface LocalMachine {
  readonly nodeId: NodeId;
  /** Whether a broker runs on this machine. */
  readonly isOnThisMachine: (id: NodeId) => boolean;
}

export function mustFlush(flushing: Flushing, replicas: Replicas, local: LocalMachine): boolean {
  if (flushing !== "on one machine") return flushing === "always";
  const { leader, isr, proposedIsr } = replicas;
  // Any follower on the leader's machine may be elected after a power cut. It cannot go by the ISR, because the leader
  // learns of a smaller one first.
  if (leader !== local.nodeId) return local.isOnThisMachine(leader);
  return isr.every(local.isOnThisMachine) || proposedIsr?.every(local.isOnThisMachine) === true;
}
