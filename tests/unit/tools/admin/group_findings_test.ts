/** Which findings a group gets, and which of them `doctor` reports. */

import assert from "node:assert/strict";
import type { GroupFacts, GroupFinding } from "../../../../src/tools/admin/groups/diagnosis/facts.ts";
import { fetchFindings } from "../../../../src/tools/admin/groups/diagnosis/fetches.ts";
import { memberFindings } from "../../../../src/tools/admin/groups/diagnosis/members.ts";
import { offsetFindings } from "../../../../src/tools/admin/groups/diagnosis/offsets.ts";
import { progressFindings } from "../../../../src/tools/admin/groups/diagnosis/progress.ts";
import { subscriptionFindings } from "../../../../src/tools/admin/groups/diagnosis/subscriptions.ts";
import { transactionFindings } from "../../../../src/tools/admin/groups/diagnosis/transactions.ts";
import type { PartitionLag } from "../../../../src/client/group/lag.ts";
import type { GroupActivity } from "../../../../src/common/protocol/own/group_activity.ts";

/** The kinds of findings. Those that `doctor` omits are in parentheses. */
const kindsOf = (findings: Iterable<GroupFinding>) =>
  Array.from(findings, ({ kind, mayBeNormal }) => mayBeNormal ? `(${kind})` : kind).join(" ");

const event = (kind: string, ageMs: number, error: string | null = null) => ({
  kind,
  ageMs,
  error,
  memberId: "m",
  clientId: "c",
  reason: "",
  durationMs: -1,
  lastFetch: [],
});

const activityWith = (fields: Partial<GroupActivity>): GroupActivity => ({
  errorCode: 0,
  groupId: "g",
  rebalancingMs: -1,
  members: [],
  events: [],
  commitAgeMs: -1,
  progressAgeMs: -1,
  commitTimestamp: -1,
  readers: [],
  hasAllReaders: false,
  omittedClientIds: [],
  ...fields,
});

const partitionAt = (committedOffset: number | null, lag: number): PartitionLag => ({
  topic: "t",
  partition: 0,
  committedOffset,
  endOffset: 10,
  lag,
  metadata: "",
  memberId: "m0",
});

/** A stable group whose members have the given partitions of the topic `t`. */
function groupWith(assignments: number[][], fields: Partial<GroupFacts["description"]> = {}): GroupFacts {
  const members = assignments.map((partitions, index) => ({
    memberId: `m${index}`,
    groupInstanceId: null,
    clientId: "c",
    host: "h",
    assigned: new Map([["t", partitions]]),
  }));
  const description = {
    groupId: "g",
    state: "Stable",
    protocolType: "consumer",
    protocol: "range",
    coordinator: 1,
    topology: null,
    members,
    subscriptions: members.map(() => ["t"]),
    ...fields,
  };
  return { description, partitions: [], uncommitted: [], activity: undefined };
}

Deno.test("group diagnostics report recently refused commits and joins, except for commit errors caused by an ordinary rebalance", () => {
  const found = (...events: GroupActivity["events"]) => kindsOf(memberFindings(activityWith({ events })));
  const commit = (error: string) => event("commit-refused", 1_000, error);
  assert.equal(found(commit("ILLEGAL_GENERATION"), commit("REBALANCE_IN_PROGRESS")), "");
  assert.equal(found(commit("UNKNOWN_MEMBER_ID")), "(refused-commit)");
  assert.equal(found(commit("UNKNOWN_MEMBER_ID"), commit("UNKNOWN_MEMBER_ID")), "refused-commit");
  assert.equal(found(event("join-refused", 9_000)), "refused-join");
  assert.equal(found(event("join-refused", 9_000), event("joined", 1_000)), "(refused-join)");
  assert.equal(found(event("join-refused", 400_000)), "");
  assert.equal(found(...Array(5).fill(event("rebalanced", 1_000))), "");
});

