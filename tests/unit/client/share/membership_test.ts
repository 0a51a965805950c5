/** The heartbeats of a share group member. */

import assert from "node:assert/strict";
import { ShareMembership } from "../../../../src/client/share/membership.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../../src/common/protocol/messages/10_find_coordinator.ts";
import { shareGroupHeartbeat } from "../../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { until } from "../../../harness/eventually.ts";
import { FakeCluster } from "../fake_cluster.ts";

/** Starts a member whose first heartbeat gets the error code `first`. */
function startMember(first: number | Promise<number>) {
  const fake = new FakeCluster();
  const epochs: number[] = [];
  const failures: unknown[] = [];
  fake.handle(findCoordinator, () => ({
    coordinators: [{
      key: "g",
      nodeId: 0,
      ...fake.addresses[0]!,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
    }],
  }));
  fake.handle(shareGroupHeartbeat, async ({ memberEpoch }) => {
    epochs.push(memberEpoch);
    const errorCode = epochs.length === 1 ? await first : ErrorCode.NONE;
    return { errorCode, memberEpoch: 1, heartbeatIntervalMs: 5_000, assignment: null };
  });
  const cluster = fake.client();
  const member = new ShareMembership(cluster, {
    groupId: "g",
    topic: "t",
    onAssignment() {},
    onFailure: (error) => void failures.push(error),
  });
  member.join();
  return {
    member,
    epochs,
    failures,
    async [Symbol.asyncDispose]() {
      await member.leave();
      cluster.close();
      fake.close();
    },
  };
}

Deno.test("a share member retries a heartbeat after UNKNOWN_SERVER_ERROR", async () => {
  await using started = startMember(ErrorCode.UNKNOWN_SERVER_ERROR);
  await until(() => started.epochs.length > 1 || started.failures.length > 0, "a retry or a failure");
  assert.deepEqual(started.failures, []);
});

Deno.test("a share member that closes during its first heartbeat leaves the group", async () => {
  const response = Promise.withResolvers<number>();
  await using started = startMember(response.promise);
  await until(() => started.epochs.length > 0, "the first heartbeat");
  const left = started.member.leave();
  response.resolve(ErrorCode.NONE);
  await left;
  assert.deepEqual(started.epochs, [0, -1]);
});
