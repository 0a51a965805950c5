/** What the supervisor knows about each broker of its machine. It sends this to the first broker, which serves HTTP. */

import type { Address } from "../../common/platform/network/network.ts";

/** A broker is "crashed" from an unrequested exit until it is ready again. */
export type MemberState = "starting" | "ready" | "hung" | "crashed";

export interface MemberStatus {
  /** The broker's number on this machine, starting at 1. */
  readonly core: number;
  readonly state: MemberState;
  /** Null until the broker has been ready once. */
  readonly nodeId: number | null;
  /** The address of the broker's internal HTTP server; null if it has none. */
  readonly http: Address | null;
}

const STATE_TEXTS = {
  starting: "is starting",
  ready: "is running",
  hung: "does not respond",
  crashed: "has exited, and is being restarted; the log has the cause",
} as const;

/** Describes the state of a broker in a sentence. */
export function statusText({ core, nodeId, state }: MemberStatus): string {
  return `Broker ${core} of this machine${nodeId === null ? "" : ` (node ${nodeId})`} ${STATE_TEXTS[state]}.`;
}