Deno.test("group diagnostics report a member whose heartbeats are overdue or that a rebalance is waiting for", () => {
  const found = (heartbeatAgeMs: number, rebalancingMs: number) => {
    const members = [{
      memberId: "m",
      heartbeatAgeMs,
      sessionTimeoutMs: 45_000,
      isAwaited: true,
      joinAgeMs: -1,
    }];
    return kindsOf(memberFindings(activityWith({ members, rebalancingMs })));
  };
  assert.deepEqual(
    [found(-1, -1), found(15_000, -1), found(30_000, -1), found(2_000, 2_000), found(30_000, 2_000)],
    ["", "", "silent-members", "(waiting-rebalance)", "waiting-rebalance"],
  );
});

Deno.test("group diagnostics report idle members and subscriptions to missing topics, but not topics hidden from the user", () => {
  const found = (...group: Parameters<typeof groupWith>) =>
    kindsOf(subscriptionFindings(groupWith(...group), new Map([["t", 2], ["other", 1], ["missing", 0]])));
  assert.equal(found([[0], [1]]), "");
  assert.equal(found([[0], [1], []]), "idle-members");
  assert.equal(found([[0], [1], []], { protocol: "stream" }), "");
  assert.equal(found([[0], []], { state: "Reconciling" }), "");
  assert.equal(found([[0, 1]], { subscriptions: [["t", "missing"]] }), "missing-topic");
  assert.equal(
    found([[0, 1], []], { subscriptions: [["t"], ["missing"]] }),
    "missing-topic (different-subscriptions)",
  );
  assert.equal(found([[0], [1]], { subscriptions: [["t"], ["t", "hidden"]] }), "");
  assert.equal(
    found([[0], [1]], { subscriptions: [["t"], ["other"]] }),
    "(different-subscriptions) unassigned-partitions",
  );
});

Deno.test("group diagnostics report committed offsets that are out of range, or missing after the group had time to commit", () => {
  const found = (partition: PartitionLag, stableMs = 60_000) =>
    kindsOf(offsetFindings({
      ...groupWith([[0]]),
      partitions: [partition],
      uncommitted: partition.committedOffset === null ? [partition] : [],
      activity: activityWith({ events: [event("rebalanced", stableMs)] }),
    }));
  assert.equal(found(partitionAt(4, 6)), "");
  assert.equal(found(partitionAt(4, 2)), "(offset-before-start)");
  assert.equal(found(partitionAt(11, 0)), "offset-beyond-end");
  assert.equal(found(partitionAt(null, 10)), "no-offsets");
  assert.equal(found(partitionAt(null, 10), 3_000), "(no-offsets)");
});

Deno.test("group diagnostics report a lag of 1 only if all partitions lag by one data record, not by a transaction marker", () => {
  const found = (isRecord: boolean, ...lags: number[]) => {
    const partitions = lags.map((lag, partition) => ({ ...partitionAt(10 - lag, lag), partition }));
    const batch = isRecord ? { compression: "none", isLastRecord: true, maxTimestamp: 0 } as const : null;
    return kindsOf(progressFindings({ ...groupWith([[0, 1]]), partitions }, () => batch));
  };
  assert.deepEqual([found(true, 1, 1), found(true, 1)], ["(lag-of-one)", "(lag-of-one)"]);
  assert.deepEqual([found(false, 1, 1), found(true, 1, 0), found(true, 1, 3)], ["", "", ""]);
});

Deno.test("group diagnostics report a member as stuck if it keeps refetching records at its committed offset", () => {
  const nowMs = 1_000_000;
  const found = (offset: number, lastRecordsAgeMs: number, commitAgeMs = -1, recordAgeMs = 0) => {
    const partitions = [{ topic: "t", partition: 0, offset }];
    const times = { requestAgeMs: 100, firstRecordsAgeMs: 60_000, lastRecordsAgeMs };
    const readers = [{ clientId: "c", ...times, minBytes: 1, maxWaitMs: 500, partitions }];
    const facts = {
      ...groupWith([[0]]),
      partitions: [partitionAt(4, 6)],
      activity: activityWith({
        readers,
        commitAgeMs,
        commitTimestamp: commitAgeMs < 0 ? -1 : nowMs - commitAgeMs,
      }),
    };
    return kindsOf(
      progressFindings(
        facts,
        () => ({ compression: "none", isLastRecord: false, maxTimestamp: nowMs - recordAgeMs }),
      ),
    );
  };
  assert.equal(found(4, 100), "stuck-offset");
  assert.equal(
    found(4, 100, 30_000, 40_000),
    "stuck-offset",
    "it committed up to a record that it cannot process",
  );
  assert.equal(found(7, 100), "", "it has advanced");
  assert.equal(found(4, 60_000), "", "it is processing its first response");
  assert.equal(found(4, 100, 30_000), "", "new records have arrived after a quiet time");
});

