/**
 * DescribeGroupActivity (1020) is a Sluice API that Kafka does not have. It returns what a coordinator remembers of its
 * groups: recent events, a running rebalance, the last commit, and the heartbeats and fetches of the members.
 */

import { api, array, arrayOf, bool, type Decoded, int16, int32, int64, message, string } from "../schema.ts";

export type ActivityKind =
  | "joined"
  | "resubscribed"
  | "left"
  | "removed"
  | "rebalancing"
  | "rebalanced"
  | "join-refused"
  | "commit-refused"
  | "never-committed"
  | "offsets-rewound"
  | "offsets-expired"
  | "deleted";

/** Each kind has its own limit, so that a series of refusals does not displace the rebalance that explains them. */
export const MAX_EVENTS_PER_KIND = 5;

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
      members: array(
        "0+",
        {
          memberId: string("0+"),
          /** -1 if this coordinator has received no heartbeat, and 0 while the member waits for a response. */
          heartbeatAgeMs: int64("0+"),
          sessionTimeoutMs: int32("0+"),
          /** Whether the rebalance cannot finish until this member acts. */
          isAwaited: bool("0+"),
          /** The time since it joined, or since its first heartbeat to this coordinator; -1 if unknown. */
          joinAgeMs: int64("0+", { default: -1, tag: 0 }),
        },
        { optional: true },
      ),
      /** Oldest first. */
      events: array(
        "0+",
        {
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
          /** For `never-committed`: the positions at which the member received records, and then fetched no more. */
          lastFetch: array(
            "0+",
            { topic: string("0+"), partition: int32("0+"), offset: int64("0+") },
            { tag: 0 },
          ),
        },
        { optional: true },
      ),
      /** The time since the last commit; -1 if this coordinator has received none. */
      commitAgeMs: int64("0+", { default: -1, tag: 0 }),
      /** The connections on which clients with the id and host of a member fetch from this broker. */
      readers: array(
        "0+",
        {
          clientId: string("0+"),
          requestAgeMs: int64("0+"),
          /** -1 if the connection has received no records, like `lastRecordsAgeMs`. */
          firstRecordsAgeMs: int64("0+"),
          lastRecordsAgeMs: int64("0+"),
          minBytes: int32("0+"),
          maxWaitMs: int32("0+"),
          partitions: array("0+", { topic: string("0+"), partition: int32("0+"), offset: int64("0+") }),
        },
        { tag: 1 },
      ),
      /** Whether `readers` has all fetches of the members, as on the only broker of a cluster. */
      hasAllReaders: bool("0+", { default: false, tag: 2 }),
      /** The wall-clock time of the last commit, to compare with record timestamps; -1 like `commitAgeMs`. */
      commitTimestamp: int64("0+", { default: -1, tag: 3 }),
      /** The client ids that `readers` omits, because too many connections from one host share them. */
      omittedClientIds: arrayOf(string, "0+", { tag: 4 }),
      /** The time since a commit has changed an offset, or else since the first one; -1 if it is unknown. */
      progressAgeMs: int64("0+", { default: -1, tag: 5 }),
    }),
  },
});

export const describeGroupActivity = api(1020, "DescribeGroupActivity", request, response);

export type GroupActivity = Decoded<typeof response>["groups"][number];
