/** Places in the dashboard as fragments of the address. */

import assert from "node:assert/strict";
import { hrefOf, parseRoute } from "../../../../../src/tools/http/dashboard/client/state/route.ts";
import { pageAt } from "../../../../../src/tools/http/dashboard/client/state/pages.ts";

Deno.test("a dashboard route with special characters keeps its path and query when converted to a URL and parsed back", () => {
  const { path, query } = parseRoute(hrefOf(["groups", "a/b ?#ü"], { partition: "3" }));
  assert.deepEqual(path, ["groups", "a/b ?#ü"]);
  assert.equal(query.get("partition"), "3");
});

Deno.test("an empty URL parses to an empty path, and an invalid percent escape is kept literally", () => {
  assert.deepEqual(parseRoute("").path, []);
  assert.deepEqual(parseRoute("#/").path, []);
  assert.deepEqual(parseRoute("#/topics/%zz").path, ["topics", "%zz"]);
});

Deno.test("a link to a section of the manual resolves to its page", () => {
  assert.equal(pageAt(parseRoute("#/manual/searching/filters").path), "manual/*/*");
});
