import assert from "node:assert/strict";
import { brokerConfigs, topicConfigs } from "../../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { alterConfigs } from "../../../../../src/common/protocol/messages/33_alter_configs.ts";
import { incrementalAlterConfigs } from "../../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { World } from "../world.ts";

const TOPIC = 2;
const BROKER = 4;
const CLIENT_METRICS = 16;
const [SET, DELETE, APPEND] = [0, 1, 2];

type Change = [name: string, operation: number, value: string | null];

async function change(world: World, type: number, name: string, changes: Change[], validateOnly = false) {
  const configs = changes.map(([key, configOperation, value]) => ({ name: key, configOperation, value }));
  const resources = [{ resourceType: type, resourceName: name, configs }];
  const response = await world.ask(incrementalAlterConfigs, { resources, validateOnly });
  return response.responses[0]!.errorCode;
}

Deno.test("IncrementalAlterConfigs sets, appends to and deletes topic configs, and validateOnly changes nothing (KIP-339)", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const settings = () => Object.fromEntries(topicConfigs(world.controller.image, "t"));
  assert.equal(
    await change(world, TOPIC, "t", [["retention.ms", SET!, "9"], ["cleanup.policy", APPEND!, "compact"]]),
    0,
  );
  assert.deepEqual(settings(), { "retention.ms": "9", "cleanup.policy": "delete,compact" });
  assert.equal(await change(world, TOPIC, "t", [["retention.ms", DELETE!, null]]), 0);
  assert.deepEqual(settings(), { "cleanup.policy": "delete,compact" });
  assert.equal(await change(world, TOPIC, "t", [["retention.ms", SET!, "1"]], true), 0);
  assert.deepEqual(settings(), { "cleanup.policy": "delete,compact" });
  await world.controller.shutdown();
});

Deno.test("AlterConfigs replaces all of a topic's config overrides with those in the request", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t", { configs: { "retention.ms": "1", "segment.bytes": "2000000" } });
  const resources = [{
    resourceType: TOPIC,
    resourceName: "t",
    configs: [{ name: "retention.ms", value: "2" }],
  }];
  const response = await world.ask(alterConfigs, { resources, validateOnly: false });
  assert.equal(response.responses[0]?.errorCode, ErrorCode.NONE);
  assert.deepEqual([...topicConfigs(world.controller.image, "t")], [["retention.ms", "2"]]);
  await world.controller.shutdown();
});

Deno.test("changing min.insync.replicas clears the eligible leader replicas, except in leaderless partitions (KIP-966)", async () => {
  const world = await World.start();
  const [first, second] = [await world.addBroker(1), await world.addBroker(2)];
  await change(world, BROKER, "", [["min.insync.replicas", SET!, "2"]]);
  await world.createTopic("led", { assignments: [[1, 2]] });
  await world.createTopic("alone", { assignments: [[2]] });
  await world.heartbeat(2, second, { wantFence: true });
  assert.deepEqual([world.partition("led").elr, world.partition("alone").elr], [[2], [2]]);
  assert.equal(await change(world, BROKER, "", [["min.insync.replicas", SET!, "1"]]), 0);
  assert.deepEqual([world.partition("led").elr, world.partition("alone").elr], [[], [2]]);
  // 1 may have written without 2.
  await world.heartbeat(1, first, { wantFence: true });
  await world.heartbeat(2, second);
  assert.deepEqual([world.partition("led").leader, world.partition("alone").leader], [-1, 2]);
  await world.controller.shutdown();
});

Deno.test("invalid IncrementalAlterConfigs changes are refused with their error codes, and a valid broker config change is applied", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const cases: [number, string, Change[], number][] = [
    [TOPIC, "none", [["retention.ms", SET!, "1"]], ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    [TOPIC, "t", [["retention.ms", SET!, "soon"]], ErrorCode.INVALID_CONFIG],
    [TOPIC, "t", [["no.such", SET!, "1"]], ErrorCode.INVALID_CONFIG],
    [TOPIC, "t", [["retention.ms", SET!, "1"], ["retention.ms", DELETE!, null]], ErrorCode.INVALID_REQUEST],
    [BROKER, "9", [["log.retention.ms", SET!, "1"]], ErrorCode.BROKER_ID_NOT_REGISTERED],
    [BROKER, "one", [["log.retention.ms", SET!, "1"]], ErrorCode.INVALID_REQUEST],
    [BROKER, "1", [["min.insync.replicas", SET!, "2"]], ErrorCode.INVALID_CONFIG],
    [BROKER, "", [["min.insync.replicas", DELETE!, null]], ErrorCode.INVALID_CONFIG],
    [CLIENT_METRICS, "m", [["no.such", SET!, "1"]], ErrorCode.INVALID_REQUEST],
    [CLIENT_METRICS, "m", [["interval.ms", SET!, "99"]], ErrorCode.INVALID_REQUEST],
    [CLIENT_METRICS, "m", [["interval.ms", SET!, "soon"]], ErrorCode.INVALID_CONFIG],
    [CLIENT_METRICS, "m", [["match", SET!, "x=y"]], ErrorCode.INVALID_CONFIG],
    [99, "x", [], ErrorCode.INVALID_REQUEST],
  ];
  for (const [type, name, changes, errorCode] of cases) {
    assert.equal(await change(world, type, name, changes), errorCode, `${type} ${name} ${changes}`);
  }
  assert.equal(await change(world, BROKER, "1", [["log.retention.ms", SET!, "5"]]), 0);
  assert.deepEqual([...brokerConfigs(world.controller.image, 1)], [["log.retention.ms", "5"]]);
  await world.controller.shutdown();
});

Deno.test("an APPEND that would make a config value too long for the protocol's string limit gets INVALID_CONFIG and changes nothing", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const name = "leader.replication.throttled.replicas";
  const append = (from: number) => {
    const value = Array.from({ length: 3_000 }, (_, index) => `${from + index}:1`).join(",");
    return change(world, TOPIC, "t", [[name, APPEND!, value]]);
  };
  assert.equal(await append(10_000), 0);
  const before = topicConfigs(world.controller.image, "t").get(name)!;
  assert.equal(await append(20_000), ErrorCode.INVALID_CONFIG);
  assert.equal(topicConfigs(world.controller.image, "t").get(name), before);
  await world.controller.shutdown();
});

Deno.test("a resource listed twice in one request gets INVALID_REQUEST for both entries", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const resource = { resourceType: TOPIC, resourceName: "t", configs: [] };
  const response = await world.ask(incrementalAlterConfigs, {
    resources: [resource, resource],
    validateOnly: false,
  });
  const codes = response.responses.map(({ errorCode }) => errorCode);
  assert.deepEqual(codes, [ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST]);
  await world.controller.shutdown();
});
