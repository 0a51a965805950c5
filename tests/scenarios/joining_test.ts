/** A node that ends at any moment of its first start must not take itself for the founder of a cluster at its next. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { SimNode } from "../simulator/cluster/sim_node.ts";
import { Transcript } from "../simulator/transcript.ts";
import { World } from "../simulator/world.ts";

function addNode(
  world: World,
  id: number,
  configs: Parameters<typeof BrokerConfig.of>[0],
  { hasId = true } = {},
): SimNode {
  const host = `10.0.0.${id}`;
  const config = () =>
    BrokerConfig.of({
      ...hasId && { "node.id": id },
      "listeners": `PLAINTEXT://${host}:9092`,
      "log.dirs": "/data",
      "http.listen": "off",
      ...configs,
    });
  const plan = { id, host, roles: ["broker", "controller"] as const, joinsLate: id > 1 };
  return new SimNode(world, world.addMachine(host), { plan, newConfig: config });
}

Deno.test("a node that exited while joining a cluster does not create a new cluster when it restarts without the other nodes", async () => {
  // It had written down whose node it is, but not yet that it had joined (seed 100018 of 120 s, 5 nodes).
  for (let operation = 1; operation <= 30; operation++) {
    const world = new World(realHost, operation, new Transcript());
    const founder = addNode(world, 1, {});
    const joiner = addNode(world, 2, { "cluster.join": "10.0.0.1:9092" });
    founder.start();
    await world.runFor(10e6, () => founder.state === "up");
    let left = operation;
    joiner.machine.faults.onOperation = () => {
      if (--left === 0) joiner.crash("process");
    };
    joiner.start();
    await world.runFor(10e6, () => joiner.state === "down");
    founder.crash("process");
    joiner.start();
    await world.runFor(20e6);
    assert.notEqual(joiner.parts?.quorum.leadership.isActive, true, `operation ${operation}`);
  }
});

Deno.test("when three nodes join a single node in quick succession, the quorum ends up with three voters", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const world = new World(realHost, seed, new Transcript());
    const founder = addNode(world, 1, {});
    founder.start();
    await world.runFor(10e6, () => founder.state === "up");
    for (const id of [2, 3, 4]) {
      addNode(world, id, { "cluster.join": "10.0.0.1:9092" }).start();
      await world.runFor(seed * 20_000);
    }
    await world.runFor(10e6);
    const voters = founder.parts?.quorum.voters.map(({ id }) => id).join();
    assert.equal(voters?.split(",").length, 3, `seed ${seed}: ${voters}`);
  }
});

Deno.test("a returning node finds its cluster through a previously known node, even if all controllers were replaced meanwhile", async () => {
  const world = new World(realHost, 7, new Transcript());
  const join = { "cluster.join": "10.0.0.1:9092" };
  const first = addNode(world, 1, {});
  first.start();
  await world.runFor(10e6, () => first.state === "up");
  const [sleeper, witness] = [2, 3].map((id) => addNode(world, id, { ...join, "process.roles": "broker" }));
  sleeper!.start();
  witness!.start();
  await world.runFor(10e6, () => sleeper!.parts?.quorum.image.brokers.size === 3);
  sleeper!.crash("process");
  const heir = addNode(world, 4, { ...join, "process.roles": "broker,controller" });
  heir.start();
  await world.runFor(10e6, () => first.parts?.quorum.voters.length === 2);
  await world.runFor(1e6);
  const voterKey = first.parts!.quorum.voters.find(({ id }) => id === 1)!;
  void first.parts!.quorum.request({ type: "removeVoter", voterKey, timeoutMs: 5_000 });
  await world.runFor(10e6, () => heir.parts!.quorum.leadership.isActive);
  first.crash("process");
  sleeper!.start();
  await world.runFor(20e6, () => sleeper!.state === "up");
  assert.equal(sleeper!.parts?.quorum.leadership.leaderId, 4);
});

Deno.test("an empty node that joins without a node id gets a new id, and warns that another node was registered at its address", async () => {
  const transcript = new Transcript(1_000_000);
  const world = new World(realHost, 1, transcript);
  const founder = addNode(world, 1, {});
  const joiner = addNode(world, 2, { "cluster.join": "10.0.0.1:9092" }, { hasId: false });
  const isWarned = () => /joins with a new id.*\n\s*formerId=2/.test(transcript.lines().join("\n"));
  founder.start();
  await world.runFor(10e6, () => founder.state === "up");
  joiner.start();
  await world.runFor(10e6, () => joiner.state === "up");
  assert(!isWarned());
  joiner.crash("process");
  joiner.wipe();
  joiner.start();
  await world.runFor(10e6, () => joiner.state === "up");
  assert(isWarned());
  assert.deepEqual([...founder.parts!.quorum.image.brokers.keys()], [1, 2, 3]);
});

Deno.test("a voter that returns with an empty disk becomes a voter again, although a spare controller is available", async () => {
  const join = { "cluster.join": "10.0.0.2:9092" };
  const listed = { "controller.quorum.voters": [2, 3, 4].map((id) => `${id}@10.0.0.${id}:9093`).join() };
  for (const [founder, others] of [[listed, listed], [{}, join]] as const) {
    const world = new World(realHost, 1, new Transcript());
    const voters = [addNode(world, 2, founder), addNode(world, 3, others), addNode(world, 4, others)];
    for (const node of [...voters, addNode(world, 1, join)]) {
      node.start();
      await world.runFor(3e6);
    }
    for (const node of voters.slice(1)) {
      node.crash("process");
      node.wipe();
      node.start();
      await world.runFor(12e6);
      assert.deepEqual(voters[0]!.parts!.quorum.voters.map(({ id }) => id).sort(), [2, 3, 4]);
      assert.notEqual(node.parts!.quorum.role, "observer");
    }
  }
});
