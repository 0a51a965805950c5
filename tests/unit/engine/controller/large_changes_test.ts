import assert from "node:assert/strict";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { incrementalAlterConfigs } from "../../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterClientQuotas } from "../../../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { createPartitions } from "../../../../src/common/protocol/messages/37_create_partitions.ts";
import { createAcls } from "../../../../src/common/protocol/messages/30_create_acls.ts";
import { describeAcls } from "../../../../src/common/protocol/messages/29_describe_acls.ts";
import { Brokers } from "./brokers.ts";
import { World } from "./world.ts";

const MANY = 1_000;
/** How long one thing takes in these tests, in milliseconds: a slice has time for some forty. */
const THING_MS = 0.1;
/** What a turn may do: the end of one piece of work and the beginning of the next may be in the same one. */
const MOST = 100;

const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/** Counts how many things are done in one turn at most while `task` runs; `meanwhile` is called between the turns. */
async function longestTurn(
  world: World,
  task: () => Promise<unknown>,
  meanwhile = () => {},
): Promise<number> {
  let things = 0;
  let most = 0;
  Object.assign(world.time, {
    work: (done: number) => {
      things += done;
      most = Math.max(most, things);
      return done * THING_MS;
    },
    yield: () => {
      things = 0;
      meanwhile();
      return Promise.resolve();
    },
  });
  await task();
  assert.ok(most > 0, "the work is counted");
  return most;
}

const topic = (name: string, numPartitions: number) => ({
  name,
  numPartitions,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});

Deno.test("thousands of partitions are created across several event-loop iterations, and become visible atomically", async () => {
  const world = await World.start();
  const epoch = await world.addBroker(11);
  const seen = new Set<number>();
  const beats: Promise<{ readonly errorCode: number }>[] = [];
  const ask = async () => {
    const topics = [topic("big", MANY)];
    const { topics: [created] } = await world.ask(createTopics, {
      topics,
      timeoutMs: 1000,
      validateOnly: false,
    });
    assert.equal(created!.errorCode, 0);
    const more = [{ name: "big", count: 2 * MANY, assignments: null }];
    const response = await world.ask(createPartitions, {
      topics: more,
      timeoutMs: 1000,
      validateOnly: false,
    });
    assert.equal(response.results[0]!.errorCode, 0);
  };
  const most = await longestTurn(world, ask, () => {
    seen.add(world.controller.image.topics.byName.get("big")?.partitions.length ?? 0);
    if (beats.length < 3) beats.push(world.heartbeat(11, epoch));
  });
  assert.ok(most <= MOST, `${most} partitions in one turn`);
  assert.deepEqual([...seen], [0, MANY]);
  assert.equal(world.controller.image.topics.byName.get("big")!.partitions.length, 2 * MANY);
  for (const { errorCode } of await Promise.all(beats)) assert.equal(errorCode, 0);
});

Deno.test("thousands of ACLs are created and described with a bounded number per event-loop iteration", async () => {
  const world = await World.start({ "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS" });
  const creations = Array.from({ length: MANY }, (_, index) => ({
    resourceType: 2,
    resourceName: `topic-${index}`,
    resourcePatternType: 3,
    principal: "User:alice",
    host: "*",
    operation: 3,
    permissionType: 3,
  }));
  const created = await longestTurn(world, () => world.ask(createAcls, { creations }));
  assert.equal(world.controller.image.acls.size, MANY);
  const everything = {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  const described = await longestTurn(world, async () => {
    const { resources } = await world.ask(describeAcls, everything);
    assert.equal(resources.length, MANY);
  });
  assert.ok(Math.max(created, described) <= MOST, `${created} made, ${described} told in one turn`);
});

Deno.test("thousands of client quotas are set with a bounded number per event-loop iteration", async () => {
  const world = await World.start();
  const entries = Array.from({ length: MANY }, (_, index) => ({
    entity: [{ entityType: "user", entityName: `user-${index}` }],
    ops: [{ key: "consumer_byte_rate", value: 1000, remove: false }],
  }));
  const most = await longestTurn(world, () => world.ask(alterClientQuotas, { entries, validateOnly: false }));
  assert.ok(most <= MOST, `${most} quotas in one turn`);
  assert.equal(world.controller.image.clientQuotas.size, MANY);
});

Deno.test("the configs of thousands of topics are changed across several event-loop iterations, and become visible atomically", async () => {
  const world = await World.start();
  await world.addBroker(11);
  const names = Array.from({ length: MANY }, (_, index) => `topic-${index}`);
  const topics = names.map((name) => topic(name, 1));
  await world.ask(createTopics, { topics, timeoutMs: 1000, validateOnly: false });
  const configs = [{ name: "retention.ms", configOperation: 0, value: "1000" }];
  const resources = names.map((resourceName) => ({ resourceType: 2, resourceName, configs }));
  const alter = async (validateOnly: boolean) => {
    const { responses } = await world.ask(incrementalAlterConfigs, { resources, validateOnly });
    assert.deepEqual(responses.map(({ errorCode }) => errorCode), names.map(() => 0));
  };
  // Without records only the planning is counted.
  const planned = await longestTurn(world, () => alter(true));
  const before = world.controller.image.configs.size;
  const seen = new Set<number>();
  const written = await longestTurn(
    world,
    () => alter(false),
    () => seen.add(world.controller.image.configs.size),
  );
  assert.ok(Math.max(planned, written) <= MOST, `${planned} planned, ${written} written in one turn`);
  assert.deepEqual([...seen], [before]);
  assert.equal(world.controller.image.configs.size, before + MANY);
});

Deno.test("planning the reassignment of thousands of partitions to a new broker is spread over several event-loop iterations", async () => {
  const brokers = await Brokers.start(2, { "rebalance.max.concurrent.moves": 3 });
  const { world } = brokers;
  await world.createTopic("t", { partitions: MANY });
  await brokers.add(3);
  let turns = 0;
  const move = async () => {
    await brokers.pass(15_000, false);
    await world.until(() => brokers.moving.length > 0);
  };
  const most = await longestTurn(world, move, () => turns++);
  assert.equal(brokers.moving.length, 3);
  assert.ok(most <= MOST, `${most} steps in one turn`);
  // The planner looks at each partition more than once.
  assert.ok(turns >= 2 * MANY / MOST, `${turns} turns for ${MANY} partitions`);
  await world.controller.shutdown();
});
