/** What a member of a group does with every error code it may meet, and with coordinators that move or die. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../../src/client/errors.ts";
import { ErrorCode, errorInfo } from "../../../../src/common/protocol/error_codes.ts";
import { joinGroup } from "../../../../src/common/protocol/messages/11_join_group.ts";
import { until } from "../../../harness/eventually.ts";
import { append, groupTest } from "./members.ts";

/** The coordinator still waits for the member that it does not know, as it seems. */
const SHORT = { sessionTimeoutMs: 300 };

groupTest(
  "a new member repeats its JoinGroup with the member id that the coordinator has assigned (KIP-394)",
  async (groups, start) => {
    const member = start();
    await member.has("t:0,1,2,3");
    const joins = groups.requests.filter((one) => one.type === "joinGroup").map(({ request }) =>
      request.memberId
    );
    assert.deepEqual(joins, ["", member.consumer.memberId]);
  },
);

for (
  const code of [
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    ErrorCode.COORDINATOR_NOT_AVAILABLE,
    ErrorCode.NOT_COORDINATOR,
    ErrorCode.REBALANCE_IN_PROGRESS,
    ErrorCode.UNKNOWN_MEMBER_ID,
    ErrorCode.ILLEGAL_GENERATION,
  ]
) {
  for (const type of ["joinGroup", "syncGroup"] as const) {
    groupTest(`${type} is retried after ${errorInfo(code).name}`, async (groups, start) => {
      groups.inject(type, code);
      const member = start(SHORT);
      await member.has("t:0,1,2,3");
      assert.deepEqual(groups.injections, []);
    });
  }
}

for (
  const code of [
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
    ErrorCode.INVALID_SESSION_TIMEOUT,
    ErrorCode.GROUP_MAX_SIZE_REACHED,
    ErrorCode.INVALID_GROUP_ID,
    ErrorCode.GROUP_AUTHORIZATION_FAILED,
    ErrorCode.FENCED_INSTANCE_ID,
    ErrorCode.UNKNOWN_SERVER_ERROR,
  ]
) {
  for (const type of ["joinGroup", "syncGroup"] as const) {
    groupTest(`${type} fails permanently with ${errorInfo(code).name}`, async (groups, start) => {
      groups.inject(type, code);
      const error = await start().fails();
      assert.ok(error instanceof BrokerError && error.code === code, String(error));
    });
  }
}

groupTest(
  "a refused JoinGroup fails with an error that states the member's assignors or session timeout as the cause",
  async (groups, start) => {
    const member = start({ groupId: "other", assignors: ["range"] });
    await member.has("t:0,1,2,3");
    const error = await start({ groupId: "other", assignors: ["roundrobin"] }).fails();
    assert.match(
      error.message,
      /join group "other": .* supports none of this member's assignors: roundrobin/,
    );
    groups.inject("joinGroup", ErrorCode.INVALID_SESSION_TIMEOUT);
    const other = await start({ groupId: "third" }).fails();
    assert.match(other.message, /session timeout of 2000 ms \(INVALID_SESSION_TIMEOUT\)/);
  },
);

groupTest("a member rejoins when a heartbeat signals a rebalance", async (groups, start) => {
  const member = start();
  await member.has("t:0,1,2,3");
  groups.inject("heartbeat", ErrorCode.REBALANCE_IN_PROGRESS);
  await until(() => member.told.length === 3, "a rebalance");
  assert.deepEqual(member.told.slice(1), ["revoked t:0,1,2,3", "assigned t:0,1,2,3"]);
});

for (const code of [ErrorCode.ILLEGAL_GENERATION, ErrorCode.UNKNOWN_MEMBER_ID]) {
  groupTest(
    `a member loses all partitions if a heartbeat returns ${errorInfo(code).name}`,
    async (groups, start) => {
      const member = start(SHORT);
      await member.has("t:0,1,2,3");
      const before = member.consumer.memberId;
      groups.inject("heartbeat", code);
      await until(() => member.told.length === 3, "a rebalance");
      assert.deepEqual(member.told.slice(1), ["lost t:0,1,2,3", "assigned t:0,1,2,3"]);
      const keepsId = code === ErrorCode.ILLEGAL_GENERATION;
      assert.equal(member.consumer.memberId === before, keepsId, "a member that is not known needs a new id");
    },
  );
}

