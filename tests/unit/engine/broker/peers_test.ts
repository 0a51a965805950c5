/** How a broker asks others whose connections have ended. */

import assert from "node:assert/strict";
import { Peers } from "../../../../src/engine/broker/peers.ts";
import type { NodeId } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { unregisterBroker } from "../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { handlerTable } from "../../../../src/engine/server/shared_apis/api_versions.ts";
import { handler } from "../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../src/engine/server/server.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";

const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: 0 });

async function checkLoss(how: "restarted" | "fenced"): Promise<void> {
  const platform = denoPlatform();
  const network = new MemoryNetwork();
  const limits = {
    maxRequestBytes: 1000,
    maxConnections: 10,
    maxConnectionsPerIp: 10,
    maxIdleMs: 60_000,
    maxInFlight: 8,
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
  server.serve("BROKER", handlerTable([answer], features));
  const other = 2 as NodeId;
  let [epoch, isAlive] = [1, true];
  const peers = new Peers({
    address: () => address,
    epoch: () => epoch,
    isAlive: () => isAlive,
    clock: platform.clock,
    maxIdleMs: () => limits.maxIdleMs,
    connection: {
      network,
      clock: platform.clock,
      timers: platform.timers,
      clientId: "broker-1",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
    },
  });
  const lost = peers.send(other, unregisterBroker, { brokerId: 1 });
  await asked.promise;
  peers.onBrokers([other]);
  if (how === "restarted") epoch = 2;
  else isAlive = false;
  peers.onBrokers([other]);
  await assert.rejects(lost, { name: "NetworkError", code: "closed" });
  assert.equal((await peers.send(other, unregisterBroker, { brokerId: 1 })).errorCode, ErrorCode.NONE);
  peers.close();
  await server.stop(0);
}

for (const how of ["restarted", "fenced"] as const) {
  Deno.test(`a request to a ${how} broker fails at once, and the next request reaches that broker`, () =>
    checkLoss(how));
}

Deno.test("an inter-broker request succeeds after an idle period, whichever broker has the shorter idle timeout", async () => {
  for (const ownIdleMs of [1000, 600_000]) {
    const time = new ManualTime();
    const network = new MemoryNetwork();
    const limits = { maxRequestBytes: 1000, maxConnections: 9, maxConnectionsPerIp: 9, maxInFlight: 8 };
    const loop = { clock: time.clock, timers: time };
    const server = new Server({
      random: NO_JITTER,
      ...loop,
      network,
      logger: silentLogger,
      limits: { ...limits, maxIdleMs: 1000 },
    });
    const address = server.bind("BROKER", { host: "memory", port: 0 });
    const answer = handler(unregisterBroker, () => ({ errorCode: ErrorCode.NONE, errorMessage: null }));
    server.serve("BROKER", handlerTable([answer], features));
    const peers = new Peers({
      address: () => address,
      epoch: () => 1,
      clock: time.clock,
      maxIdleMs: () => ownIdleMs,
      isAlive: () => true,
      connection: {
        network,
        clock: time.clock,
        timers: time,
        clientId: "broker-1",
        softwareVersion: "1",
        requestTimeoutMs: 30_000,
      },
    });
    await peers.send(2 as NodeId, unregisterBroker, { brokerId: 1 });
    time.advance(2000);
    // With the same timeout, the request even begins before the closing of the connection is noticed.
    if (ownIdleMs > 1000) await denoPlatform().timers.yield();
    assert.equal(
      (await peers.send(2 as NodeId, unregisterBroker, { brokerId: 1 })).errorCode,
      ErrorCode.NONE,
    );
    peers.close();
    await server.stop(0);
  }
});
