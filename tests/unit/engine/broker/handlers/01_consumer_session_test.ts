/** What an incremental fetch of a consumer costs, and that it is told all the same (KIP-227). */

import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { FetchSessions } from "../../../../../src/engine/broker/fetch/session.ts";
import { fetchApi } from "../../../../../src/engine/broker/handlers/01_fetch.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { Timeouts } from "../../../../../src/common/core/work/timeouts.ts";
import { BrokerCounters } from "../../../../../src/common/metrics/traffic.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { FetchRequest, FetchResponse } from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { ANONYMOUS } from "../../../../../src/common/security/principal.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import type { RequestContext } from "../../../../../src/engine/server/handlers.ts";
import { noQuotas, openAccess } from "../../../../harness/access.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { batchOf, ManualTime } from "../../../../harness/log_world.ts";
import { replicaOn, stateOf, type TestReplica } from "../../../../harness/replica.ts";
import { Prng } from "../../../../simulator/prng.ts";
import assert from "node:assert/strict";

const TOPIC_ID = "topic" as Uuid;
const READ_COMMITTED = 1;

/** A broker that leads some partitions, and a consumer with a session of all of them. */
class World {
  readonly time = new ManualTime();
  readonly replicas: TestReplica[] = [];
  readonly broker: BrokerContext;
  /** The partitions that were read since this was last emptied, in order. */
  readonly reads: number[] = [];
  readonly options = { isolationLevel: 0, minBytes: 1, maxBytes: 1e6, maxWaitMs: 500, rackId: "" };
  readonly rules = { basis: [] as unknown[], mayRead: true, selector: null as string | null };
  /** Whether the metadata have the topic yet. */
  isTopicKnown = true;
  readonly image = { brokers: new Map<number, object>() };
  #connection = { principal: ANONYMOUS, closed: false };
  #latest: RequestContext | undefined;
  sessionId = 0;
  #epoch = 0;

  private constructor() {
    const find = (_: string, index: number) => this.replicas[index]?.partition;
    const leader = (_: string, index: number) => {
      const { partition } = this.replicas[index]!;
      return partition.isLeader ? partition : ErrorCode.NOT_LEADER_OR_FOLLOWER;
    };
    const settings: Record<string, unknown> = { "max.incremental.fetch.session.cache.slots": 10 };
    const access = {
      isRestricted: true,
      basisOf: () => this.rules.basis,
      allows: () => this.rules.mayRead,
    };
    this.broker = {
      platform: { clock: this.time.clock, timers: this.time },
      timeouts: new Timeouts({ clock: this.time.clock, timers: this.time }),
      config: {
        get: (name: string) =>
          name === "replica.selector.class" ? this.rules.selector : settings[name] ?? 1e6,
      },
      metadata: {
        topicById: () => this.isTopicKnown ? { name: "t", partitions: [] } : undefined,
        topic: () => undefined,
        image: this.image,
      },
      access: { ...openAccess, ...access },
      quotas: noQuotas,
      hasLease: () => true,
      fetchSessions: new FetchSessions(new Prng(1), () => 1_000),
      groups: { readers: { onRequest() {}, onRecords() {} } },
      replicas: {
        find,
        findById: find,
        leaderOf: leader,
        leaderById: leader,
        counters: new BrokerCounters(),
      },
    } as unknown as BrokerContext;
  }

  /** Some partitions of one replica each, which the consumer knows. */
  static async with(partitions: number, replicas = [1], isTopicKnown = true): Promise<World> {
    const world = new World();
    world.isTopicKnown = isTopicKnown;
    for (let index = 0; index < partitions; index++) {
      const replica = await replicaOn(1, stateOf({ replicas }), { time: world.time });
      Object.assign(replica.partition, { index });
      const { log } = replica;
      const read = log.read.bind(log);
      log.read = (...words) => (world.reads.push(index), read(...words));
      world.replicas.push(replica);
    }
    const all = Object.fromEntries(world.replicas.map((_, index) => [index, 0]));
    await world.expire(world.fetch(all));
    world.reads.length = 0;
    return world;
  }

  append(index: number, value = "v"): void {
    this.replicas[index]!.partition.append(batchOf([value]));
  }

