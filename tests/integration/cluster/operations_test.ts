/** What an operator is told when forming, stopping, shrinking and recovering a cluster of real processes. */

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { startCluster, temporaryDirectory, type TestCluster } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";

const UNSANITIZED = { sanitizeOps: false, sanitizeResources: false };

function commandsOf(nodes: TestCluster) {
  const sluice = (line: string, input = "") =>
    runCommand([...line.split(" "), "-b", nodes.bootstrap], { input });
  const output = async (line: string, input = "") => {
    const { code, stdout, stderr } = await sluice(line, input);
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout;
  };
  const factorOf = async (topic: string) => Number((await output(`topic list ${topic}`)).split("\t")[2]);
  return { sluice, output, factorOf };
}

Deno.test(
  "cluster format refuses the directory of a node that has formed a cluster",
  UNSANITIZED,
  async () => {
    const dataDir = `${temporaryDirectory()}/new`;
    assert.equal((await runCommand(["cluster", "format", dataDir])).code, 0);
    await using nodes = await startCluster({ nodes: 1, node: () => ({ dataDir }) });
    await nodes.stop(1);
    assert.throws(() => Deno.statSync(`${dataDir}/.sluice_formatted`), Deno.errors.NotFound);
    const { code, stderr } = await runCommand(["cluster", "format", dataDir]);
    assert.equal(code, 2);
    assert.match(stderr, /it has the metadata of a cluster/);
  },
);

Deno.test(
  "cluster can-stop lists the quorum and the partitions that would stop, and --wait ends when none would",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { sluice, output } = commandsOf(nodes);
    await output("topic create orders");
    await output("cluster can-stop 2 --wait");
    assert.equal((await sluice("cluster can-stop 1 2")).code, 1);
    assert.match((await sluice("cluster can-stop 7")).stderr, /7/);

    await nodes.kill(3);
    await eventually(async () => {
      const { code, stdout } = await sluice("cluster can-stop 2");
      assert.deepEqual([code, stdout], [1, "quorum\t1\t2\norders-0\t1\t2\n"]);
    });
    await output("cluster can-stop 3");
    const waiting = output("cluster can-stop 2 --wait");
    await nodes.start(3);
    await waiting;
  },
);

Deno.test(
  "an automatic replication factor stays automatic through an export, a clone and a smaller cluster",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ nodes: 3 });
    const { output, factorOf } = commandsOf(nodes);
    await output("topic create automatic");
    await output("topic create named -r 2");
    const [automatic, named] = (await output("export --only topics")).split("named:");
    assert.match(automatic!, /automatic:/);
    assert.doesNotMatch(automatic!, /replicationFactor/);
    assert.match(named!, /replicationFactor: 2/);

    await output("cluster remove 3 --fewer-replicas");
    await nodes.forget(3);
    await output("topic clone automatic --to cloned");
    await becomes(() => factorOf("automatic"), 2);
    await nodes.add();
    for (const topic of ["automatic", "cloned"]) await becomes(() => factorOf(topic), 3);
    assert.equal(await factorOf("named"), 2);
  },
);

Deno.test(
  "reassigning one partition to fewer replicas keeps the min.insync.replicas of the others",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { sluice, output } = commandsOf(nodes);
    await output("topic create orders -p 2");
    await output("cluster reassign -p orders:0=1 --execute --wait --force");
    await nodes.stop(3);
    assert.match((await sluice("cluster can-stop 2")).stdout, /^orders-1\t1\t2$/m);
  },
);

Deno.test(
  "a recovery serves what has a replica left, rebuilds named replicas, and names the next step for the rest",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ form: "controllers" });
    const { output, factorOf } = commandsOf(nodes);
    await output("topic create orders -r 3");
    await output("topic create single -r 1");
    await output("cluster reassign -p single:0=2 --execute --wait");
    await output("produce orders", "a\nb\n");
    for (const id of nodes.ids) await nodes.kill(id);

    const { code, stderr } = await runCommand(["cluster", "recover", nodes.node(1).dataDir, "--lost", "2,3"]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /no replica of single-0 remains; .* start new nodes with the ids 2 and run "sluice cluster elect --unclean --all"/,
    );
    await nodes.start(1);
    assert.equal(await output("consume orders --exit"), "a\nb\n");
    for (const id of [2, 3]) {
      Deno.removeSync(nodes.node(id).dataDir, { recursive: true });
      await nodes.start(id);
    }
    await becomes(() => factorOf("orders"), 3);
    await nodes.untilAllVote();
    await output("cluster elect --unclean --all");
    await output("produce single", "c\n");
  },
);

Deno.test(
  "nodes whose metadata was discarded after a recovery become voters again",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ nodes: 3 });
    await nodes.untilAllVote();
    for (const id of nodes.ids) await nodes.kill(id);
    assert.equal((await runCommand(["cluster", "recover", nodes.node(1).dataDir, "--lost", "2,3"])).code, 0);
    await nodes.start(1);
    for (const id of [2, 3]) {
      for (const name of ["__cluster_metadata-0", ".sluice_committed"]) {
        rmSync(`${nodes.node(id).dataDir}/${name}`, { recursive: true, force: true });
      }
      await nodes.start(id);
    }
    await nodes.untilAllVote();
  },
);

Deno.test(
  "the dry run of one broker's retention counts the followers of its partitions",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ nodes: 3, configs: { "log.retention.ms": -1 } });
    const { output } = commandsOf(nodes);
    await output("topic create clicks -r 3");
    await output("produce clicks --format json", `${JSON.stringify({ value: "x", timestamp: 1 })}\n`);
    const previews = await Promise.all(
      [1, 2, 3].map((id) => output(`config set log.retention.ms=1d --broker ${id} --dry-run`)),
    );
    assert.equal(previews.filter((one) => / in 3 replicas/.test(one)).length, 1);
  },
);

Deno.test("doctor reports bootstrap addresses that belong to different clusters", UNSANITIZED, async () => {
  await using one = await startCluster({ nodes: 1 });
  await using other = await startCluster({ nodes: 1 });
  const { code, stdout } = await runCommand(["doctor", "-b", `${one.bootstrap},${other.bootstrap}`]);
  assert.match(stdout, /bootstrap addresses.* belongs to cluster/);
  assert.equal(code, 1);
});

Deno.test(
  "dry runs say how many bytes and which time range go, and topic list sorts by size",
  UNSANITIZED,
  async () => {
    await using nodes = await startCluster({ nodes: 1, configs: { "log.retention.ms": -1 } });
    const { output } = commandsOf(nodes);
    await output("produce alpha", "a\n");
    for (const day of [1, 2, 3]) {
      const record = { value: "x".repeat(512 * 1024), timestamp: Date.UTC(2020, 0, day) };
      await output("produce clicks --format json", `${JSON.stringify(record)}\n`);
    }
    const twoDays = /frees about 1(\.0)? MiB, from 2020-01-01T00:00:00.000Z to 2020-01-02T00:00:00.000Z/;
    assert.match(await output("topic trim clicks --before 2 --dry-run"), twoDays);
    assert.match(await output("config set retention.bytes=500KiB --topic clicks --dry-run"), twoDays);
    // A partition never shrinks below its limit.
    assert.match(
      await output("config set retention.bytes=600KiB --topic clicks --dry-run"),
      /frees about 512 KiB/,
    );
    assert.match(
      await output("config set log.retention.ms=1d --all-brokers --dry-run"),
      /1\.5 MiB, from 2020-01-01.* to 2020-01-03/,
    );
    assert.match(await output("topic list --sort size"), /^clicks\t.*\t15\d{5}\nalpha\t/);
  },
);
