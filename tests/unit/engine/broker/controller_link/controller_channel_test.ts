/** How a broker finds the active controller, and changes to the next one. */

import assert from "node:assert/strict";
import { ControllerChannel } from "../../../../../src/engine/broker/controller_link/controller_channel.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../../src/common/platform/network/memory_network.ts";
import type { Address } from "../../../../../src/common/platform/network/network.ts";
import type { Timers } from "../../../../../src/common/platform/platform.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { unregisterBroker } from "../../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { handlerTable } from "../../../../../src/engine/server/shared_apis/api_versions.ts";
import { handler } from "../../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../../src/engine/server/server.ts";
import { until } from "../../../../harness/eventually.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { NO_JITTER } from "../../../../harness/no_jitter.ts";

const LIMITS = {
  maxRequestBytes: 1 << 20,
  maxConnections: 100,
  maxConnectionsPerIp: 100,
  maxIdleMs: 60_000,
  maxInFlight: 8,
};

type Answer = () => number | Promise<number>;

/** Controllers in memory, and a channel that is told of one at a time. */
class World {
  readonly network = new MemoryNetwork();
  readonly channel: ControllerChannel;
  readonly #servers: Server[] = [];
  #address: Address | null = null;
  #onChange: () => void = () => {};

  constructor(timers: Timers = denoPlatform().timers, clock = denoPlatform().clock) {
    this.channel = new ControllerChannel({
      random: NO_JITTER,
      network: this.network,
      timers,
      clock,
      logger: silentLogger,
      clientId: "broker-1",
      softwareVersion: "1",
      requestTimeoutMs: 30_000,
      controllerAddress: () => this.#address,
      onControllerChange: (listener) => this.#onChange = listener,
    });
  }

  /** Starts a controller that answers with an error code; resolves with its address and who has connected. */
  controller(answer: Answer): { readonly address: Address; readonly connections: Set<number> } {
    const server = new Server({
      ...denoPlatform(),
      network: this.network,
      logger: silentLogger,
      limits: LIMITS,
    });
    const address = server.bind("CONTROLLER", { host: "memory", port: 0 });
    const connections = new Set<number>();
    const handlers = [handler(unregisterBroker, async (_request, { connection }) => {
      connections.add(connection.id);
      return { errorCode: await answer(), errorMessage: null };
    })];
    const features = () => ({ supported: [], finalized: new Map(), finalizedEpoch: 0 });
    server.serve("CONTROLLER", handlerTable(handlers, features));
    this.#servers.push(server);
    return { address, connections };
  }

  /** The channel hears of another active controller, or of none. */
  activate(address: Address | null): void {
    this.#address = address;
    this.#onChange();
  }

  ask(): Promise<number> {
    return this.channel.send(unregisterBroker, { brokerId: 1 }).then(({ errorCode }) => errorCode);
  }

  async stop(): Promise<void> {
    this.channel.close();
    for (const server of this.#servers) await server.stop(0);
  }
}

/** Time that stands still: whatever happens does not happen because of a timer. */
const noTime: Timers = {
  after: () => ({ cancel: () => {} }),
  sleep: () => new Promise(() => {}),
  yield: () => Promise.resolve(),
};

Deno.test("the controller channel queues a request while no controller is known, and sends it once a controller becomes active", async () => {
  const world = new World(noTime);
  const { address } = world.controller(() => ErrorCode.NONE);
  const answer = world.ask();
  world.activate(null);
  world.activate(address);
  assert.equal(await answer, ErrorCode.NONE);
  await world.stop();
});

Deno.test("a request pending at a hung controller is resent to the next active controller", async () => {
  const world = new World(noTime);
  let asked: () => void = () => {};
  const isAsked = new Promise<void>((resolve) => asked = resolve);
  const hanging = world.controller(() => {
    asked();
    return new Promise(() => {});
  });
  const next = world.controller(() => ErrorCode.NONE);
  world.activate(hanging.address);
  const answer = world.ask();
  await isAsked;
  // An election: nobody leads for a moment.
  world.activate(null);
  world.activate(next.address);
  assert.equal(await answer, ErrorCode.NONE);
  await world.stop();
});

Deno.test("a request to a controller that is not active yet is retried on the same connection", async () => {
  const world = new World();
  let asked = 0;
  const slow = world.controller(() => asked++ < 3 ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE);
  world.activate(slow.address);
  assert.equal(await world.ask(), ErrorCode.NONE);
  assert.equal(slow.connections.size, 1);
  await world.stop();
});

Deno.test("a timed-out controller request causes no other request to be resent, and later requests use a new connection", async () => {
  const time = new ManualTime();
  const world = new World(time, time.clock);
  let asked = 0;
  const held = Promise.withResolvers<number>();
  const { address, connections } = world.controller(() => ++asked === 1 ? held.promise : ErrorCode.NONE);
  world.activate(address);
  const late = world.channel.send(unregisterBroker, { brokerId: 1 }, { timeoutMs: 50 });
  const patient = world.ask();
  await until(() => asked === 1, "the first request");
  time.advance(50);
  await assert.rejects(late, /no response within/);
  assert.equal(await world.ask(), ErrorCode.NONE);
  held.resolve(ErrorCode.NONE);
  assert.equal(await patient, ErrorCode.NONE);
  assert.deepEqual([asked, connections.size], [3, 2]);
  await world.stop();
});

Deno.test("a request pending on the same connection as a timed-out request is resent to the next controller", async () => {
  const time = new ManualTime();
  const world = new World(time, time.clock);
  let isAsked = false;
  const hanging = world.controller(() => {
    isAsked = true;
    return new Promise(() => {});
  });
  const next = world.controller(() => ErrorCode.NONE);
  world.activate(hanging.address);
  const late = world.channel.send(unregisterBroker, { brokerId: 1 }, { timeoutMs: 50 });
  const patient = world.ask();
  await until(() => isAsked, "the first request");
  time.advance(50);
  await assert.rejects(late, /no response within/);
  world.activate(next.address);
  assert.equal(await patient, ErrorCode.NONE);
  await world.stop();
});

Deno.test("closing the controller channel rejects its pending requests", async () => {
  const world = new World(noTime);
  const answer = world.ask();
  world.channel.close();
  await assert.rejects(answer, /no controller is active/);
  await world.stop();
});

Deno.test("a controller connection that opens after its request has timed out is reused for the next request", async () => {
  const world = new World();
  const { address, connections } = world.controller(() => ErrorCode.NONE);
  const connect = world.network.connect.bind(world.network);
  let attempts = 0;
  world.network.connect = async (to) => {
    attempts++;
    await denoPlatform().timers.sleep(60);
    return await connect(to);
  };
  world.activate(address);
  const late = world.channel.send(unregisterBroker, { brokerId: 1 }, { timeoutMs: 20 });
  await assert.rejects(late, /connection timeout/);
  assert.equal(await world.ask(), ErrorCode.NONE);
  assert.deepEqual([attempts, connections.size], [1, 1]);
  await world.stop();
});