  /** The next request of the session, which names some partitions with their offsets: `index:bytes?/highWatermark`. */
  async fetch(named: Record<number, number> = {}): Promise<string> {
    const partitions = Object.entries(named).map(([index, fetchOffset]) => ({
      partition: Number(index),
      fetchOffset,
      currentLeaderEpoch: -1,
      lastFetchedEpoch: -1,
      logStartOffset: -1,
      partitionMaxBytes: 1e6,
    }));
    const request = {
      ...this.options,
      replicaId: -1,
      replicaState: { replicaId: -1, replicaEpoch: -1 },
      sessionId: this.sessionId,
      sessionEpoch: this.#epoch++,
      topics: partitions.length === 0 ? [] : [{ topic: "", topicId: TOPIC_ID, partitions }],
      forgottenTopicsData: [],
    } as unknown as FetchRequest;
    const context = this.#latest = {
      apiVersion: 17,
      connection: this.#connection,
    } as unknown as RequestContext;
    const response = await answerOf(handlerOf(fetchApi, this.broker), request, context) as FetchResponse;
    assert.equal(response.errorCode, ErrorCode.NONE);
    this.sessionId = response.sessionId!;
    return response.responses.flatMap(({ partitions }) =>
      partitions.map((one) => {
        if (one.errorCode !== ErrorCode.NONE) return `${one.partitionIndex}:error ${one.errorCode}`;
        if (
          one.preferredReadReplica! >= 0
        ) return `${one.partitionIndex}:read from ${one.preferredReadReplica}`;
        return `${one.partitionIndex}:${one.records!.byteLength > 0 ? "data" : "none"}/${one.highWatermark}`;
      })
    ).join(" ");
  }

  /** A fetch that has nothing to wait for but its time. */
  async expire(waiting: Promise<string>): Promise<string> {
    await Promise.resolve();
    this.time.advance(500);
    return await waiting;
  }

  /** How many requests wait at a partition. */
  waitingAt(index: number): number {
    return this.replicas[index]!.partition.fetches.readers.size;
  }

  close(): void {
    this.#connection.closed = true;
    this.#latest!.wait!.onClientEnded();
    this.#connection = { principal: ANONYMOUS, closed: false };
  }
}

Deno.test("a consumer's incremental fetch reads only the partitions that have changed since the previous fetch", async () => {
  const world = await World.with(20);
  assert.equal(await world.expire(world.fetch()), "");
  assert.deepEqual(world.reads, []);
  world.append(7);
  assert.equal(await world.fetch(), "7:data/1");
  assert.deepEqual(world.reads, [7]);
  assert.equal(await world.fetch(), "7:data/1", "it was given, but not asked on from");
  assert.equal(await world.expire(world.fetch({ 7: 1 })), "");
  world.reads.length = 0;
  assert.equal(await world.expire(world.fetch()), "");
  assert.deepEqual(world.reads, []);
});

Deno.test("a consumer's fetch waits on all partitions of its session until minBytes are available", async () => {
  const world = await World.with(5);
  world.append(0);
  const { sizeBytes } = world.replicas[0]!.log;
  world.options.minBytes = 3 * sizeBytes;
  const waiting = world.fetch();
  assert.equal(world.waitingAt(0), 1);
  world.append(1);
  assert.equal(world.waitingAt(0), 1);
  world.append(1);
  assert.equal(await waiting, "0:data/1 1:data/2");
  assert.equal(world.waitingAt(0), 0);
});

Deno.test("a fetch session rotates its partitions, so that each partition gets a turn when maxBytes allows only one per response", async () => {
  const world = await World.with(3);
  for (const index of [2, 0, 1]) world.append(index);
  world.options.maxBytes = 1;
  const given = [await world.fetch(), await world.fetch(), await world.fetch(), await world.fetch()];
  const withData = given.map((one) => one.split(" ").find((each) => each.includes("data")));
  assert.deepEqual(withData, ["0:data/1", "1:data/1", "2:data/1", "0:data/1"]);
});

