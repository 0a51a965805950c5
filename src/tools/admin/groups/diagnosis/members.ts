/** The findings that follow from a coordinator's recent events and from the heartbeats of a group's members. */

import { firstOf } from "../../../../common/core/text/amounts.ts";
import { inWords } from "../../../../common/core/text/durations.ts";
import { shortMemberId } from "../../../../common/core/text/member_ids.ts";
import { type GroupActivity, MAX_EVENTS_PER_KIND } from "../../../../common/protocol/own/group_activity.ts";
import { type GroupFinding, LASTING_MS, MAX_NAMES, RECENT_MS } from "./facts.ts";

/** The errors of commits that an ordinary rebalance does not cause. */
const NOT_A_MEMBER: ReadonlySet<string | null> = new Set(["UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"]);
const REMOVE_ADVICE = '"sluice group remove-member" removes a member whose process has exited';

export function refusalText({ kind, clientId, ageMs, reason }: GroupActivity["events"][number]): string {
  const what = kind === "join-refused" ? "a join" : "a commit";
  return `${what} of client "${clientId}" was refused ${inWords(ageMs)} ago: ${reason}`;
}

/** The recent departures of members that had received records, if the group has not committed since. */
export function departuresWithoutCommit({ events, commitAgeMs }: GroupActivity): GroupActivity["events"] {
  return events.filter(({ kind, ageMs }) =>
    kind === "never-committed" && ageMs < RECENT_MS && (commitAgeMs < 0 || ageMs < commitAgeMs)
  );
}

export function* memberFindings(activity: GroupActivity): Generator<GroupFinding> {
  yield* unresponsiveMembers(activity);
  const recent = (wanted: string) =>
    activity.events.filter(({ kind, ageMs }) => kind === wanted && ageMs < RECENT_MS);

  const join = recent("join-refused").at(-1);
  if (join !== undefined) {
    const hasJoinedSince = recent("joined").some(({ clientId, ageMs }) =>
      clientId === join.clientId && ageMs < join.ageMs
    );
    yield { kind: "refused-join", text: refusalText(join), mayBeNormal: hasJoinedSince };
  }
  const commits = recent("commit-refused").filter(({ error }) => NOT_A_MEMBER.has(error));
  if (commits.length > 0) {
    // A consumer may send one last commit while it closes.
    yield {
      kind: "refused-commit",
      text: refusalText(commits.at(-1)!),
      mayBeNormal: commits.length === 1,
    };
  }
  const uncommitted = departuresWithoutCommit(activity);
  if (uncommitted.length > 0) {
    const { clientId, ageMs, reason } = uncommitted.at(-1)!;
    const count = `${uncommitted.length < MAX_EVENTS_PER_KIND ? "" : "at least "}${uncommitted.length}`;
    const who = uncommitted.length === 1 ? "a member" : `${count} members in a row`;
    const text = `${who} received records and left without a commit, last client "${clientId}" ${
      inWords(ageMs)
    } ago: ${reason}`;
    yield { kind: "never-committed", text, mayBeNormal: false };
  }
  // A reset by a tool has no member id.
  const rewound = recent("offsets-rewound").findLast(({ memberId }) => memberId !== null);
  if (rewound !== undefined) {
    const text =
      `client "${rewound.clientId}" moved a committed offset ${
        inWords(rewound.ageMs)
      } ago, ${rewound.reason}; ` +
      "it may seek backwards, or commit out of order";
    yield { kind: "rewound-offsets", text, mayBeNormal: false };
  }
}

function* unresponsiveMembers({ members, rebalancingMs }: GroupActivity): Generator<GroupFinding> {
  const namesOf = (some: typeof members) => firstOf(some.map(shortMemberId), MAX_NAMES);
  const awaited = rebalancingMs < 0 ? [] : members.filter(({ isAwaited }) => isAwaited);
  if (awaited.length > 0) {
    const text = `its rebalance began ${inWords(rebalancingMs)} ago, and waits for ${
      namesOf(awaited)
    }; ${REMOVE_ADVICE}`;
    // A rebalance of the newer protocols takes up to three heartbeat intervals of five seconds.
    const isOverdue = rebalancingMs >= 2 * LASTING_MS ||
      awaited.some((one) => one.heartbeatAgeMs >= LASTING_MS);
    yield { kind: "waiting-rebalance", text, mayBeNormal: !isOverdue };
  }
  // Clients send at least three heartbeats in each session timeout.
  const silent = members.filter((one) =>
    one.heartbeatAgeMs > one.sessionTimeoutMs / 2 && !awaited.includes(one)
  );
  if (silent.length > 0) {
    const text = `no heartbeat has arrived from ${namesOf(silent)} for ${
      inWords(silent[0]!.heartbeatAgeMs)
    }; ${REMOVE_ADVICE}`;
    yield { kind: "silent-members", text, mayBeNormal: false };
  }
}
