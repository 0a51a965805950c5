/**
 * A broker, a topic that is written all the time, and the members of one group that read it. It checks what a group
 * promises: every record is delivered at least once, and no position that was seen committed is lost.
 */

import assert from "node:assert/strict";
import { Prng } from "../../simulator/prng.ts";
import { decodeGroupRecord } from "../../../src/engine/broker/groups/group_records.ts";
import { decodeAssignment } from "../../../src/client/group/consumer_protocol.ts";
import { describeGroups } from "../../../src/common/protocol/messages/15_describe_groups.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { consumerGroupDescribe } from "../../../src/common/protocol/messages/69_consumer_group_describe.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf, type BrokerProcess, startBroker } from "../../harness/broker.ts";
import { createTopic, offsetOf, produceTo, readAll } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";
import { type Delivery, Member, type MemberProgram } from "./members/member.ts";
import type { MemberSettings } from "./members/settings.ts";

const GROUP = "mixed";
const TOPIC = "numbers";
const LATEST = -1;
const OFFSETS_PARTITIONS = 4;
const TIMEOUT_MS = 180_000;
const SESSION_MS = 3_000;
const HEARTBEAT_MS = 300;

export interface WorldOptions {
  readonly partitions: number;
  readonly assignor: string;
  readonly seed: number;
}

export class World implements AsyncDisposable {
  readonly random: Prng;
  readonly broker: BrokerProcess;
  /** Those that have not been ended. */
  readonly members: Member[] = [];
  readonly #options: WorldOptions;
  readonly #gone: Member[] = [];
  /** How many records each partition holds for sure. */
  readonly #produced: number[];
  /** The positions of each partition that were seen committed, in their order. */
  readonly #committed: number[][];
  #hasCrashed = false;
  readonly #loops: Promise<void>[] = [];
  /** The partitions of each member, as the broker describes the group; none unless it is stable. */
  #assigned: readonly (readonly number[])[] = [];
  #isProducing = true;
  #isWatching = true;
  #started = 0;

  private constructor(broker: BrokerProcess, options: WorldOptions) {
    this.broker = broker;
    this.#options = options;
    this.random = new Prng(options.seed);
    this.#produced = new Array(options.partitions).fill(0);
    this.#committed = this.#produced.map(() => []);
    this.#loops.push(this.#produce(), this.#watch());
  }

  static async start(options: WorldOptions): Promise<World> {
    // Members that are killed shall be missed soon.
    const broker = await startBroker({
      configs: {
        "group.min.session.timeout.ms": 500,
        "group.consumer.min.session.timeout.ms": 500,
        "group.consumer.session.timeout.ms": SESSION_MS,
        "group.consumer.min.heartbeat.interval.ms": 100,
        "group.consumer.heartbeat.interval.ms": HEARTBEAT_MS,
        "offsets.topic.num.partitions": OFFSETS_PARTITIONS,
      },
    });
    using wire = await WireClient.connect(broker.address);
    await createTopic(wire, TOPIC, { partitions: options.partitions });
    return new World(broker, options);
  }

  /** Starts a member. Groups change their protocol with the assignor "uniform". */
  async join(program: MemberProgram, assignor = this.#options.assignor): Promise<Member> {
    const settings: MemberSettings = {
      bootstrap: bootstrapOf(this.broker.address),
      group: GROUP,
      topic: TOPIC,
      assignor,
      clientId: `${program.name.replaceAll(/[^a-z]/g, "")}-${++this.#started}`,
      sessionTimeoutMs: SESSION_MS,
      heartbeatMs: HEARTBEAT_MS,
      commitMs: 200,
    };
    const words = await program.command(settings);
    const member = new Member(settings, words);
    this.members.push(member);
    return member;
  }

  async kill(member: Member): Promise<void> {
    this.#takeOut(member);
    await member.kill();
  }

  /**
   * Has a member leave the group the clean way. While records come in, kcat is killed instead: when it is told to end
   * it drops the record that it has just got, and commits that one too.
   */
  async leave(member: Member): Promise<void> {
    if (this.#isProducing && member.name.startsWith("kcat")) return await this.kill(member);
    this.#takeOut(member);
    assert.ok(await member.leave(), `${member.name} does not leave when it is asked to:\n${member.stderr}`);
  }

  #takeOut(member: Member): void {
    this.members.splice(this.members.indexOf(member), 1);
    this.#gone.push(member);
  }

