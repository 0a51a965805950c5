// After `sluice cluster handover`, a real Apache Kafka serves the records that Sluice has moved to remote storage
// (KIP-405). Needs a JDK and Maven that can resolve Kafka's jars; skipped without them.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { compileJava } from "../../../scripts/testing/java.ts";
import { startRealKafka } from "../../../scripts/golden/real_kafka.ts";
import { BrokerProcess, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { kafkaTools } from "../../harness/kafka_tools.ts";
import { createTopic, offsetOf, untilLed } from "../../harness/requests.ts";
import { requires } from "../../harness/requires.ts";
import {
  createTiered,
  deleteBelow,
  fill,
  filled,
  readTiered,
  tieredNode,
  TIME_0,
} from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";

const tools = await kafkaTools();
const place = { topic: "orders" };
/** What ListOffsets takes for the first offset, and for the first one on the disk. */
const [EARLIEST, EARLIEST_LOCAL] = [-2, -4];

/** Starts the broker in a new leader epoch, lets `use` do its work, and stops it. */
async function withBroker(broker: BrokerProcess, use: (client: WireClient) => Promise<void>): Promise<void> {
  await broker.start();
  using client = await WireClient.connect(broker.address);
  await use(client);
  await broker.stop();
}

/** Produces three segments, of which only the last stays on the disk. */
async function fillAndMove(client: WireClient, from: number): Promise<void> {
  await untilLed(client, place.topic);
  await fill(client, place, 3, from);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), from + 20);
}

async function startKafka(name: string, folder: string) {
  const source = fileURLToPath(new URL("FolderStorage.java", import.meta.url));
  return await startRealKafka(
    { ...tools!, classPath: await compileJava(source, tools!.classPath) },
    {
      name,
      properties: {
        "remote.log.storage.system.enable": "true",
        "remote.log.storage.manager.class.name": "FolderStorage",
        "remote.log.metadata.manager.listener.name": "PLAINTEXT",
        "rsm.config.folder": folder,
      },
    },
  );
}

requires(KAFKA_TOOLS).test({
  name:
    "handover: Apache Kafka serves the undeleted records that Sluice uploaded to remote storage in several leader epochs",
  async fn() {
    const [name, folder] = ["handover", temporaryDirectory()];
    const dataDir = `${tools!.workDir}/${name}`;
    const handOver = async () => {
      const { code, stderr } = await runCommand([
        "cluster",
        "handover",
        dataDir,
        "--from",
        `file://${folder}`,
      ]);
      assert.equal(code, 0, stderr);
    };
    await using broker = new BrokerProcess({ dataDir, configs: tieredNode(folder) });
    await withBroker(broker, async (client) => {
      await createTopic(client, "__remote_log_metadata", {
        partitions: 50,
        configs: { "retention.ms": "-1" },
      });
      await createTiered(client, place.topic);
      await fillAndMove(client, 0);
    });
    // The catalogue now has segments that Sluice deletes later, as one has that Kafka wrote.
    await handOver();
    await withBroker(broker, async (client) => {
      await fillAndMove(client, 30);
      assert.equal((await deleteBelow(client, place.topic, 15)).lowWatermark, 15);
    });
    await withBroker(broker, (client) => fillAndMove(client, 60));
    await handOver();

    const kafka = await startKafka(name, folder);
    try {
      using client = await WireClient.connect({ host: "127.0.0.1", port: kafka.port });
      await untilLed(client, place.topic);
      // Kafka refuses until it has read the catalogue.
      await eventually(async () => assert.deepEqual(await readTiered(client, place, 15), filled(15, 90)));
      assert.equal(await offsetOf(client, place, EARLIEST), 15);
      assert.equal(await offsetOf(client, place, EARLIEST_LOCAL), 80);
      assert.equal(await offsetOf(client, place, TIME_0 + 42), 42);
    } finally {
      await kafka.stop();
    }
    await withBroker(broker, async (client) => {
      await untilLed(client, place.topic);
      assert.deepEqual(await readTiered(client, place, 15), filled(15, 90));
    });
  },
});
