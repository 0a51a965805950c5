import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { MEMORY_HOST } from "../../../src/common/platform/network/compose_networks.ts";
import { MemoryNetwork } from "../../../src/common/platform/network/memory_network.ts";
import { OwnClients } from "../../../src/node/own_clients.ts";
import { ManualTime } from "../../harness/log_world.ts";
import { Prng } from "../../simulator/prng.ts";

Deno.test("the clients of a controller-only node bootstrap from the inter-broker listener", () => {
  const host = "127.0.0.1";
  const endpoints = [{ name: "EXTERNAL", host, port: 1 }, { name: "INTERNAL", host, port: 2 }];
  const context = {
    config: new Map([["inter.broker.listener.name", "INTERNAL"]]),
    image: () => ({ brokers: new Map([[1, { id: 1, fenced: false, endpoints }]]) }),
    platform: {},
    towards: {},
    logins: {},
  };
  assert.deepEqual(new OwnClients(context as never).options("test").bootstrap, [{ host, port: 2 }]);
});

Deno.test("a pause of the node does not count against the timeouts of its own clients", async () => {
  const [time, network] = [new ManualTime(), new MemoryNetwork()];
  const { address } = network.listen({ host: MEMORY_HOST, port: 0 });
  const endpoints = [{ name: "INTERNAL", ...address }];
  let pausedMs = 0;
  const context = {
    config: new Map([["inter.broker.listener.name", "INTERNAL"]]),
    image: () => ({ brokers: new Map([[1, { id: 1, fenced: false, endpoints }]]) }),
    platform: { clock: time.clock, timers: time, random: new Prng(1) },
    logger: silentLogger,
    towards: { brokers: network },
    logins: { brokers: null },
    pausedMs: () => pausedMs,
  };
  const { connectionOptions, options } = new OwnClients(context as never).open("test");
  let outcome = "waiting";
  ClientConnection.open(address, { ...connectionOptions, mayBeBalanced: false })
    .catch((error) => void (outcome = error.message));
  const pass = async (ms: number) => {
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      await setImmediate();
      time.advance(1_000);
    }
    await setImmediate();
  };
  await setImmediate();
  pausedMs = 2 * options.connectTimeoutMs;
  await pass(pausedMs);
  assert.equal(outcome, "waiting");
  await pass(options.connectTimeoutMs);
  assert.match(outcome, /no response within/);
});
