import assert from "node:assert/strict";
import type { NodeId } from "../../../../../src/common/core/ids.ts";
import { SUPPORTED_FEATURES } from "../../../../../src/common/metadata/features.ts";
import { featureRanges } from "../../../../../src/common/metadata/replay/image_snapshot.ts";
import { isRemoved } from "../../../../../src/common/metadata/removed_nodes.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { brokerRegistration } from "../../../../../src/common/protocol/messages/62_broker_registration.ts";
import { addRaftVoter } from "../../../../../src/common/protocol/messages/80_add_raft_voter.ts";
import { unregisterBroker } from "../../../../../src/common/protocol/messages/64_unregister_broker.ts";
import { NODE, World } from "../world.ts";

const SESSION_MS = 9000;
const one = 1 as NodeId;

function register(world: World, changes: Partial<Parameters<typeof request>[1]> = {}) {
  return world.ask(brokerRegistration, request(world, changes));
}

function request(world: World, changes: {
  clusterId?: string;
  features?: ReturnType<typeof featureRanges>;
  logDirs?: string[];
  isMigratingZkBroker?: boolean;
  joins?: boolean;
}) {
  return {
    brokerId: 1,
    clusterId: world.controller.image.clusterId,
    incarnationId: world.uuid() as string,
    listeners: [{ name: "PLAINTEXT", host: "h", port: 1, securityProtocol: 0 }],
    features: featureRanges(SUPPORTED_FEATURES),
    rack: "r",
    logDirs: [world.uuid() as string],
    ...changes,
  };
}

Deno.test("a broker's epoch is the offset of its registration record, and the broker is fenced until it reaches that offset (KIP-631)", async () => {
  const world = await World.start();
  const { brokerEpoch } = await register(world);
  const broker = world.controller.image.brokers.get(one);
  assert.deepEqual([broker?.epoch, broker?.fenced, broker?.rack], [brokerEpoch, true, "r"]);
  const behind = await world.heartbeat(1, brokerEpoch, { offset: brokerEpoch - 1 });
  assert.deepEqual([behind.isCaughtUp, behind.isFenced], [false, true]);
  const caughtUp = await world.heartbeat(1, brokerEpoch);
  assert.deepEqual([caughtUp.isCaughtUp, caughtUp.isFenced], [true, false]);
  assert.equal(world.controller.image.brokers.get(one)?.fenced, false);
  await world.controller.shutdown();
});

Deno.test("a broker from another cluster, without a required feature, or with invalid directories is refused", async () => {
  const world = await World.start();
  const directory = world.uuid();
  const old = [{ name: "metadata.version", minSupportedVersion: 7, maxSupportedVersion: 29 }];
  const cases: [Parameters<typeof request>[1], number][] = [
    [{ clusterId: "elsewhere" }, ErrorCode.INCONSISTENT_CLUSTER_ID],
    [{ features: old }, ErrorCode.UNSUPPORTED_VERSION],
    [{ features: [] }, ErrorCode.UNSUPPORTED_VERSION],
    [{ logDirs: [directory, directory] }, ErrorCode.INVALID_REGISTRATION],
    [{ logDirs: ["AAAAAAAAAAAAAAAAAAAAAQ"] }, ErrorCode.INVALID_REGISTRATION],
    [{ isMigratingZkBroker: true }, ErrorCode.UNSUPPORTED_VERSION],
  ];
  for (const [changes, errorCode] of cases) {
    assert.equal((await register(world, changes)).errorCode, errorCode, JSON.stringify(changes));
  }
  assert.equal(world.controller.image.brokers.size, 0);
  await world.controller.shutdown();
});

Deno.test("a second process with the same broker id gets DUPLICATE_BROKER_REGISTRATION until the first process's session expires", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(1);
  assert.equal((await register(world)).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  world.run(SESSION_MS);
  assert.equal((await register(world)).errorCode, ErrorCode.NONE);
  assert.equal((await world.heartbeat(1, epoch)).errorCode, ErrorCode.STALE_BROKER_EPOCH);
  await world.controller.shutdown();
});

