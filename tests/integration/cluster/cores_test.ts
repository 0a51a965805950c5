/** `sluice broker --cores`: several brokers on one machine behave as one node that uses more of it. */

import assert from "node:assert/strict";
import kafkajs from "kafkajs";
import {
  bootstrapOf,
  type BrokerOptions,
  BrokerProcess,
  startBroker,
  temporaryDirectory,
} from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { freePort, freePorts } from "../../../scripts/testing/free_ports.ts";
import { patientKafkaJs, spareKafkaJsWorkers } from "../../harness/patient_clients.ts";
import { overviewOf } from "../../harness/cluster_state.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { Secured } from "../../harness/secured.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { childrenOf } from "../../harness/child_processes.ts";

const { Kafka, logLevel } = kafkajs;

function startCores(cores: number | string, options: BrokerOptions = {}): Promise<BrokerProcess> {
  return startBroker({ ...options, args: ["--cores", String(cores), ...options.args ?? []] });
}

function kafkaOf({ address }: BrokerProcess) {
  return new Kafka({
    brokers: [bootstrapOf(address)],
    logLevel: logLevel.NOTHING,
    retry: { retries: 20 },
    ...patientKafkaJs,
  });
}

function runs(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}

async function brokersOf({ address }: BrokerProcess) {
  return (await overviewOf({ bootstrap: bootstrapOf(address) })).brokers;
}

async function createTopic({ address }: BrokerProcess, topic: string, partitions: number): Promise<void> {
  const words = ["topic", "create", topic, "--partitions", String(partitions), "-b", bootstrapOf(address)];
  const { code, stderr } = await runSluice(words);
  assert.equal(code, 0, stderr);
}

/** Writes records with `acks=all`, round the partitions, and returns their values. */
async function produce(broker: BrokerProcess, topic: string, count: number): Promise<string[]> {
  const producer = kafkaOf(broker).producer();
  const values = Array.from({ length: count }, (_, index) => `record ${index}`);
  await producer.connect();
  await producer.send({ topic, acks: -1, messages: values.map((value) => ({ value })) });
  await producer.disconnect();
  return values.sort();
}

/** Reads a topic in a group until it has so many records. */
async function consume(broker: BrokerProcess, topic: string, count: number): Promise<string[]> {
  const consumer = kafkaOf(broker).consumer({
    groupId: `readers-${crypto.randomUUID()}`,
    maxWaitTimeInMs: 100,
  });
  const values: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const done = Promise.withResolvers<void>();
  await consumer.run({
    ...spareKafkaJsWorkers,
    eachMessage: ({ message }) => {
      values.push(String(message.value));
      if (values.length === count) done.resolve();
      return Promise.resolve();
    },
  });
  const timer = setTimeout(() => done.reject(new Error(`read ${values.length} of ${count} records`)), 60_000);
  await done.promise.finally(() => clearTimeout(timer));
  await consumer.disconnect();
  return values.sort();
}

Deno.test("cores: with --cores 2, a client bootstrapping from one port finds both brokers, and each broker leads partitions", async () => {
  await using broker = await startCores(2);
  await createTopic(broker, "t", 4);
  const sent = await produce(broker, "t", 100);
  assert.deepEqual(await consume(broker, "t", 100), sent);
  const brokers = await brokersOf(broker);
  assert.deepEqual(brokers.map(({ id, port }) => [id, port === broker.address.port]), [
    [1, true],
    [2, false],
  ]);
  for (const { leaders } of brokers) assert.ok(leaders >= 2, `one leads ${leaders} partitions`);
});

Deno.test("cores: one signal stops all brokers cleanly, and their data survives a restart", async () => {
  await using broker = await startCores(2);
  await createTopic(broker, "t", 4);
  const sent = await produce(broker, "t", 20);
  const children = childrenOf(broker.pid);
  assert.equal(children.length, 2);
  const { code, stderr } = await broker.stop();
  assert.equal(code, 0);
  assert.equal(stderr.match(/"message":"stopped"/g)?.length, 2, stderr);
  assert.deepEqual(children.filter(runs), []);
  const verified = await runSluice(["log", "verify", broker.dataDir]);
  assert.match(verified.stdout, /: sound .*\n.*\/cores\/2: sound /, verified.stderr);
  await broker.start();
  assert.deepEqual(await consume(broker, "t", 20), sent);
});

