/** A worker that sends a small request every 10 ms to the port that it is given, and posts each new longest wait. */

import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { sleep } from "../peers/process.ts";

self.onmessage = async ({ data: port }) => {
  using client = await WireClient.connect({ host: "127.0.0.1", port });
  await client.send(apiVersions, 0, {});
  for (let longestMs = 0;; await sleep(10)) {
    const startMs = performance.now();
    await client.send(apiVersions, 0, {});
    const waitMs = performance.now() - startMs;
    if (waitMs > longestMs) self.postMessage(longestMs = waitMs);
  }
};
