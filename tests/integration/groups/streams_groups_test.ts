/** Streams groups (KIP-1071) on the wire. Their rules under faults are tested in tests/unit/engine/coordinator/group. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { updateFeatures } from "../../../src/common/protocol/messages/57_update_features.ts";
import { bootstrapOf, sharedBroker, startBroker } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { createTopic, produceTo, setConfigs } from "../../harness/requests.ts";
import { conversationConfigs, converse } from "../../harness/streams_groups/conversations.ts";
import { type Fields, internal, StreamThread, topologyOf } from "../../harness/streams_groups/thread.ts";
import { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";
import { batch } from "../../harness/batches.ts";

Deno.test("streams groups: a scripted sequence of requests gets the same responses as those recorded from Apache Kafka", async () => {
  const kafka = JSON.parse(
    Deno.readTextFileSync(new URL("../../golden/streams_groups.json", import.meta.url)),
  );
  await using broker = await startBroker({ configs: conversationConfigs });
  using client = await WireClient.connect(broker.address);
  assert.deepEqual(await converse(client), kafka);
});

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.assignment.interval.ms": 0,
    "group.streams.min.assignment.interval.ms": 0,
    "group.streams.max.assignment.interval.ms": 10,
    "group.streams.heartbeat.interval.ms": 200,
    "group.streams.session.timeout.ms": 300_000,
    "group.streams.min.heartbeat.interval.ms": 100,
    "group.streams.max.heartbeat.interval.ms": 400,
    "group.streams.min.session.timeout.ms": 500,
    "group.streams.max.session.timeout.ms": 300_000,
    "group.streams.task.offset.interval.ms": 700,
    "group.streams.min.task.offset.interval.ms": 600,
    "group.streams.num.standby.replicas": 1,
    "group.streams.max.standby.replicas": 1,
    "group.streams.max.size": 2,
    "group.streams.acceptable.recovery.lag": 5,
    "group.streams.rack.aware.assignment.tags": "zone",
  },
});
const test = wireTests(shared);

/** Runs `sluice group`, which must succeed. */
const sluice = commands(shared, { group: "group" }).succeed;

const json = async (line: string) => JSON.parse((await sluice(`${line} -o json`)).stdout);

/** Returns a thread of a group whose topic has the group's name, once the coordinator serves. */
async function threadOf(client: WireClient, groupId: string, fields: Fields = {}): Promise<StreamThread> {
  const topology = topologyOf({
    sourceTopics: [groupId],
    stateChangelogTopics: [internal(`${groupId}-log`)],
  });
  const thread = new StreamThread({
    topology,
    groupId,
    memberId: "a",
    clientTags: [{ key: "zone", value: "z" }],
    ...fields,
  });
  await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId] });
  const stranger = { memberId: "stranger", memberEpoch: 1, topology: null };
  const refusals: number[] = [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.UNKNOWN_MEMBER_ID];
  await becomes(async () => refusals.includes((await thread.beat(client, stranger)).errorCode), true);
  return thread;
}

