/** What a follower's fetch costs its leader, and what it is told (KIP-227, KIP-392, KIP-903). */

import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { planFetch } from "../../../../../src/engine/broker/fetch/plan.ts";
import { FetchSessions } from "../../../../../src/engine/broker/fetch/session.ts";
import { fetchApi } from "../../../../../src/engine/broker/handlers/01_fetch.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { ByteQuota } from "../../../../../src/common/core/work/byte_quota.ts";
import { Timeouts } from "../../../../../src/common/core/work/timeouts.ts";
import { FOR_PRODUCERS } from "../../../../../src/engine/broker/replica/write_mode.ts";
import type { ReadRecords } from "../../../../../src/engine/log/read/log_read.ts";
import { enforceRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { BrokerCounters } from "../../../../../src/common/metrics/traffic.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { FetchRequest, FetchResponse } from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { ANONYMOUS } from "../../../../../src/common/security/principal.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import { noQuotas, openAccess } from "../../../../harness/access.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { batchOf, ManualTime, retentionAt } from "../../../../harness/log_world.ts";
import { plainAdmission, replicaOn, stateOf, type TestReplica } from "../../../../harness/replica.ts";
import { Prng } from "../../../../simulator/prng.ts";
import assert from "node:assert/strict";

const TOPIC_ID = "topic" as Uuid;

/** A leader of some partitions, and a connection of follower 2. */
class World {
  readonly time = new ManualTime();
  readonly replicas: TestReplica[] = [];
  readonly broker: BrokerContext;
  readonly limit = { rate: Infinity };
  readonly selector: { name: string | null } = { name: null };
  readonly #closeTasks = new Set<() => void>();
  readonly connection = {
    principal: ANONYMOUS,
    onClose: (task: () => void) => {
      this.#closeTasks.add(task);
      return () => this.#closeTasks.delete(task);
    },
  };
  sessionId = 0;
  #epoch = 0;

  private constructor() {
    const find = (_: string, index: number) => this.replicas[index]?.partition;
    const leader = (_: string, index: number) =>
      this.replicas[index]?.partition ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const settings: Record<string, unknown> = { "max.incremental.fetch.session.cache.slots": 10 };
    const unlimited = new ByteQuota(this.time.clock, () => Infinity);
    this.broker = {
      platform: { clock: this.time.clock, timers: this.time },
      timeouts: new Timeouts({ clock: this.time.clock, timers: this.time }),
      config: {
        get: (name: string) => name === "replica.selector.class" ? this.selector.name : settings[name] ?? 1e6,
      },
      metadata: { topicById: () => undefined, topic: () => undefined, image: { brokers: new Map() } },
      access: openAccess,
      quotas: noQuotas,
      fetchSessions: new FetchSessions(new Prng(1), () => 1_000),
      groups: { readers: { onRequest() {}, onRecords() {} } },
      replicas: {
        find,
        findById: find,
        leaderOf: leader,
        leaderById: leader,
        onHeard() {},
        counters: new BrokerCounters(),
        quotas: {
          leader: new ByteQuota(this.time.clock, () => this.limit.rate),
          follower: unlimited,
          rebalance: unlimited,
        },
      },
    } as unknown as BrokerContext;
  }

  static async with(partitions: number, isr = [1, 2]): Promise<World> {
    const world = new World();
    for (let index = 0; index < partitions; index++) {
      const replica = await replicaOn(1, stateOf({ replicas: [1, 2], isr }), { time: world.time });
      Object.assign(replica.partition, { index });
      world.replicas.push(replica);
    }
    return world;
  }

  append(index: number, value = "v"): void {
    this.replicas[index]!.partition.append(batchOf([value]));
  }

  /** The follower's next request: partitions it names with their offsets, and those it forgets. */
  request(named: Record<number, number>, forgotten: readonly number[] = []): FetchRequest {
    return { ...this.#request(named, forgotten), sessionEpoch: this.#epoch++ };
  }

  #request(named: Record<number, number>, forgotten: readonly number[]): FetchRequest {
    const partitions = Object.entries(named).map(([index, fetchOffset]) => ({
      partition: Number(index),
      fetchOffset,
      currentLeaderEpoch: 1,
      lastFetchedEpoch: fetchOffset === 0 ? -1 : 1,
      logStartOffset: 0,
      partitionMaxBytes: 1e6,
    }));
    return {
      replicaId: -1,
      replicaState: { replicaId: 2, replicaEpoch: 5 },
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1e6,
      isolationLevel: 0,
      sessionId: this.sessionId,
      topics: partitions.length === 0 ? [] : [{ topic: "", topicId: TOPIC_ID, partitions }],
      forgottenTopicsData: forgotten.length === 0 ? [] : [{ topicId: TOPIC_ID, partitions: [...forgotten] }],
      rackId: "",
    } as unknown as FetchRequest;
  }

  /** What an answer says, as `index:bytes?/highWatermark` or `index:error`. */
  async fetch(named: Record<number, number>, forgotten?: readonly number[]): Promise<string> {
    const context = { apiVersion: 17, connection: this.connection } as never;
    const response = await answerOf(
      handlerOf(fetchApi, this.broker),
      this.request(named, forgotten),
      context,
    ) as FetchResponse;
    assert.equal(response.errorCode, ErrorCode.NONE);
    this.sessionId = response.sessionId!;
    return response.responses.flatMap(({ partitions }) =>
      partitions.map((one) =>
        one.errorCode !== ErrorCode.NONE
          ? `${one.partitionIndex}:error ${one.errorCode}`
          : `${one.partitionIndex}:${one.records!.byteLength > 0 ? "data" : "none"}/${one.highWatermark}`
      )
    ).join(" ");
  }

  /** The empty fetch with which the follower ends the wait of its session. */
  async wake(): Promise<void> {
    const request = {
      ...this.#request({}, []),
      sessionId: 0,
      sessionEpoch: -1,
      wakesSessionId: this.sessionId,
    };
    await answerOf(
      handlerOf(fetchApi, this.broker),
      request,
      { apiVersion: 17, connection: this.connection } as never,
    );
  }

  /** How many partitions the next request makes the leader look at. */
  looksAt(named: Record<number, number> = {}): number {
    const context = { apiVersion: 17, connection: this.connection } as never;
    const plan = planFetch(this.broker, this.request(named), context);
    assert.notEqual(typeof plan, "number");
    return typeof plan === "number" ? -1 : plan.partitions.length;
  }

  /** A fetch that has nothing to wait for but its time. */
  async expire(waiting: Promise<string>): Promise<string> {
    await Promise.resolve();
    this.time.advance(500);
    return await waiting;
  }

  close(): void {
    for (const task of [...this.#closeTasks]) task();
  }
}

/** The follower names all partitions at their beginnings, and hears of each. */
async function begin(world: World): Promise<void> {
  const all = Object.fromEntries(world.replicas.map((_, index) => [index, 0]));
  await world.expire(world.fetch(all));
}

Deno.test("a follower's incremental fetch reads only the partitions that have changed or that the request lists", async () => {
  const world = await World.with(50);
  await begin(world);
  assert.equal(world.looksAt(), 0);
  world.append(7);
  assert.equal(world.looksAt(), 1);
  world.append(8);
  assert.equal(world.looksAt({ 3: 0 }), 2);
});

Deno.test("a follower's waiting fetch completes with the first append, and later appends are returned by its next fetch", async () => {
  const world = await World.with(3);
  await begin(world);
  const waiting = world.fetch({});
  world.append(0);
  world.append(2);
  assert.equal(await waiting, "0:data/0");
  assert.equal(await world.fetch({ 0: 1 }), "2:data/0 0:none/1");
});

Deno.test("a follower fetch returns without waiting if an append happens during its disk read", async () => {
  const world = await World.with(2);
  world.append(0);
  await world.fetch({ 0: 0, 1: 0 });
  const { log } = world.replicas[0]!.partition;
  const read = log.read.bind(log);
  log.read = (...args) => {
    const nothing = read(...args) as ReadRecords;
    return { kind: "cold", load: () => Promise.resolve().then(() => (world.append(0), nothing)) };
  };
  assert.equal(await world.fetch({ 0: 1 }), "0:none/1", "the answer does not wait");
});

Deno.test("a high watermark change alone does not complete a follower's waiting fetch, but is included in its response", async () => {
  const world = await World.with(2);
  world.append(0);
  await world.fetch({ 0: 0, 1: 0 });
  let isAnswered = false;
  const waiting = world.fetch({ 0: 1 }).finally(() => isAnswered = true);
  for (let turn = 0; turn < 50; turn++) await Promise.resolve();
  assert.equal(world.replicas[0]!.partition.highWatermark, 1);
  assert.equal(isAnswered, false);
  assert.equal(await world.expire(waiting), "0:none/1");
});

Deno.test("a follower that truncated its log is sent the high watermark again (seed 560076)", async () => {
  const world = await World.with(1);
  world.append(0);
  await world.fetch({ 0: 0 });
  await world.expire(world.fetch({ 0: 1 }));
  assert.equal(await world.fetch({ 0: 3 }), "0:none/1", "the leader never had that");
  assert.equal(await world.expire(world.fetch({ 0: 1 })), "0:none/1");
});

Deno.test("a follower that re-adds a partition is sent the high watermark again (seed 820164)", async () => {
  const world = await World.with(1);
  world.append(0);
  await world.fetch({ 0: 0 });
  await world.expire(world.fetch({ 0: 1 }));
  assert.equal(await world.expire(world.fetch({})), "");
  assert.equal(await world.expire(world.fetch({ 0: 1 })), "0:none/1");
});

Deno.test("a new log start offset is sent with the next response, even without new records", async () => {
  const world = await World.with(2);
  world.append(0);
  await world.fetch({ 0: 0, 1: 0 });
  await world.expire(world.fetch({ 0: 1 }));
  const { log } = world.replicas[0]!;
  log.config = { ...log.config, retentionMs: 1 };
  await enforceRetention(log, retentionAt(1_000_000));
  assert.equal(log.logStartOffset, 1);
  assert.equal(await world.expire(world.fetch({})), "0:none/1");
});

Deno.test("with a replica selector, a follower gets a new high watermark immediately (KIP-392)", async () => {
  const world = await World.with(1);
  world.selector.name = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  world.append(0);
  await world.fetch({ 0: 0 });
  assert.equal(await world.fetch({ 0: 1 }), "0:none/1");
});

Deno.test("a newly elected replica still verifying its log answers consumer fetches past its end with NOT_LEADER_OR_FOLLOWER (seed 455045)", async () => {
  const world = await World.with(0);
  world.selector.name = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
  const replica = await replicaOn(1, stateOf({ leader: 2 }), { time: world.time });
  world.replicas.push(replica);
  Object.assign(world.broker.replicas, { leaderById: () => ErrorCode.NOT_LEADER_OR_FOLLOWER });
  const errorAt = async (offset: number) => {
    const consumer = { replicaState: { replicaId: -1 }, sessionEpoch: -1, maxWaitMs: 0 };
    const request = { ...world.request({ 0: offset }), ...consumer };
    const context = { apiVersion: 17, connection: world.connection } as never;
    const { responses } = await answerOf(
      handlerOf(fetchApi, world.broker),
      request,
      context,
    ) as FetchResponse;
    return responses[0]!.partitions[0]!.errorCode;
  };
  assert.equal(await errorAt(0), ErrorCode.NONE);
  replica.log.repair.onEndLost();
  replica.partition.update(stateOf({ leader: 1, partitionEpoch: 9 }));
  assert.equal(await errorAt(5), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

Deno.test("a follower's first fetch of a session returns immediately, even without records, and contains the session id", async () => {
  const world = await World.with(1);
  assert.equal(await world.fetch({ 0: 0 }), "0:none/0");
  assert.notEqual(world.sessionId, 0);
});

Deno.test("an empty Fetch request completes the waiting fetch of its session, and the session stays usable", async () => {
  const world = await World.with(2);
  await world.fetch({ 0: 0 });
  const waiting = world.fetch({});
  await world.wake();
  assert.equal(await waiting, "");
  world.append(1);
  assert.equal(await world.fetch({ 1: 0 }), "1:data/0");
});

Deno.test("a follower's second fetch in the same session completes its first, still waiting fetch", async () => {
  const world = await World.with(2);
  await world.expire(world.fetch({ 0: 0 }));
  const first = world.fetch({});
  const second = world.fetch({ 1: 0 });
  assert.equal(await first, "");
  world.append(1);
  assert.equal(await second, "1:data/0");
});

Deno.test("a partition that a follower lists as forgotten is omitted from later responses of its fetch session", async () => {
  const world = await World.with(2);
  await begin(world);
  const waiting = world.fetch({}, [1]);
  world.append(1);
  assert.equal(world.replicas[1]!.partition.fetches.replicas.listeners, 0);
  assert.equal(await world.expire(waiting), "");
});

Deno.test("the leader removes a follower's fetch session and partition listeners when the follower disconnects", async () => {
  const world = await World.with(3);
  await begin(world);
  assert.equal(world.replicas[0]!.partition.fetches.replicas.listeners, 1);
  world.close();
  assert.deepEqual(world.replicas.map(({ partition }) => partition.fetches.replicas.listeners), [0, 0, 0]);
  assert.equal(world.broker.fetchSessions.size, 0);
});

Deno.test("a follower's waiting fetch returns NOT_LEADER_OR_FOLLOWER immediately when the leadership ends", async () => {
  const world = await World.with(2);
  await begin(world);
  const waiting = world.fetch({});
  Object.assign(world.broker.replicas, {
    leaderById: (_: string, index: number) =>
      index === 1 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : world.replicas[index]!.partition,
  });
  world.replicas[1]!.partition.update(
    stateOf({ replicas: [1, 2], leader: 2, leaderEpoch: 2, partitionEpoch: 1 }),
  );
  assert.equal(await waiting, `1:error ${ErrorCode.NOT_LEADER_OR_FOLLOWER}`);
});

Deno.test("a throttled out-of-sync follower gets no records until the replication quota allows them (KIP-73)", async () => {
  const world = await World.with(1, [1]);
  const { partition } = world.replicas[0]!;
  partition.settings = {
    minInSyncReplicas: 1,
    flushing: "never",
    admission: plainAdmission,
    writeMode: FOR_PRODUCERS,
    throttled: { leader: true, follower: false },
  };
  world.limit.rate = 10;
  world.append(0);
  world.append(0);
  assert.equal(await world.expire(world.fetch({ 0: 0 })), "0:none/2", "nothing has been saved up yet");
  assert.equal(await world.fetch({}), "0:data/2");
  world.append(0);
  assert.equal(await world.expire(world.fetch({ 0: 1 })), "0:none/3", "the last read is being paid for");
  world.limit.rate = Infinity;
  assert.equal(await world.fetch({}), "0:data/3");
});

Deno.test("a follower's next fetch in a session is not processed until the disk reads of the current fetch have finished", async () => {
  const world = await World.with(2);
  await begin(world);
  const { log } = world.replicas[0]!.partition;
  const read = log.read.bind(log);
  const isRead = Promise.withResolvers<void>();
  log.read = (...args) => ({
    kind: "cold",
    load: async () => {
      await isRead.promise;
      return read(...args) as ReadRecords;
    },
  });
  for (const index of [0, 1]) world.append(index);
  const [first, second] = [world.fetch({}), world.fetch({ 0: 1, 1: 1 })];
  await new Promise((resolve) => setTimeout(resolve, 0));
  isRead.resolve();
  assert.equal(await first, "0:data/0 1:data/0");
  await new Promise((resolve) => setTimeout(resolve, 0));
  assert.equal(await world.expire(second), "0:none/1 1:none/1");
});

Deno.test("a partition that the leader learns of during a follower's fetch is served in that session's later fetches (seed 810145)", async () => {
  const world = await World.with(2);
  await begin(world);
  const known = world.replicas[1]!;
  world.replicas.pop();
  const { log } = world.replicas[0]!.partition;
  const read = log.read.bind(log);
  log.read = (...args) => ({
    kind: "cold",
    load: async () => {
      await Promise.resolve();
      world.replicas[1] = known;
      return read(...args) as ReadRecords;
    },
  });
  world.append(0);
  assert.equal(await world.fetch({ 1: 0 }), "0:data/0 1:none/0");
  world.append(1);
  assert.equal(await world.expire(world.fetch({ 0: 1 })), "1:data/0 0:none/1");
});
