/**
 * Members of a consumer group (KIP-848) as clients are: they hold what they were given, let go of what they no longer
 * have before they take anything new, and say so with their next heartbeat. Requests and answers may be lost.
 */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import {
  readAssignment,
  readSubscription,
} from "../../../../../src/engine/coordinator/group/consumer/changeover.ts";
import type {
  GroupConfig,
  GroupRequest,
  GroupResponse,
} from "../../../../../src/engine/coordinator/group/types.ts";
import { ByteWriter } from "../../../../../src/common/core/bytes/bytes.ts";
import {
  emptyImage,
  type PartitionImage,
  type TopicsImage,
} from "../../../../../src/common/metadata/image.ts";
import { codecOf } from "../../../../../src/common/protocol/codec.ts";
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from "../../../../../src/common/protocol/records/groups/consumer_protocol.ts";
import type { JoinGroupResponse } from "../../../../../src/common/protocol/messages/11_join_group.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../../../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import type { DescribedConsumerGroup } from "../../../../../src/engine/coordinator/group/types.ts";
import { ShardDriver } from "./driver.ts";

export const GROUP = "g";
const REBALANCE_TIMEOUT_MS = 60_000;

/** Topics of these names with so many partitions. */
export function topicsOf(counts: Readonly<Record<string, number>>): TopicsImage {
  let { byName, byId } = emptyImage("").topics;
  for (const [name, count] of Object.entries(counts)) {
    const id = name.padEnd(22, "_") as Uuid;
    const partitions = Array.from({ length: count }, () => ({}) as PartitionImage);
    const topic = { id, name, partitions };
    [byName, byId] = [byName.with(name, topic), byId.with(id, topic)];
  }
  return { byName, byId };
}

/** A consumer. */
export class Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  topicNames: string[];
  pattern: string | null = null;
  epoch = 0;
  /** What it reads: names such as "a-0". */
  held = new Set<string>();
  /** Counts what the coordinator has to be told; the next heartbeat says everything until all of it was heard. */
  #news = 1;
  #saying = 0;
  #heard = 0;

  constructor(memberId: string, topicNames: string[], instanceId: string | null = null) {
    this.memberId = memberId;
    this.topicNames = topicNames;
    this.instanceId = instanceId;
  }

  subscribe(topicNames: string[]): void {
    this.topicNames = topicNames;
    this.#news++;
  }

  request(overrides: Partial<ConsumerGroupHeartbeatRequest> = {}): ConsumerGroupHeartbeatRequest {
    const isWhole = this.epoch === 0 || this.#heard !== this.#news;
    this.#saying = this.#news;
    const byTopic = new Map<string, number[]>();
    for (const name of this.held) {
      const [topic, partition] = name.split("-") as [string, string];
      byTopic.set(topic, [...byTopic.get(topic) ?? [], Number(partition)]);
    }
    return {
      groupId: GROUP,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      instanceId: this.instanceId,
      rackId: null,
      rebalanceTimeoutMs: isWhole ? REBALANCE_TIMEOUT_MS : -1,
      subscribedTopicNames: isWhole ? this.topicNames : null,
      subscribedTopicRegex: isWhole ? this.pattern : null,
      serverAssignor: null,
      topicPartitions: isWhole
        ? Array.from(
          byTopic,
          ([topic, partitions]) => ({ topicId: topic.padEnd(22, "_") as Uuid, partitions }),
        )
        : null,
      ...overrides,
    };
  }

  hear(response: ConsumerGroupHeartbeatResponse): void {
    const { errorCode, memberEpoch, assignment } = response;
    if (errorCode !== ErrorCode.NONE) {
      // Whoever is fenced gives up everything and begins anew; other errors are tried again.
      const isFenced = errorCode === ErrorCode.FENCED_MEMBER_EPOCH ||
        errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
        errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
      if (isFenced) this.giveUp();
      return this.miss();
    }
    this.epoch = memberEpoch;
    this.#heard = this.#saying;
    if (assignment === null || assignment === undefined) return;
    const told = new Set(
      assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => `${topicId.replaceAll("_", "")}-${partition}`)
      ),
    );
    if (told.size !== this.held.size || [...told].some((name) => !this.held.has(name))) this.#news++;
    this.held = told;
  }

  /** A heartbeat failed: the next one says everything again. */
  miss(): void {
    this.#news++;
  }

  giveUp(): void {
    this.epoch = 0;
    this.held = new Set();
  }
}

