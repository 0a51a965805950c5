/** Retention never deletes the schemas, whoever creates or changes their topic. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../../../src/common/protocol/config_resources.ts";
import { topicConfigs } from "../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { World } from "./world.ts";

const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: "_schemas" };
const configsIn = (world: World) => Object.fromEntries(topicConfigs(world.controller.image, "_schemas"));

async function start(): Promise<World> {
  const world = await World.start({ "num.partitions": 3 });
  await world.addBroker(1);
  return world;
}

Deno.test("_schemas is created compacted and with one partition, and no other cleanup policy is accepted", async () => {
  const world = await start();
  const topic = { name: "_schemas", numPartitions: -1, replicationFactor: -1, assignments: [] };
  for (const value of ["delete", "compact,delete"]) {
    const topics = [{ ...topic, configs: [{ name: "cleanup.policy", value }] }];
    assert.equal((await world.ask(createTopics, { topics })).topics[0]!.errorCode, ErrorCode.INVALID_CONFIG);
  }
  await world.ask(createTopics, { topics: [{ ...topic, configs: [] }] });
  assert.equal(world.controller.image.topics.byName.get("_schemas")!.partitions.length, 1);
  for (const [configOperation, value] of [[0, "delete"], [1, null], [2, "delete"]] as const) {
    const resources = [{ ...resource, configs: [{ name: "cleanup.policy", value, configOperation }] }];
    const { responses } = await world.ask(incrementalAlterConfigs, { resources, validateOnly: false });
    assert.match(responses[0]!.errorMessage!, /must have cleanup.policy=compact/);
  }
  assert.deepEqual(configsIn(world), { "cleanup.policy": "compact" });
  await world.controller.shutdown();
});

Deno.test("a controller that becomes active corrects a _schemas that an earlier release left to retention", async () => {
  const cases = [
    [{ "cleanup.policy": null }, { "cleanup.policy": "compact" }],
    [{ "cleanup.policy": "compact,delete" }, { "cleanup.policy": "compact" }],
    [
      { "cleanup.policy": null, "remote.storage.enable": "true" },
      { "remote.storage.enable": "true", "retention.ms": "-1", "retention.bytes": "-1" },
    ],
  ] as const;
  for (const [stored, corrected] of cases) {
    const world = await start();
    await world.createTopic("_schemas");
    await world.controller.quorum.append(() =>
      Object.entries(stored).map(([name, value]) => ({
        type: "ConfigRecord",
        data: { ...resource, name, value },
      }))
    );
    await world.restart();
    await world.controller.quorum.append(() => []);
    assert.deepEqual(configsIn(world), corrected);
    await world.controller.shutdown();
  }
});
