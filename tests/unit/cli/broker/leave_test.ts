import assert from "node:assert/strict";
import { cancelDecommission, decommissionSelf } from "../../../../src/cli/shared/node/leave.ts";
import type { Run } from "../../../../src/cli/shared/node/run.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { listPartitionReassignments } from "../../../../src/common/protocol/messages/46_list_partition_reassignments.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";
import { FakeProcess } from "../fake_process.ts";

Deno.test("cancelling a decommissioning deletes the broker's cordoned.log.dirs, and changes nothing if the broker was not cordoned", async () => {
  const fake = new FakeCluster();
  const changes: unknown[] = [];
  fake.handle(incrementalAlterConfigs, ({ resources }) => {
    for (const { resourceName, configs } of resources) {
      changes.push([resourceName, configs.map(({ name, configOperation }) => [name, configOperation])]);
    }
    return { responses: [{ errorCode: 0, errorMessage: null, resourceType: 4, resourceName: "0" }] };
  });
  fake.handle(listPartitionReassignments, () => ({ errorCode: 0, errorMessage: null, topics: [] }));
  const node = { id: 0, openClient: () => fake.client() };
  const stopped = Promise.resolve("SIGTERM");
  const run = { logger: silentLogger, directories: [temporaryDirectory()], stopped } as unknown as Run;
  const context = {
    process: new FakeProcess({ args: [] }),
    platform: denoPlatform(),
    command: "sluice broker",
  };
  await cancelDecommission(node, run, context);
  assert.deepEqual(changes, [], "it never was to leave");
  await decommissionSelf(node, run, context);
  await cancelDecommission(node, run, context);
  await cancelDecommission(node, run, context);
  assert.deepEqual(changes, [["0", [["cordoned.log.dirs", 1]]]]);
  fake.close();
});