  /** Waits until the members that live share all partitions, nobody having two more than another. */
  async untilShared(): Promise<void> {
    await this.until(
      () => this.#isShared(),
      () => `the partitions are not shared: ${this.describeMembers()}`,
    );
  }

  /** Kills the broker and starts it again. */
  async crashBroker(): Promise<void> {
    this.#hasCrashed = true;
    await this.broker.kill();
    await this.broker.start();
  }

  /** Members may give up, sooner or later, because the broker was gone: only kcat does. */
  #forgetEnded(): void {
    if (!this.#hasCrashed) return;
    for (const member of this.members.filter(({ hasEnded }) => hasEnded)) {
      assert.match(member.name, /^kcat/, `${member.name} has ended:\n${member.stderr}`);
      this.#takeOut(member);
    }
  }

  #isShared(): boolean {
    this.#forgetEnded();
    const all = this.#assigned.flat();
    const counts = this.#assigned.map((assigned) => assigned.length);
    const { partitions } = this.#options;
    return counts.length === this.members.length && all.length === partitions &&
      new Set(all).size === partitions && Math.max(...counts) - Math.min(...counts) <= 1;
  }

  describeMembers(): string {
    const known = this.#assigned.map((assigned) => `[${assigned}]`).join(" ");
    const living = this.members.map((one) => {
      const trouble = one.hasEnded ? ` ended: ${one.stderr.slice(-500)}` : "";
      return `${one.name} has shown ${one.deliveries.length}${trouble}`;
    });
    return `the broker has ${known}; ${living.join(", ")}`;
  }

  /** Ends production and waits until every record has been delivered at least once. */
  async untilAllDelivered(): Promise<void> {
    this.#isProducing = false;
    await this.#loops[0];
    await this.until(
      () => this.#missing().length === 0,
      () =>
        `records were not delivered: ${this.#missing().slice(0, 10).map((record) => this.#owner(record))}; ` +
        this.describeMembers(),
    );
  }

  /** Records that nobody has shown, and checks those that somebody has. */
  #missing(): string[] {
    const seen = this.#produced.map(() => new Set<number>());
    for (const { partition, offset, value } of this.#deliveries()) {
      assert.equal(value, `${partition}-${offset}`, "a record that was not produced");
      seen[partition]!.add(offset);
    }
    return this.#produced.flatMap((count, partition) => {
      const offsets = Array.from({ length: count }, (_, offset) => offset);
      return offsets.filter((offset) => !seen[partition]!.has(offset)).map((offset) =>
        `${partition}-${offset}`
      );
    });
  }

  /** A missing record, with the members that have shown the one before it: theirs was the partition. */
  #owner(record: string): string {
    const [partition, offset] = record.split("-").map(Number);
    const isBefore = (one: Delivery) => one.partition === partition && one.offset === offset! - 1;
    const owners = [...this.#gone, ...this.members].filter(({ deliveries }) => deliveries.some(isBefore));
    return `${record} (after ${owners.map(({ name }) => name).join(" and ")})`;
  }

  *#deliveries(): Generator<Delivery> {
    for (const member of [...this.#gone, ...this.members]) yield* member.deliveries;
  }

  /** Waits until everything is committed, and checks that nothing which was seen committed was lost on the way. */
  async untilAllCommitted(): Promise<void> {
    const last = () => this.#committed.map((positions) => positions.at(-1) ?? -1);
    const isDone = () => last().every((offset, index) => offset >= this.#produced[index]!);
    await this.until(isDone, () => `committed ${last()} of ${this.#produced}`);
    assert.deepEqual(last(), this.#produced);
    const logged = await this.#loggedCommits();
    for (const [partition, positions] of this.#committed.entries()) {
      const isLogged = isSubsequence(positions, logged[partition]!);
      assert.ok(
        isLogged,
        `partition ${partition}: saw ${positions} committed, the log has ${logged[partition]}`,
      );
      // Once a connection was cut, librdkafka may repeat a commit after the next one.
      if (this.#hasCrashed) continue;
      assert.deepEqual(positions, positions.toSorted((a, b) => a - b), `partition ${partition} moved back`);
    }
  }

  /** The positions of each partition in the order in which the broker has logged them. */
  async #loggedCommits(): Promise<number[][]> {
    const logged: number[][] = this.#produced.map(() => []);
    using wire = await WireClient.connect(this.broker.address);
    for (let partition = 0; partition < OFFSETS_PARTITIONS; partition++) {
      for (const { key, value } of await readAll(wire, { topic: "__consumer_offsets", partition })) {
        const record = decodeGroupRecord(key!, value);
        if (record?.type !== "offsetCommit" || record.value === null) continue;
        logged[record.key.partition]!.push(Number(record.value.offset));
      }
    }
    return logged;
  }

  /** How many records were delivered, and how many of them again. */
  counts(): string {
    const delivered = [...this.#deliveries()].length;
    const produced = this.#produced.reduce((sum, count) => sum + count, 0);
    return `${produced} records, ${delivered - produced} again`;
  }

  async until(isDone: () => boolean, describe: () => string): Promise<void> {
    const deadline = Date.now() + TIMEOUT_MS;
    while (!isDone()) {
      if (Date.now() > deadline) assert.fail(describe());
      await pause(20);
    }
  }

  /** Appends to every partition in turn; the value of a record says where it is. */
  async #produce(): Promise<void> {
    while (this.#isProducing) {
      await this.#connected(async (wire) => {
        // The answer to a record may have been lost in a crash: it is in the log, or it is not.
        for (let partition = 0; partition < this.#produced.length; partition++) {
          this.#produced[partition] = await offsetOf(wire, { topic: TOPIC, partition }, LATEST);
        }
        while (this.#isProducing) {
          for (let partition = 0; partition < this.#produced.length; partition++) {
            await this.#produceTo(wire, partition);
          }
          await pause(20);
        }
      });
    }
  }

  async #produceTo(wire: WireClient, partition: number): Promise<void> {
    const place = { topic: TOPIC, partition };
    const next = this.#produced[partition]!;
    const value = `${partition}-${next}`;
    const offset = await produceTo(wire, place, batch([value]));
    assert.equal(offset, next, "the producer is alone");
    this.#produced[partition] = next + 1;
  }

  async #watch(): Promise<void> {
    while (this.#isWatching) {
      await this.#connected(async (wire) => {
        while (this.#isWatching) {
          await this.#lookAtCommits(wire);
          await this.#lookAtMembers(wire);
          await pause(30);
        }
      });
    }
  }

  async #lookAtMembers(wire: WireClient): Promise<void> {
    if (await this.#lookAtConsumerGroup(wire)) return;
    const { groups } = await wire.send(describeGroups, 5, { groups: [GROUP] });
    const { groupState, members } = groups[0]!;
    const isStable = groupState === "Stable";
    this.#assigned = isStable
      ? members.map((one) => decodeAssignment(one.memberAssignment).get(TOPIC) ?? [])
      : [];
  }

  /** False where the group is a classic one. */
  async #lookAtConsumerGroup(wire: WireClient): Promise<boolean> {
    const { groups } = await wire.send(consumerGroupDescribe, 1, {
      groupIds: [GROUP],
      includeAuthorizedOperations: false,
    });
    const { errorCode, groupState, members } = groups[0]!;
    if (errorCode !== 0) return false;
    this.#assigned = groupState === "Stable"
      ? members.map(({ assignment }) => assignment.topicPartitions[0]?.partitions ?? [])
      : [];
    return true;
  }

  async #lookAtCommits(wire: WireClient): Promise<void> {
    const request = { groupId: GROUP, topics: null, requireStable: false };
    const { errorCode, topics = [] } = await wire.send(offsetFetch, 7, request);
    if (errorCode !== 0) return;
    for (const { partitionIndex, ...told } of topics[0]?.partitions ?? []) {
      const positions = this.#committed[partitionIndex]!;
      const committedOffset = Number(told.committedOffset);
      if (committedOffset !== (positions.at(-1) ?? -1)) positions.push(committedOffset);
    }
  }

  /** Works over a connection, and returns when it is lost: the broker may be down for a moment. */
  async #connected(work: (wire: WireClient) => Promise<void>): Promise<void> {
    try {
      using wire = await WireClient.connect(this.broker.address);
      await work(wire);
    } catch (error) {
      if (error instanceof assert.AssertionError) throw error;
      await pause(50);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isProducing = this.#isWatching = false;
    for (const member of [...this.members]) await member.kill();
    await Promise.all(this.#loops);
    await this.broker[Symbol.asyncDispose]();
  }
}

/** Whether `all` has every one of `some`, in the same order. */
function isSubsequence(some: readonly number[], all: readonly number[]): boolean {
  let at = -1;
  return some.every((one) => (at = all.indexOf(one, at + 1)) >= 0);
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