Deno.test("two registrations of a broker with the same log directories both succeed if the first is not yet committed", async () => {
  // The second was refused, as if the first lived on beside it in the same directory (seed 101011 of 120 s, 4 nodes).
  const world = await World.start();
  const logDirs = [world.uuid() as string];
  const [first, second] = await Promise.all([register(world, { logDirs }), register(world, { logDirs })]);
  assert.deepEqual([first.errorCode, second.errorCode], [ErrorCode.NONE, ErrorCode.NONE]);
  assert.equal(world.controller.image.brokers.get(one)?.epoch, second.brokerEpoch);
  await world.controller.shutdown();
});

Deno.test("after a combined node crashes, its broker can re-register immediately", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.createTopic("t");
  const { logDirs } = world.controller.image.brokers.get(NODE)!;
  await world.crash();
  const { errorCode, brokerEpoch } = await register(world, { logDirs: [...logDirs] });
  assert.equal(errorCode, ErrorCode.NONE);
  // It stopped without flushing: nobody is in sync, but the last leader is all there is (KIP-966).
  assert.deepEqual([world.partition("t").leader, world.partition("t").lastKnownElr], [-1, [1]]);
  await world.heartbeat(1, brokerEpoch);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [1, [1]]);
  await world.controller.shutdown();
});

Deno.test("after a clean stop, the only replica leads again without an unclean election", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(1);
  await world.createTopic("t");
  const stopping = await world.heartbeat(1, epoch, { wantShutDown: true });
  assert.deepEqual(
    [stopping.shouldShutDown, stopping.isFenced, world.partition("t").leader],
    [true, true, -1],
  );
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[], [1]]);
  await world.restart();
  await world.addBroker(1, { previousEpoch: epoch });
  const { leader, isr, elr, leaderRecoveryState, leaderEpoch } = world.partition("t");
  assert.deepEqual([leader, isr, elr, leaderRecoveryState, leaderEpoch], [1, [1], [], 0, 2]);
  await world.controller.shutdown();
});

Deno.test("a broker's replicas stay in the ELR if its process was killed before receiving the registration response", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(1);
  await world.createTopic("t");
  await world.restart();
  // Two processes register and are killed before the answer comes; the third still has what the first one had.
  for (let process = 0; process < 2; process++) {
    await world.addBroker(1, { previousEpoch: epoch, fenced: true });
  }
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[], [1]]);
  const last = await world.addBroker(1, { previousEpoch: epoch });
  assert.deepEqual([world.partition("t").leader, world.partition("t").leaderRecoveryState], [1, 0]);
  // Since it takes part, whoever knows only of the first one may lack what came later.
  await world.restart();
  await world.addBroker(1, { previousEpoch: epoch, fenced: true });
  assert.deepEqual([world.partition("t").elr, world.partition("t").lastKnownElr], [[], [1]]);
  assert.ok(last > epoch);
  await world.controller.shutdown();
});

Deno.test("a broker that stops sending heartbeats is fenced, and its partitions get new leaders", async () => {
  const world = await World.start();
  const silent = await world.addBroker(1);
  const alive = await world.addBroker(2);
  await world.createTopic("t", { assignments: [[1, 2]] });
  // Sessions are looked at now and then, so it may take a little longer.
  for (let ms = 0; ms < SESSION_MS + 2000; ms += 1000) {
    world.run(1000);
    assert.equal((await world.heartbeat(2, alive)).errorCode, 0);
  }
  await world.until(() => world.controller.image.brokers.get(one)?.fenced === true);
  assert.deepEqual([world.partition("t").leader, world.partition("t").isr], [2, [2]]);
  // It is still the same process: it may come back.
  await world.heartbeat(1, silent);
  assert.equal(world.controller.image.brokers.get(one)?.fenced, false);
  assert.deepEqual(world.partition("t").isr, [2]);
  await world.controller.shutdown();
});