/**
 * A consumer of the classic protocol: it joins, syncs and sends heartbeats, and joins again when it is told that the
 * group rebalances. It lets go of everything before that, or, if it is cooperative, of what it no longer has.
 */
export class ClassicMember {
  memberId = "";
  readonly instanceId: string | null;
  topicNames: string[];
  held = new Set<string>();
  readonly #isCooperative: boolean;
  readonly #counts: Readonly<Record<string, number>>;
  #generationId = -1;
  #step: "join" | "sync" | "beat" = "join";
  /** Whether the group does not know yet what it subscribes to. */
  #isOther = false;
  /** What it hands in as the leader of a classic group. */
  #assignments: { memberId: string; assignment: Uint8Array }[] = [];

  /** `counts` tells how many partitions topics have. */
  constructor(
    topicNames: string[],
    isCooperative: boolean,
    counts: Readonly<Record<string, number>>,
    instanceId: string | null = null,
  ) {
    this.instanceId = instanceId;
    this.topicNames = topicNames;
    this.#isCooperative = isCooperative;
    this.#counts = counts;
  }

  subscribe(topicNames: string[]): void {
    this.topicNames = topicNames;
    this.#isOther = true;
  }

  /** The next thing that it has to say. */
  next(token: number): GroupRequest {
    const { memberId } = this;
    if (this.#isOther && this.#step === "beat") this.#joinAgain();
    const context = { apiVersion: 5, clientId: "classic", clientHost: "/127.0.0.1" };
    const groupInstanceId = this.instanceId;
    const who = { groupId: GROUP, memberId, groupInstanceId, generationId: this.#generationId };
    if (this.#step === "beat") return { type: "heartbeat", token, context, request: who };
    if (this.#step === "sync") {
      const request = {
        ...who,
        protocolType: "consumer",
        protocolName: "range",
        assignments: this.#assignments,
      };
      return { type: "syncGroup", token, context, request };
    }
    this.#isOther = false;
    const request = {
      groupId: GROUP,
      memberId,
      groupInstanceId,
      sessionTimeoutMs: 30_000,
      reason: null,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: this.#subscription() }],
    };
    return { type: "joinGroup", token, context, request };
  }

  #subscription(): Uint8Array {
    const ownedPartitions = [...this.held].map((name) => {
      const [topic, partition] = name.split("-") as [string, string];
      return { topic, partitions: [Number(partition)] };
    });
    const writer = new ByteWriter(100);
    writer.writeInt16(1);
    codecOf(consumerProtocolSubscription, 1).encode(writer, { topics: this.topicNames, ownedPartitions });
    return writer.toBytes();
  }

  hear(response: GroupResponse): void {
    const { errorCode } = response as { errorCode: number };
    if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = (response as JoinGroupResponse).memberId;
    } else if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.ILLEGAL_GENERATION) {
      this.giveUp();
    } else if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.#joinAgain();
    else if (errorCode === ErrorCode.NONE) this.#goOn(response);
  }

  #goOn(response: GroupResponse): void {
    if (this.#step === "join") {
      const { memberId, generationId, leader, members } = response as JoinGroupResponse;
      this.memberId = memberId;
      this.#generationId = generationId!;
      this.#assignments = leader === memberId ? this.#assign(members) : [];
      this.#step = "sync";
    } else if (this.#step === "sync") {
      const { assignment } = response as { assignment: Uint8Array };
      const before = this.held;
      this.held = new Set(
        (readAssignment(assignment)?.assignedPartitions ?? []).flatMap(({ topic, partitions }) =>
          partitions.map((partition) => `${topic}-${partition}`)
        ),
      );
      this.#step = "beat";
      // What it has let go of is free when it has joined again without it.
      if (this.#isCooperative && [...before].some((name) => !this.held.has(name))) this.#joinAgain();
    }
  }

