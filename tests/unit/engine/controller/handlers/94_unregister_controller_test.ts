/** Controllers that are gone for good are forgotten (KIP-1312), and tell configs themselves (KIP-919). */

import assert from "node:assert/strict";
import type { NodeId } from "../../../../../src/common/core/ids.ts";
import { SUPPORTED_FEATURES } from "../../../../../src/common/metadata/features.ts";
import { featureRanges } from "../../../../../src/common/metadata/replay/image_snapshot.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { describeConfigs } from "../../../../../src/common/protocol/messages/32_describe_configs.ts";
import { incrementalAlterConfigs } from "../../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { controllerRegistration } from "../../../../../src/common/protocol/messages/70_controller_registration.ts";
import { unregisterController } from "../../../../../src/common/protocol/messages/94_unregister_controller.ts";
import { NODE, World } from "../world.ts";

Deno.test("UnregisterController removes a stopped controller, and returns an error for the active controller or an unknown one", async () => {
  const world = await World.start();
  await world.ask(controllerRegistration, {
    controllerId: 2,
    incarnationId: world.uuid(),
    zkMigrationReady: false,
    listeners: [{ name: "CONTROLLER", host: "h", port: 1, securityProtocol: 0 }],
    features: featureRanges(SUPPORTED_FEATURES),
  });
  const codeOf = async (controllerId: number) =>
    (await world.ask(unregisterController, { controllerId })).errorCode;
  assert.equal(await codeOf(2), ErrorCode.NONE);
  assert.equal(world.controller.image.controllers.has(2 as NodeId), false);
  assert.equal(await codeOf(2), ErrorCode.CONTROLLER_ID_NOT_REGISTERED);
  assert.equal(await codeOf(NODE), ErrorCode.INVALID_REQUEST);
  await world.controller.shutdown();
});

Deno.test("DescribeConfigs on a controller returns its altered config value, and an error for an unknown topic", async () => {
  const world = await World.start();
  const resource = { resourceType: 4, resourceName: String(NODE) };
  const configs = [{ name: "log.cleaner.backoff.ms", configOperation: 0, value: "77" }];
  const altered = await world.ask(incrementalAlterConfigs, {
    resources: [{ ...resource, configs }],
    validateOnly: false,
  });
  assert.equal(altered.responses[0]?.errorCode, ErrorCode.NONE, altered.responses[0]?.errorMessage ?? "");
  const { results } = await world.ask(describeConfigs, {
    resources: [{ ...resource, configurationKeys: ["log.cleaner.backoff.ms"] }],
  });
  assert.deepEqual(results[0]?.configs.map(({ name, value }) => [name, value]), [[
    "log.cleaner.backoff.ms",
    "77",
  ]]);
  const other = await world.ask(describeConfigs, {
    resources: [{ resourceType: 2, resourceName: "absent", configurationKeys: null }],
  });
  assert.equal(other.results[0]?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  await world.controller.shutdown();
});
