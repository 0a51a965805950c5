/**
 * How nodes become a cluster: by joining one that lives, or by being told who votes (KIP-853, KIP-919); and what they
 * say when they do not belong together.
 */

import assert from "node:assert/strict";
import { freePorts } from "../../../scripts/testing/free_ports.ts";
import {
  bootstrapOf,
  startBroker,
  startCluster,
  StartFailure,
  type TestCluster,
} from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import type { ClusterOverview } from "../../../src/client/admin/overview.ts";

function cluster(name: string, fn: () => Promise<void>): void {
  Deno.test({ name: `cluster: ${name}`, fn, sanitizeOps: false, sanitizeResources: false });
}

/** What `sluice cluster status` says. */
async function statusOf({ bootstrap }: TestCluster): Promise<ClusterOverview> {
  const { code, stdout, stderr } = await runCommand(["cluster", "status", "-o", "json", "-b", bootstrap]);
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

/** The ids that vote, as "1,2,3". */
async function votersOf(nodes: TestCluster): Promise<string> {
  const { quorum } = await statusOf(nodes);
  return (quorum?.replicas ?? []).filter((one) => one.isVoter).map((one) => one.id).join();
}

/** The brokers that are alive, as "1,2,3". */
async function aliveIn(nodes: TestCluster): Promise<string> {
  const { brokers } = await statusOf(nodes);
  return brokers.filter((one) => one.state === "alive").map((one) => one.id).join();
}

cluster("joining nodes become brokers and voters, and rejoin after a restart without --join", async () => {
  await using nodes = await startCluster();
  await becomes(() => aliveIn(nodes), "1,2,3");
  await becomes(() => votersOf(nodes), "1,2,3");
  const { clusterId } = await statusOf(nodes);
  nodes.node(3).args = [];
  await nodes.restart(3);
  nodes.node(1).args = [];
  await nodes.restart(1);
  await becomes(() => aliveIn(nodes), "1,2,3");
  await becomes(() => votersOf(nodes), "1,2,3");
  assert.equal((await statusOf(nodes)).clusterId, clusterId);
});

cluster(
  "after all nodes are killed and restarted, the cluster has the same cluster id, brokers and voters",
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { clusterId } = await statusOf(nodes);
    await Promise.all(nodes.ids.map((id) => nodes.kill(id)));
    await Promise.all(nodes.ids.map((id) => nodes.start(id)));
    await becomes(() => aliveIn(nodes), "1,2,3");
    await becomes(() => votersOf(nodes), "1,2,3");
    assert.equal((await statusOf(nodes)).clusterId, clusterId);
  },
);

cluster(
  "the quorum re-forms when all controllers restart on new addresses with the updated voter list",
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { clusterId } = await statusOf(nodes);
    await Promise.all(nodes.ids.map((id) => nodes.stop(id)));
    const ports = freePorts(3);
    const list = ports.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join();
    for (const id of nodes.ids) nodes.node(id).args = ["--node-id", String(id), "--controllers", list];
    await Promise.all(nodes.ids.map((id) => nodes.start(id)));
    await becomes(() => aliveIn(nodes), "1,2,3");
    assert.equal((await statusOf(nodes)).clusterId, clusterId);
    // What the log says of them is right again, too.
    await nodes.kill(1);
    const { code, stderr } = await runCommand(["topic", "create", "after", "-b", nodes.bootstrap]);
    assert.equal(code, 0, stderr);
  },
);

