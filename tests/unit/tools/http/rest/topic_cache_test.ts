/** The cache of facts about topics. */

import assert from "node:assert/strict";
import type { Cluster } from "../../../../../src/client/cluster.ts";
import { TopicCache } from "../../../../../src/tools/http/rest/records/topic_cache.ts";

Deno.test("while a metadata refresh hangs, the topic cache keeps returning the cached entry, and then the refresh's result or error", async () => {
  let nowMs = 0;
  const cluster = {
    options: { clock: { monotonicMs: () => nowMs } },
    known: () => undefined,
  } as unknown as Cluster;
  const settled = () => new Promise((resolve) => setTimeout(resolve));
  let lookup = Promise.resolve("first");
  const cache = new TopicCache(() => lookup);
  await cache.get(cluster, "t");

  const hanging = Promise.withResolvers<string>();
  lookup = hanging.promise;
  for (; nowMs < 30_000; nowMs += 1_000) assert.equal(cache.get(cluster, "t"), "first");
  hanging.resolve("second");
  await settled();

  nowMs += 9_000;
  lookup = Promise.reject(new Error("no broker"));
  assert.equal(cache.get(cluster, "t"), "second");
  await settled();
  await assert.rejects(async () => await cache.get(cluster, "t"), /no broker/);
});