  /** Partitions in turn; what another member still has is nobody's until that one has let go. */
  #assign(members: JoinGroupResponse["members"]): { memberId: string; assignment: Uint8Array }[] {
    const all = members.map(({ memberId, metadata }) => ({ memberId, ...readSubscription(metadata)! }));
    const assigned = all.map(({ memberId }) => ({ memberId, topics: new Map<string, number[]>() }));
    for (const [topic, count] of Object.entries(this.#counts)) {
      const readers = all.filter(({ topics }) => topics.includes(topic));
      for (let partition = 0; partition < count && readers.length > 0; partition++) {
        const { memberId } = readers[partition % readers.length]!;
        const owner = all.find(({ ownedPartitions = [] }) =>
          ownedPartitions.some((one) => one.topic === topic && one.partitions.includes(partition))
        );
        if (owner !== undefined && owner.memberId !== memberId) continue;
        const { topics } = assigned.find((one) => one.memberId === memberId)!;
        topics.set(topic, [...topics.get(topic) ?? [], partition]);
      }
    }
    return assigned.map(({ memberId, topics }) => {
      const writer = new ByteWriter(100);
      writer.writeInt16(1);
      const assignedPartitions = Array.from(topics, ([topic, partitions]) => ({ topic, partitions }));
      codecOf(consumerProtocolAssignment, 1).encode(writer, { assignedPartitions });
      return { memberId, assignment: writer.toBytes() };
    });
  }

  #joinAgain(): void {
    this.#step = "join";
    if (!this.#isCooperative) this.held = new Set();
  }

  /** An answer did not come. */
  miss(): void {
    this.#joinAgain();
  }

  giveUp(): void {
    this.held = new Set();
    this.memberId = "";
    this.#generationId = -1;
    this.#step = "join";
  }
}

/** A group shard and what it answers. */
export class ConsumerWorld {
  readonly driver: ShardDriver;
  readonly replies = new Map<number, GroupResponse>();
  topics: TopicsImage;
  topicsVersion = 0;
  #tokens = 0;
  #open: (readonly [Member | ClassicMember, number])[] = [];

  constructor(topics: TopicsImage, config: Partial<GroupConfig> = {}) {
    this.topics = topics;
    this.driver = new ShardDriver(config, ({ replies }) => {
      for (const { token, response } of replies) {
        assert.ok(!this.replies.has(token), "a request is answered once");
        this.replies.set(token, response);
      }
    });
    this.driver.step({ type: "loaded" });
  }

  newToken(): number {
    return ++this.#tokens;
  }

  /** Has any member say what it has to say next; returns what its answer is found under. */
  speak(member: Member | ClassicMember): number {
    if (member instanceof Member) return this.send(member.request());
    const token = this.newToken();
    this.driver.step(member.next(token));
    return token;
  }

  /** Sends a heartbeat; returns what its answer is found under. */
  send(
    request: ConsumerGroupHeartbeatRequest,
    matches: ReadonlyMap<string, readonly string[]> = new Map(),
  ): number {
    const token = this.newToken();
    const context = { apiVersion: 1, clientId: "test", clientHost: "/127.0.0.1" };
    const { topics, topicsVersion } = this;
    this.driver.shard.useTopics(topics);
    this.driver.step({ type: "consumerHeartbeat", token, context, request, matches, topicsVersion });
    return token;
  }

  /** Sends a heartbeat and gives the answer that comes at once. */
  ask(request: ConsumerGroupHeartbeatRequest, matches?: ReadonlyMap<string, readonly string[]>) {
    return this.replies.get(this.send(request, matches)) as ConsumerGroupHeartbeatResponse;
  }

  beat(member: Member): ConsumerGroupHeartbeatResponse {
    const response = this.ask(member.request());
    member.hear(response);
    return response;
  }

  describe(groupId = GROUP): DescribedConsumerGroup {
    const token = ++this.#tokens;
    this.driver.step({ type: "describeConsumerGroups", token, groupIds: [groupId], topics: this.topics });
    return (this.replies.get(token) as { groups: DescribedConsumerGroup[] }).groups[0]!;
  }

  /** Lets time pass in which all members send their heartbeats, until the group has nothing more to do. */
  settle(members: readonly (Member | ClassicMember)[]): void {
    for (let round = 0; round < 60; round++) {
      this.driver.advance(3_000);
      for (const member of members) this.#converse(member);
    }
  }

  #converse(member: Member | ClassicMember): void {
    // A classic group answers when all members have joined.
    if (!this.#open.some(([one]) => one === member)) this.#open.push([member, this.speak(member)]);
    this.#open = this.#open.filter(([one, asked]) => {
      const reply = this.replies.get(asked);
      if (reply !== undefined) one.hear(reply as ConsumerGroupHeartbeatResponse);
      return reply === undefined;
    });
  }
}
