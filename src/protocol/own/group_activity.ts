/**
 * DescribeGroupActivity (1020) is a Sluice API that Kafka does not have. It returns what a coordinator remembers of its
 * groups: recent events, a running rebalance, and the last heartbeat of each member.
 */

import { api, array, arrayOf, bool, type Decoded, int16, int32, int64, message, string } from "../schema.ts";

export type ActivityKind =
  | "joined"
  | "left"
  | "removed"
  | "rebalancing"
  | "rebalanced"
  | "join-refused"
  | "commit-refused"
  | "offsets-expired"
  | "deleted";

const request = message("DescribeGroupActivityRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    groupIds: arrayOf(string, "0+"),
    /** Older events are omitted; -1 for no limit. */
    maxAgeMs: int64("0+", { default: -1 }),
  },
});

const response = message("DescribeGroupActivityResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    groups: array("0+", {
      errorCode: int16("0+"),
      groupId: string("0+"),
      /** How long the running rebalance has lasted; -1 if there is none. */
      rebalancingMs: int64("0+", { default: -1 }),
      members: array("0+", {
        memberId: string("0+"),
        /** -1 if this coordinator has received no heartbeat, and 0 while the member waits for a response. */
        heartbeatAgeMs: int64("0+"),
        sessionTimeoutMs: int32("0+"),
        /** Whether the rebalance cannot finish until this member acts. */
        isAwaited: bool("0+"),
      }, { optional: true }),
      /** Oldest first. */
      events: array("0+", {
        /** An {@link ActivityKind}. */
        kind: string("0+"),
        ageMs: int64("0+"),
        memberId: string("0+", { nullable: "0+" }),
        clientId: string("0+", { nullable: "0+" }),
        reason: string("0+"),
        /** The name of the error code of a refusal. */
        error: string("0+", { nullable: "0+" }),
        /** The duration of a finished rebalance; otherwise -1. */
        durationMs: int64("0+"),
      }, { optional: true }),
    }),
  },
});

export const describeGroupActivity = api(1020, "DescribeGroupActivity", request, response);

export type GroupActivity = Decoded<typeof response>["groups"][number];
