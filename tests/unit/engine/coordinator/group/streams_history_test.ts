/**
 * Streams groups (KIP-1071) under seeded histories: threads come, go and die, responses are lost, appends wait or fail,
 * and the coordinator starts again from its log, which may be compacted.
 */

import assert from "node:assert/strict";
import {
  decodeGroupRecord,
  encodeGroupRecord,
} from "../../../../../src/engine/broker/groups/group_records.ts";
import type { DescribedStreamsGroup } from "../../../../../src/engine/coordinator/group/streams/types.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { defaultGroupConfig } from "../../../../harness/group_config.ts";
import {
  type Answer,
  type Fields,
  internal,
  StreamThread,
  topologyOf,
} from "../../../../harness/streams_groups/thread.ts";
import { ConsumerWorld, GROUP, topicsOf } from "./consumer_world.ts";
import { verifyShard } from "./verify.ts";

const topology = topologyOf(
  { sourceTopics: ["in"], repartitionSinkTopics: ["keyed"] },
  { repartitionSourceTopics: [internal("keyed")], stateChangelogTopics: [internal("log")] },
);
const TASKS = ["0_0", "0_1", "0_2", "1_0", "1_1", "1_2"];
const { streams } = defaultGroupConfig;

class World extends ConsumerWorld {
  constructor(partitions = 3) {
    const settingsOf = () => ({ ...streams.settingsOf(GROUP), numStandbyReplicas: 1 });
    super(topicsOf({ in: partitions, keyed: partitions, log: partitions }), {
      streams: { ...streams, settingsOf },
    });
  }

  heartbeat(thread: StreamThread, fields: Fields = {}): number {
    const token = this.newToken();
    const context = { apiVersion: 1, clientId: "test", clientHost: "/127.0.0.1" };
    this.driver.shard.useTopics(this.topics);
    this.driver.step({ type: "streamsHeartbeat", token, context, request: thread.request(fields) });
    return token;
  }

  deliver(thread: StreamThread, token: number): Answer {
    const answer = this.replies.get(token) as Answer;
    const fenced: number[] = [
      ErrorCode.UNKNOWN_MEMBER_ID,
      ErrorCode.FENCED_MEMBER_EPOCH,
      ErrorCode.GROUP_ID_NOT_FOUND,
    ];
    if (fenced.includes(answer.errorCode)) thread.giveUp();
    thread.hear(answer);
    return answer;
  }

  rounds(threads: readonly StreamThread[], count: number): void {
    for (let round = 0; round < count; round++) {
      this.driver.advance(5_000);
      for (const thread of threads) this.deliver(thread, this.heartbeat(thread));
    }
  }

  get described(): DescribedStreamsGroup {
    const token = this.newToken();
    this.driver.step({ type: "describeStreamsGroup", token, groupId: GROUP });
    return this.replies.get(token) as DescribedStreamsGroup;
  }

  /** Leaves the last record of each key in the log, as its bytes decode. */
  compact(): void {
    const last = new Map<string, ReturnType<typeof decodeGroupRecord>>();
    for (const record of this.driver.log.splice(0).flatMap(({ records }) => records)) {
      const { key, value } = encodeGroupRecord(record);
      last.delete(String(key));
      last.set(String(key), decodeGroupRecord(key, value));
    }
    this.driver.log.push({ appendId: 0, records: [...last.values()].map((record) => record!) });
  }
}

function threadOf(memberId: string, processId = memberId): StreamThread {
  return new StreamThread({ groupId: GROUP, memberId, processId, topology });
}

/** Checks the tasks that the threads run, for those threads that are members. A removed one is fenced when it commits. */
function assertExclusive(world: World, threads: readonly StreamThread[], seed: number): void {
  const members = new Set(world.described.members.map(({ memberId }) => memberId));
  const running = threads.filter(({ identity }) => members.has(identity.memberId));
  const active = running.flatMap((thread) => thread.names("activeTasks"));
  assert.equal(new Set(active).size, active.length, `seed ${seed}: a task is active on two members`);
  const inProcesses = running.flatMap((thread) =>
    [...thread.names("activeTasks"), ...thread.names("standbyTasks")].map((task) =>
      `${thread.identity.processId} ${task}`
    )
  );
  assert.equal(new Set(inProcesses).size, inProcesses.length, `seed ${seed}: a process has a task twice`);
}