Deno.test("cores: when the supervisor and its brokers all get SIGTERM, no broker is restarted and the exit code is 0", async () => {
  await using broker = await startCores(2);
  const [first, second] = childrenOf(broker.pid);
  Deno.kill(second!, "SIGSTOP");
  try {
    broker.signal("SIGTERM");
    await eventually(() => assert.match(broker.stderr, /stopping all brokers/));
    Deno.kill(first!, "SIGTERM");
    await becomes(() => runs(first!), false);
  } finally {
    Deno.kill(second!, "SIGCONT");
  }
  const { code, stderr } = await broker.ended;
  assert.doesNotMatch(stderr, /exited; restarting/);
  assert.equal(code, 0);
});

Deno.test("cores: a broker that is killed is started again with its id, port and records", async () => {
  await using broker = await startCores(2);
  await createTopic(broker, "t", 4);
  const sent = await produce(broker, "t", 20);
  const before = await brokersOf(broker);
  for (const child of childrenOf(broker.pid)) {
    Deno.kill(child, "SIGKILL");
    await eventually(async () => {
      const now = await brokersOf(broker);
      assert.deepEqual(
        now.map(({ id, port, state }) => [id, port, state]),
        before.map((one) => [one.id, one.port, "alive"]),
      );
      assert.equal(childrenOf(broker.pid).length, 2);
      assert.ok(!childrenOf(broker.pid).includes(child));
    });
  }
  assert.deepEqual(await consume(broker, "t", 20), sent);
});

Deno.test("cores: the broker processes exit when their supervisor process is killed", async () => {
  await using broker = await startCores(2);
  const children = childrenOf(broker.pid);
  await broker.kill();
  await becomes(() => children.filter(runs).length, 0);
});

Deno.test("cores: sluice broker exits with 1 if the first broker's port is in use", async () => {
  await using other = await startBroker();
  const broker = new BrokerProcess({ port: other.address.port, args: ["--cores", "2"] });
  await assert.rejects(broker.start(), /another node running/);
  assert.equal((await broker.ended).code, 1);
});

Deno.test("cores: the first broker stays alive while the second keeps crashing on a data directory with a wrong cluster id", async () => {
  await using broker = await startCores(2, { http: "127.0.0.1:0" });
  await broker.stop();
  const meta = `${broker.dataDir}/cores/2/meta.properties`;
  const content = Deno.readTextFileSync(meta);
  Deno.writeTextFileSync(meta, content.replace(/^cluster\.id=.*$/m, "cluster.id=AAAAAAAAAAAAAAAAAAAAAQ"));
  await broker.start();
  const states = async () => (await brokersOf(broker)).map(({ state }) => state).join();
  assert.equal(await states(), "alive,fenced");
  assert.match(broker.stderr, /a broker exited; restarting it/);
  const readiness = async () => await (await fetch(`${broker.httpUrl}/health/ready`)).text();
  assert.match(await readiness(), /"down".*Broker 2 of this machine has exited/);
  await eventually(() => assert.match(broker.stderr, /a broker keeps crashing/));
  Deno.writeTextFileSync(meta, content);
  await becomes(states, "alive,alive");
  await eventually(async () => assert.match(await readiness(), /"status":"up"/));
  assert.match((await broker.stop()).stdout, /"nodes":\[1\],"failedCores":\[2\]/);
});

Deno.test("cores: one HTTP port serves every broker of the machine through ?node=N, and returns 404 for other nodes", async () => {
  await using broker = await startCores(2, { http: "127.0.0.1:0" });
  const ask = async (path: string) => {
    const answer = await fetch(`${broker.httpUrl}${path}`);
    return { status: answer.status, text: await answer.text() };
  };
  const nodes = await Promise.all(
    ["", "?node=1", "?node=2"].map(async (query) => JSON.parse((await ask(`/health${query}`)).text).nodeId),
  );
  assert.deepEqual(nodes, [1, 1, 2]);
  const voters = async (query: string) =>
    /^sluice_controller_active\S* (\d)/m.exec((await ask(`/metrics${query}`)).text)?.[1];
  assert.deepEqual([await voters(""), await voters("?node=2")], ["1", "0"]);
  const stranger = await ask("/health?node=7");
  assert.equal(stranger.status, 404);
  assert.match(stranger.text, /not on this machine; the nodes on this machine are 1, 2/);
});

