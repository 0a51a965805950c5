import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { listenHttp } from "../../../../src/tools/http/listen.ts";

const eventStream = (text: string) =>
  new Response(text, { headers: { "content-type": "text/event-stream" } });

Deno.test("an EventSource resumes after the server was unavailable, and other clients get status 503", async () => {
  const ids: (string | null)[] = [];
  const at = { address: { host: "127.0.0.1", port: 0 }, isChosen: true, tls: undefined };
  const server = await listenHttp(denoPlatform().http!, at, ({ headers }) => {
    switch (ids.push(headers.get("last-event-id"))) {
      case 1:
        return eventStream("retry: 1\nid: 7\nevent: start\ndata: first\n\n");
      case 3:
        return eventStream("data: resumed\n\n");
      default:
        return new Response(null, { status: 503 });
    }
  }, silentLogger);
  const url = `http://127.0.0.1:${server.address.port}/`;
  const source = new EventSource(url);
  try {
    const data = await new Promise((resolve) => {
      source.onmessage = ({ data }) => resolve(data);
      source.onerror = () => source.readyState === EventSource.CLOSED && resolve("closed");
    });
    source.close();
    assert.deepEqual([data, ids], ["resumed", [null, "7", "7"]]);
    const response = await fetch(url, { headers: { accept: "text/event-stream" } });
    await response.body?.cancel();
    assert.equal(response.status, 503);
  } finally {
    await server.stop(0);
  }
});
