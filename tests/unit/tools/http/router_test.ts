/** How a method and a path select a route. */

import assert from "node:assert/strict";
import { matcherOf } from "../../../../src/tools/http/router.ts";

const match = matcherOf([
  { method: "GET", path: "/" },
  { method: "GET", path: "/openapi.json" },
  { method: "GET", path: "/groups" },
  { method: "GET", path: "/groups/all" },
  { method: "GET", path: "/groups/{group}" },
  { method: "DELETE", path: "/groups/{group}" },
  { method: "POST", path: "/groups/{group}/topics/{topic}" },
]);

function routeOf(method: string, path: string) {
  const found = match(method, path);
  return found?.entry ? [found.entry.path, { ...found.params }] : found?.methods ?? null;
}

Deno.test("the first route that fits a path is chosen, and HEAD finds that of GET", () => {
  assert.deepEqual(routeOf("GET", "/"), ["/", {}]);
  assert.deepEqual(routeOf("HEAD", "/groups"), ["/groups", {}]);
  assert.deepEqual(routeOf("GET", "/groups/all"), ["/groups/all", {}]);
  assert.deepEqual(routeOf("DELETE", "/groups/all"), ["/groups/{group}", { group: "all" }]);
});

Deno.test("percent-escapes are decoded once in each segment, and an escaped slash stays in its parameter", () => {
  for (const group of ["a/topics/b", "100%", "%2F", "é 😀", "a\nb", "{group}", ":.a:b"]) {
    const escaped = encodeURIComponent(group);
    assert.deepEqual(routeOf("GET", `/groups/${escaped}`), ["/groups/{group}", { group }]);
    assert.deepEqual(routeOf("POST", `/%67roups/${escaped}/topic%73/a:b`), [
      "/groups/{group}/topics/{topic}",
      { group, topic: "a:b" },
    ]);
  }
});

Deno.test("a known path names its methods, and any other path has no route", () => {
  assert.deepEqual(routeOf("PUT", "/groups/g"), ["GET", "DELETE"]);
  for (const path of ["/groups/", "/groups//topics/t", "/groups/g/topics", "/groups%2Fg", "/openapi-json"]) {
    assert.equal(routeOf("GET", path), null, path);
  }
});
