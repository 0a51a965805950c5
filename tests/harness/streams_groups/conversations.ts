/**
 * Conversations of streams groups with a broker. A real Kafka's answers are in tests/golden/streams_groups.json, and
 * Sluice must give the same ones.
 */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { describeGroups } from "../../../src/common/protocol/messages/15_describe_groups.ts";
import { listGroups } from "../../../src/common/protocol/messages/16_list_groups.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { createPartitions } from "../../../src/common/protocol/messages/37_create_partitions.ts";
import { deleteGroups } from "../../../src/common/protocol/messages/42_delete_groups.ts";
import { offsetDelete } from "../../../src/common/protocol/messages/47_offset_delete.ts";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { streamsGroupDescribe } from "../../../src/common/protocol/messages/89_streams_group_describe.ts";
import { streamsGroupTopologyDescriptionUpdate } from "../../../src/common/protocol/messages/93_streams_group_topology_description_update.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { until } from "../eventually.ts";
import { createTopic, setConfigs, untilLed } from "../requests.ts";
import type { WireClient } from "../wire.ts";
import { type Fields, internal, StreamThread, topologyOf } from "./thread.ts";

/** The configs of the broker. No answer may depend on time, so assignments are not delayed. */
export const conversationConfigs = {
  "offsets.topic.num.partitions": "1",
  "offsets.topic.replication.factor": "1",
  "group.streams.initial.rebalance.delay.ms": "0",
  "group.streams.assignment.interval.ms": "0",
  "group.streams.max.size": "3",
};

const plain = topologyOf({ sourceTopics: ["two"] });

/** One conversation, with a group of its own. */
class Talk {
  readonly client: WireClient;
  readonly groupId: string;
  readonly answers: Record<string, unknown> = {};

  constructor(client: WireClient, groupId: string) {
    this.client = client;
    this.groupId = groupId;
  }

  thread(memberId: string, fields: Fields = {}): StreamThread {
    return new StreamThread({ topology: plain, ...fields, groupId: this.groupId, memberId });
  }

  /** The number of the endpoints' epoch means nothing to a client, and neither does the order of the endpoints. */
  async beat(step: string, thread: StreamThread, fields: Fields = {}, version = 1): Promise<void> {
    const { endpointInformationEpoch: _, ...answer } = await thread.beat(this.client, fields, version);
    answer.partitionsByUserEndpoint &&= answer.partitionsByUserEndpoint
      .toSorted((one, other) => one.userEndpoint.port - other.userEndpoint.port);
    this.answers[step] = answer;
  }

  /**
   * Lets the threads send heartbeats in turn until the group is stable, and notes how each response changes the roles of
   * the thread's tasks. The task numbers are left out, because assignors may break ties differently.
   */
  async rebalance(step: string, threads: readonly StreamThread[]): Promise<void> {
    const history: string[] = [];
    for (let round = 1; round <= 5; round++) {
      for (const thread of threads) {
        const before = thread.roles;
        const { errorCode, memberEpoch } = await thread.beat(this.client);
        const after = thread.roles;
        const changes = [...new Set([...before.keys(), ...after.keys()])]
          .map((task) => `${before.get(task) ?? "none"} to ${after.get(task) ?? "none"}`);
        history.push(
          `${thread.identity.memberId}, error ${errorCode}, epoch ${memberEpoch}: ${
            changes.sort().join(", ")
          }`,
        );
      }
    }
    this.answers[step] = history;
  }

  /** Returns a topology with state, after creating its topics. */
  async statefulTopology(partitions: number) {
    const [input, changelog] = [`${this.groupId}-in`, `${this.groupId}-log`];
    for (const topic of [input, changelog]) await createTopic(this.client, topic, { partitions });
    return topologyOf({ sourceTopics: [input], stateChangelogTopics: [internal(changelog)] });
  }

  async describe(step: string, version = 1): Promise<void> {
    const request = {
      groupIds: [this.groupId],
      includeAuthorizedOperations: true,
      includeTopologyDescription: version > 0,
    };
    const { groups } = await this.client.send(streamsGroupDescribe, version, request);
    groups[0]!.members = groups[0]!.members.toSorted((one, other) => one.memberId < other.memberId ? -1 : 1);
    // Only Sluice has this field.
    const { problems: _problems, ...group } = groups[0]!;
    this.answers[step] = group;
  }