Deno.test("cores: a dashboard login session is accepted by both brokers of the machine", async () => {
  const configs = { "http.login": true, "cluster.first.users": "admin:a" };
  await using broker = await startCores(2, { http: "127.0.0.1:0", configs });
  const body = new URLSearchParams({ name: "admin", password: "a" });
  const loggedIn = await fetch(`${broker.httpUrl}/login`, { method: "POST", body, redirect: "manual" });
  await loggedIn.body?.cancel();
  const statusWith = async (cookie: string) => {
    const response = await fetch(`${broker.httpUrl}/metrics?node=2`, { headers: { cookie } });
    await response.body?.cancel();
    return response.status;
  };
  assert.deepEqual(
    [await statusWith(loggedIn.headers.get("set-cookie")!.split(";")[0]!), await statusWith("")],
    [200, 401],
  );
});

Deno.test("cores: SIGHUP restarts one broker after the other, and no acknowledged record is lost", async () => {
  await using broker = await startCores(2);
  await createTopic(broker, "t", 4);
  const producer = kafkaOf(broker).producer();
  await producer.connect();
  const before = childrenOf(broker.pid);
  const sent: string[] = [];
  const isRestarted = () => broker.stderr.includes("restarted all brokers");
  broker.signal("SIGHUP");
  while (!isRestarted()) {
    const value = `record ${sent.length}`;
    await producer.send({ topic: "t", acks: -1, messages: [{ value }] });
    sent.push(value);
  }
  await producer.disconnect();
  const after = childrenOf(broker.pid);
  assert.deepEqual([after.length, after.filter((pid) => before.includes(pid))], [2, []]);
  const read = new Set(await consume(broker, "t", sent.length));
  assert.deepEqual(sent.filter((value) => !read.has(value)), []);
});

Deno.test("cores: raising --cores adds a broker that takes half of the partitions, and lowering it loses no records", async () => {
  const configs = { "rebalance.delay.ms": 200 };
  await using broker = await startBroker({ configs });
  await createTopic(broker, "t", 6);
  const sent = await produce(broker, "t", 60);
  await broker.stop();

  broker.args = ["--cores", "2"];
  await broker.start();
  await eventually(async () => {
    const leaders = (await brokersOf(broker)).map((one) => one.leaders);
    assert.ok(leaders.length === 2 && Math.min(...leaders) >= 3, `leaders ${leaders}`);
  });
  assert.deepEqual(await consume(broker, "t", 60), sent);
  const { stderr } = await broker.stop();

  broker.args = [];
  await assert.rejects(
    broker.start(),
    /has the data of 2 brokers, but .* Pass --cores 2 .* or --cores 1/,
    stderr,
  );
  broker.args = ["--cores", "1"];
  await broker.start();
  await eventually(async () => assert.deepEqual((await brokersOf(broker)).map(({ id }) => id), [1]), 60_000);
  await eventually(() => assert.equal(childrenOf(broker.pid).length, 1));
  assert.deepEqual(await consume(broker, "t", 60), sent);
  await broker.stop();

  broker.args = [];
  await broker.start();
  assert.equal(childrenOf(broker.pid).length, 0);
  assert.deepEqual(await consume(broker, "t", 60), sent);
});

Deno.test("cores: a machine with an empty disk rejoins with its former node ids, and its replicas catch up", async () => {
  await using first = await startBroker();
  const bootstrap = bootstrapOf(first.address);
  await using machine = await startBroker({ args: ["--cores", "2", "--join", bootstrap] });
  const ids = async () => (await brokersOf(first)).map(({ id }) => id).sort();
  await eventually(async () => assert.deepEqual(await ids(), [1, 2, 3]));
  assert.equal((await runSluice(["topic", "create", "t", "-p", "3", "-r", "3", "-b", bootstrap])).code, 0);
  await produce(first, "t", 30);
  await machine.stop();
  Deno.removeSync(machine.dataDir, { recursive: true });
  await machine.start();
  await eventually(async () => {
    const { brokers, totals } = await overviewOf({ bootstrap });
    assert.deepEqual([brokers.map(({ id }) => id).sort(), totals.underReplicated], [[1, 2, 3], 0]);
  }, 60_000);
});

Deno.test("cores: brokers that require TLS and SASL form a cluster, and lowering --cores removes the second broker", async () => {
  const secured = await Secured.make(["127.0.0.1"]);
  await using broker = await startCores(2, { configs: secured.configs });
  const ids = async () => {
    const { brokers } = await overviewOf({ bootstrap: bootstrapOf(broker.address), secured });
    return brokers.filter(({ state }) => state === "alive").map(({ id }) => id).join();
  };
  assert.equal(await ids(), "1,2");
  await broker.stop();
  broker.args = ["--cores", "1"];
  await broker.start();
  await becomes(ids, "1");
});

