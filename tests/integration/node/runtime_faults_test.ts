/** A broker and its commands behave alike on every runtime when resources run out and peers stall or leave. */

import assert from "node:assert/strict";
import { fetch as fetchApi } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { batch, valuesIn } from "../../harness/batches.ts";
import { bootstrapOf, type BrokerProcess, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { createTopic, produceTo, tryFetch } from "../../harness/requests.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { programs } from "../../harness/runtimes.ts";
import { WireClient } from "../../harness/wire.ts";

const MIB = 1024 * 1024;
const LOOSE = { sanitizeOps: false, sanitizeResources: false };

/** Sends a GET request over an open connection, and returns the status; 0 if the connection was closed. */
async function statusOver(connection: Deno.Conn, path: string): Promise<number> {
  const start = new Uint8Array(12);
  await connection.write(new TextEncoder().encode(`GET ${path} HTTP/1.1\r\nhost: localhost\r\n\r\n`))
    .then(() => connection.read(start)).catch(() => {});
  return Number(/ (\d{3})$/.exec(new TextDecoder().decode(start))?.[1] ?? 0);
}

function connectHttp({ httpUrl }: BrokerProcess): Promise<Deno.Conn> {
  return Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(httpUrl).port) });
}

async function statusOf(broker: BrokerProcess, path: string): Promise<number> {
  using connection = await connectHttp(broker);
  return await statusOver(connection, path);
}

/** Creates the topic "t" with 6 MB of records. */
async function fill({ address }: BrokerProcess): Promise<void> {
  using client = await WireClient.connect(address);
  await createTopic(client, "t");
  const records = batch(Array.from({ length: 100 }, () => "x".repeat(1_000)));
  for (let count = 0; count < 60; count++) await produceTo(client, { topic: "t" }, records);
}

async function answersHalfClosedClient({ address }: BrokerProcess): Promise<void> {
  for (const [offset, count] of [[5_900, 100], [6_000, 0]] as const) {
    using client = await WireClient.connect(address);
    const fetched = tryFetch(client, { topic: "t" }, offset, { maxWaitMs: 600_000 });
    await client.write(new Uint8Array(0));
    await client.endWrites();
    assert.equal(valuesIn((await fetched).records).length, count);
    assert.ok(await client.isClosedByBroker());
  }
}

async function boundsUnreadResponses(broker: BrokerProcess): Promise<void> {
  using clients = new DisposableStack();
  const before = broker.peakResidentBytes();
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 6 * MIB }];
  const request = { maxWaitMs: 100, minBytes: 1, maxBytes: 6 * MIB, topics: [{ topic: "t", partitions }] };
  for (let count = 0; count < 40; count++) {
    const client = clients.use(await WireClient.connect(broker.address));
    await Promise.all(Array.from({ length: 20 }, () => client.sendOnly(fetchApi, 12, request)));
  }
  using other = await WireClient.connect(broker.address);
  // These round trips give the broker time to read the records.
  for (let trip = 0; trip < 500; trip++) await other.send(apiVersions, 0, {});
  assert.ok(
    broker.peakResidentBytes() - before < 400 * MIB,
    `the memory grew by ${broker.peakResidentBytes() - before} bytes`,
  );
}

async function freesPlacesOfWaitingRequests(broker: BrokerProcess): Promise<void> {
  const path = "/topics/t/partitions/0/consume?offset=latest&timeout=";
  const waiting = await Promise.all(Array.from({ length: 65 }, () => connectHttp(broker)));
  assert.equal(await Promise.race(waiting.map((one) => statusOver(one, `${path}30000`))), 429);
  for (const one of waiting) one.close();
  await until(async () => await statusOf(broker, `${path}1`) === 200, "a free place", 20_000);
}

async function endsConsumeWithStalledReader(broker: BrokerProcess): Promise<void> {
  const [program, ...before] = broker.program;
  const args = [
    ...before,
    "consume",
    "t",
    "--from",
    "start",
    "--timeout",
    "30s",
    "-b",
    bootstrapOf(broker.address),
  ];
  await using child = new Deno.Command(program!, { args, stdout: "piped", stderr: "null" }).spawn();
  await child.stdout.getReader().read();
  child.kill("SIGTERM");
  const timer = setTimeout(() => child.kill("SIGKILL"), 60_000);
  assert.equal((await child.status).code, 130);
  clearTimeout(timer);
}