Deno.test("no broker is fenced for missed heartbeats while the controller itself was paused", async () => {
  const world = await World.start();
  await world.addBroker(1);
  world.time.advance(10 * SESSION_MS);
  await world.addBroker(2);
  assert.equal(world.controller.image.brokers.get(one)?.fenced, false);
  world.run(SESSION_MS);
  await world.until(() => world.controller.image.brokers.get(one)?.fenced === true);
  await world.controller.shutdown();
});

Deno.test("UnregisterBroker moves the broker's leaderships, and a second request gets BROKER_ID_NOT_REGISTERED", async () => {
  const world = await World.start();
  await world.addBroker(1);
  await world.addBroker(2);
  await world.createTopic("t", { assignments: [[1, 2]] });
  assert.equal((await world.ask(unregisterBroker, { brokerId: 1 })).errorCode, ErrorCode.NONE);
  assert.deepEqual([...world.controller.image.brokers.keys()], [2]);
  assert.equal(world.partition("t").leader, 2);
  assert.equal(
    (await world.ask(unregisterBroker, { brokerId: 1 })).errorCode,
    ErrorCode.BROKER_ID_NOT_REGISTERED,
  );
  await world.controller.shutdown();
});

Deno.test("a broker that was unregistered and returns after an unclean shutdown is not an eligible leader replica (KIP-966)", async () => {
  const world = await World.start();
  const [first, second] = [await world.addBroker(1), await world.addBroker(2)];
  await world.createTopic("t", { assignments: [[1, 2]], configs: { "min.insync.replicas": "2" } });
  await world.heartbeat(2, second, { wantFence: true });
  assert.deepEqual([world.partition("t").isr, world.partition("t").elr], [[1], [2]]);
  await world.ask(unregisterBroker, { brokerId: 2 });
  await world.heartbeat(1, first, { wantFence: true });
  await world.addBroker(2);
  assert.deepEqual([world.partition("t").leader, world.partition("t").elr], [-1, [1]]);
  await world.heartbeat(1, first);
  assert.equal(world.partition("t").leader, 1);
  await world.controller.shutdown();
});

Deno.test("a permanently removed node gets BROKER_ID_NOT_REGISTERED until it registers with an explicit join flag", async () => {
  const world = await World.start();
  await world.addBroker(1);
  const remove = (staysOut: boolean) => world.ask(unregisterBroker, { brokerId: 1, staysOut });
  assert.equal((await remove(true)).errorCode, ErrorCode.NONE);
  await world.restart();
  assert.equal((await register(world)).errorCode, ErrorCode.BROKER_ID_NOT_REGISTERED);
  assert.equal((await register(world, { joins: true })).errorCode, ErrorCode.NONE);
  await world.restart();
  assert.equal((await register(world)).errorCode, ErrorCode.NONE, "it belongs to the cluster again");

  // As Kafka's tools ask for it: the next start of the broker brings it back (KIP-631).
  await remove(false);
  assert.equal((await register(world)).errorCode, ErrorCode.NONE);
  await world.controller.shutdown();
});

Deno.test("a permanently removed controller becomes a voter again only at an operator's request", async () => {
  const world = await World.start();
  assert.equal(
    (await world.ask(unregisterBroker, { brokerId: 1, staysOut: true })).errorCode,
    ErrorCode.NONE,
  );
  const voter = {
    clusterId: null,
    timeoutMs: 1000,
    voterId: 1,
    voterDirectoryId: world.uuid(),
    listeners: [],
  };
  const byItself = await world.ask(addRaftVoter, { ...voter, ackWhenCommitted: false });
  assert.match(byItself.errorMessage ?? "", /was removed from the cluster/);
  await world.ask(addRaftVoter, voter);
  assert.equal(isRemoved(world.controller.image, 1), false);
  await world.controller.shutdown();
});
