import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { derivedClusterId } from "../../../../src/node/membership/formation.ts";
import { openMetaProperties } from "../../../../src/engine/quorum/files/meta_properties.ts";
import { UnreachableError } from "../../../../src/client/errors.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import { findMembership, nodeIdOf, settledConfig } from "../../../../src/node/membership/membership.ts";
import { readNotes, writeNotes } from "../../../../src/engine/data_dir/node_notes.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import { temporaryDirectory } from "../../../harness/broker.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";

const platform = denoPlatform();
const quiet = { debug() {}, info() {}, warn() {}, error() {}, with: () => quiet };
const search = {
  ...platform,
  network: new MemoryNetwork(),
  logger: quiet,
  clientId: "test",
  softwareVersion: "0",
  requestTimeoutMs: 100,
};
const newcomer = {
  incarnationId: "AAAAAAAAAAAAAAAAAAAAAA" as never,
  endpoints: [],
  rack: null,
  features: [],
};
const placeOf = (directory: string) => ({ directory, isAdditional: false });
const voters = "1@a:9093,2@b:9093,3@[::1]:9093";

Deno.test("a node started for the first time without any config becomes node 1 of a new cluster, as broker and controller", async () => {
  const config = BrokerConfig.of({});
  const membership = await findMembership(config, placeOf(temporaryDirectory()), search);
  assert.deepEqual(membership.roles, ["broker", "controller"]);
  assert.equal(membership.joining, null);
  assert.equal(await nodeIdOf(config, membership, newcomer, search), 1);
});

Deno.test("without process.roles, a node listed in controller.quorum.voters is broker and controller, and other nodes are brokers", async () => {
  const directory = temporaryDirectory();
  const rolesOf = async (id: number, more = {}) => {
    const config = BrokerConfig.of({ "node.id": id, "controller.quorum.voters": voters, ...more });
    return (await findMembership(config, placeOf(directory), search)).roles;
  };
  assert.deepEqual(await rolesOf(2), ["broker", "controller"]);
  assert.deepEqual(await rolesOf(4), ["broker"]);
  assert.deepEqual(await rolesOf(1, { "process.roles": "controller" }), ["controller"]);
});

Deno.test("a controller.quorum.voters entry that is not ID@HOST:PORT is rejected with an error that quotes the entry", async () => {
  const config = BrokerConfig.of({ "controller.quorum.voters": "1@a:9093,b:9093" });
  const finding = findMembership(config, placeOf(temporaryDirectory()), search);
  await assert.rejects(finding, /controller\.quorum\.voters "b:9093": expected ID@HOST:PORT/);
});

Deno.test("a restarting node takes its id from meta.properties unless node.id is configured", async () => {
  const directory = temporaryDirectory();
  await openMetaProperties(platform, directory, { nodeId: nodeId(7), clusterId: undefined });
  const config = BrokerConfig.of({});
  const membership = await findMembership(config, placeOf(directory), search);
  assert.equal(await nodeIdOf(config, membership, newcomer, search), 7);
  const told = BrokerConfig.of({ "node.id": 8 });
  assert.equal(await nodeIdOf(told, membership, newcomer, search), 8);
});

Deno.test("a new node with the id of the active controller is refused", async () => {
  const config = BrokerConfig.of({ "node.id": 1 });
  const leader = { host: "10.0.0.1", port: 9093 };
  const joining = {
    clusterId: "c",
    controllers: [leader],
    leader,
    leaderId: 1,
    voterIds: new Set([1]),
    highWatermark: 9,
    takenIds: new Set([1, 2]),
  };
  const membership = { ...await findMembership(config, placeOf(temporaryDirectory()), search), joining };
  await assert.rejects(
    nodeIdOf(config, membership, newcomer, search),
    /^UsageError: node\.id: "1" is in use/,
  );
  // A node that has lost its disk comes back with its id.
  assert.equal(await nodeIdOf(BrokerConfig.of({ "node.id": 2 }), membership, newcomer, search), 2);
});

Deno.test("with the join address unreachable, a restarting node uses its saved controllers, but a first start fails", async () => {
  const directory = temporaryDirectory();
  await openMetaProperties(platform, directory, { nodeId: nodeId(2), clusterId: undefined });
  await writeNotes(platform.disk, directory, {
    controllerPort: 4711,
    controllers: [{ host: "10.0.0.1", port: 9093 }],
  });
  const config = BrokerConfig.of({ "cluster.join": "127.0.0.1:1" });
  const membership = await findMembership(config, placeOf(directory), search);
  assert.deepEqual(membership.controllers, [{ host: "10.0.0.1", port: 9093 }]);
  const settled = settledConfig(config, 2, membership);
  assert.deepEqual(settled.get("controller.quorum.bootstrap.servers"), ["10.0.0.1:9093"]);
  assert.equal(settled.get("controller.quorum.auto.join.enable"), true);

  const impatient = { ...search, clock: { ...platform.clock, monotonicMs: jumpingClock(60_000) } };
  await assert.rejects(
    findMembership(config, placeOf(temporaryDirectory()), impatient),
    (error) => error instanceof UnreachableError && error.message.includes("127.0.0.1:1"),
  );
});

Deno.test("a node that waits for its cluster logs the reason every few seconds, not at each attempt", async () => {
  const lines: string[] = [];
  let nowMs = 0;
  const impatient = {
    ...search,
    random: NO_JITTER,
    clock: { ...platform.clock, monotonicMs: () => nowMs },
    timers: { ...platform.timers, sleep: (ms: number) => Promise.resolve(void (nowMs += ms)) },
    logger: { ...quiet, info: (message: string) => void lines.push(message) },
  };
  const config = BrokerConfig.of({ "cluster.join": "127.0.0.1:1" });
  await assert.rejects(findMembership(config, placeOf(temporaryDirectory()), impatient), UnreachableError);
  assert.deepEqual(lines, Array(6).fill("waiting for a cluster node to respond before joining"));
});

/** A clock on which so much time passes between two looks at it. */
function jumpingClock(stepMs: number): () => number {
  let nowMs = 0;
  return () => nowMs += stepMs;
}

Deno.test("the controller port and addresses round-trip through sluice.properties, and an invalid port throws", async () => {
  const directory = temporaryDirectory();
  assert.deepEqual(readNotes(platform.disk, directory), { controllerPort: 0, controllers: [] });
  const notes = { controllerPort: 4711, controllers: [{ host: "::1", port: 1 }, { host: "b", port: 2 }] };
  await writeNotes(platform.disk, directory, notes);
  assert.deepEqual(readNotes(platform.disk, directory), notes);
  Deno.writeTextFileSync(`${directory}/sluice.properties`, "controller.port=x\n");
  assert.throws(() => readNotes(platform.disk, directory), /controller\.port "x"/);
});

Deno.test("every node computes the same cluster id from the same controllers, in any order", () => {
  const idOf = (list: string) => derivedClusterId(BrokerConfig.of({ "controller.quorum.voters": list }));
  assert.equal(idOf(voters), idOf("3@[::1]:9093,1@a:9093,2@b:9093"));
  assert.notEqual(idOf(voters), idOf("1@a:9093"));
  assert.equal(derivedClusterId(BrokerConfig.of({})), undefined);
  for (let port = 1; port < 300; port++) assert.doesNotMatch(idOf(`1@a:${port}`)!, /^-/);
});
