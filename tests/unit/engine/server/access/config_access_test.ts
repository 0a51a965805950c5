import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { Access, Asker } from "../../../../../src/engine/server/access/access.ts";
import { configsError } from "../../../../../src/engine/server/access/config_access.ts";

Deno.test("an unauthorized config change gets Kafka's exact error message, such as 'Topic authorization failed.'", () => {
  const closed = { allows: () => false } as unknown as Access;
  const answer = (resourceType: number) =>
    configsError(closed, {} as Asker, { resourceType, resourceName: "1", operation: "ALTER_CONFIGS" });
  const [topic, broker, logger, group] = [2, 4, 8, 32].map(answer);
  assert.deepEqual(topic, {
    errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: "Topic authorization failed.",
  });
  assert.equal(broker?.errorMessage, "Cluster authorization failed.");
  assert.equal(logger?.errorMessage, "Cluster authorization failed.");
  assert.equal(group?.errorMessage, "Group authorization failed.");
});
