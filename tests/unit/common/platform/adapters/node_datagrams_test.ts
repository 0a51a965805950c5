import assert from "node:assert/strict";
import dns from "node:dns";
import { nodeDatagrams } from "../../../../../src/common/platform/adapters/node/node_datagrams.ts";
import { eventually } from "../../../../harness/eventually.ts";

Deno.test("datagrams go to the last known address while DNS fails", async () => {
  const heard: number[] = [];
  const socket = await nodeDatagrams.open({ host: "127.0.0.1", port: 0 }, (bytes) => heard.push(bytes[0]!));
  const { lookup } = dns;
  const { now } = performance;
  try {
    for (const minute of [0, 1, 2]) {
      performance.now = () => minute * 60_000;
      Object.assign(dns, {
        lookup(
          name: string,
          _options: unknown,
          done: (error: Error | null, found?: dns.LookupAddress[]) => void,
        ) {
          if (name === "localhost" && minute > 0) done(new Error("DNS is down"));
          else done(null, [{ address: "127.0.0.1", family: 4 }]);
        },
      });
      socket.send(Uint8Array.of(minute), { host: "localhost", port: socket.address.port });
    }
  } finally {
    Object.assign(dns, { lookup });
    performance.now = now;
  }
  try {
    await eventually(() => assert.deepEqual(heard.toSorted(), [0, 1, 2]));
  } finally {
    socket.close();
  }
});
