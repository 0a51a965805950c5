/** The first request for a route loads the program that serves it: others have their turns meanwhile. */

import assert from "node:assert/strict";
import { loadApp } from "../../../../src/tools/http/load_app.ts";
import { fakeContext } from "./fake_context.ts";
import { fetchResponseOf } from "../../../../src/common/platform/http_messages.ts";

Deno.test("loading the routes yields to the event loop several times, and the loaded app serves /openapi.json", async () => {
  const { context, time } = fakeContext({});
  const random = { ...context.random, bytes: (length: number) => new Uint8Array(length) };
  const app = await loadApp({ ...context, random });
  assert(time.yields >= 6, `others had ${time.yields} turns`);
  const answer = await app(new Request("http://localhost/openapi.json"), {
    remote: { host: "127.0.0.1", port: 1 },
  });
  assert.equal(answer.status, 200);
  assert(
    (await fetchResponseOf(answer).json()).paths["/topics/{topic}/partitions/{partition}/consume"] !==
      undefined,
  );
});
