/** `sluice demo` as a test fixture for other languages. */

import assert from "node:assert/strict";
import { DemoCluster } from "../../../src/node/local_cluster/demo_cluster.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { testPlatform } from "../../harness/platform.ts";
import { runSluice, spawnCommand } from "../../harness/sluice_command.ts";

async function startDemo(words: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const directory = temporaryDirectory();
  const child = spawnCommand(["demo", ...words], { TMPDIR: directory, ...env });
  const errors = new Response(child.stderr).text();
  let printed = "";
  for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
    if ((printed += text).includes("\n")) break;
  }
  if (printed === "") throw new Error(await errors);
  let hasEnded = false;
  const ended = Promise.all([child.status, errors]).finally(() => hasEnded = true);
  return {
    child,
    directory,
    ready: JSON.parse(printed.split("\n")[0]!),
    async [Symbol.asyncDispose]() {
      if (!hasEnded) child.kill("SIGTERM");
      await ended;
    },
    ended,
  };
}

Deno.test("demo --idle prints a JSON ready event with its addresses and cluster id as its first line", async () => {
  await using demo = await startDemo(["--idle", "--brokers", "1", "--http", "127.0.0.1:0"]);
  const { event, bootstrap, listeners: { PLAINTEXT: { host, port } }, brokers, http, clusterId } = demo.ready;
  assert.deepEqual([event, bootstrap, brokers], ["ready", `${host}:${port}`, [{ id: 1, host, port }]]);
  const status = await runSluice(["cluster", "status", "-o", "json", "-b", bootstrap]);
  assert.equal(JSON.parse(status.stdout).clusterId, clusterId);
  assert.deepEqual(await (await fetch(`http://${http.host}:${http.port}/subjects`)).json(), []);
});

Deno.test("demo --fixture takes configs from --set but not from the environment, and deletes its data when stdin closes", async () => {
  const env = { KAFKA_LOG_RETENTION_BYTES: "1000" };
  await using demo = await startDemo(["--fixture", "--brokers", "1", "--set", "num.partitions=4"], env);
  const { bootstrap, http } = demo.ready;
  const config = async (name: string) =>
    (await runSluice(["config", "get", name, "--broker", "1", "-b", bootstrap])).stdout.trim();
  assert.deepEqual([await config("num.partitions"), await config("log.retention.bytes")], ["4", "-1"]);

  await runSluice(["topic", "create", "orders", "-b", bootstrap]);
  const move = async (query: string) => {
    const url = `http://${http.host}:${http.port}/demo/topics/orders/partitions/3/move-leader${query}`;
    const response = await fetch(url, { method: "POST" });
    const { leaderId, detail } = await response.json();
    return `${response.status} ${leaderId ?? detail}`;
  };
  assert.equal(await move("?to=1"), "200 1");
  assert.match(await move(""), /^409 cannot move the leader of orders-3 to another node/);
  assert.equal(await move("?to=x"), '400 to is "x"; expected a whole number');

  await demo.child.stdin.close();
  assert.equal((await demo.ended)[0].code, 0);
  assert.deepEqual([...Deno.readDirSync(demo.directory)], []);
});

Deno.test("a demo cluster starts on other ports if another program takes one of its ports first", async () => {
  const platform = testPlatform();
  const parts = { platform, startCommand: platform.startHelper!, onLog() {} };
  for (const portOf of ["client", "http"] as const) {
    const cluster = new DemoCluster({ brokers: 2, mode: "fixture", configs: {} }, parts);
    const { host, port } = cluster.nodes[1]![portOf];
    using _taken = Deno.listen({ hostname: host, port });
    try {
      await cluster.start();
      assert.notEqual(cluster.nodes[1]![portOf].port, port);
    } finally {
      await cluster.end();
    }
  }
});