test("streams groups: heartbeats use the broker's configs, which group configs can override within the broker's limits", async (client) => {
  await createTopic(client, "configs");
  const a = await threadOf(client, "configs", { clientTags: [] });
  const { heartbeatIntervalMs, taskOffsetIntervalMs, acceptableRecoveryLag, status } = await a.beat(client);
  assert.deepEqual([heartbeatIntervalMs, taskOffsetIntervalMs, acceptableRecoveryLag], [200, 700, 5]);
  assert.match(status!.at(-1)!.statusDetail, /Missing required client tags .*\[zone\]/);
  const beyond = {
    "streams.heartbeat.interval.ms": 401,
    "streams.session.timeout.ms": 499,
    "streams.num.standby.replicas": 2,
    "streams.task.offset.interval.ms": 599,
    "streams.assignment.interval.ms": 11,
  };
  for (const [name, value] of Object.entries(beyond)) {
    assert.match(await setConfigs(client, { group: "configs" }, { [name]: value }) ?? "", /than or equal to/);
  }
  const b = await threadOf(client, "configs", { memberId: "b" });
  await eventually(async () => {
    for (const thread of [a, b]) await thread.beat(client);
    assert.deepEqual([a.names("activeTasks"), b.names("standbyTasks")], [["0_0"], ["0_0"]]);
  });
  const third = await threadOf(client, "configs", { memberId: "c" });
  assert.equal((await third.beat(client)).errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  assert.equal(await setConfigs(client, { group: "configs" }, { "streams.session.timeout.ms": 500 }), null);
  await a.beat(client);
  await eventually(async () => {
    if ((await b.beat(client)).errorCode === ErrorCode.UNKNOWN_MEMBER_ID) b.giveUp();
    assert.deepEqual(b.names("activeTasks"), ["0_0"]);
  });
});

test("streams groups: the group commands, REST and metrics report a group's tasks and lag", async (client) => {
  await createTopic(client, "shown", { partitions: 2 });
  await createTopic(client, "smaller");
  await produceTo(client, { topic: "shown", partition: 1 }, batch(["a", "b"]));
  const topology = topologyOf({
    sourceTopics: ["shown", "smaller"],
    stateChangelogTopics: [internal("shown-log")],
  });
  const [a, b] = [
    await threadOf(client, "shown", { topology }),
    await threadOf(client, "shown", { topology, memberId: "b" }),
  ];
  await eventually(async () => {
    for (const thread of [a, b]) await thread.beat(client);
    assert.deepEqual(
      [a, b].map((one) => [one.names("activeTasks").length, one.names("standbyTasks").length]),
      [[1, 1], [1, 1]],
    );
  });
  const [group] = await json("describe shown");
  assert.deepEqual(
    [group.protocolType, group.protocol, group.lag, group.isLagComplete],
    ["streams", "sticky", 2, false],
  );
  assert.deepEqual(group.members[0].tasks, {
    processId: "a",
    active: a.names("activeTasks"),
    standby: a.names("standbyTasks"),
  });
  assert.equal(group.partitions.length, 3);
  const listed = (await json("list")).find(({ groupId }: { groupId: string }) => groupId === "shown");
  assert.deepEqual([listed.type, listed.lag], ["streams", 2]);
  const withoutAge = (member: object) => ({ ...member, heartbeatAgeMs: 0 });
  assert.deepEqual(
    (await (await fetch(`${shared.broker.httpUrl}/consumer-groups/shown`)).json()).members.map(withoutAge),
    group.members.map(withoutAge),
  );
  await eventually(async () => {
    const page = await (await fetch(`${shared.broker.httpUrl}/metrics`)).text();
    assert.match(page, /^sluice_group_tasks\{group="shown",role="standby"\} 2$/m);
    assert.match(page, /^sluice_group_lag_records\{group="shown"\} 2$/m);
  });
});

test("streams groups: a changed topology gets INVALID_REQUEST until the group is deleted and its offsets are reimported", async (client) => {
  await createTopic(client, "changed");
  await produceTo(client, { topic: "changed" }, batch(["a", "b"]));
  const before = await threadOf(client, "changed");
  await before.beat(client);
  await before.beat(client, { memberEpoch: -1 });
  await sluice("reset changed --topic changed --to end");
  const after = await threadOf(client, "changed", { topology: topologyOf({ sourceTopics: ["changed"] }) });
  assert.equal((await after.beat(client)).errorCode, ErrorCode.INVALID_REQUEST);
  const { stdout: offsets } = await sluice("export changed");
  await sluice("delete changed --force");
  await sluice("import", offsets);
  assert.equal((await after.beat(client)).errorCode, ErrorCode.NONE);
  assert.equal((await json("describe changed"))[0].partitions[0].committedOffset, 2);
});

test("streams groups: the heartbeat status and group describe give the reason why an internal topic cannot be created", async (client) => {
  await createTopic(client, "failing");
  const topology = topologyOf({
    sourceTopics: ["failing"],
    stateChangelogTopics: [internal("wide", { replicationFactor: 3 })],
  });
  const thread = await threadOf(client, "failing", { topology });
  await eventually(async () => {
    const { status } = await thread.beat(client);
    assert.match(
      status![0]!.statusDetail,
      /^Internal topics are missing: wide; Creation failed: wide \(.*replica/,
    );
    assert.deepEqual((await json("describe failing"))[0].problems, [status![0]!.statusDetail]);
  });
});

Deno.test("streams groups: internal topics are not created for a member without CREATE permission, and the status gives the reason", async () => {
  await using broker = await startBroker({
    configs: {
      ...conversationConfigs,
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": true,
    },
  });
  using client = await WireClient.connect(broker.address);
  await createTopic(client, "rights");
  for (const words of ["ANONYMOUS describe topic:denied*", "ANONYMOUS describe cluster"]) {
    const { code, stderr } = await runCommand([
      "acl",
      "add",
      ...words.split(" "),
      "-b",
      bootstrapOf(broker.address),
    ]);
    assert.equal(code, 0, stderr);
  }
  const topology = topologyOf({
    sourceTopics: ["rights"],
    stateChangelogTopics: [internal("denied"), internal("allowed")],
  });
  const thread = await threadOf(client, "rights", { topology });
  await becomes(
    async () => (await thread.beat(client)).status![0]!.statusDetail,
    "Internal topics are missing: denied; Unauthorized to CREATE on topics denied.",
  );
  await eventually(async () => {
    await thread.beat(client);
    assert.match(
      (await commands(broker, { group: "group" }).succeed("describe rights")).stderr,
      /Unauthorized to CREATE/,
    );
  });
  const many = Array.from({ length: 400 }, (_, index) => internal(`denied-${"x".repeat(100)}-${index}`));
  const large = await threadOf(client, "large", {
    topology: topologyOf({ sourceTopics: ["rights"], stateChangelogTopics: many }),
  });
  assert.match((await large.beat(client)).status![0]!.statusDetail, /Unauthorized .* and 397 more\.$/);
});

test("streams groups: an oversized or invalid topology gets STREAMS_INVALID_TOPOLOGY", async (client) => {
  await createTopic(client, "bounded", { partitions: 101 });
  const source = { sourceTopics: ["bounded"] };
  const copartitionGroups = [{ sourceTopics: [1], sourceTopicRegex: [], repartitionSourceTopics: [] }];
  const cases = [
    [topologyOf(...new Array(1_001).fill(source)), /1001 subtopologies; expected at most 1000/],
    [topologyOf({ sourceTopics: new Array(10_001).fill("bounded") }), /10001 times; expected at most 10000/],
    [topologyOf(...new Array(1_000).fill(source)), /101000 tasks; expected at most 100000/],
    [
      topologyOf({ repartitionSourceTopics: [internal("r", { partitions: 2 ** 31 - 1 })] }),
      /2147483647 tasks/,
    ],
    [topologyOf({ repartitionSourceTopics: [internal("r", { partitions: -1 })] }), /-1 partitions/],
    [
      topologyOf({ sourceTopics: new Array(5_000).fill("x".repeat(200)) }),
      /characters; expected at most 800000/,
    ],
    [topologyOf(source, { ...source, subtopologyId: "0" }), /twice/],
    [topologyOf({ ...source, copartitionGroups }), /index of a topic that is missing/],
  ] as const;
  const thread = await threadOf(client, "bounded");
  for (const [topology, message] of cases) {
    const { errorCode, errorMessage } = await thread.beat(client, { topology });
    assert.equal(errorCode, ErrorCode.STREAMS_INVALID_TOPOLOGY);
    assert.match(errorMessage!, message);
  }
});

test("streams groups: with streams.version=0, a heartbeat gets UNSUPPORTED_VERSION, and succeeds after cluster upgrade", async (client) => {
  const thread = await threadOf(client, "feature");
  const featureUpdates = [{ feature: "streams.version", maxVersionLevel: 0, upgradeType: 2 }];
  assert.equal((await client.send(updateFeatures, 2, { featureUpdates, timeoutMs: 30_000 })).errorCode, 0);
  assert.equal((await thread.beat(client)).errorCode, ErrorCode.UNSUPPORTED_VERSION);
  const { code, stderr } = await runCommand(["cluster", "upgrade", "-b", bootstrapOf(shared.address)]);
  assert.equal(code, 0, stderr);
  assert.equal((await thread.beat(client)).errorCode, ErrorCode.NONE);
});

test("streams groups: a group with a missing source topic is NotReady, names the missing topic and still reports its lag", async (client) => {
  await createTopic(client, "waiting");
  await produceTo(client, { topic: "waiting", partition: 0 }, batch(["a", "b"]));
  const copartitionGroups = [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }];
  const topology = topologyOf({ sourceTopics: ["waiting", "absent"], copartitionGroups });
  const thread = await threadOf(client, "waiting", { topology });
  await thread.beat(client);
  const [{ state, lag, problems }] = await json("describe waiting");
  assert.deepEqual([state, lag, problems], ["NotReady", 2, ["Source topics absent are missing."]]);
  await eventually(async () => {
    const page = await (await fetch(`${shared.broker.httpUrl}/metrics`)).text();
    assert.match(page, /^sluice_group_\w*lag\w*\{group="waiting".*\} 2$/m);
  });
  // Kafka Streams ends after a few seconds of this, so the reason must outlast the members.
  await thread.beat(client, { memberEpoch: -1 });
  await createTopic(client, "absent", { partitions: 2 });
  await eventually(async () =>
    assert.match(
      (await sluice("describe waiting")).stderr,
      /^warning: group "waiting": .*absent=2, waiting=1/,
    )
  );
});

test("streams groups: group describe reports a member's shutdown request until the group is empty", async (client) => {
  await createTopic(client, "ending");
  const topology = topologyOf({ sourceTopics: ["ending"] });
  const a = await threadOf(client, "ending", { topology });
  const b = await threadOf(client, "ending", { topology, memberId: "b" });
  for (const thread of [a, b]) await thread.beat(client);
  assert.doesNotMatch((await sluice("describe ending")).stderr, /warning|shutdown/);
  await a.beat(client, { memberEpoch: -1, shutdownApplication: true });
  assert.match(
    (await sluice("describe ending")).stderr,
    /Member a has requested a shutdown .* until .* empty/,
  );
  await b.beat(client, { memberEpoch: -1 });
  assert.deepEqual((await json("describe ending"))[0].problems, []);
});

/** Commits offset 1 of 2 in each topic, resets all topics, and returns the offsets by topic with the warnings. */
async function resetAll(group: string, topics: readonly string[], to: string) {
  await sluice(`reset ${group} ${topics.map((topic) => `--topic ${topic}`).join(" ")} --to 1 --force`);
  const { stderr } = await sluice(`reset ${group} --all-topics --to ${to}`);
  const [{ partitions }] = await json(`describe ${group}`);
  const offsets = topics.map((topic) =>
    partitions.find((one: { topic: string }) => one.topic === topic).committedOffset
  );
  return { offsets, stderr };
}

test("streams groups: group reset --all-topics rewinds input topics but not repartition topics", async (client) => {
  // The names mislead: the first topic is input, and the second one is the repartition topic.
  const topics = ["again-in-repartition", "prefix-shuffled"];
  for (const topic of [...topics, "classic-words-repartition"]) {
    await createTopic(client, topic);
    await produceTo(client, { topic, partition: 0 }, batch(["a", "b"]));
  }
  const topology = topologyOf(
    { sourceTopics: [topics[0]!], repartitionSinkTopics: [topics[1]!] },
    { repartitionSourceTopics: [internal(topics[1]!)], stateChangelogTopics: [internal("again-log")] },
  );
  const thread = await threadOf(client, "again", { topology });
  await becomes(async () => (await thread.beat(client)).status!.length, 0);
  await thread.beat(client, { memberEpoch: -1 });
  await assert.rejects(
    resetAll("again", topics, "start"),
    /the stores of the application "again" would keep/,
  );
  assert.deepEqual((await resetAll("again", topics, "start --force")).offsets, [0, 1]);
  assert.deepEqual(await resetAll("again", topics, "end"), { offsets: [2, 2], stderr: "" });

  const deleted = await runCommand(["topic", "delete", "again-log", "-b", bootstrapOf(shared.address)]);
  assert.equal(deleted.code, 0, deleted.stderr);
  await eventually(async () => assert.equal((await resetAll("again", topics, "start")).stderr, ""));
  assert.deepEqual((await json("describe again"))[0].problems, [], "the next member creates the topic");

  const withoutTopology = await resetAll("classic", [topics[0]!, "classic-words-repartition"], "start");
  assert.deepEqual(withoutTopology, { offsets: [0, 1], stderr: "" });
});
