/** `sluice demo` from outside: its laboratory, and that it leaves nothing behind whatever happens to it. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { readdirSync } from "node:fs";
import { temporaryDirectory } from "../../harness/broker.ts";
import { DemoProcess } from "../../harness/demo.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { eventWhere } from "../../harness/events.ts";
import { runSluice } from "../../harness/sluice_command.ts";

interface Node {
  readonly id: number;
  readonly isRunning: boolean;
  readonly httpUrl: string | null;
  readonly actions: readonly string[];
}

async function nodes({ url }: DemoProcess): Promise<readonly Node[]> {
  return (await (await fetch(`${url}demo/nodes`)).json()).nodes;
}

function act({ url }: DemoProcess, id: number, action: string, headers: Record<string, string> = {}) {
  return fetch(`${url}demo/nodes/${id}/${action}`, { method: "POST", headers });
}

Deno.test("the demo's HTTP API kills and starts nodes, and returns 409 for an action that the node's state does not allow", async () => {
  await using demo = await DemoProcess.start(["--brokers", "3", "--idle"]);
  assert.deepEqual(await (await fetch(`${demo.url}dashboard/session`)).json(), { demo: true });
  assert.deepEqual((await nodes(demo)).map(({ id, isRunning }) => [id, isRunning]), [
    [1, true],
    [2, true],
    [3, true],
  ]);
  assert.equal((await act(demo, 1, "kill")).status, 204);
  assert.deepEqual((await nodes(demo))[0], {
    id: 1,
    isRunning: false,
    isIsolated: false,
    httpUrl: null,
    actions: ["start"],
  });
  // The page and the events go on from another node.
  const { data } = await eventWhere(
    `${demo.url}dashboard/events`,
    ({ name, data }) => name === "layout" && data.brokers.some((one: { isFenced: boolean }) => one.isFenced),
  );
  assert.notEqual(data.nodeId, 1);
  const impossible = await act(demo, 1, "isolate");
  assert.equal(impossible.status, 409);
  assert.match((await impossible.json()).detail, /cannot isolate node 1 in its current state/);
  assert.equal((await act(demo, 9, "kill")).status, 409);
  assert.equal((await act(demo, 2, "explode")).status, 404);
  const started = await act(demo, 1, "start");
  assert.equal(started.status, 204, await started.text());
  assert.equal((await nodes(demo))[0]!.isRunning, true);
});

Deno.test("a demo node has no port that the system may give to another program while the node is down", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  await using demo = await DemoProcess.start(["--brokers", "1", "--idle", "--port", "0"]);
  const [firstGiven] = Deno.readTextFileSync("/proc/sys/net/ipv4/ip_local_port_range").split("\t").map(
    Number,
  );
  const [{ httpUrl }] = await nodes(demo) as [Node];
  for (const url of [httpUrl!, `tcp://${demo.bootstrap}`]) {
    assert.ok(Number(new URL(url).port) < firstGiven!, url);
  }
});

Deno.test("a cross-origin request to kill a demo node gets 403, and the node keeps running", async () => {
  await using demo = await DemoProcess.start(["--brokers", "1", "--idle"]);
  const refused = await act(demo, 1, "kill", { origin: "http://evil.example" });
  assert.equal(refused.status, 403);
  await refused.body?.cancel();
  assert.equal((await nodes(demo))[0]!.isRunning, true);
});

Deno.test("a record written to the demo cluster with produce is read back with consume", async () => {
  await using demo = await DemoProcess.start(["--brokers", "1", "--idle"]);
  const produced = await runSluice(["produce", "t", "--bootstrap", demo.bootstrap], { input: "hello\n" });
  assert.equal(produced.code, 0, produced.stderr);
  const consumed = await runSluice([
    "consume",
    "t",
    "--from",
    "start",
    "--exit",
    "--bootstrap",
    demo.bootstrap,
  ]);
  assert.match(consumed.stdout, /hello/);
});

Deno.test("a demo node exits when the supervising demo process is killed", async () => {
  await using demo = await DemoProcess.start(["--brokers", "1", "--idle"]);
  const [node] = (await (await fetch(`${demo.url}demo/nodes`)).json()).nodes;
  const isThere = () =>
    fetch(`${node.httpUrl}/health/live`).then(
      (answer) => answer.body!.cancel().then(() => true),
      () => false,
    );
  assert.equal(await isThere(), true);
  demo.kill();
  await becomes(isThere, false);
});

Deno.test("demo exits with 2 if --http is not a loopback address", async () => {
  const { code, stderr } = await runSluice(["demo", "--http", "0.0.0.0:0"]);
  assert.equal(code, 2);
  assert.match(stderr, /can kill its nodes/);
});

Deno.test("the demo runs a stream application that writes records with a schema", async () => {
  await using demo = await DemoProcess.start(["--brokers", "1"]);
  await eventually(async () => {
    const read = await runSluice(["consume", "revenue", "--exit", "--from", "start", "-b", demo.bootstrap]);
    assert.match(read.stdout, /^{"orders":\d+,"cents":\d+}\n/);
  });
  assert.deepEqual(await (await fetch(`${demo.url}subjects`)).json(), ["revenue-value"]);
  assert.doesNotMatch(await demo.said(), /warn/i);
  assert.deepEqual([...Deno.readDirSync(demo.directory)], []);
});

Deno.test("the demo refuses stream deploy, even under the name of its built-in application", async () => {
  await using demo = await DemoProcess.start(["--brokers", "1"]);
  const file = `${temporaryDirectory()}/copy.ts`;
  Deno.writeTextFileSync(file, 'import { stream } from "sluice/stream"; stream("orders").to("payments");');
  for (const name of ["copy", "revenue"]) {
    const { code, stderr } = await runSluice([
      "stream",
      "deploy",
      file,
      "--name",
      name,
      "-b",
      demo.bootstrap,
    ]);
    assert.match(stderr, /the demo runs only its own application/);
    assert.equal(code, 1);
  }
});

Deno.test("on shutdown, the demo waits until its stream application has exited and leaves no data behind", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  await using demo = await DemoProcess.start(["--brokers", "1"]);
  await becomes(() => applicationsIn(demo.directory).length, 1);
  assert.equal(await demo.end(), 0);
  assert.deepEqual(applicationsIn(demo.directory), []);
  assert.deepEqual([...Deno.readDirSync(demo.directory)], []);
});

/** The command lines of the running stream applications whose programs are in `directory`. */
function applicationsIn(directory: string): string[] {
  const ids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return ids.map(commandLineOf).filter((line) => line.includes(`stream\0run\0${directory}`));
}

function commandLineOf(id: string): string {
  try {
    return Deno.readTextFileSync(`/proc/${id}/cmdline`);
  } catch {
    // The process has just exited.
    return "";
  }
}

Deno.test("demo --port gives the first node that port, and refuses a port that is in use", async () => {
  const port = freePort();
  await using demo = await DemoProcess.start(["--brokers", "1", "--idle", "--port", String(port)]);
  assert.equal(demo.bootstrap, `127.0.0.1:${port}`);
  const second = await runSluice(["demo", "--brokers", "1", "--http", "127.0.0.1:0", "--port", String(port)]);
  assert.match(second.stderr, new RegExp(`port ${port} is in use`));
});