Deno.test("a read_committed fetch keeps waiting during an open transaction, then returns the new high watermark without records", async () => {
  const world = await World.with(2);
  world.options.isolationLevel = READ_COMMITTED;
  await world.expire(world.fetch());
  const { partition, log } = world.replicas[1]!;
  const producer = { producerId: 5, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  partition.append(batchOf(["undecided"], producer));
  assert.equal(partition.lastStableOffset, 0);
  assert.equal(await world.expire(world.fetch()), "1:none/1");
  assert.equal(log.highWatermark, 1);
  world.options.isolationLevel = 0;
  assert.equal(await world.fetch(), "1:data/1", "who reads uncommitted records sees them at once");
});

Deno.test("an incremental fetch response includes partitions affected by retention, a failed disk or a leader change", async () => {
  const world = await World.with(4);
  const { partition } = world.replicas[3]!;
  for (let index = 0; index < 3; index++) world.append(0);
  assert.equal(await world.expire(world.fetch({ 0: 3 })), "0:none/3");
  world.replicas[0]!.log.expireTo(2, 0);
  world.replicas[2]!.log.takeOffline(new DiskError("io", "x", "a test"));
  partition.update(stateOf({ leader: 2, replicas: [1, 2], leaderEpoch: 2, partitionEpoch: 1 }));
  const errors = `2:error ${ErrorCode.KAFKA_STORAGE_ERROR} 3:error ${ErrorCode.NOT_LEADER_OR_FOLLOWER}`;
  const told = await world.fetch();
  assert.ok(told.startsWith("0:none/3 2:error"), told);
  assert.equal(told.split(" ").slice(1).join(" "), errors);
  assert.equal(await world.fetch(), errors, "an error is told until it is gone");
});

Deno.test("a fetch session that loses its read permission gets TOPIC_AUTHORIZATION_FAILED, even without new records", async () => {
  const world = await World.with(2);
  world.rules.mayRead = false;
  world.rules.basis = ["other rules"];
  const refused = [0, 1].map((index) => `${index}:error ${ErrorCode.TOPIC_AUTHORIZATION_FAILED}`).join(" ");
  assert.equal(await world.fetch(), refused);
  world.rules.mayRead = true;
  assert.equal(await world.expire(world.fetch()), "0:none/0 1:none/0");
});

Deno.test("a fetch session returns TOPIC_AUTHORIZATION_FAILED for a denied topic that was unknown when the session began", async () => {
  const world = await World.with(1, [1], false);
  world.isTopicKnown = true;
  world.rules.mayRead = false;
  world.append(0);
  assert.equal(await world.fetch(), `0:error ${ErrorCode.TOPIC_AUTHORIZATION_FAILED}`);
});

Deno.test("a fetch returns a caught-up replica in the consumer's rack as preferred read replica, even without new records (KIP-392)", async () => {
  const world = await World.with(1, [1, 2]);
  world.image.brokers.set(1, { rack: "a", fenced: false }).set(2, { rack: "b", fenced: false });
  world.rules.selector = "RackAwareReplicaSelector";
  world.options.rackId = "b";
  const { partition } = world.replicas[0]!;
  assert.equal(await world.expire(world.fetch()), "");
  const caughtUp = { replicaId: 2 as never, brokerEpoch: -1, fetchOffset: 0, logStartOffset: 0 };
  assert.equal(partition.onFollowerFetch(caughtUp), ErrorCode.NONE);
  assert.equal(await world.fetch(), "0:read from 2");
});

Deno.test("a fetch session whose connection has closed stops listening on a partition at the next append", async () => {
  const world = await World.with(2);
  void world.fetch();
  assert.equal(world.waitingAt(0), 1);
  world.close();
  assert.equal(world.waitingAt(0), 0);
  const { readers } = world.replicas[0]!.partition.fetches;
  assert.equal(readers.listeners, 1);
  world.append(0);
  assert.equal(readers.listeners, 0);
  assert.equal(await world.fetch(), "0:data/1", "another connection may go on with it");
  assert.equal(readers.listeners, 1);
});

Deno.test("a waiting fetch completes with an empty response when its fetch session is removed", async () => {
  const world = await World.with(1);
  const waiting = world.fetch();
  world.broker.fetchSessions.remove(world.sessionId);
  assert.equal(await waiting, "");
});
