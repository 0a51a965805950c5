/** The thread that receives large answers of HTTP may end at any time. The rest is in the conformance suite. */

import assert from "node:assert/strict";
import { Worker } from "node:worker_threads";
import { responseReceiver } from "../../../../../../src/common/platform/adapters/http/response_receiver.ts";
import { denoPlatform } from "../../../../../../src/common/platform/adapters/deno/deno.ts";

Deno.test("when the worker thread that receives HTTP responses exits, pending requests fail and the next request starts a new worker", async () => {
  const threads = new Set<Worker>();
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (this: Worker, ...message) {
    threads.add(this);
    postMessage.apply(this, message);
  };
  const asked = Promise.withResolvers<void>();
  const release = Promise.withResolvers<void>();
  const server = await denoPlatform().http!.serve({ host: "127.0.0.1", port: 0 }, async ({ url }) => {
    if (url.endsWith("/quick")) return new Response("quick");
    asked.resolve();
    await release.promise;
    return new Response("late");
  });
  const receive = (path: string) =>
    responseReceiver.receive(
      new Request(`http://127.0.0.1:${server.address.port}${path}`),
      new Uint8Array(new SharedArrayBuffer(100)),
    );
  try {
    const slow = receive("/slow");
    await asked.promise;
    const failed = assert.rejects(slow, { message: "the thread that receives responses has exited" });
    const [thread] = threads;
    await thread!.terminate();
    await failed;
    assert.equal((await receive("/quick")).byteLength, "quick".length);
    assert.equal(threads.size, 2);
  } finally {
    Worker.prototype.postMessage = postMessage;
    release.resolve();
    await server.stop(0);
  }
});