  async list(step: string): Promise<void> {
    const { groups } = await this.client.send(listGroups, 5, { statesFilter: [], typesFilter: [] });
    this.answers[step] = groups.filter(({ groupId }) => groupId === this.groupId);
  }

  /** Commits an offset for each of these partitions of "two", one after the other. */
  async commit(step: string, memberId: string, epoch: number, version = 9): Promise<void> {
    const codes = [];
    for (const partitionIndex of [0, 1]) {
      const { topics } = await this.client.send(offsetCommit, version, {
        groupId: this.groupId,
        memberId,
        generationIdOrMemberEpoch: epoch,
        topics: [{
          name: "two",
          partitions: [{ partitionIndex, committedOffset: 1, committedMetadata: "" }],
        }],
      });
      codes.push(topics[0]!.partitions[0]!.errorCode);
    }
    this.answers[step] = codes;
  }

  async deleteOffset(step: string): Promise<void> {
    const topics = [{ name: "two", partitions: [{ partitionIndex: 0 }] }];
    this.answers[step] = await this.client.send(offsetDelete, 0, { groupId: this.groupId, topics });
  }

  async delete(step: string): Promise<void> {
    this.answers[step] = (await this.client.send(deleteGroups, 2, { groupsNames: [this.groupId] })).results;
  }

  /** Resolves with the error code of a classic JoinGroup, once that is final. */
  async joinClassic(): Promise<number> {
    const { errorCode } = await this.client.send(joinGroup, 9, {
      groupId: this.groupId,
      memberId: "",
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: "consumer",
      protocols: [{ name: "stream", metadata: new Uint8Array() }],
    });
    return errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? await this.joinClassic() : errorCode;
  }

  /** Sets configs of the group, and waits until the broker has them. */
  async configure(settings: Record<string, string>): Promise<void> {
    await setConfigs(this.client, { group: this.groupId }, settings);
    const configurationKeys = Object.keys(settings);
    await until(async () => {
      const resources = [{ resourceType: 32, resourceName: this.groupId, configurationKeys }];
      const { results } = await this.client.send(describeConfigs, 4, { resources });
      return results[0]!.configs.every(({ name, value }) => settings[name] === value);
    }, "the configs of the group");
  }

  async partitionsOf(name: string): Promise<number> {
    const { topics } = await this.client.send(metadata, 12, {
      topics: [{ name }],
      allowAutoTopicCreation: false,
    });
    return topics[0]!.partitions.length;
  }

  async untilCreated(...names: string[]): Promise<void> {
    for (const name of names) {
      await until(async () => await this.partitionsOf(name) > 0, `topic ${name}`);
      await untilLed(this.client, name);
    }
  }
}