for (const [runtime, program] of Object.entries(programs)) {
  Deno.test(`on ${runtime}, clients that stall or leave hold up nothing`, LOOSE, async (test) => {
    await using broker = await startBroker({ program, http: "127.0.0.1:0", readyTimeoutMs: 180_000 });
    await fill(broker);
    const checks = [answersHalfClosedClient, freesPlacesOfWaitingRequests, endsConsumeWithStalledReader];
    if (Deno.build.os === "linux") checks.push(boundsUnreadResponses);
    for (const check of checks) await test.step({ name: check.name, ...LOOSE, fn: () => check(broker) });
  });

  requires(debianPackage("util-linux", ["prlimit"])).test(
    `on ${runtime}, modules that were first needed without a free descriptor work afterwards`,
    LOOSE,
    async () => {
      // Deno cannot load source files without a descriptor, so the next test checks that clients leave it some.
      const built = runtime === "deno" ? [...program.slice(0, -1), programs["node"]![1]!] : program;
      await using broker = await startBroker({
        program: built,
        http: "127.0.0.1:0",
        readyTimeoutMs: 180_000,
      });
      const limitFiles = (count: number) =>
        new Deno.Command("prlimit", { args: [`--pid=${broker.pid}`, `--nofile=${count}:`] }).output();
      const paths = ["/health/ready", "/topics", "/subjects", "/", "/dashboard/manual/limits"];
      const early = await Promise.all(paths.map(() => connectHttp(broker)));
      // Connections are accepted in order. A request with an invalid path loads nothing.
      assert.equal(await statusOf(broker, "/%ff"), 400);
      assert.ok((await limitFiles(3)).success);
      await Promise.all(paths.map((path, index) => statusOver(early[index]!, path)));
      assert.ok((await limitFiles(1_024)).success);
      for (const one of early) one.close();
      for (const path of paths) await becomes(() => statusOf(broker, path), 200);
      assert.equal((await broker.stop()).code, 0);
    },
  );

  requires(debianPackage("util-linux", ["prlimit"])).test(
    `on ${runtime}, a new broker outlives more clients than it has descriptors`,
    LOOSE,
    async () => {
      const options = { prefix: ["prlimit", "--nofile=200:200"], configs: { "max.connections": 1_000 } };
      await using broker = await startBroker({
        ...options,
        program,
        http: "127.0.0.1:0",
        readyTimeoutMs: 180_000,
      });
      const held = await Promise.all(Array.from({ length: 250 }, () => WireClient.connect(broker.address)));
      // The broker loads the code of its history two seconds after its start.
      await new Promise((resolve) => setTimeout(resolve, 3_000));
      const probe = statusOf(broker, "/topics");
      for (const one of held) one.close();
      await probe;
      await becomes(() => statusOf(broker, "/topics"), 200);
      assert.equal((await broker.stop()).code, 0);
    },
  );

  Deno.test(`on ${runtime}, a broker stops although nobody reads its log`, LOOSE, async () => {
    const [command, ...before] = program;
    const args = [
      ...before,
      "broker",
      "--listen",
      "127.0.0.1:0",
      "--http",
      "off",
      "--data-dir",
      temporaryDirectory(),
    ];
    args.push("--log-level", "trace");
    await using child = new Deno.Command(command!, { args, stdout: "piped", stderr: "piped" }).spawn();
    const ready = new TextDecoder().decode((await child.stdout.getReader().read()).value);
    using client = await WireClient.connect({
      host: "127.0.0.1",
      port: Number(/on [\d.]+:(\d+)/.exec(ready)![1]),
    });
    const topics = Array.from({ length: 1_000 }, (_, index) => ({ name: `t${index}` }));
    for (const topic of topics) {
      await client.send(metadata, 12, { topics: [topic], allowAutoTopicCreation: false });
    }
    child.kill("SIGTERM");
    const timer = setTimeout(() => child.kill("SIGKILL"), 60_000);
    assert.equal((await child.status).code, 0);
    clearTimeout(timer);
  });
}
