/** A low limit of open files costs speed, and takes nothing offline. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import {
  CLEAN_SHUTDOWN_MARKER,
  offsetPath,
  SNAPSHOT_SUFFIX,
} from "../../../src/engine/log/files/file_names.ts";
import { batch } from "../../harness/batches.ts";
import { type BrokerProcess, startBroker } from "../../harness/broker.ts";
import { until } from "../../harness/eventually.ts";
import { createTopic, produceTo, readAll } from "../../harness/requests.ts";
import { debianPackage } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import { WireClient } from "../../harness/wire.ts";

const FILES = 128;
const PARTITIONS = 150;
const PRLIMIT = debianPackage("util-linux", ["prlimit"]);

/** Declares a test of a broker that may open {@link FILES} files. */
function testWithFewFiles(name: string, check: (broker: BrokerProcess) => Promise<void>): void {
  requires(PRLIMIT).test({
    name: `open files: ${name}`,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      await using broker = await startBroker({ prefix: ["prlimit", `--nofile=${FILES}:${FILES}`] });
      await check(broker);
    },
  });
}

testWithFewFiles(
  "more partitions than files are written, read, and there after a restart",
  async (broker) => {
    const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition);
    const readable = async (client: WireClient) => {
      const read = partitions.map((partition) => readAll(client, { topic: "many", partition }));
      return (await Promise.all(read)).filter((records) => records.length === 1).length;
    };
    {
      using client = await WireClient.connect(broker.address);
      await createTopic(client, "many", { partitions: PARTITIONS });
      await Promise.all(
        partitions.map((partition) => produceTo(client, { topic: "many", partition }, batch(["x"]))),
      );
      assert.equal(await readable(client), PARTITIONS);
    }
    await broker.kill();
    await broker.start();
    using client = await WireClient.connect(broker.address);
    assert.equal(await readable(client), PARTITIONS);
    assert.equal(await produceTo(client, { topic: "many", partition: PARTITIONS - 1 }, batch(["y"])), 1);
  },
);

testWithFewFiles("a node with many more partitions than files stops cleanly", async (broker) => {
  const partitions = 2 * PARTITIONS;
  using client = await WireClient.connect(broker.address);
  await createTopic(client, "many", { partitions });
  for (let partition = 0; partition < partitions; partition++) {
    await produceTo(client, { topic: "many", partition }, batch(["x"]));
  }
  const { stderr } = await broker.stop();
  assert.ok(existsSync(`${broker.dataDir}/${CLEAN_SHUTDOWN_MARKER}`), stderr);
});

testWithFewFiles(
  "many more partitions than files roll at the same moment, and all stay online",
  async (broker) => {
    const partitions = Array.from({ length: 2 * PARTITIONS }, (_, partition) => partition);
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "many", { partitions: partitions.length, configs: { "segment.ms": "1000" } });
    const produceToAll = () =>
      Promise.all(
        partitions.map((partition) => produceTo(client, { topic: "many", partition }, batch(["x"]))),
      );
    const isRolled = (partition: number) =>
      existsSync(offsetPath(`${broker.dataDir}/many-${partition}`, 1, SNAPSHOT_SUFFIX));
    await produceToAll();
    await until(() => partitions.every(isRolled), "all logs to roll");
    assert.deepEqual(await produceToAll(), partitions.map(() => 1));
  },
);

requires(PRLIMIT).test({
  name: "open files: idle HTTP connections leave enough file descriptors for logs and Kafka clients",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    const files = 300;
    await using broker = await startBroker({
      http: "127.0.0.1:0",
      prefix: ["prlimit", `--nofile=${files}:${files}`],
    });
    const port = Number(new URL(broker.httpUrl).port);
    const held: Deno.TcpConn[] = [];
    try {
      for (let count = 0; count < files + 30; count++) {
        const connection = await Deno.connect({ hostname: "127.0.0.1", port });
        held.push(connection);
        await connection.write(
          new TextEncoder().encode("GET /health/live HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n"),
        );
        await connection.read(new Uint8Array(1_000));
      }
      using client = await WireClient.connect(broker.address);
      await createTopic(client, "new");
      assert.equal(await produceTo(client, { topic: "new", partition: 0 }, batch(["x"])), 0);
    } finally {
      for (const connection of held) connection.close();
    }
  },
});
