import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import type { HttpContext } from "../../../../../src/tools/http/context.ts";
import type { RestContext } from "../../../../../src/tools/http/rest/context.ts";
import { UserContexts } from "../../../../../src/tools/http/rest/user_contexts.ts";
import { anybody } from "../../../../../src/tools/http/sender.ts";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";

function open(hasHostAcls: () => boolean) {
  const http = {
    ...denoPlatform(),
    node: {},
    config: BrokerConfig.of({}),
    stopping: new AbortController().signal,
    hasHostAcls,
  };
  const contexts = new UserContexts(http as unknown as HttpContext);
  return (name: string, host: string, done = Promise.resolve()): Promise<RestContext> => {
    const client = { principal: { type: "User", name }, remote: { host } };
    return contexts.use({ ...anybody, client }, (rest) => done.then(() => rest));
  };
}

Deno.test("a user's HTTP requests from 100 hosts share 33 client contexts, but get one context per host once an ACL names a host", async () => {
  let hasHostAcls = false;
  const contextOf = open(() => hasHostAcls);
  const count = async () =>
    new Set(await Promise.all(Array.from({ length: 100 }, (_, n) => contextOf("a", `10.0.0.${n}`)))).size;
  assert.equal(await count(), 33);
  hasHostAcls = true;
  assert.equal(await count(), 100);
});

Deno.test("when the cache of per-user client contexts is full, the longest-idle context is evicted and a context in use is kept", async () => {
  const contextOf = open(() => false);
  const { promise, resolve } = Promise.withResolvers<void>();
  const busy = contextOf("busy", "::1", promise);
  const idle = await contextOf("idle", "::1");
  for (let n = 0; n < 300; n++) await contextOf(`user-${n}`, "::1");
  resolve();
  assert.equal(await contextOf("busy", "::1"), await busy);
  assert.notEqual(await contextOf("idle", "::1"), idle);
});
