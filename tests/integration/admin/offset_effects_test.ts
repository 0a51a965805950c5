/** Every operation that changes the offsets of a group states the same effects, and passes the same guards. */

import assert from "node:assert/strict";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { connect } from "../../../src/package/client/client.ts";
import { summaryOf } from "../../../src/tools/admin/change.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, freshTopic, readData } from "../../harness/requests.ts";
import { Rest } from "../../harness/rest.ts";
import {
  ACCEPT,
  newQueue,
  REJECT,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: { ...SHARE_CONFIGS, "transaction.state.log.num.partitions": 1 },
});
const test = wireTests(shared);
const { run, succeed, output } = commands(shared);
const rest = () => new Rest(shared.broker.httpUrl);
const line = (group: string, topic: string, offset: number, more = {}) =>
  JSON.stringify({ group, topic, partition: 0, offset, ...more });

/** The summary of a command's dry run on a terminal. */
async function summary(command: string, input = ""): Promise<string> {
  const { stdout } = await succeed(`${command} --dry-run -o json`, input);
  return summaryOf(JSON.parse(stdout));
}

async function resetSummary(group: string, body: object): Promise<string> {
  return summaryOf((await rest().done("POST", `/consumer-groups/${group}/reset?plan=true`, body)).changes);
}

async function assertRefused(command: string, reason: RegExp, input = ""): Promise<void> {
  for (const words of [`${command} --dry-run`, command]) {
    const { code, stderr } = await run(words, input);
    assert.deepEqual([code, reason.test(stderr)], [1, true], `${words}: ${stderr}`);
  }
}

test("a reset or import that keeps the start offset of a queue says that its finished jobs run again", async (wire) => {
  const queue = await newQueue(wire);
  const { groupId: group, topic } = queue;
  await send(wire, queue, 6);
  const member = new ShareMember(wire, queue);
  await member.take();
  await member.close([[0, 0, RELEASE], [1, 5, ACCEPT]]);
  const effects =
    "Up to 5 finished jobs will run again and up to 1 unfinished job will lose its delivery count and backoff.";
  assert.equal(await resetSummary(group, { to: "0" }), effects);
  assert.equal(await summary("group import", line(group, topic, 0, { type: "share" })), effects);
  assert.equal(
    await resetSummary(group, { to: "4" }),
    "Up to 2 finished jobs will run again and up to 1 job will be skipped.",
  );
  assert.equal(await resetSummary(group, { to: "latest" }), "Up to 1 job will be skipped.");
  assert.match(await summary(`group delete ${group} --topic ${topic}`), /^Up to 5 finished jobs will run/);

  const reset = `group reset ${group} --topic ${topic} --to 0`;
  for (const words of [`${reset} --dry-run`, reset]) {
    const { stdout, stderr } = await succeed(words, { isTerminal: true });
    assert.ok(stderr.includes(effects), stderr);
    assert.doesNotMatch(stdout + stderr, /no change|changes nothing|nothing was changed/i);
  }
  await succeed(`group reset ${group} --topic ${topic} --to end`);
  assert.equal(await resetSummary(group, { to: "latest" }), "This changes nothing.");
});

test("a reset of a queue into the middle of its jobs counts the finished and unfinished ones on each side", async (wire) => {
  const queue = await newQueue(wire);
  await send(wire, queue, 6);
  const member = new ShareMember(wire, queue);
  await member.take();
  await member.close([[0, 0, RELEASE], [1, 3, ACCEPT], [4, 5, RELEASE]]);
  assert.equal(
    await resetSummary(queue.groupId, { to: "4" }),
    "Up to 1 job will be skipped and up to 2 unfinished jobs will lose their delivery count and backoff.",
  );
});

test("a purge of several topics deletes none of them if one is refused", async (wire) => {
  const topic = freshTopic();
  await createTopic(wire, topic);
  await assertRefused(`topic delete ${topic} ${topic}-unknown --purge`, /there is no such topic/);
  assert.ok((await output("topic list")).includes(topic));
});

test("a reset counts the records that it skips in partitions without a committed offset", async (wire) => {
  const topic = freshTopic();
  await createTopic(wire, topic, { partitions: 2 });
  await succeed(`produce ${topic} --partition 0`, "a\nb\nc\n");
  await succeed(`produce ${topic} --partition 1`, "d\ne\n");
  await succeed("group import", line(topic, topic, 1));
  assert.equal(await resetSummary(topic, { to: "latest" }), "Up to 4 records will be skipped.");
  assert.equal(await summary("group import", line(topic, topic, 99)), "Up to 2 records will be skipped.");
});