const conversations: Record<string, (talk: Talk) => Promise<void>> = {
  async invalid(talk) {
    const tasks = [{ subtopologyId: "0", partitions: [0] }];
    const joins: Record<string, Fields> = {
      "no member id": { memberId: "" },
      "no group id": { groupId: " " },
      "empty instance id": { instanceId: "" },
      "empty rack": { rackId: "" },
      "no rebalance timeout": { rebalanceTimeoutMs: -1 },
      "active tasks": { activeTasks: tasks },
      "no standby list": { standbyTasks: null },
      "warm-up tasks": { warmupTasks: tasks },
      "no topology": { topology: null },
      "epoch -3": { memberEpoch: -3, topology: null },
      "away without an instance id": { memberEpoch: -2, topology: null },
      "a late topology": { memberEpoch: 1 },
      "some lists": { memberEpoch: 1, topology: null, warmupTasks: null },
      "unknown group": { memberEpoch: 1, topology: null },
      "leaves an unknown group": { memberEpoch: -1, topology: null },
      "pattern": { topology: topologyOf({ sourceTopicRegex: ["t.*"] }) },
      "internal topic": {
        topology: topologyOf({ sourceTopics: ["__consumer_offsets", "__transaction_state"] }),
      },
      "illegal name": { topology: topologyOf({ sourceTopics: ["two"], repartitionSinkTopics: ["a b", ""] }) },
      "sized changelog": {
        topology: topologyOf({
          sourceTopics: ["two"],
          stateChangelogTopics: [internal("c", { partitions: 2 })],
        }),
      },
      "no sources": { topology: topologyOf({}) },
      "never written": { topology: topologyOf({ repartitionSourceTopics: [internal("r")] }) },
      "loop": {
        topology: topologyOf({ repartitionSourceTopics: [internal("r")], repartitionSinkTopics: ["r"] }),
      },
    };
    for (const [step, fields] of Object.entries(joins)) await talk.beat(step, talk.thread("a"), fields);
    await talk.describe("nothing was stored");
  },

  async members(talk) {
    const [a, b] = [talk.thread("a", { rackId: "r" }), talk.thread("b")];
    await talk.beat("a joins", a);
    const first = a.epoch;
    await talk.beat("a stays", a, {}, 0);
    await talk.describe("alone", 0);
    await talk.beat("b joins", b);
    await talk.list("listed");
    await talk.beat("a must revoke", a);
    await talk.commit("a commits while it revokes", "a", a.epoch);
    await talk.describe("reconciling");
    await talk.beat("b waits", b);
    await talk.beat("a has revoked", a);
    await talk.beat("b gets its task", b);
    await talk.commit("a commits with its old epoch", "a", first);
    await talk.commit("b commits with an epoch from before its task", "b", first);
    await talk.commit("a future epoch", "a", 9);
    await talk.commit("an old version", "a", a.epoch, 8);
    await talk.commit("a stranger", "x", 1);
    await talk.commit("an administrator", "", -1);
    await talk.beat("greater epoch", a, { memberEpoch: 9 });
    await talk.beat("smaller epoch", b, { memberEpoch: 1 });
    await talk.beat("unknown member", a, { memberId: "x" });
    await talk.beat("unknown subtopology", a, { activeTasks: [{ subtopologyId: "7", partitions: [0] }] });
    await talk.beat("unknown task", a, { standbyTasks: [{ subtopologyId: "0", partitions: [2] }] });
    const taskOffsets = [{ subtopologyId: "0", partition: 0, offset: 5 }];
    await talk.beat("offsets", a, { taskOffsets, taskEndOffsets: [{ ...taskOffsets[0]!, offset: 8 }] });
    await talk.describe("stable");
    await talk.beat("c joins", talk.thread("c"));
    await talk.beat("the group is full", talk.thread("d"));
    await talk.deleteOffset("offsets in use");
    await talk.delete("not empty");
    await talk.beat("c leaves", talk.thread("c"), { memberEpoch: -1, topology: null });
    await talk.beat("a leaves", a, { memberEpoch: -1 });
    await talk.describe("assigning");
    await talk.beat("b gets all", b);
    await talk.beat("b leaves", b, { memberEpoch: -1 });
    await talk.describe("empty");
    await talk.commit("an administrator, later", "", -1);
    await talk.deleteOffset("offsets not in use");
    await talk.delete("deleted");
    await talk.describe("gone");
  },

  async topologies(talk) {
    const at = (epoch: number, topic: string) => ({
      topology: { ...topologyOf({ sourceTopics: [topic] }), epoch },
    });
    await talk.beat("first", talk.thread("a", at(1, "two")));
    await talk.beat("another one", talk.thread("b", at(1, "three")));
    await talk.beat("a newer one", talk.thread("b", at(2, "two")));
    await talk.beat("an older one", talk.thread("b", at(0, "three")));
    await talk.describe("described");
  },

  async internalTopics(talk) {
    const topicConfigs = [{ key: "cleanup.policy", value: "compact" }];
    const topology = topologyOf(
      { sourceTopics: ["late", "two"], repartitionSinkTopics: ["by-key", "fixed"] },
      {
        repartitionSourceTopics: [internal("by-key")],
        stateChangelogTopics: [internal("counts", { topicConfigs })],
      },
      {
        repartitionSourceTopics: [internal("fixed", { partitions: 1, replicationFactor: 1 })],
        repartitionSinkTopics: ["joined"],
      },
      {
        sourceTopics: ["two"],
        repartitionSourceTopics: [internal("joined")],
        copartitionGroups: [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }],
      },
    );
    const a = talk.thread("a", { topology });
    await talk.beat("a source is missing", a);
    await talk.describe("not ready");
    await talk.list("listed");
    await createTopic(talk.client, "fixed");
    await createTopic(talk.client, "late", { partitions: 3 });
    await talk.beat("internal topics are missing", a);
    await talk.untilCreated("by-key", "counts", "fixed", "joined");
    await talk.beat("ready", a);
    await talk.describe("ready, described");
    const resources = [{ resourceType: 2, resourceName: "counts", configurationKeys: ["cleanup.policy"] }];
    talk.answers["policy"] =
      (await talk.client.send(describeConfigs, 4, { resources })).results[0]!.configs[0]!.value;
    await talk.client.send(createPartitions, 3, {
      topics: [{ name: "late", count: 4, assignments: null }],
      timeoutMs: 30_000,
      validateOnly: false,
    });
    await until(async () => (await a.beat(talk.client)).status!.length > 0, "the new partition");
    await talk.beat("the source has grown", a);
  },

  async copartitioning(talk) {
    const group = (
      sourceTopics: number[],
      repartitionSourceTopics: number[],
    ) => [{ sourceTopics, sourceTopicRegex: [], repartitionSourceTopics }];
    const sized = (partitions: number) => internal(`sized-${partitions}`, { partitions });
    const cases = {
      sources: topologyOf({ sourceTopics: ["two", "three"], copartitionGroups: group([0, 1], []) }),
      fixed: topologyOf({
        sourceTopics: ["two"],
        repartitionSourceTopics: [sized(5)],
        copartitionGroups: group([0], [0]),
      }),
      bothFixed: topologyOf({
        repartitionSourceTopics: [sized(5), sized(6)],
        copartitionGroups: group([], [0, 1]),
      }),
      changelog: topologyOf({ sourceTopics: ["two"], stateChangelogTopics: [internal("three")] }),
      missing: topologyOf({ sourceTopics: ["e", "d", "c", "b", "a"] }),
    };
    for (const [step, topology] of Object.entries(cases)) {
      await talk.beat(step, talk.thread("a", { topology }), { groupId: step });
    }
  },

  async staticMembers(talk) {
    const same = { instanceId: "i", processId: "p" };
    const [a, again] = [talk.thread("a", same), talk.thread("again", same)];
    await talk.beat("joins", a);
    await talk.beat("the instance is taken", again);
    await talk.beat("unknown instance", a, { instanceId: "other" });
    await talk.beat("fenced", a, { memberId: "x" });
    await talk.beat("goes away", a, { memberEpoch: -2 });
    await talk.describe("away");
    await talk.beat("returns", again);
    await talk.describe("returned");
    await talk.beat("leaves", again, { memberEpoch: -1 });
    await talk.describe("empty");
  },

  async endpointsAndStandbys(talk) {
    await talk.configure({ "streams.num.standby.replicas": "1", "streams.heartbeat.interval.ms": "6000" });
    await createTopic(talk.client, "one");
    await createTopic(talk.client, "one-changelog");
    const topology = topologyOf({ sourceTopics: ["one"], stateChangelogTopics: [internal("one-changelog")] });
    const [a, b] = ["a", "b"].map((name, port) =>
      talk.thread(name, { topology, userEndpoint: { host: name, port } })
    ) as [StreamThread, StreamThread];
    await a.beat(talk.client);
    await a.beat(talk.client);
    await talk.beat("nothing new", a);
    await talk.beat("b gets the standby", b);
    await talk.beat("a learns of b", a);
    await talk.beat("b knows all", b);
    await talk.describe("described");
    await talk.beat("b moves", b, { userEndpoint: { host: "elsewhere", port: 9 } });
    await talk.beat("a learns of the move", a);
  },

  async scalingAndFailover(talk) {
    await talk.configure({ "streams.num.standby.replicas": "2" });
    const topology = await talk.statefulTopology(6);
    const a = talk.thread("a", { topology });
    const b = talk.thread("b", { topology });
    const c = talk.thread("c", { topology });
    await talk.rebalance("one instance", [a]);
    await talk.rebalance("two instances", [b, a]);
    await talk.rebalance("three instances", [c, a, b]);
    await a.beat(talk.client, { memberEpoch: -1 });
    await talk.rebalance("a has left", [b, c]);
    await talk.rebalance("a returns", [a, b, c]);
    for (const thread of [b, c]) await thread.beat(talk.client, { memberEpoch: -1 });
    await talk.rebalance("b and c have left", [a]);
  },

  async promotionBehindRevocation(talk) {
    await talk.configure({ "streams.num.standby.replicas": "2" });
    const topology = await talk.statefulTopology(6);
    const threads = ["a", "b", "c"].map((name) => talk.thread(name, { topology }));
    for (const count of [1, 2, 3]) await talk.rebalance(`${count} instances`, threads.slice(0, count));
    await talk.configure({ "streams.num.standby.replicas": "0" });
    await threads.pop()!.beat(talk.client, { memberEpoch: -1 });
    await talk.rebalance("one standby becomes active, and the others are closed", threads);
  },

  async statuses(talk) {
    await talk.configure({
      "streams.initial.rebalance.delay.ms": "600000",
      "streams.rack.aware.assignment.tags": "zone,rack",
    });
    const [a, b] = [talk.thread("a", { clientTags: [{ key: "zone", value: "z" }] }), talk.thread("b")];
    await talk.beat("delayed", a);
    await talk.beat("version 0", b, {}, 0);
    await talk.describe("described");
    await talk.beat("a asks for a shutdown", a, { memberEpoch: -1, shutdownApplication: true });
    await talk.beat("b is told", b);
    await talk.beat("b leaves", b, { memberEpoch: -1 });
    await talk.beat("the next start is not told", b);
  },

  async interval(talk) {
    await talk.configure({ "streams.assignment.interval.ms": "15000" });
    await talk.beat("first", talk.thread("a"));
    await talk.beat("second", talk.thread("b"));
  },

  async otherProtocols(talk) {
    const { client, groupId, answers } = talk;
    const a = talk.thread("a");
    await talk.commit("offsets of the classic protocol", "", -1);
    await talk.describe("not a streams group");
    await talk.beat("takes the group over", a);
    answers["classic join"] = await talk.joinClassic();
    answers["classic describe"] = (await client.send(describeGroups, 6, { groups: [groupId] })).groups;
    const consumer = {
      memberId: "c",
      memberEpoch: 0,
      rebalanceTimeoutMs: 1000,
      subscribedTopicNames: ["two"],
      topicPartitions: [],
    };
    answers["consumer join"] = await client.send(consumerGroupHeartbeat, 1, { groupId, ...consumer });
    await client.send(consumerGroupHeartbeat, 1, { groupId: "consumers", ...consumer });
    await talk.beat("joins a consumer group", talk.thread("b"), { groupId: "consumers" });
    answers["description"] = await client.send(streamsGroupTopologyDescriptionUpdate, 0, {
      groupId,
      memberId: "a",
      topologyEpoch: 0,
      topologyDescription: { subtopologies: [], globalStores: [] },
    });
    await talk.beat("leaves", a, { memberEpoch: -1 });
    answers["classic join of the empty group"] = await talk.joinClassic();
  },
};

/** Holds all conversations with a new broker. Returns the answers by conversation and step. */
export async function converse(client: WireClient): Promise<Record<string, Record<string, unknown>>> {
  await createTopic(client, "two", { partitions: 2 });
  await createTopic(client, "three", { partitions: 3 });
  await until(async () => {
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["any"] });
    const { groups } = await client.send(streamsGroupDescribe, 0, {
      groupIds: ["any"],
      includeAuthorizedOperations: false,
    });
    return groups[0]!.errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
  }, "the group coordinator");
  const answers: Record<string, Record<string, unknown>> = {};
  for (const [name, hold] of Object.entries(conversations)) {
    const talk = new Talk(client, name);
    await hold(talk);
    answers[name] = talk.answers;
  }
  return JSON.parse(JSON.stringify(answers));
}
