/** The procedures for a drained and a lost broker use only requests that Apache Kafka serves too. */

import assert from "node:assert/strict";
import { smallBroker, startRealKafka } from "../../scripts/golden/real_kafka.ts";
import { commands } from "../harness/command.ts";
import { becomes, eventually } from "../harness/eventually.ts";
import { kafkaTools } from "../harness/kafka_tools.ts";
import { requires } from "../harness/requires.ts";
import { connect } from "../../src/package/client/client.ts";
import { KAFKA_TOOLS } from "./tools/requirement.ts";

requires(KAFKA_TOOLS).test(
  "on Apache Kafka, a drain is cancelled and undone, and a lost broker is removed",
  async (t) => {
    const tools = (await kafkaTools())!;
    const first = await startRealKafka(tools, { name: "decommission-1", properties: smallBroker });
    await using _first = { [Symbol.asyncDispose]: first.kill };
    const second = await startRealKafka(tools, {
      name: "decommission-2",
      format: [],
      properties: {
        ...smallBroker,
        "process.roles": "broker",
        "node.id": "2",
        "controller.quorum.bootstrap.servers": `127.0.0.1:${first.controllerPort}`,
      },
    });
    let stopping: Promise<void> | undefined;
    const stopSecond = () => stopping ??= second.stop();
    await using _second = { [Symbol.asyncDispose]: stopSecond };
    const bootstrap = `127.0.0.1:${first.port}`;
    const { succeed, output } = commands(bootstrap);
    await using kafka = await connect(bootstrap);
    const brokers = async () =>
      (await kafka.admin.clusterStatus({})).brokers.map(({ state, replicas }) => `${state} ${replicas}`)
        .join();
    await becomes(brokers, "alive 0,alive 0");
    await succeed("topic create orders -p 2 -r 1");
    await eventually(async () =>
      void await succeed("cluster reassign -p orders:0=2 -p orders:1=1 --execute --wait")
    );

    await t.step("a finished drain is undone", async () => {
      await succeed("cluster drain 2");
      await becomes(brokers, "alive 2,drained 0");
      await succeed("cluster drain 2 --undo");
      await becomes(brokers, "alive 1,alive 1");
    });

    await t.step("a running drain is cancelled", async () => {
      await succeed("cluster reassign -p orders:0=2 -p orders:1=1 --execute --wait");
      await succeed("produce orders -p 0 --compression none", `${"x".repeat(100_000)}\n`.repeat(100));
      await kafka.admin.drainBroker({ broker: 2, throttle: 1_024 });
      await succeed("cluster drain 2 --cancel");
      await becomes(brokers, "alive 1,alive 1");
      assert.deepEqual((await kafka.admin.listReassignments({})).reassignments, []);
    });

    await t.step("the partition of a lost broker takes records again", async () => {
      await stopSecond();
      await becomes(brokers, "alive 1,fenced 1");
      await succeed("cluster remove 2 --yes");
      await becomes(brokers, "alive 2");
      await succeed("produce orders -p 0", "new\n");
      assert.equal(await output("consume orders --exit"), "new\n");
    });
  },
);
