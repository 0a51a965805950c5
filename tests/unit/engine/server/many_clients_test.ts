/** Many clients at once do not keep the others waiting for all of them. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import { codecOf } from "../../../../src/common/protocol/codec.ts";
import { requestHeader } from "../../../../src/common/protocol/header.ts";
import { saslAuthenticate } from "../../../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { handlerTable } from "../../../../src/engine/server/shared_apis/api_versions.ts";
import { handler, HandlerTable } from "../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../src/engine/server/server.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";
import { turnsByHand } from "../../../harness/turns_by_hand.ts";

const LARGE_BYTES = 100_000;

/** A server whose turns the test ends. Its clock stands still unless the test moves it. */
function serverByHand() {
  const { clock, timers } = denoPlatform();
  const turns = turnsByHand();
  const network = new MemoryNetwork();
  const time = { nowMs: 0 };
  const server = new Server({
    random: NO_JITTER,
    network,
    clock: { ...clock, monotonicMs: () => time.nowMs },
    timers: { ...timers, yield: turns.yield },
    logger: silentLogger,
    limits: {
      maxRequestBytes: 2 * LARGE_BYTES,
      maxConnections: 100,
      maxConnectionsPerIp: 100,
      maxIdleMs: 60_000,
      maxInFlight: 1,
    },
  });
  return { server, network, turns, time, address: server.bind("TEST", { host: "memory", port: 0 }) };
}

const arrival = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("ten connections that disconnect at once are cleaned up four per event-loop iteration", async () => {
  const { server, network, turns, address } = serverByHand();
  const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: -1 });
  server.serve("TEST", handlerTable([], features, { clusterId: "here", nodeId: 1 }));
  const clients = await Promise.all(Array.from({ length: 10 }, () => network.connect(address)));
  while (turns.waiting.length > 0) await turns.next();
  const open = [server.stats.connectionsOpen];
  for (const client of clients) client.close();
  await arrival();
  open.push(server.stats.connectionsOpen);
  while (turns.waiting.length > 0) {
    await turns.next();
    open.push(server.stats.connectionsOpen);
  }
  assert.deepEqual(open, [10, 6, 2, 0, 0]);
  await server.stop(0);
});

/** A request whose only field has so many bytes. */
function requestOf(bytes: number): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt32(0);
  codecOf(requestHeader, 1).encode(writer, {
    requestApiKey: saslAuthenticate.key,
    requestApiVersion: 0,
    correlationId: 1,
    clientId: "test",
  });
  codecOf(saslAuthenticate.request, 0).encode(writer, { authBytes: new Uint8Array(bytes) });
  writer.setInt32(0, writer.position - 4);
  return writer.toBytes();
}

Deno.test("a small request is served before large ones that are waiting", async () => {
  const { server, network, turns, time, address } = serverByHand();
  const served: number[] = [];
  const answer = handler(saslAuthenticate, ({ authBytes }) => {
    served.push(authBytes.length);
    time.nowMs += 10;
    return { errorCode: 0, errorMessage: null, authBytes: new Uint8Array(0) };
  });
  server.serve("TEST", new HandlerTable([answer]));
  const clients = await Promise.all(Array.from({ length: 20 }, () => network.connect(address)));
  for (const client of clients) {
    await client.write(requestOf(0));
    do await turns.next(); while (turns.waiting.length > 0);
    await client.read(new Uint8Array(100));
  }
  served.length = 0;
  const [small, ...others] = clients;
  for (const client of others) void client.write(requestOf(LARGE_BYTES));
  await arrival();
  const before = served.length;
  assert.ok(before < others.length, "the turn has no time for all");
  await small!.write(requestOf(1));
  await arrival();
  assert.equal(served.length, before, "nor for the small one");
  await turns.next();
  assert.equal(served[before], 1);
  const stopped = server.stop(0);
  while (turns.waiting.length > 0) await turns.next();
  await stopped;
});
