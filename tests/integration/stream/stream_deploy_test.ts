/** `sluice stream deploy`: brokers run the applications of users, each in a process of its own. */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { main } from "../../../src/cli/main.ts";
import { bootstrapOf, type BrokerProcess, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { testPlatform } from "../../harness/platform.ts";
import { patient, runSluice, type SluiceResult } from "../../harness/sluice_command.ts";
import { committedRecords, createStreamTopics, store } from "../../harness/stream_world.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const configs = {
  "stream.deploy.enable": true,
  "stream.deploy.max.busy.ms": 1_500,
  "stream.deploy.max.memory.bytes": 400_000_000,
  "group.initial.rebalance.delay.ms": 0,
};

function fileWith(name: string, text: string, folder = temporaryDirectory()): string {
  Deno.writeTextFileSync(`${folder}/${name}`, text);
  return `${folder}/${name}`;
}

function sluice(broker: BrokerProcess, words: readonly string[], user?: string): Promise<SluiceResult> {
  const login = user === undefined ? [] : ["--user", user];
  const env = { SLUICE_PASSWORD: `${user}'s`, SLUICE_NEW_PASSWORD: "alice's" };
  return runSluice([...words, "-b", bootstrapOf(broker.address), ...login], { env });
}

async function done(result: Promise<SluiceResult>): Promise<string> {
  const { code, stdout, stderr } = await result;
  assert.equal(code, 0, stderr);
  return stdout;
}

/** A busy machine may take longer to start the application than the command waits. */
async function deploy(broker: BrokerProcess, file: string): Promise<void> {
  const { code, stderr } = await sluice(broker, ["stream", "deploy", file]);
  assert.ok(code === 0 || /is deployed, but no broker has started it/.test(stderr), stderr);
}

interface Listed {
  readonly name: string;
  readonly state: string;
  readonly reason: string | null;
  readonly deployedBy: string;
  readonly brokers: readonly { readonly id: number; readonly tasks: readonly string[] }[];
}

async function listed(broker: BrokerProcess, user?: string): Promise<Map<string, Listed>> {
  const applications: Listed[] = JSON.parse(
    await done(sluice(broker, ["stream", "list", "-o", "json"], user)),
  );
  return new Map(applications.map((one) => [one.name, one]));
}

Deno.test("a deployed application can be paused, resumed and removed", async () => {
  await using broker = await startBroker({ configs });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { numbers: 1, doubled: 1 });
  const folder = temporaryDirectory();
  fileWith("factor.ts", "export enum Factor { Two = 2 }", folder);
  const text = `import { stream } from "sluice/stream";
    import { Factor } from "./factor.ts";
    console.log("it begins");
    stream<number>("numbers").mapValues((value: number): number => value * Factor.Two).to("doubled");`;
  const file = fileWith("double.ts", text, folder);
  const planned = (...flags: string[]) =>
    done(sluice(broker, ["stream", "deploy", file, "--dry-run", ...flags]));
  assert.equal(await planned(), "it begins\ncreate\tprogram\tdouble\t\n");
  const idle = fileWith("idle.ts", 'import { stream } from "sluice/stream"; stream("absent").to("doubled");');
  assert.match(
    (await sluice(broker, ["stream", "deploy", idle, "--dry-run"])).stderr,
    /cannot run until it can read topic "absent"/,
  );
  assert.equal((await listed(broker)).size, 0);
  await deploy(broker, file);
  const becomes = (...values: string[]) =>
    eventually(async () => {
      assert.deepEqual((await committedRecords(cluster, "doubled")).map(([, value]) => value), values);
    });
  await store(cluster, "numbers", [["a", "1"]]);
  await becomes("2");
  const { state, deployedBy } = (await listed(broker)).get("double")!;
  assert.deepEqual([state, deployedBy], ["running", "User:ANONYMOUS"]);

  await done(sluice(broker, ["stream", "pause", "double"]));
  assert.equal(
    await planned("--late-topic", "late"),
    "it begins\nchange\tprogram\tdouble\tthe same code, late-topic: default -> late, resume\n",
  );
  await until(async () => (await groupState(broker)) === "Empty", "the program to leave its group");
  assert.equal((await listed(broker)).get("double")!.state, "paused");
  await store(cluster, "numbers", [["a", "2"]]);
  await done(sluice(broker, ["stream", "resume", "double"]));
  await becomes("2", "4");
  assert.match(await done(sluice(broker, ["stream", "logs", "double"])), /broker 1: it begins\n/);
  assert.equal(await interruptAtFirstOutput(broker, ["stream", "logs", "double", "--follow"]), 0);

  await done(sluice(broker, ["stream", "remove", "double"]));
  await until(async () => (await groupState(broker)) === "Empty", "the program to leave its group");
  assert.equal((await listed(broker)).size, 0);
  const again = await sluice(broker, ["stream", "resume", "double"]);
  assert.match(again.stderr, /application "double" is not deployed/);
  const { stderr } = await sluice(broker, ["stream", "logs", "duoble"]);
  assert.match(stderr, /no logs found for "duoble"; "sluice stream list"/);
});

