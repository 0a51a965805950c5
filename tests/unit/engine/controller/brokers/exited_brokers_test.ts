/** Brokers whose processes are gone are found out at once, without the session timeout of KIP-631. */

import assert from "node:assert/strict";
import { MemoryNetwork } from "../../../../../src/common/platform/network/memory_network.ts";
import type { Listener } from "../../../../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { brokerRegistration } from "../../../../../src/common/protocol/messages/62_broker_registration.ts";
import { SUPPORTED_FEATURES } from "../../../../../src/common/metadata/features.ts";
import { featureRanges } from "../../../../../src/common/metadata/replay/image_snapshot.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { World } from "../world.ts";

/** A controller and brokers that listen, as long as their processes live. */
async function startCluster(ids: readonly number[]) {
  const network = new MemoryNetwork();
  const world = await World.start({}, network);
  const listeners = new Map<number, Listener>();
  const directories = new Map<number, Uuid>();
  for (const id of ids) {
    listeners.set(id, network.listen({ host: "127.0.0.1", port: 9092 + id }));
    directories.set(id, world.uuid());
    await world.addBroker(id, { logDirs: [directories.get(id)!] });
  }
  const kill = (id: number) => {
    listeners.get(id)!.close();
    world.connection(`broker ${id}`).close();
  };
  return { world, network, listeners, directories, kill };
}

function isFenced(world: World, id: number): boolean | undefined {
  return [...world.controller.image.brokers.values()].find((broker) => broker.id === id)?.fenced;
}

function register(world: World, id: number, port: number, logDirs: readonly Uuid[], connection = "test") {
  const request = {
    brokerId: id,
    clusterId: world.controller.image.clusterId,
    incarnationId: world.uuid(),
    listeners: [{ name: "PLAINTEXT", host: "127.0.0.1", port, securityProtocol: 0 }],
    features: featureRanges(SUPPORTED_FEATURES),
    rack: null,
    logDirs,
    previousBrokerEpoch: -1,
  };
  return world.ask(brokerRegistration, request, brokerRegistration.request.versions.max, connection);
}

/** Lets so much time pass, in steps in which whatever is due can run. */
async function pass(world: World, durationMs: number): Promise<void> {
  for (let ms = 0; ms < durationMs; ms += 100) {
    world.run(100);
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
}

Deno.test("a killed broker is fenced as soon as its controller connection closes, and its partitions get new leaders", async () => {
  const { world, kill } = await startCluster([1, 2]);
  await world.createTopic("t", { assignments: [[2, 1]] });
  const beforeMs = world.time.nowMs;
  kill(2);
  await world.until(() => isFenced(world, 2) === true);
  assert.equal(world.time.nowMs, beforeMs);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1]]);
  assert.equal(isFenced(world, 1), false);
  await world.controller.shutdown();
});

Deno.test("a broker is not fenced if its controller connection closes but its listener still accepts connections", async () => {
  const { world } = await startCluster([1, 2]);
  world.connection("broker 2").close();
  await pass(world, 2000);
  assert.equal(isFenced(world, 2), false);
  await world.controller.shutdown();
});

Deno.test("a broker whose listener closes shortly after its controller connection is fenced by a later probe", async () => {
  const { world, listeners } = await startCluster([1, 2]);
  world.connection("broker 2").close();
  await new Promise((resolve) => setTimeout(resolve, 0));
  listeners.get(2)!.close();
  assert.equal(isFenced(world, 2), false);
  world.time.advance(20);
  await world.until(() => isFenced(world, 2) === true);
  await world.controller.shutdown();
});

Deno.test("a new active controller probes every broker, and fences those that died with the old controller", async () => {
  const { world, listeners } = await startCluster([1, 2, 3]);
  await world.createTopic("t", { assignments: [[2, 3]] });
  const old = world.controller;
  await old.shutdown();
  listeners.get(2)!.close();
  await world.open();
  await pass(world, 1_400);
  assert.equal(
    isFenced(world, 2),
    false,
    "a firewall may refuse for a broker that is searching for this controller",
  );
  await pass(world, 200);
  await world.until(() => isFenced(world, 2) === true);
  assert.deepEqual([isFenced(world, 3), world.partition("t").leader], [false, 3]);
  await world.controller.shutdown();
});