Deno.test("the missing offsets finding does not blame auto.offset.reset if no subscribed member is assigned the partition", () => {
  const partition = partitionAt(null, 10);
  for (const group of [groupWith([[1]]), groupWith([[1], [0]], { subscriptions: [["t"], ["other"]] })]) {
    const [finding] = offsetFindings({ ...group, partitions: [partition], uncommitted: [partition] });
    assert.match(finding!.text, /unknown; no member that subscribes to the topic is assigned t-0$/);
  }
});

Deno.test("group diagnostics report an open transaction only if the group's offset has not passed the last stable offset", () => {
  const holds = [{ topic: "t", partition: 0, offset: 4, waiting: 6 }];
  const transactions = [{ transactionalId: "x", producerId: 1, startMs: 0, timeoutMs: 60_000, holds }];
  const found = (offset: number, nowMs: number) =>
    kindsOf(
      transactionFindings([partitionAt(offset, 10 - offset)], {
        stableOffsets: new Map([["t-0", 4]]),
        transactions,
        nowMs,
      }),
    );
  assert.deepEqual(
    [found(4, 3_000), found(4, 30_000), found(5, 30_000)],
    ["(open-transaction)", "open-transaction", ""],
  );
});

Deno.test("group diagnostics report a lagging member that does not commit or does not fetch, unless its group has just committed", () => {
  type Reader = GroupActivity["readers"][number];
  const found = (reader: Partial<Reader> | null, fields: Partial<GroupActivity> = {}) => {
    const usual = {
      clientId: "c",
      requestAgeMs: 100,
      firstRecordsAgeMs: 60_000,
      lastRecordsAgeMs: 100,
      minBytes: 1,
      maxWaitMs: 500,
    };
    const readers = reader === null
      ? []
      : [{ ...usual, partitions: [{ topic: "t", partition: 0, offset: 10 }], ...reader }];
    const members = [{
      memberId: "m0",
      heartbeatAgeMs: 0,
      sessionTimeoutMs: 45_000,
      isAwaited: false,
      joinAgeMs: 60_000,
    }];
    const activity = activityWith({ members, readers, hasAllReaders: true, ...fields });
    return kindsOf(fetchFindings({ ...groupWith([[0]]), partitions: [partitionAt(4, 6)], activity }));
  };
  assert.equal(found({}), "uncommitted-records");
  assert.equal(found({}, { commitAgeMs: 4_000, progressAgeMs: 4_000 }), "");
  assert.equal(found({}, { commitAgeMs: 30_000 }), "", "new records have arrived after a quiet time");
  assert.equal(found({ lastRecordsAgeMs: 20_000 }, { commitAgeMs: 30_000 }), "uncommitted-records");
  assert.equal(
    found({ partitions: [{ topic: "t", partition: 0, offset: 5 }] }),
    "",
    "one offset may be a marker",
  );
  assert.equal(found(null), "no-fetches");
  assert.equal(
    found(null, { commitAgeMs: 4_000, progressAgeMs: 60_000 }),
    "no-fetches",
    "a repeated commit is no progress",
  );
  assert.equal(found(null, { commitAgeMs: 4_000, progressAgeMs: 4_000 }), "");
  assert.equal(found({ clientId: "other" }), "no-fetches");
  assert.equal(found(null, { hasAllReaders: false }), "");
  const omitted = { hasAllReaders: false, omittedClientIds: ["c"] };
  assert.equal(found(null, omitted), "unchecked-fetches");
  assert.equal(found(null, { ...omitted, progressAgeMs: 4_000 }), "(unchecked-fetches)");
  const waiting = { firstRecordsAgeMs: -1, requestAgeMs: 20_000, minBytes: 1_000_000, maxWaitMs: 30_000 };
  assert.equal(found(waiting), "(delayed-fetches)");
});
