/** How a broker asks others that are killed and start again at the same address. */

import assert from "node:assert/strict";
import { Peers } from "../../../src/broker/peers.ts";
import type { NodeId } from "../../../src/core/ids.ts";
import { silentLogger } from "../../../src/core/logger.ts";
import { denoPlatform } from "../../../src/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../src/platform/network/memory_network.ts";
import { ErrorCode } from "../../../src/protocol/error_codes.ts";
import { unregisterBroker } from "../../../src/protocol/messages/64_unregister_broker.ts";
import { handlerTable } from "../../../src/server/shared_apis/api_versions.ts";
import { handler } from "../../../src/server/handlers.ts";
import { Server } from "../../../src/server/server.ts";

Deno.test("what a process was asked that is another one now fails at once, and the next question reaches that one", async () => {
  const platform = denoPlatform();
  const network = new MemoryNetwork();
  const limits = {
    ...{
      maxRequestBytes: 1000,
      maxConnections: 10,
      maxConnectionsPerIp: 10,
      maxIdleMs: 60_000,
      maxInFlight: 8,
    },
  };
  const server = new Server({ ...platform, network, logger: silentLogger, limits });
  const address = server.bind("BROKER", { host: "memory", port: 0 });
  const asked = Promise.withResolvers<void>();
  let isFirst = true;
  const answer = handler(unregisterBroker, async () => {
    if (isFirst) {
      isFirst = false;
      asked.resolve();
      await new Promise(() => {});
    }
    return { errorCode: ErrorCode.NONE, errorMessage: null };
  });
  const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: 0 });
  server.serve("BROKER", handlerTable([answer], features));
  const other = 2 as NodeId;
  let epoch = 1;
  const peers = new Peers({
    address: () => address,
    epoch: () => epoch,
    connection: {
      network,
      timers: platform.timers,
      clientId: "broker-1",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
    },
  });
  const lost = peers.send(other, unregisterBroker, { brokerId: 1 });
  await asked.promise;
  peers.onBrokers([other]);
  epoch = 2;
  peers.onBrokers([other]);
  await assert.rejects(lost, { name: "NetworkError" });
  assert.equal((await peers.send(other, unregisterBroker, { brokerId: 1 })).errorCode, ErrorCode.NONE);
  peers.close();
  await server.stop(0);
});
