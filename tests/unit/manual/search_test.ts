import assert from "node:assert/strict";
import { anchorOf } from "../../../src/manual/markdown.ts";
import { manualPages, readPage } from "../../../src/manual/pages.ts";
import { indexManual } from "../../../src/manual/search.ts";
import { KEYWORDS } from "../../../src/manual/search_keywords.ts";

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
  "list topics": "managing-topics",
  "nodejs": "typescript",
  "BullMQ": "typescript",
};

const pages = new Map(
  await Promise.all(manualPages.map(async (page) => [page.name, await readPage(page)] as const)),
);
const search = indexManual(pages);

Deno.test("a search of the manual for a common Kafka term returns the guide on that term as the first result", () => {
  const found = Object.keys(FIRST_RESULTS).map((query) => [query, search(query)[0]?.page]);
  assert.deepEqual(Object.fromEntries(found), FIRST_RESULTS);
});

const QUERY_KINDS = [
  ["a keyword that the section lacks", "k8s", "kubernetes-and-helm"],
  ["a synonym of a heading's word", "remove topic", "delete-a-topic"],
  ["the words of keywords in another order", "expiry certificate", "renew-and-rotate-certificates"],
  ["a phrase without its space", "healthcheck", "health-checks-and-metrics-endpoints"],
  ["a method of another library", "upsertJobScheduler", "can-i-schedule-cron-or-repeatable-jobs"],
  ["a config that a guide explains", "num.partitions", "create-a-topic"],
  ["a config that only the reference has", "replica.fetch.backoff.ms", "replication"],
  ["the title of a reference page", "CLI reference", "cli-reference"],
] as const;

for (const [kind, query, anchor] of QUERY_KINDS) {
  Deno.test(`a search of the manual returns the expected section for ${kind}`, () =>
    assert.equal(search(query)[0]?.anchor, anchor));
}

Deno.test("every section that has search keywords exists in the manual", () => {
  const sections = [...pages].flatMap(([page, blocks]) =>
    blocks.flatMap((block) => block.kind === "heading" ? [`${page}#${anchorOf(block.text)}`] : [])
  );
  assert.deepEqual(Object.keys(KEYWORDS).filter((section) => !sections.includes(section)), []);
});