test("an offset is unchanged only if its metadata stays too", async (wire) => {
  const topic = freshTopic();
  await createTopic(wire, topic);
  await succeed("group import", line(topic, topic, 0, { metadata: "a" }));
  assert.equal(
    await summary("group import", line(topic, topic, 0, { metadata: "b" })),
    "This changes 1 offset.",
  );
  assert.equal(await resetSummary(topic, { shift: 0 }), "This changes nothing.");
  await succeed(`group reset ${topic} --all-topics --to shift:0`);
  assert.equal(JSON.parse(await output(`group export ${topic}`)).metadata, "a");
});

/** Creates the topics and the offset of a stopped application with a store, which has read two of three records. */
async function statefulApplication(wire: WireClient) {
  const [group, topic] = [freshTopic("counter"), freshTopic("clicks")];
  for (const name of [topic, `${group}-sluice-application`, `${group}-counts-changelog`]) {
    await createTopic(wire, name);
  }
  await send(wire, { topic }, 3);
  await succeed("group import", line(group, topic, 2));
  return { group, topic };
}

test("no operation makes an application with stores count twice unless it is forced", async (wire) => {
  const { group, topic } = await statefulApplication(wire);
  const before = await output(`group export ${group}`);
  const reason = /count twice.*sluice stream reset/;
  await assertRefused(`group reset ${group} --all-topics --to start`, reason);
  await assertRefused("group import", reason, line(group, topic, 1));
  await assertRefused(`group delete ${group} --topic ${topic}`, reason);
  await assertRefused(`group delete ${group}`, reason);
  for (const path of [`/consumer-groups/${group}`, `/consumer-groups/${group}/topics/${topic}`]) {
    assert.match((await rest().refused(409, "DELETE", path)).detail, reason);
  }
  await using kafka = await connect(bootstrapOf(shared.address));
  await assert.rejects(kafka.admin.deleteGroup({ group }), reason);
  assert.equal(await output(`group export ${group}`), before);

  assert.match(await summary("group import --force", line(group, topic, 1)), /count records twice/);
  await succeed(`group reset ${group} --all-topics --to end`);
  await succeed(`group delete ${group} --force`);
  await succeed("group import", line(topic, topic, 0));
  await assertRefused(`group clone ${topic} --to ${group}`, reason);
  await assertRefused(`group reset ${group} --topic ${topic} --to start`, reason);
  await succeed("group import", before);
  await succeed(`group delete ${group} --topic ${topic} --force`);
});

test("every plan that deletes records of a changelog names its application", async (wire) => {
  const { group } = await statefulApplication(wire);
  const topic = `${group}-counts-changelog`;
  await send(wire, { topic }, 3);
  const plans = [
    `topic delete ${topic}`,
    `topic trim ${topic} --before end`,
    `config set retention.bytes=1 --topic ${topic}`,
  ];
  for (const plan of plans) {
    assert.match(
      await output(`${plan} --dry-run`),
      new RegExp(`state of stream application "${group}"`),
      plan,
    );
  }
});

test("the refusal of an application's group does not stop the deletion of other groups", async (wire) => {
  const { group, topic } = await statefulApplication(wire);
  await succeed("group import", line(topic, topic, 0));
  const { stdout } = await run(`group delete ${group} ${topic} -o json`);
  assert.deepEqual(JSON.parse(stdout).map(({ outcome }: { outcome: string }) => outcome), [
    "refused",
    "done",
  ]);
});

test("undelete gives an application with stores its offsets back without --force", async (wire) => {
  const { group, topic } = await statefulApplication(wire);
  await succeed(`topic delete ${topic}`);
  await succeed(`topic undelete ${topic}`);
  assert.equal(JSON.parse(await output(`group export ${group}`)).offset, 2);
});

