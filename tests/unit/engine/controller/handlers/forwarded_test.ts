/** What brokers forward for their clients (KIP-590). */

import assert from "node:assert/strict";
import { forwardedApis } from "../../../../../src/common/protocol/messages/forwarded.ts";
import { World } from "../world.ts";

Deno.test("the controller handles every API that brokers forward", async () => {
  const { controller } = await World.start();
  const answered = new Set(controller.handlers.map(({ api }) => api));
  const missing = forwardedApis.filter((api) => !answered.has(api)).map(({ name }) => name);
  assert.deepEqual(missing, [], "write their handlers in src/engine/controller/handlers");
});
