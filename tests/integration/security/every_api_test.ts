/**
 * Enumerates the APIs of both listeners that `permissions_test.ts` does not compare with Apache Kafka, such as Sluice's
 * own. Each must refuse a user without permissions. A new API is tested without a change here.
 */

import assert from "node:assert/strict";
import { printExact } from "../../../src/common/core/text/exact_json.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { forward } from "../../../src/common/protocol/own/forward.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { startMatrixNode } from "../../harness/permissions/matrix_node.ts";
import { allApis, DENIAL } from "../../harness/permissions/apis.ts";
import { probe } from "../../harness/permissions/probe.ts";
import { requestOf } from "../../harness/request_values.ts";
import { permissionsCases } from "../../harness/permissions_cases.ts";
import { connect, targetOf } from "../../harness/permissions_matrix.ts";

/** These need no permission. FindSchema has the registry's error codes, and is in `conditional_checks_test.ts`. */
const EXEMPT = /^(ApiVersions|Sasl|FindSchema)|Telemetry|DelegationToken/;

/** Fields without which a request is invalid before it is authorized. */
const FIELDS: Readonly<Record<string, unknown>> = {
  "action": "list",
  // Its list is filtered instead of refused.
  "DeletedTopics.action": "describe",
  "resources[].resourceType": 2,
  "topics[].topicId": "AAAAAAAAAAAAAAAAAAAAAA",
};

Deno.test("each protocol API on the broker and controller listeners returns an authorization error to a user without permissions", async () => {
  await using node = await startMatrixNode();
  const target = await targetOf(node.address, node.node.controllerAddress!, "sluice");
  assert.notEqual(target.maxVersion(forward.key, false), null, "Sluice's own APIs are listed");
  for (const onController of [false, true]) {
    const compared = permissionsCases.filter((one) => (one.onController ?? false) === onController).map((
      { api },
    ) => api);
    for (const api of allApis) {
      const version = target.maxVersion(api.key, onController);
      if (version === null || compared.includes(api.key) || EXEMPT.test(api.name)) continue;
      const request = requestOf(
        api.request,
        version,
        (_, path) =>
          path === "source" ? bootstrapOf(node.address) : FIELDS[`${api.name}.${path}`] ?? FIELDS[path],
      );
      await probe(async () => {
        using client = await connect(onController ? target.controller : target.broker, "none");
        if (api.key === forward.key) {
          // It has no response, so a refusal closes the connection.
          await client.sendOnly(api, version, request);
          return await assert.rejects(client.send(apiVersions, 0, {} as never));
        }
        const response = printExact(await client.send(api, version, request));
        assert.match(response, DENIAL, `${api.name} (controller: ${onController}): ${response}`);
      });
    }
  }
});