Deno.test("streams groups: under random events, no task is active on two members or twice in one process, and all get an owner", () => {
  for (let seed = 1; seed <= 100; seed++) {
    const [prng, world] = [new Prng(seed), new World()];
    const { driver } = world;
    const threads = [threadOf("first")];
    const open = new Map<StreamThread, number>();
    driver.autoAppend = false;
    for (let step = 0; step < 400; step++) {
      const [dice, thread] = [prng.next(), prng.pick(threads)];
      if (dice < 0.03 && threads.length < 6) threads.push(threadOf(`m${step}`, `p${prng.below(3)}`));
      else if (dice < 0.05 && threads.length > 1) {
        threads.splice(threads.indexOf(thread), 1);
        if (prng.chance(0.5)) world.heartbeat(thread, { memberEpoch: -1, topology: null });
      } else if (dice < 0.06) {
        const before = world.described;
        if (prng.chance(0.5)) world.compact();
        driver.restart();
        driver.shard.useTopics(world.topics);
        open.clear();
        const sorted = (group: DescribedStreamsGroup) => ({
          ...group,
          members: new Map(group.members.map((one) => [one.memberId, one])),
        });
        assert.deepEqual(sorted(world.described), sorted(before), `seed ${seed}: the log has the group`);
      } else if (dice < 0.08 && driver.inFlight.length > 0) {
        driver.appendFailed(driver.inFlight[0]!.appendId, ErrorCode.NOT_ENOUGH_REPLICAS);
      } else if (dice < 0.2) driver.advance(prng.pick([100, 1_000, 9_000]));
      else if (dice < 0.45) driver.appendAll();
      else if (!open.has(thread)) open.set(thread, world.heartbeat(thread));
      else if (world.replies.has(open.get(thread)!)) {
        if (prng.chance(0.85)) world.deliver(thread, open.get(thread)!);
        open.delete(thread);
      }
      verifyShard(driver.shard);
      assertExclusive(world, threads, seed);
    }
    driver.autoAppend = true;
    driver.appendAll();
    world.rounds(threads, 15);
    assert.equal(world.described.groupState, "Stable", `seed ${seed}`);
    assert.deepEqual(threads.flatMap((thread) => thread.names("activeTasks")).sort(), TASKS, `seed ${seed}`);
    const written = driver.log.length;
    world.rounds(threads, 2);
    assert.equal(driver.log.length, written, `seed ${seed}: a stable group writes nothing`);
  }
});

Deno.test("streams groups: the first assignment waits for the initial delay, so that it includes all instances", () => {
  const world = new World();
  const threads = [threadOf("a"), threadOf("b")];
  for (const thread of threads) {
    assert.deepEqual(world.deliver(thread, world.heartbeat(thread)).activeTasks, []);
    world.driver.advance(1_500);
  }
  for (const thread of threads) world.deliver(thread, world.heartbeat(thread));
  assert.deepEqual(threads.map((thread) => thread.names("activeTasks").length), [3, 3]);
});

Deno.test("streams groups: a member that keeps a revoked task is removed after its rebalance timeout", () => {
  const world = new World();
  const [a, b] = [threadOf("a"), threadOf("b")];
  world.rounds([a], 3);
  const all = a.tasks;
  for (let round = 0; round < 9; round++) {
    world.rounds([b], 1);
    world.heartbeat(a, all);
  }
  assert.deepEqual(world.described.members.map(({ memberId }) => memberId), ["b"]);
  assert.deepEqual(b.names("activeTasks"), TASKS);
});

for (const isLost of [false, true]) {
  Deno.test(`streams groups: a single heartbeat response promotes a member's standby tasks to active${isLost ? ", after a lost one" : ""}`, () => {
    const world = new World();
    const [a, b] = [threadOf("a"), threadOf("b")];
    world.rounds([a, b], 5);
    assert.notDeepEqual(a.names("standbyTasks"), []);
    world.heartbeat(b, { memberEpoch: -1 });
    if (isLost) world.heartbeat(a);
    world.rounds([a], 1);
    assert.deepEqual([a.names("activeTasks"), a.names("standbyTasks")], [TASKS, []]);
  });
}

Deno.test("streams groups: a task that a member owns both before and after a rebalance is never revoked in between", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const [prng, world] = [new Prng(seed), new World(6)];
    const threads: StreamThread[] = [];
    for (let change = 0; change < 12; change++) {
      if (threads.length < 2 || prng.chance(0.6)) {
        threads.unshift(threadOf(`m${change}`, `p${prng.below(3)}`));
      } else world.heartbeat(threads.splice(prng.below(threads.length), 1)[0]!, { memberEpoch: -1 });
      const histories = threads.map(({ roles }) => [roles]);
      for (let round = 0; round < 5; round++) {
        world.rounds(threads, 1);
        threads.forEach(({ roles }, index) => histories[index]!.push(roles));
      }
      assert.equal(world.described.groupState, "Stable", `seed ${seed}`);
      for (const history of histories) {
        const staying = [...history[0]!.keys()].filter((task) => history.at(-1)!.has(task));
        assert.deepEqual(
          staying.filter((task) => history.some((roles) => !roles.has(task))),
          [],
          `seed ${seed}`,
        );
      }
    }
  }
});

/** Returns a group whose first assignment, of 4,000 tasks, has begun. A second join waits behind it. */
function largeAssignment() {
  const world = new World(2_000);
  const a = threadOf("a");
  world.rounds([a], 1);
  world.driver.advance(5_000);
  const tokens = [world.heartbeat(a), world.heartbeat(threadOf("b"))];
  const errorCodes = () => tokens.map((token) => (world.replies.get(token) as Answer | undefined)?.errorCode);
  assert.deepEqual(errorCodes(), [undefined, undefined]);
  return { world, a, tokens, errorCodes };
}

Deno.test("streams groups: the coordinator serves other requests during a large assignment", () => {
  const { world, a, tokens, errorCodes } = largeAssignment();
  assert.equal(world.described.groupState, "Assigning");
  world.driver.advance(1);
  assert.deepEqual(errorCodes(), [ErrorCode.NONE, ErrorCode.NONE]);
  world.deliver(a, tokens[0]!);
  assert.equal(a.names("activeTasks").length, 4_000);
});

Deno.test("streams groups: pending heartbeats get NOT_COORDINATOR if the coordinator is unloaded during a large assignment", () => {
  const { world, errorCodes } = largeAssignment();
  world.driver.step({ type: "unload" });
  assert.deepEqual(errorCodes(), [ErrorCode.NOT_COORDINATOR, ErrorCode.NOT_COORDINATOR]);
});