cluster(
  "one surviving controller can recover the cluster after the others are permanently lost",
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    // A broker that has lost the other replicas of its partitions would disconnect the command below.
    assert.equal((await runCommand(["topic", "create", "kept", "-r", "1", "-b", nodes.bootstrap])).code, 0);
    const move = [
      "cluster",
      "reassign",
      "--partition=kept:0=3",
      "--execute",
      "--wait",
      "-b",
      nodes.bootstrap,
    ];
    assert.equal((await runCommand(move)).code, 0);
    const recover = (...words: string[]) =>
      runCommand(["cluster", "recover", nodes.node(3).dataDir, ...words]);
    assert.match((await recover("--lost", "1,2")).stderr, /stop it first/);
    await nodes.kill(3);
    assert.match((await recover("--lost", "1,2")).stderr, /node 1 seems to be running/);
    await nodes.kill(1);
    // The broker waits for a quorum as long as the request allows, and responds before the command gives up.
    const alone = await runCommand(["topic", "create", "none", "-b", bootstrapOf(nodes.node(2).address)]);
    assert.notEqual(alone.code, 0);
    assert.match(alone.stderr, /request to the controller failed: .*REQUEST_TIMED_OUT/);
    await nodes.kill(2);
    assert.match((await recover("--lost", "1")).stderr, /can still elect a leader/);
    const told = await recover();
    assert.match(told.stdout, /--lost 1,2/, told.stderr);
    const done = await recover("--lost", "1,2");
    assert.equal(done.code, 0, done.stderr);
    await nodes.start(3);
    const bootstrap = bootstrapOf(nodes.node(3).address);
    const created = await runCommand(["topic", "create", "after", "-b", bootstrap]);
    assert.equal(created.code, 0, created.stderr);
    assert.match((await runCommand(["topic", "list", "-b", bootstrap])).stdout, /after[^]*kept/);
  },
);

cluster(
  "a two-node cluster has one KRaft voter, and the non-voting node can recover the cluster if that voter is lost",
  async () => {
    await using nodes = await startCluster({ nodes: 2 });
    assert.equal((await runCommand(["topic", "create", "kept", "-b", nodes.bootstrap])).code, 0);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    await becomes(() => votersOf(nodes), "1");
    await nodes.kill(1);
    await nodes.stop(2);
    const recover = (...words: string[]) =>
      runCommand(["cluster", "recover", nodes.node(2).dataDir, ...words]);
    assert.match((await recover()).stdout, /The voters are 1\.[^]*--lost 1\n/);
    const done = await recover("--lost", "1");
    assert.equal(done.code, 0, done.stderr);
    await nodes.start(2);
    const bootstrap = bootstrapOf(nodes.node(2).address);
    const created = await runCommand(["topic", "create", "after", "-b", bootstrap]);
    assert.equal(created.code, 0, created.stderr);
    assert.match((await runCommand(["topic", "list", "-b", bootstrap])).stdout, /after[^]*kept/);
  },
);

cluster(
  "a controller with a new disk becomes a voter again, and no committed metadata is lost",
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { code, stderr } = await runCommand(["topic", "create", "early", "-b", nodes.bootstrap]);
    assert.equal(code, 0, stderr);
    await nodes.kill(2);
    for (const { name } of Deno.readDirSync(nodes.node(2).dataDir)) {
      Deno.removeSync(`${nodes.node(2).dataDir}/${name}`, { recursive: true });
    }
    await nodes.start(2);
    await becomes(() => votersOf(nodes), "1,2,3");
    await nodes.kill(1);
    const described = await runCommand(["topic", "describe", "early", "-b", nodes.bootstrap]);
    assert.equal(described.code, 0, described.stderr);
  },
);

cluster(
  "with one controller-only node and two broker-only nodes, only the controller votes and only the brokers register",
  async () => {
    await using nodes = await startCluster({
      form: "controllers",
      nodes: 3,
      voters: 1,
      node: (id) => id === 1 ? { command: "controller" } : {},
    });
    const bootstrap = nodes.ids.slice(1).map((id) => bootstrapOf(nodes.node(id).address)).join();
    await eventually(async () => {
      const { stdout } = await runCommand(["cluster", "status", "-o", "json", "-b", bootstrap]);
      const { quorum, brokers }: ClusterOverview = JSON.parse(stdout);
      assert.deepEqual(quorum?.replicas.map(({ id, isVoter }) => [id, isVoter]), [
        [1, true],
        [2, false],
        [3, false],
      ]);
      assert.deepEqual(brokers.map(({ id, state }) => [id, state]), [[2, "alive"], [3, "alive"]]);
    });
  },
);

