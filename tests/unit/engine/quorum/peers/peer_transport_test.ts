/** Requests to other controllers, over connections that end or are accepted late. */

import assert from "node:assert/strict";
import { PeerTransport } from "../../../../../src/engine/quorum/peers/peer_transport.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../../src/common/platform/network/memory_network.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { describeCluster } from "../../../../../src/common/protocol/messages/60_describe_cluster.ts";
import { handlerTable } from "../../../../../src/engine/server/shared_apis/api_versions.ts";
import { type ConnectionInfo, handler } from "../../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../../src/engine/server/server.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

const LIMITS = {
  maxRequestBytes: 1 << 20,
  maxConnections: 100,
  maxConnectionsPerIp: 100,
  maxIdleMs: 60_000,
  maxInFlight: 8,
};

const REQUEST_TIMEOUT_MS = 2_000;

/** The network is in memory, so all that can happen without the clock happens before the next timer. */
const settle = () => new Promise((resolve) => setTimeout(resolve, 0));

function startPeer({ isAccepting = true } = {}) {
  const time = new ManualTime();
  const platform = denoPlatform();
  const network = new MemoryNetwork();
  const server = new Server({ ...platform, network, logger: silentLogger, limits: LIMITS });
  const address = server.bind("CONTROLLER", { host: "memory", port: 0 });
  const connections: ConnectionInfo[] = [];
  const answers = handler(describeCluster, (_request, { connection }) => {
    connections.push(connection);
    return { errorCode: ErrorCode.NONE, errorMessage: null, clusterId: "c", controllerId: 1, brokers: [] };
  });
  const accept = () =>
    server.serve(
      "CONTROLLER",
      handlerTable([answers], () => ({ supported: [], finalized: new Map(), finalizedEpoch: 0 })),
    );
  if (isAccepting) accept();
  const transport = new PeerTransport({
    network,
    clock: time.clock,
    timers: time,
    clientId: "test",
    softwareVersion: "1",
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
  });
  const ask = () =>
    transport.send([{ name: "CONTROLLER", ...address }], describeCluster, {
      includeClusterAuthorizedOperations: false,
    }, REQUEST_TIMEOUT_MS);
  const stopPeer = () => server.stop(100);
  const stop = async () => {
    transport.close();
    await stopPeer();
  };
  return { time, accept, ask, connections, stopPeer, stop };
}

Deno.test("a connection that the peer closed while idle is reopened, and the peer does not count as dead", async () => {
  const { ask, connections, stop } = startPeer();
  assert.equal((await ask()).clusterId, "c");
  connections[0]!.close();
  await settle();
  assert.equal((await ask()).clusterId, "c");
  assert.notEqual(connections[0]!.id, connections[1]!.id);
  await stop();
});

Deno.test("a request to a peer whose process has exited fails with a connection-refused error", async () => {
  const { ask, stopPeer, stop } = startPeer();
  await ask();
  await stopPeer();
  await assert.rejects(ask, (error) => error instanceof NetworkError && error.code === "refused");
  await stop();
});

Deno.test("a request reaches an overloaded peer that accepts the connection within four request timeouts", async () => {
  const { time, accept, ask, stop } = startPeer({ isAccepting: false });
  const outcome = ask().then(({ clusterId }) => clusterId, String);
  await settle();
  time.advance(4 * REQUEST_TIMEOUT_MS - 1);
  await settle();
  accept();
  assert.equal(await outcome, "c");
  await stop();
});

Deno.test("a request to a peer that never accepts the connection fails after four request timeouts", async () => {
  const { time, ask, stop } = startPeer({ isAccepting: false });
  const codes: string[] = [];
  ask().catch((error: NetworkError) => codes.push(error.code));
  await settle();
  time.advance(4 * REQUEST_TIMEOUT_MS - 1);
  await settle();
  assert.equal(codes.length, 0);
  time.advance(1);
  await settle();
  assert.deepEqual(codes, ["timeout"]);
  await stop();
});