groupTest(
  "a member fails permanently if a heartbeat returns GROUP_AUTHORIZATION_FAILED",
  async (groups, start) => {
    const member = start();
    await member.has("t:0,1,2,3");
    groups.inject("heartbeat", ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const error = await member.fails();
    assert.ok(error instanceof BrokerError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED);
  },
);

for (const code of [ErrorCode.ILLEGAL_GENERATION, ErrorCode.UNKNOWN_MEMBER_ID]) {
  groupTest(
    `a commit that returns ${errorInfo(code).name} fails, and the member loses all partitions`,
    async (groups, start) => {
      const member = start({ ...SHORT, autoCommitIntervalMs: null });
      await member.has("t:0,1,2,3");
      groups.inject("offsetCommit", code);
      const committing = member.consumer.commit([{ topic: "t", partition: 0, offset: 5 }]);
      await assert.rejects(committing, (error) => error instanceof BrokerError && error.code === code);
      await until(() => member.told.length === 3, "a rebalance");
      assert.equal(member.told[1], "lost t:0,1,2,3");
    },
  );
}

groupTest(
  "a commit refused with OFFSET_METADATA_TOO_LARGE fails with an error that states the affected partition",
  async (groups, start) => {
    const member = start({ autoCommitIntervalMs: null });
    await member.has("t:0,1,2,3");
    const metadata = "x".repeat(5_000);
    const committing = member.consumer.commit([{ topic: "t", partition: 2, offset: 5, metadata }]);
    await assert.rejects(committing, /commit the offset of t-2 for group "g": OFFSET_METADATA_TOO_LARGE/);
    assert.equal(groups.count("joinGroup"), 2);
  },
);

groupTest(
  "an auto-commit that fails with REBALANCE_IN_PROGRESS is repeated after the rebalance",
  async (groups, start) => {
    groups.inject("offsetCommit", ErrorCode.REBALANCE_IN_PROGRESS);
    append(groups, "t", 0, "a");
    const member = start();
    await until(() => groups.injections.length === 0, "the refusal");
    await until(() => member.told.length === 3, "a rebalance");
    await member.close();
    const successor = start();
    await successor.has("t:0,1,2,3");
    append(groups, "t", 0, "b");
    await until(() => successor.read.length === 1, "a record");
    assert.deepEqual(successor.read, ["t-0@1=b"]);
  },
);

groupTest(
  "a member fetches offsets with requireStable, and retries after COORDINATOR_LOAD_IN_PROGRESS (KIP-447)",
  async (groups, start) => {
    groups.inject("offsetFetch", ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    const member = start();
    await member.has("t:0,1,2,3");
    assert.ok(groups.count("offsetFetch") >= 2);
    assert.ok(groups.requests.every((one) => one.type !== "offsetFetch" || one.requireStable));
  },
);

groupTest(
  "a member retries OffsetFetch after UNSTABLE_OFFSET_COMMIT, even beyond the request timeout (KIP-447)",
  async (groups, start) => {
    groups.inject("offsetFetch", ErrorCode.UNSTABLE_OFFSET_COMMIT);
    await start().has("t:0,1,2,3");
    assert.deepEqual(groups.injections, []);
  },
);

groupTest(
  "a member keeps its partitions and commits offsets after its coordinator moves to another broker",
  async (groups, start) => {
    append(groups, "t", 0, "a");
    const member = start();
    await until(() => member.read.length === 1, "a record");
    groups.coordinator = 1;
    append(groups, "t", 0, "b");
    await until(() => member.read.length === 2, "another record");
    await member.close();
    const successor = start();
    await successor.has("t:0,1,2,3");
    assert.equal(successor.consumer.position({ topic: "t", partition: 0 }), 2);
    // Nobody was thrown out by the move.
    assert.deepEqual(member.told, ["assigned t:0,1,2,3", "revoked t:0,1,2,3"]);
  },
);

groupTest(
  "a member keeps its partitions and continues reading and committing after all its connections are lost",
  async (groups, start) => {
    append(groups, "t", 0, "a");
    const member = start();
    await until(() => member.read.length === 1, "a record");
    groups.cluster.breakConnections();
    append(groups, "t", 0, "b");
    await until(() => member.read.length === 2, "another record");
    await member.hasCommitted(2);
    assert.deepEqual(member.told, ["assigned t:0,1,2,3"]);
  },
);

groupTest("a JoinGroup whose connection broke is sent again", async (groups, start) => {
  let broken = 0;
  groups.cluster.onRequest = (api) =>
    api.key === joinGroup.key && broken++ < 2 ? "store and close" : undefined;
  const member = start({ sessionTimeoutMs: 100 });
  await member.has("t:0,1,2,3");
});

groupTest(
  "a member that receives an undecodable assignment gets no partitions and does not fail",
  async (groups, start) => {
    const member = start();
    await member.has("t:0,1,2,3");
    // The leader of a group may be any program.
    groups.garble = true;
    groups.inject("heartbeat", ErrorCode.REBALANCE_IN_PROGRESS);
    await until(() => member.told.length === 3, "a rebalance");
    assert.deepEqual(member.told.slice(1), ["revoked t:0,1,2,3", "assigned"]);
    assert.equal(member.error, null);
  },
);

groupTest(
  "a member looks for another coordinator if the current one stops responding during a join",
  async (groups, start) => {
    // As after a power cut: the connection stays open, and the group has moved.
    groups.requestTimeoutMs = 500;
    groups.cluster.onRequest = (api, brokerId) => {
      if (api.key !== joinGroup.key || brokerId !== 0) return undefined;
      groups.coordinator = 1;
      return "never answer";
    };
    await start().has("t:0,1,2,3");
  },
);

groupTest(
  "a member that was removed from the group during a rejoin cannot commit offsets of records that it read before",
  async (groups, start) => {
    append(groups, "t", 0, "a");
    const member = start({ assignors: ["cooperative-sticky"], autoCommitIntervalMs: null });
    await until(() => member.read.length === 1, "a record");
    // The member is busy with a record while it is removed, and gets a new generation.
    const joining = Promise.withResolvers<void>();
    groups.assignment = joining.promise;
    groups.inject("syncGroup", ErrorCode.ILLEGAL_GENERATION);
    const work = member.pauseReading();
    using _ = { [Symbol.dispose]: work.end };
    const joins = groups.count("joinGroup");
    member.consumer.rejoin("a test");
    await until(() => groups.count("joinGroup") > joins, "a join");
    append(groups, "t", 0, "b");
    await work.begun;
    const beats = groups.count("heartbeat");
    joining.resolve();
    await until(() => groups.count("heartbeat") > beats + 1, "a new generation");
    await assert.rejects(member.consumer.commit(), /no longer in the group/);
    assert.equal(groups.count("offsetCommit"), 0);
  },
);

groupTest(
  "an offset commit is retried at the new coordinator when the old coordinator stops responding",
  async (groups, start) => {
    groups.requestTimeoutMs = 10_000;
    const member = start({ autoCommitIntervalMs: null, sessionTimeoutMs: 60_000 });
    await member.has("t:0,1,2,3");
    // The commit's time for retries is over when its request times out.
    groups.cluster.onRequest = (_, brokerId) => brokerId === 0 ? "never answer" : undefined;
    groups.cluster.fenced.add(0);
    groups.coordinator = 1;
    await member.consumer.commit([{ topic: "t", partition: 0, offset: 7 }]);
    await member.hasCommitted(7);
  },
);

groupTest("a retried offset commit does not overwrite a later commit", async (groups, start) => {
  const member = start({ autoCommitIntervalMs: null });
  await member.has("t:0,1,2,3");
  groups.inject("offsetCommit", ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const place = { topic: "t", partition: 0 };
  await Promise.all([85, 200].map((offset) => member.consumer.commit([{ ...place, offset }])));
  assert.equal((await member.consumer.committed([place]))[0]!.offset, 200);
});

groupTest(
  "a leaderless partition does not block a member's other partitions, and is read once it has a leader",
  async (groups, start) => {
    for (const partition of [0, 1]) append(groups, "t", partition, "a");
    groups.cluster.partition("t", 1).leader = -1;
    const member = start();
    await until(() => member.read.length === 1, "the reachable record");
    groups.cluster.partition("t", 1).leader = 0;
    await until(() => member.read.length === 2, "the other record");
    assert.deepEqual(member.read, ["t-0@0=a", "t-1@0=a"]);
  },
);

for (const type of ["syncGroup", "heartbeat"] as const) {
  groupTest(
    `FENCED_INSTANCE_ID in ${type} fails the member with an error that says another member has fenced it`,
    async (groups, start) => {
      groups.inject(type, ErrorCode.FENCED_INSTANCE_ID);
      assert.match((await start().fails()).message, /fenced by another member/);
    },
  );
}