/** Sends SIGINT to a command while it prints its first output, and returns the exit code. */
function interruptAtFirstOutput(broker: BrokerProcess, words: readonly string[]): Promise<number> {
  const process = new FakeProcess({ args: patient([...words, "-b", bootstrapOf(broker.address)]) });
  process.stdout.writeNow = () => assert(process.signal("SIGINT"), "the command handles the signal");
  return main(process, () => Promise.resolve(testPlatform()));
}

async function groupState(broker: BrokerProcess): Promise<string | undefined> {
  const groups: { groupId: string; state: string }[] = JSON.parse(
    await done(sluice(broker, ["group", "list", "-o", "json"])),
  );
  return groups.find(({ groupId }) => groupId === "double")?.state;
}

Deno.test("a deployed application gets only those variables of its broker that the operator passes on", async () => {
  await using broker = await startBroker({
    configs: { ...configs, "stream.deploy.environment": "RATES_URL" },
    prefix: ["env", "RATES_URL=passed", "KAFKA_SSL_KEY_PASSWORD=secret", "STORE_TOKEN=secret"],
  });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { names: 1, values: 1 });
  const text = `import process from "node:process";
    import { stream } from "sluice/stream";
    stream<string>("names").mapValues((name) => process.env[name] ?? "absent").to("values");`;
  await deploy(broker, fileWith("variables.ts", text));
  await store(
    cluster,
    "names",
    ["RATES_URL", "KAFKA_SSL_KEY_PASSWORD", "STORE_TOKEN"].map((name) => ["a", `"${name}"`]),
  );
  await eventually(async () => {
    const values = (await committedRecords(cluster, "values")).map(([, value]) => value!.replaceAll('"', ""));
    assert.deepEqual(values, ["passed", "absent", "absent"]);
  });
});

Deno.test("a deployed application with two tasks runs one task on each of two brokers", async () => {
  await using broker = await startBroker({ configs: { ...configs, "broker.cores": 2 } });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { numbers: 2, results: 1 });
  const text = `import { stream } from "sluice/stream"; stream("numbers").to("results");`;
  await deploy(broker, fileWith("copy.ts", text));
  await eventually(async () => {
    const { brokers } = (await listed(broker)).get("copy")!;
    assert.deepEqual(brokers.map(({ id, tasks }) => [id, tasks.length]), [[1, 1], [2, 1]]);
  }, 60_000);
});

Deno.test("a deployed application that throws, hangs or exceeds its memory limit is reported as failing, and other applications continue", async () => {
  await using broker = await startBroker({ configs });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { numbers: 1, results: 1 });
  const bodies = {
    fine: "return value;",
    throws: 'throw new Error("no luck");',
    hangs: "for (;;);",
    eats: "const all = []; setInterval(() => all.push(new Uint8Array(10_000_000).fill(1)), 1); return value;",
  };
  for (const [name, body] of Object.entries(bodies)) {
    const text = `import { stream } from "sluice/stream";
      stream("numbers").mapValues((value) => { ${body} }).to("results");`;
    await deploy(broker, fileWith(`${name}.ts`, text));
  }
  await store(cluster, "numbers", [["a", "1"]]);
  const reasons = new Map<string, string>();
  await eventually(async () => {
    for (const { name, reason } of (await listed(broker)).values()) {
      if (reason !== null) reasons.set(name, reason);
    }
    assert.deepEqual([...reasons.keys()].sort(), ["eats", "hangs", "throws"]);
  }, 180_000);
  assert.match(reasons.get("throws")!, /^numbers-0 at offset 0: no luck$/);
  assert.match(reasons.get("hangs")!, /^it ran for 1500 ms without yielding to the event loop$/);
  assert.match(reasons.get("eats")!, /^it took \d+ bytes of memory; allowed are 400000000$/);
  await eventually(async () => assert.ok((await committedRecords(cluster, "results")).length > 0));
});