cluster("nodes that join at the same time without an id get different ids", async () => {
  await using first = await startBroker();
  const join = ["--join", bootstrapOf(first.address)];
  const others = await Promise.all([1, 2, 3].map(() => startBroker({ args: join })));
  try {
    const bootstrap = bootstrapOf(first.address);
    await eventually(async () => {
      const { stdout } = await runCommand(["cluster", "status", "-o", "json", "-b", bootstrap]);
      const { brokers }: ClusterOverview = JSON.parse(stdout);
      assert.deepEqual(brokers.map(({ id, state }) => [id, state]), [
        [1, "alive"],
        [2, "alive"],
        [3, "alive"],
        [4, "alive"],
      ]);
    });
  } finally {
    for (const one of others) await one[Symbol.asyncDispose]();
  }
});

/** What a node says that does not start. */
async function failure(options: Parameters<typeof startBroker>[0]): Promise<string> {
  try {
    await using broker = await startBroker(options);
    return `it serves at ${bootstrapOf(broker.address)}`;
  } catch (error) {
    if (error instanceof StartFailure) return error.ended.stderr;
    throw error;
  }
}

cluster(
  "a node with data ignores --join, but a new node with another cluster.id fails to start, naming both ids",
  async () => {
    await using here = await startBroker();
    await using there = await startBroker();
    await there.stop();
    const dataDir = there.dataDir;
    await using again = await startBroker({ dataDir, args: ["--join", bootstrapOf(here.address)] });
    assert.match(again.stderr, /ignoring cluster.join/);
    const clusterOf = async ({ address }: typeof here) =>
      (await runCommand(["cluster", "status", "-b", bootstrapOf(address)])).stdout.split("\n")[0];
    assert.notEqual(await clusterOf(again), await clusterOf(here));
    // Otherwise a mistyped id would be written into the new directory.
    const id = "5L6g3nShT-eMCtK--X86sw";
    const configs = { "cluster.id": id };
    assert.match(
      await failure({ configs, args: ["--join", bootstrapOf(here.address)] }),
      new RegExp(`cluster\\.id is "${id}", but the cluster at .* has the id [\\w-]{22};`),
    );
  },
);

cluster(
  "a node whose --node-id differs from its data directory's fails to start, naming both ids",
  async () => {
    await using broker = await startBroker();
    await broker.stop();
    const said = await failure({ dataDir: broker.dataDir, args: ["--node-id", "7"] });
    assert.match(said, /\b7\b/);
    assert.match(said, /\b1\b/);
    assert.match(said, /node[. ]id/);
  },
);

cluster(
  "a new node with the id of a live node fails to start, and the live node remains a voter",
  async () => {
    // Gossip would find the node dead that is only slow for a moment.
    await using nodes = await startCluster({ configs: { "gossip.enable": false } });
    const directoryOf = async (id: number) =>
      (await statusOf(nodes)).quorum?.replicas.find((one) => one.isVoter && one.id === id)?.directoryId;
    await becomes(() => votersOf(nodes), "1,2,3");
    const directory = await directoryOf(2);
    const join = bootstrapOf(nodes.node(1).address);
    // The newcomer gives up soon after its own session timeout.
    const configs = { "broker.session.timeout.ms": 1_000, "broker.heartbeat.interval.ms": 200 };
    const said = await failure({ configs, args: ["--node-id", "2", "--join", join] });
    assert.match(said, /\b2\b.*(taken|in use|registered|another|already)/i);
    await becomes(() => aliveIn(nodes), "1,2,3");
    assert.equal(await directoryOf(2), directory, "the newcomer has not taken its vote");
  },
);

cluster("a node that cannot reach its --join address fails to start and names that address", async () => {
  const said = await failure({ args: ["--join", "127.0.0.1:1"] });
  assert.match(said, /127\.0\.0\.1:1/);
});