Deno.test("cores: lowering --cores keeps a broker whose records would be deleted by the remaining broker's retention", async () => {
  await using broker = await startCores(2, { configs: { "rebalance.mode": "off" } });
  const run = commands(broker).run;
  await run("topic create kept -p 1 -r 1");
  await run("cluster reassign -p kept:0=2 --execute --wait");
  await run("config set log.retention.bytes=2MiB --broker 1");
  await broker.stop();
  broker.args = ["--cores", "1"];
  await broker.start();
  const says = (text: RegExp) => becomes(() => Promise.resolve(text.test(broker.stderr)), true);
  await says(/cannot leave the cluster yet.*would delete records of kept-0.*cluster drain 2/);
  assert.match((await run("cluster reassign -p kept:0=1 --dry-run")).stderr, /on broker 1, retention.bytes/);
  await run("topic alter kept -c retention.bytes=-1");
  await broker.restart();
  await says(/a broker has left the cluster permanently/);
  await becomes(async () => (await run("cluster status")).stdout.includes("removed"), false);
});

/** Both brokers are ready, and each replicates a record to the other. */
async function assertAllAlive(broker: BrokerProcess): Promise<void> {
  const health = async (node: number) => (await fetch(`${broker.httpUrl}/health/ready?node=${node}`)).status;
  assert.deepEqual([await health(1), await health(2)], [200, 200], broker.stderr);
  const headers = { "content-type": "application/json" };
  const post = (path: string, body: object) =>
    fetch(broker.httpUrl + path, { method: "POST", headers, body: JSON.stringify(body) });
  assert((await post("/topics/both", { partitions: 2, replicationFactor: 2 })).ok);
  for (const partition of [0, 1]) {
    const stored = await post("/topics/both/produce", { value: "a", partition });
    assert(stored.ok, await stored.text());
  }
}

Deno.test("cores: the brokers of a machine reach each other although the advertised port and HTTP_PROXY are unreachable", async () => {
  // Nothing listens on the advertised ports or on that of the proxy.
  const [outside, proxy] = [freePort(), freePort()];
  await using broker = await startCores(2, {
    http: "127.0.0.1:0",
    prefix: ["env", `HTTP_PROXY=http://127.0.0.1:${proxy}`, "NO_PROXY=", "no_proxy="],
    args: ["--advertise", `127.0.0.9:${outside}`],
    configs: { "min.insync.replicas": 2 },
  });
  await assertAllAlive(broker);
  await broker.restart();
  assert.match((await broker.stop()).stdout, /"nodes":\[1,2\]/);
});

Deno.test("cores: brokers connect over TLS with a certificate for only the advertised name, not the machine's host name", async () => {
  const cwd = temporaryDirectory();
  await runSluice(["certificate", "localhost"], { cwd });
  const port = freePort();
  await using broker = await startCores(2, {
    http: "127.0.0.1:0",
    listensAsConfigured: true,
    args: [
      "--tls",
      `${cwd}/certificates/localhost.pem`,
      "--listen",
      `127.0.0.1:${port}`,
      "--advertise",
      `localhost:${port}`,
    ],
    configs: { "min.insync.replicas": 2, "http.login": false },
  });
  await assertAllAlive(broker);
});

Deno.test("cores: options that are incompatible with several brokers fail at startup with exit code 2", async () => {
  for (
    const [flags, reason] of [
      [
        ["--read-only-from", "file:///absent"],
        /broker\.cores=2 is not supported with remote\.storage\.read\.only=true/,
      ],
      [["--advertise", "127.0.0.1:65535"], /advertised\.listeners: invalid listener .*:655\d\d"/],
    ] as const
  ) {
    const words = [
      "broker",
      "--cores",
      "2",
      "--ephemeral",
      "--http",
      "off",
      "--listen",
      `127.0.0.1:${freePort()}`,
    ];
    const { code, stderr } = await runSluice([...words, ...flags]);
    assert.match(stderr, reason);
    assert.equal(code, 2);
  }
});

for (const flag of ["--controller-listen", "--controllers"]) {
  Deno.test(`cores: the second broker does not take the port that ${flag} assigns to the controller, and both brokers start`, async () => {
    const [port, controllerPort] = freePorts(3);
    const address = `${flag === "--controllers" ? "1@" : ""}127.0.0.1:${controllerPort}`;
    await using broker = await startCores(2, { port: port!, args: ["--node-id", "1", flag, address] });
    assert.deepEqual((await brokersOf(broker)).map(({ state }) => state), ["alive", "alive"]);
  });
}
