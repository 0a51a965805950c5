/** Where the registry of a cluster's own nodes is. */

import assert from "node:assert/strict";
import { httpPlace } from "../../../../src/tools/access/schemas/registry.ts";

Deno.test("the registry address uses the broker's host for a wildcard http.listen, and is absent if a remote broker listens on loopback", () => {
  const near = { host: "127.0.0.1", port: 9092 };
  const far = { host: "kafka-1", port: 9092 };
  assert.deepEqual(httpPlace("127.0.0.1:8080", near), { host: "127.0.0.1", port: 8080 });
  assert.equal(httpPlace("127.0.0.1:8080", far), null, "this machine's port 8080 is somebody else's");
  assert.deepEqual(httpPlace("0.0.0.0:8080", far), { host: "kafka-1", port: 8080 });
  assert.deepEqual(httpPlace("[::]:8080", far), { host: "kafka-1", port: 8080 });
  assert.deepEqual(httpPlace("10.0.0.7:8080", far), { host: "10.0.0.7", port: 8080 });
  for (const none of ["off", "", "127.0.0.1:0"]) assert.equal(httpPlace(none, near), null);
});
