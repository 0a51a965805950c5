/** What an instance commits, and what keeps one out that its group has removed (KIP-447). */

import assert from "node:assert/strict";
import type { Cluster } from "../../../../../src/client/cluster.ts";
import type { OffsetToCommit } from "../../../../../src/client/group/group_offsets.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { stream } from "../../../../../src/stream/index.ts";
import { declared } from "../../../../../src/stream/graph/application.ts";
import { Commits } from "../../../../../src/stream/runtime/output/commits.ts";
import { OrderPlan } from "../../../../../src/stream/graph/order_plan.ts";
import { Input } from "../../../../../src/stream/runtime/input.ts";
import { LocalState } from "../../../../../src/stream/runtime/state/local_state.ts";
import { defaultStreamOptions } from "../../../../../src/stream/runtime/options.ts";
import { RunningTask } from "../../../../../src/stream/runtime/running_task.ts";
import { TableFill } from "../../../../../src/stream/runtime/state/restore.ts";
import { exactlyOnceWriter } from "../../../../../src/stream/runtime/output/writer.ts";
import { topologyOf } from "../../../../../src/stream/graph/subtopologies.ts";
import { Task } from "../../../../../src/stream/task/task.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";
import { FakeTransactions } from "../../../client/fake_transactions.ts";
import { stateParts } from "../state_parts.ts";

async function withCluster(
  run: (cluster: Cluster, transactions: FakeTransactions) => Promise<void>,
): Promise<void> {
  const fake = new FakeCluster();
  fake.createTopic("out");
  const transactions = new FakeTransactions(fake);
  const cluster = fake.client();
  try {
    await run(cluster, transactions);
  } finally {
    cluster.close();
    fake.close();
  }
}

Deno.test("an instance that was removed from its consumer group fails to commit, and its transaction is not committed", async () => {
  await withCluster(async (cluster, transactions) => {
    // A member that hears of its removal has neither id nor generation, like producers from before KIP-447.
    const removed = { memberId: "", generationId: -1 };
    const writer = await exactlyOnceWriter(cluster, removed, {
      groupId: "app",
      transactionalId: "app-1",
      timeoutMs: 60_000,
    });
    await writer.send("out", { key: null, value: new Uint8Array(1), timestamp: 1, headers: [] });
    await assert.rejects(writer.commit([{ topic: "in", partition: 0, offset: 7 }]), {
      code: ErrorCode.UNKNOWN_MEMBER_ID,
    });
    await writer.close();
    assert.ok(!transactions.ends.includes("commit"));
  });
});

Deno.test("a transaction with only timer output also commits the input offsets, so that the group coordinator can fence the member", async () => {
  const topology = topologyOf(await declared(() => stream("in").to("out")), "app");
  await withCluster(async (cluster) => {
    const { clock } = cluster.options;
    const subtopology = topology.subtopologies[0]!;
    const host = { send: () => {}, failed: () => {} };
    const local = new LocalState(stateParts(cluster, topology), subtopology, 3);
    const running = new RunningTask({
      task: new Task(topology, { subtopology, partition: 3, host, wallMs: 0 }),
      local,
      fill: new TableFill(cluster, local.state, { stores: [], inputs: [] }),
      inputs: [new Input({ topic: "in", partition: 3 }, 5)],
      plan: new OrderPlan(topology),
      clock,
      busy: () => null,
    });
    const commits: (readonly OffsetToCommit[])[] = [];
    const outbox = { busy: null, isUsed: false };
    const parts = {
      clusters: { reads: cluster, writes: cluster },
      options: { ...defaultStreamOptions, topology },
      outbox,
      writer: {
        isFull: false,
        endOf: () => -1,
        commit: (offsets: readonly OffsetToCommit[]) => Promise.resolve(void commits.push(offsets)),
      },
      tasks: { ready: () => [running] },
    };
    const subject = new Commits(parts);
    await subject.run();
    assert.deepEqual(commits, []);
    outbox.isUsed = true;
    await subject.run();
    assert.deepEqual(commits.flat().map(({ partition, offset }) => [partition, offset]), [[3, 5]]);
  });
});
