import assert from "node:assert/strict";
import { manualPages, readPage } from "../../../src/manual/pages.ts";
import { indexManual } from "../../../src/manual/search.ts";

const FIRST_RESULTS = {
  "install": "installation",
  "consumer rebalance": "consumer-groups",
  "reset offsets": "consumer-groups",
  "decommission": "clustering",
  "tiered storage": "remote-storage",
  "idempotent": "exactly-once",
  "ACL": "security",
  "graceful shutdown": "client-guides",
  "add partitions": "managing-topics",
  "rolling upgrade": "upgrading",
  "kcat": "other-tools",
  "BullMQ": "typescript",
};

Deno.test("a search for a common Kafka term finds its guide first", async () => {
  const pages = await Promise.all(
    manualPages.map(async (page) => [page.name, await readPage(page)] as const),
  );
  const search = indexManual(new Map(pages));
  const found = Object.keys(FIRST_RESULTS).map((query) => [query, search(query)[0]?.page]);
  assert.deepEqual(Object.fromEntries(found), FIRST_RESULTS);
});
