/** Large answers, and clients that do not take them. */

import assert from "node:assert/strict";
import { fetchResponseOf } from "../../../../src/common/platform/http_messages.ts";
import { HttpLoad } from "../../../../src/tools/http/load.ts";
import { Problem } from "../../../../src/tools/admin/problem.ts";

function newLoad() {
  const time = { nowMs: 0 };
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs };
  return { time, load: new HttpLoad({ maxRequests: 10, maxQueuedBytes: 150_000 }, clock) };
}

const large = "é".repeat(100_000);

const user = "loud";

function respond(load: HttpLoad, text: string, head: Parameters<HttpLoad["respond"]>[1]): Response {
  return fetchResponseOf(load.respond([text], head));
}

Deno.test("a large response arrives unchanged, and its memory is released as it is read", async () => {
  const { load } = newLoad();
  const response = respond(load, large, { user, status: 207, headers: { "x-one": "1" } });
  assert.deepEqual([response.status, response.headers.get("x-one")], [207, "1"]);
  assert.equal(load.heldBytes, 0, "nobody reads it yet, as with HEAD");
  assert.equal(await response.text(), large);
  assert.equal(load.heldBytes, 0);
});

Deno.test("unread response bodies over the memory budget cause the next large response to be refused, and are dropped after 5 s", async () => {
  const { load, time } = newLoad();
  const reader = respond(load, large, { user }).body!.getReader();
  await reader.read();
  await respond(load, large, { user }).body!.getReader().read();
  assert.equal(load.heldBytes, 2 * (200_000 - 65_536));
  assert.throws(
    () => respond(load, large, { user }),
    (error) =>
      error instanceof Problem && error.status === 503 && /http\.max\.queued\.bytes/.test(error.message),
  );
  assert.equal(await respond(load, "small", { user }).text(), "small");
  time.nowMs = 4_000;
  await reader.read();
  time.nowMs = 6_000;
  assert.equal(
    await respond(load, large, { user }).text(),
    large,
    "the one that took nothing for 5 s is gone",
  );
  assert.equal(load.heldBytes, 200_000 - 2 * 65_536);
  await reader.cancel();
  assert.equal(load.heldBytes, 0);
});

Deno.test("while one user's bodies fill the memory, another user gets large responses and bodies", async () => {
  const { load } = newLoad();
  load.holdBody(user, 150_000);
  assert.throws(() => respond(load, large, { user }), /http.max.queued.bytes/);
  assert.equal(await respond(load, large, { user: "calm" }).text(), large);
  load.holdBody("calm", 100_000).release();
});