Deno.test("a deployed application's process ends when its broker is killed, even if the application is hanging", async () => {
  await using broker = await startBroker({ configs: { ...configs, "stream.deploy.max.busy.ms": 600_000 } });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { numbers: 1, results: 1 });
  const text = `import { stream } from "sluice/stream";
    import process from "node:process";
    console.log("process " + process.pid);
    stream("numbers").mapValues(() => { console.log("hangs"); for (;;); }).to("results");`;
  await deploy(broker, fileWith("hangs.ts", text));
  await store(cluster, "numbers", [["a", "1"]]);
  let printed = "";
  await eventually(async () => {
    printed = await done(sluice(broker, ["stream", "logs", "hangs"]));
    assert.match(printed, /: hangs\n/);
  });
  const pid = /process (\d+)/.exec(printed)![1]!;
  assert.ok(isAlive(pid));
  await broker.kill();
  await until(() => !isAlive(pid), "the program to end");
});

/** Nobody may have waited yet for a process that has ended. */
function isAlive(pid: string): boolean {
  try {
    return !/^State:\s+Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}

Deno.test("deploying an application needs ALTER on the cluster, and the application runs with the deploying user's permissions", async () => {
  const secured = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "cluster.first.users": "admin:admin's\nalice:alice's",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "delegation.token.secret.key": "only the cluster knows",
  };
  await using broker = await startBroker({ configs: { ...configs, ...secured } });
  const admin = (...words: string[]) => done(sluice(broker, words, "admin"));
  await admin("topic", "create", "numbers", "results");
  const file = fileWith(
    "copy.ts",
    `import { stream } from "sluice/stream"; stream("numbers").to("results");`,
  );
  await until(
    async () => (await admin("topic", "list")).includes("__sluice_streams"),
    "the topic of programs",
  );
  await admin("acl", "add", "alice", "read,write", "topic:__sluice_streams");
  const refused = await sluice(broker, ["stream", "deploy", file], "alice");
  assert.match(refused.stderr, /CLUSTER_AUTHORIZATION_FAILED/);
  await admin("acl", "add", "alice", "alter", "cluster");
  await admin("acl", "add", "alice", "read", "group:copy");
  await admin("acl", "add", "alice", "write,describe", "transaction:copy*");
  const failing = await sluice(broker, ["stream", "deploy", file], "alice");
  assert.match(failing.stderr, /copy is deployed, but fails on broker 1: .*TOPIC_AUTHORIZATION_FAILED/);
  await admin("acl", "add", "alice", "read,write", "topic:numbers", "topic:results");
  await until(async () => (await listed(broker, "alice")).get("copy")?.state === "running", "it to run");
  assert.equal((await listed(broker, "alice")).get("copy")!.deployedBy, "User:alice");
});

Deno.test("REST produce to __sluice_streams, the topic of deployed applications, gets 403", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const record = { key: "program/a", value: "text" };
  for (const body of [record, { records: [record] }]) {
    const answer = await fetch(`${broker.httpUrl}/topics/__sluice_streams/produce`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    });
    assert.equal(answer.status, 403);
    await answer.body?.cancel();
  }
});

Deno.test("stream deploy fails unless the brokers set stream.deploy.enable=true", async () => {
  await using broker = await startBroker();
  const file = fileWith(
    "copy.ts",
    `import { stream } from "sluice/stream"; stream("numbers").to("results");`,
  );
  const { code, stderr } = await sluice(broker, ["stream", "deploy", file]);
  assert.match(stderr, /stream\.deploy\.enable=true/);
  assert.equal(code, 1);
});