/** Creates a queue with three dead jobs. */
async function failedQueue(wire: WireClient) {
  const letters = `dlq.${freshTopic()}`;
  await createTopic(wire, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(wire, { "errors.deadletterqueue.topic.name": letters });
  await send(wire, queue, 3);
  const member = new ShareMember(wire, queue);
  await member.take();
  await member.close([[0, 2, REJECT]]);
  await becomes(async () => (await readData(wire, { topic: letters })).length, 3);
  return { ...queue, letters };
}

/** Creates a queue with three dead jobs, of which the last two are redriven. */
async function redrivenQueue(wire: WireClient) {
  const queue = await failedQueue(wire);
  await succeed(`group redrive ${queue.groupId} --job ${queue.topic}-0@1 --job ${queue.topic}-0@2`);
  const position = `${queue.groupId}.redrive`;
  await becomes(async () => (await run(`group export ${position}`)).stdout.includes("redriven:1-2"), true);
  return { ...queue, position };
}

const deadJobs = async (group: string) =>
  (await rest().done("GET", `/consumer-groups/${group}/jobs?state=dead`)).jobs.length;

test("a plan that deletes dead jobs names their queue until they are redriven", async (wire) => {
  const { groupId, letters } = await failedQueue(wire);
  const lines = [
    `trim ${letters} --before end`,
    `delete ${letters}`,
    `alter ${letters} -c retention.bytes=0`,
  ];
  const naming = async () => {
    const plans = await Promise.all(lines.map((line) => succeed(`topic ${line} --dry-run`)));
    return plans.map(({ stdout, stderr }) => (stdout + stderr).includes(`group "${groupId}"`));
  };
  assert.deepEqual(await naming(), [true, true, true]);
  await succeed(`group redrive ${groupId}`);
  await becomes(naming, [false, false, false]);
});

test("a redrive counts no deleted job as lost that was redriven on its own", async (wire) => {
  const { groupId, letters } = await redrivenQueue(wire);
  await succeed(`topic trim ${letters} --before end`);
  const { stderr } = await succeed(`group redrive ${groupId} --dry-run`);
  assert.match(stderr, /deleted offsets 0 to 2 of \S+, 1 of which no redrive had read/);
});

test("the position of redrives is not listed as a group", async (wire) => {
  const { groupId, position, letters } = await redrivenQueue(wire);
  const member = new ShareMember(wire, { groupId, topic: letters, topicId: "" });
  await member.heartbeat(0);
  const views = [
    await output("group list"),
    await output("group list --state empty"),
    (await run("doctor")).stdout,
    JSON.stringify(await rest().done("GET", "/consumer-groups?state=Empty")),
    await (await rest().request("GET", "/metrics")).text(),
    await output(`topic trim ${letters} --before end --dry-run`),
  ];
  assert.deepEqual(views.filter((text) => text.includes(position)), []);
  assert.match(views.at(-1)!, new RegExp(`group "${groupId}" would lose unread records`));
  await member.heartbeat(-1);
});

test("a consumer group whose name merely ends in .redrive is an ordinary group", async (wire) => {
  const topic = freshTopic();
  await createTopic(wire, topic);
  await succeed(`group reset ${topic}.redrive --topic ${topic} --to start`);
  assert.ok((await output("group list")).includes(`${topic}.redrive`));
  await succeed(`group delete ${topic}.redrive`);
});

test("only a redrive moves the position of redrives", async (wire) => {
  const { groupId, position, letters } = await redrivenQueue(wire);
  const reason = new RegExp(`redrives of queue "${groupId}"`);
  await assertRefused(`group reset ${position} --all-topics --to start --force`, reason);
  await assertRefused("group import --force", reason, line(position, letters, 0));
  await assertRefused(`group delete ${position} --force`, reason);
  await assertRefused(`group delete ${position} --topic ${letters} --force`, reason);
  await rest().refused(409, "POST", `/consumer-groups/${position}/reset`, { body: { to: "earliest" } });
  await succeed("group import", await output(`group export ${position}`));
  assert.match((await succeed(`group export ${groupId}`)).stderr, /position of its redrives is not copied/);

  using cluster = clientOf([shared.address]);
  const admin = new GroupAdmin(cluster, position);
  const [committed] = await admin.commit([{ topic: letters, partition: 0, offset: 0 }]);
  assert.equal(committed!.errorCode, ErrorCode.POLICY_VIOLATION);
  assert.equal((await admin.delete()).errorCode, ErrorCode.POLICY_VIOLATION);
  assert.equal(await deadJobs(groupId), 1);

  await succeed(`topic delete ${letters}`);
  assert.match(await output(`topic undelete ${letters}`), /the offsets of 0 groups/);
  assert.equal(await deadJobs(groupId), 1);
});

test("the position of redrives goes with its queue", async (wire) => {
  using cluster = clientOf([shared.address]);
  const queue = await redrivenQueue(wire);
  const member = new ShareMember(wire, queue);
  await member.join();
  await assertRefused(`group delete ${queue.groupId}`, /stop its consumers/);
  assert.equal(await deadJobs(queue.groupId), 1);
  await member.heartbeat(-1);
  assert.match(await summary(`group delete ${queue.groupId}`), /redriven jobs will count as dead again/);
  await succeed(`group delete ${queue.groupId}`);
  assert.deepEqual(await new GroupAdmin(cluster, queue.position).committed(), []);

  // Another client knows nothing of the position, which is then an ordinary group.
  const other = await redrivenQueue(wire);
  assert.equal((await new GroupAdmin(cluster, other.groupId).delete()).errorCode, ErrorCode.NONE);
  assert.ok((await output("group list")).includes(other.position));
  await succeed(`group delete ${other.position}`);
});