Deno.test("a broker whose address has always refused the controller keeps its id and is not fenced when it reconnects", async () => {
  const { world } = await startCluster([]);
  const epoch = await world.addBroker(2);
  world.connection("broker 2").close();
  await pass(world, 3_000);
  assert.equal(isFenced(world, 2), false);
  await world.heartbeat(2, epoch);
  const { errorCode } = await register(world, 2, 9999, [world.uuid()]);
  assert.equal(errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  await world.controller.shutdown();
});

Deno.test("a killed broker can re-register immediately with the same directory or address", async () => {
  const { world, directories, network, kill } = await startCluster([2, 3, 4]);
  // Its connection may look open a little longer.
  const next = register(world, 2, 9094, [directories.get(2)!]);
  await new Promise((resolve) => setTimeout(resolve, 0));
  world.connection("broker 2").close();
  assert.equal((await next).errorCode, ErrorCode.NONE);
  // A wiped disk at the old address, whose old process is known to be gone.
  kill(3);
  network.listen({ host: "127.0.0.1", port: 9095 });
  assert.equal((await register(world, 3, 9095, [world.uuid()])).errorCode, ErrorCode.NONE);
  // Somewhere else, and nobody listens at the old place.
  assert.equal(
    (await register(world, 4, 9999, [world.uuid()])).errorCode,
    ErrorCode.DUPLICATE_BROKER_REGISTRATION,
  );
  kill(4);
  await world.until(() => isFenced(world, 4) === true);
  assert.equal((await register(world, 4, 9999, [world.uuid()])).errorCode, ErrorCode.NONE);
  await world.controller.shutdown();
});

Deno.test("a late registration from a dead broker process gets DUPLICATE_BROKER_REGISTRATION, and its successor stays registered", async () => {
  const { world, directories, kill } = await startCluster([1]);
  const logDirs = [directories.get(1)!];
  kill(1);
  const { brokerEpoch } = await register(world, 1, 9093, logDirs, "successor");
  // Before the successor's first heartbeat, and after it.
  for (const isBefore of [true, false]) {
    const late = register(world, 1, 9093, logDirs, "dead");
    world.connection("dead").close();
    assert.equal((await late).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION, String(isBefore));
    assert.equal((await world.heartbeat(1, brokerEpoch)).errorCode, ErrorCode.NONE);
  }
  // The end of the dead one may not get here, but its successor is heard.
  const silent = register(world, 1, 9093, logDirs, "cut off");
  await pass(world, 1000);
  await world.heartbeat(1, brokerEpoch);
  await pass(world, 3000);
  assert.equal((await silent).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  await world.controller.shutdown();
});

Deno.test("a restarted broker can register after one missed heartbeat, even if the old process's connection still looks open", async () => {
  const { world, directories } = await startCluster([1]);
  const next = register(world, 1, 9093, [directories.get(1)!], "next");
  await pass(world, 3100);
  assert.equal((await next).errorCode, ErrorCode.NONE);
  await world.controller.shutdown();
});

Deno.test("the only broker that returns with its records becomes leader, although the two other ISR members are dead", async () => {
  const { world, listeners, directories } = await startCluster([1, 2, 3]);
  await world.createTopic("t", { assignments: [[1, 2, 3]] });
  const { epoch } = [...world.controller.image.brokers.values()].find(({ id }) => id === 1)!;
  await world.controller.shutdown();
  await world.open();
  const back = world.addBroker(1, { previousEpoch: epoch, logDirs: [directories.get(1)!] });
  await new Promise((resolve) => setTimeout(resolve, 0));
  // The two others are gone for good, and the new controller finds out only now.
  for (const id of [2, 3]) listeners.get(id)!.close();
  await pass(world, 2000);
  await back;
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1]]);
  await world.controller.shutdown();
});