Deno.test("stream deploy refuses a file with an unresolved import, an oversized bundle or an exception, without a broker", async () => {
  const declared = `import { stream } from "sluice/stream"; stream("numbers").to("results");`;
  for (
    const [text, reason, code] of [
      ['import "./missing.ts";', /bad\.ts.*Could not resolve/, 1],
      [`${declared} export const all = "${"x".repeat(1_000_000)}";`, /expected at most 1000000/, 2],
      [`${declared} throw new Error("no settings");`, /bad\.ts: no settings/, 1],
    ] as const
  ) {
    const result = await runSluice(["stream", "deploy", fileWith("bad.ts", text)]);
    assert.match(result.stderr, reason);
    assert.equal(result.code, code);
  }
});

Deno.test("a failing deployed application is reported by doctor and in a metric, and its child process is terminated", async () => {
  await using broker = await startBroker({ configs, http: "127.0.0.1:0" });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { numbers: 1 });
  const pidFile = `${temporaryDirectory()}/pid`;
  const text = `import { spawn } from "node:child_process";
    import { appendFileSync } from "node:fs";
    import { stream } from "sluice/stream";
    stream("numbers").foreach(() => {
      appendFileSync(${JSON.stringify(pidFile)}, spawn("sleep", ["300"], { stdio: "ignore" }).pid + " ");
      throw new Error("no luck");
    });`;
  const flags = ["--set", "linger.ms=5", "--accept-state-changes"];
  await done(sluice(broker, ["stream", "deploy", fileWith("unlucky.ts", text), ...flags]));
  await store(cluster, "numbers", [["a", "1"]]);
  await eventually(async () => {
    const metrics = await (await fetch(`${broker.httpUrl}/metrics`)).text();
    assert.match(metrics, /^sluice_stream_program_failing\{.*program="unlucky".*\} 1$/m);
    assert.match(
      (await sluice(broker, ["doctor"])).stdout,
      /wrong +stream program unlucky: it is failing: .*no luck/,
    );
  });
  const [pid] = Deno.readTextFileSync(pidFile).split(" ");
  await until(() => !isAlive(pid!), "the process of the program to end");
});

Deno.test("a deployed application outlives several delegation tokens", async () => {
  await using broker = await startBroker({
    configs: {
      ...configs,
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "cluster.first.users": "admin:admin's",
      "delegation.token.secret.key": "only the cluster knows",
      "delegation.token.expiry.time.ms": 20_000,
      "delegation.token.expiry.check.interval.ms": 1_000,
    },
  });
  const admin = (...words: string[]) => done(sluice(broker, words, "admin"));
  await admin("topic", "create", "numbers", "results");
  await admin(
    "stream",
    "deploy",
    fileWith("copy.ts", `import { stream } from "sluice/stream"; stream("numbers").to("results");`),
  );
  for (const count of [1, 2, 3, 4]) {
    // Each token is replaced after 16 seconds.
    if (count > 1) await sleep(15_000);
    await admin("produce", "numbers", "--value", String(count));
  }
  assert.equal(
    await admin("consume", "results", "--from", "start", "--committed", "--count", "4"),
    "1\n2\n3\n4\n",
  );
});

Deno.test("a second file with the same name does not replace a deployed application and take its offsets", async () => {
  await using broker = await startBroker({ configs });
  using cluster = clientOf([broker.address]);
  await createStreamTopics(cluster, { orders: 1, first: 1, second: 1 });
  await store(cluster, "orders", [["k", "1"]]);
  const copyTo = (sink: string) =>
    fileWith("main.ts", `import { stream } from "sluice/stream"; stream("orders").to("${sink}");`);
  const file = copyTo("first");
  // The file is recorded once the command has seen the application start.
  await eventually(async () => void await done(sluice(broker, ["stream", "deploy", file])));
  await eventually(async () => assert.equal((await committedRecords(cluster, "first")).length, 1));
  const { code, stderr } = await sluice(broker, ["stream", "deploy", copyTo("second")]);
  assert.notEqual(code, 0);
  assert.match(stderr, /belongs to another application.*pass --name NAME/);
});
