/** What clients and operators see of a node that is cut off from its cluster, or that is its last survivor. */

import assert from "node:assert/strict";
import { clusterStatus } from "../../src/tools/admin/cluster/status.ts";
import { checkCluster } from "../../src/tools/admin/health/operations.ts";
import { ClientConnection } from "../../src/client/connection/connection.ts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { CutCluster } from "./cut_cluster.ts";
import { BOTH, type StagedCluster } from "./staged_cluster.ts";

async function withNodeOneCutOff(): Promise<CutCluster> {
  const cluster = new CutCluster([BOTH, BOTH, BOTH]);
  await cluster.start([[1, 2, 3]]);
  cluster.cut([[1, 2], [2, 1], [1, 3], [3, 1]], "packets");
  await cluster.write(500);
  return cluster;
}

/** Asks node 1 for metadata ten times a second, and reconnects when that fails. Returns the times of the failures. */
async function lookupFailures(staged: StagedCluster, forMs: number): Promise<number[]> {
  const failures: number[] = [];
  await staged.withClient(async ({ options }) => {
    const { clock, timers } = options;
    const startMs = clock.monotonicMs();
    let connection: ClientConnection | undefined;
    while (clock.monotonicMs() < startMs + forMs) {
      if (connection?.closed !== false) {
        connection = await ClientConnection.open(staged.node(1).address, options);
      }
      await connection.send(metadata, { topics: [] }).catch(() =>
        failures.push(clock.monotonicMs() - startMs)
      );
      await timers.sleep(100);
    }
    connection?.close();
  });
  return failures;
}

Deno.test("a cut-off leader makes its clients ask another broker, but serves those that find none", async () => {
  const { staged } = await withNodeOneCutOff();
  const failures = await lookupFailures(staged, 15_000);
  assert.ok(failures[0]! > 5_000 && failures[0]! < 8_000, `first at ${failures[0]} ms`);
  await staged.wait(120_000);
  const later = await lookupFailures(staged, 59_000);
  assert.ok(later.length > 0 && later.length < 40, `${later.length} of 590 lookups failed`);
  assert.equal(staged.replica(1, "t123")!.isLeader, true);
});

Deno.test("brokers whose controllers are all down do not disturb their clients", async () => {
  const cluster = new CutCluster([["broker"], ["broker"], ["broker"], ["controller"]]);
  await cluster.start([[1, 2, 3], [2, 3, 1]]);
  cluster.staged.node(4).crash("power");
  assert.deepEqual(await lookupFailures(cluster.staged, 40_000), []);
  assert.deepEqual(await cluster.unavailableTopics(), []);
});

Deno.test("cluster status and doctor trust the newest metadata, and name both ends of a broken link", async () => {
  const { staged } = await withNodeOneCutOff();
  await staged.wait(20_000);
  const { id: leaderId } = staged.cluster.activeController!.plan;
  const status = await staged.withClient((client) => clusterStatus.run(client, {}));
  assert.deepEqual(
    [status.quorum?.leaderId, status.brokers.map(({ state }) => state)],
    [leaderId, ["fenced", "alive", "alive"]],
  );
  const { findings } = await staged.withClient((client) =>
    checkCluster.run(client, { report: false, records: false })
  );
  const wrong = findings.filter(({ status }) => status === "wrong").map(({ check, detail }) =>
    `${check}: ${detail}`
  );
  assert.match(
    wrong.join("\n"),
    new RegExp(`^broker 1: it is running, but controller ${leaderId} gets no`, "m"),
  );
  assert.match(wrong.join("\n"), /^network of broker 1: it cannot reach broker 3 /m);
  assert.doesNotMatch(wrong.join("\n"), /no leader/);
});
