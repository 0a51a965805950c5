/**
 * Clusters whose nodes run different programs lose nothing: an older release of Sluice (SLUICE_OLD_BINARY), or Apache
 * Kafka. Neither forwards, so these runs replicate by Fetch in both directions. `deno task mixed` runs them.
 */

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { type RealKafka, startRealKafka } from "../../scripts/golden/real_kafka.ts";
import { createTopics, listTopics } from "../../src/client/admin/topics.ts";
import { isWell, RECOVERY_MS } from "../chaos/faults.ts";
import type { History } from "../chaos/history.ts";
import { acknowledged, createLoadTopic, TOPIC, underLoad } from "../chaos/under_load.ts";
import { startCluster, type TestCluster } from "../harness/broker.ts";
import { eventually } from "../harness/eventually.ts";
import { type JavaTools, kafkaTools } from "../harness/kafka_tools.ts";
import { requires } from "../harness/requires.ts";
import { sluiceProgram } from "../harness/sluice_command.ts";
import { KAFKA_TOOLS } from "./tools/requirement.ts";

const OLD_BINARY = Deno.env.get("SLUICE_OLD_BINARY");
const IS_ENABLED = Deno.env.has("SLUICE_MIXED_WITH_KAFKA");
const tools = IS_ENABLED ? await kafkaTools() : null;
const UNSANITIZED = { sanitizeOps: false, sanitizeResources: false };
const configs = { "leader.imbalance.check.interval.seconds": 1 };
const KAFKA_ID = 3;

/** Waits until all replicas are in sync and every node leads, and lets them replicate for a while. */
async function allTakePart(nodes: TestCluster, history: History): Promise<void> {
  const client = nodes.client();
  await eventually(async () => {
    await isWell(nodes);
    const [topic] = await listTopics(client, [TOPIC]);
    assert.equal(new Set(topic!.partitions.map(({ leaderId }) => leaderId)).size, nodes.ids.length);
  }, RECOVERY_MS);
  await acknowledged(history, 200);
}

async function replace(
  nodes: TestCluster,
  history: History,
  id: number,
  how: "stop" | "kill",
): Promise<void> {
  await nodes[how](id);
  await acknowledged(history, 100);
  await nodes.start(id);
  await allTakePart(nodes, history);
}

/** Starts Kafka with the data and the addresses of a stopped node. */
function kafkaInPlaceOf(nodes: TestCluster, id: number, tools: JavaTools) {
  const { args, address: { port } } = nodes.node(id);
  const controllers = args[args.indexOf("--controllers") + 1]!.split(",").map((one) => one.split("@")[1]!);
  return startRealKafka(tools, {
    name: `mixed-${id}`,
    ports: { port, controllerPort: Number(controllers[id - 1]!.split(":")[1]) },
    properties: {
      "node.id": `${id}`,
      "controller.quorum.bootstrap.servers": controllers.join(","),
      "leader.imbalance.check.interval.seconds": "1",
    },
  });
}

Deno.test({
  name: "mixed: a rolling upgrade and downgrade lose no records, although nodes of both releases are killed",
  ignore: OLD_BINARY === undefined,
  ...UNSANITIZED,
  async fn() {
    await using nodes = await startCluster({ configs, node: () => ({ program: [OLD_BINARY!] }) });
    await createLoadTopic(nodes);
    const history = await underLoad(nodes, async (history) => {
      for (const program of [sluiceProgram(), [OLD_BINARY!]]) {
        for (const id of nodes.ids) {
          nodes.node(id).program = program;
          await replace(nodes, history, id, "stop");
          // The partitions of a killed node go to a leader of either release.
          await replace(nodes, history, id % nodes.ids.length + 1, "kill");
        }
      }
    });
    console.log(`${history.acknowledged} acknowledged records are all there`);
  },
});

requires(KAFKA_TOOLS).test({
  name:
    "mixed: a cluster of Sluice and Apache Kafka nodes loses no records, although nodes of both kinds are killed",
  ignore: !IS_ENABLED,
  ...UNSANITIZED,
  async fn() {
    await using nodes = await startCluster({
      form: "controllers",
      configs,
      node: (id) => ({ dataDir: `${tools!.workDir}/mixed-${id}` }),
    });
    await createLoadTopic(nodes);
    const history = await underLoad(nodes, async (history) => {
      await nodes.stop(KAFKA_ID);
      const kafka = await kafkaInPlaceOf(nodes, KAFKA_ID, tools!);
      try {
        await allTakePart(nodes, history);
        for (const id of nodes.ids) if (id !== KAFKA_ID) await replace(nodes, history, id, "kill");
      } finally {
        await kafka.kill();
      }
      await acknowledged(history, 100);
      await nodes.start(KAFKA_ID);
      await allTakePart(nodes, history);
    });
    console.log(`${history.acknowledged} acknowledged records are all there`);
  },
});

/** Moves all nodes to Kafka and back, one at a time. */
async function toKafkaAndBack(nodes: TestCluster, history: History): Promise<void> {
  const kafkas = new Map<number, RealKafka>();
  try {
    for (const id of nodes.ids) {
      await nodes.stop(id);
      kafkas.set(id, await kafkaInPlaceOf(nodes, id, tools!));
      await allTakePart(nodes, history);
    }
    for (const id of nodes.ids) {
      await kafkas.get(id)!.stop();
      kafkas.delete(id);
      await nodes.start(id);
      await allTakePart(nodes, history);
    }
  } finally {
    for (const kafka of kafkas.values()) await kafka.kill();
  }
}

requires(KAFKA_TOOLS).test({
  name:
    "mixed: a cluster of the older release is upgraded, moved to Apache Kafka and back, and loses no records",
  ignore: !IS_ENABLED || OLD_BINARY === undefined,
  ...UNSANITIZED,
  async fn() {
    for (const id of [1, 2, 3]) rmSync(`${tools!.workDir}/mixed-${id}`, { recursive: true, force: true });
    await using nodes = await startCluster({
      form: "controllers",
      configs,
      node: (id) => ({ dataDir: `${tools!.workDir}/mixed-${id}`, program: [OLD_BINARY!] }),
    });
    await createLoadTopic(nodes);
    // A topic with default settings has the marks of automatic replication.
    const defaults = { partitions: 1, replicationFactor: -1, configs: [] };
    await createTopics(nodes.client(), [{ name: "defaults", ...defaults }]);
    const history = await underLoad(nodes, async (history) => {
      for (const id of nodes.ids) {
        nodes.node(id).program = sluiceProgram();
        await replace(nodes, history, id, "stop");
      }
      await toKafkaAndBack(nodes, history);
    });
    console.log(`${history.acknowledged} acknowledged records are all there`);
  },
});
