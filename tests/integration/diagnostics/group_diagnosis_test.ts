/** The log, `group describe` and `doctor` explain why a consumer receives no records. */

import assert from "node:assert/strict";
import { batch } from "../../harness/batches.ts";
import { eventually } from "../../harness/eventually.ts";
import { GroupMember, subscriptionTo } from "../../harness/group_member.ts";
import { commitTransaction, openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, produceTo, setConfigs, tryFetch } from "../../harness/requests.ts";
import { loggedBroker, LONG_SESSION } from "./logged_broker.ts";

const { shared, test, logged, run, sluice, describe } = loggedBroker({ "group.min.session.timeout.ms": 100 });

// The members of the harness read the topic `t`.
Deno.test.beforeAll(async () => void await sluice("produce t", { input: "a\nb\n" }));

const notesOf = async (group: string) => (await sluice(`group describe ${group}`)).stderr;

test("the broker log, group describe and doctor report a consumer that exceeds max.poll.interval.ms", async () => {
  const group = "slow";
  for (let round = 0; round < 2; round++) {
    using member = await GroupMember.connect(shared.address, group);
    await member.enter(LONG_SESSION);
    await member.leave();
    assert.deepEqual(await member.commit("t", { 0: 1 }), ["UNKNOWN_MEMBER_ID"]);
  }
  await logged({ group, message: "a member left a group", clientId: "wire-test" });
  await logged({ group, message: "refused an offset commit", reason: /max\.poll\.interval\.ms/ });
  const round = ["joined", "rebalanced", "left", "commit-refused"];
  assert.deepEqual((await describe(group)).events.map(({ kind }: { kind: string }) => kind), [
    ...round,
    ...round,
  ]);
  assert.match(
    (await sluice("group describe slow", { isTerminal: true })).stdout,
    /rebalanced .*new member \(took \d+ ms\)/,
  );
  assert.match((await run("doctor")).stdout, /^note +group slow: a commit .*max\.poll\.interval\.ms/m);
});

test("group describe names the dead member that blocks a rebalance, and group remove-member completes the rebalance", async () => {
  using dead = await GroupMember.connect(shared.address, "blocked");
  using replacement = await GroupMember.connect(shared.address, "blocked");
  await dead.enter(LONG_SESSION);
  const entering = replacement.enter(LONG_SESSION);
  const shortId = dead.memberId.slice(0, "wire-test-12345678".length);
  await eventually(async () =>
    assert.match(await notesOf("blocked"), new RegExp(`waits for ${shortId};.*remove-member`))
  );
  await sluice(`group remove-member blocked ${shortId}`);
  await entering;
  assert.deepEqual(replacement.members, [replacement.memberId]);
});

test("a JoinGroup refused for mismatched assignors or an invalid session timeout is logged with the conflicting values", async () => {
  using first = await GroupMember.connect(shared.address, "mixed");
  using second = await GroupMember.connect(shared.address, "mixed");
  await first.enter(LONG_SESSION);
  await second.tryJoin({ sessionTimeoutMs: 5 });
  await second.tryJoin({ protocols: [{ name: "sticky", metadata: subscriptionTo("t") }] });
  await logged({ group: "mixed", reason: /session\.timeout\.ms=5 .*group\.min\.session\.timeout\.ms=100/ });
  await logged({ group: "mixed", reason: /\[sticky\].*\[range\]/ });
  assert.match(await notesOf("mixed"), /\[sticky\].*\[range\]/);
});

test("the lag of a group without committed offsets is reported as incomplete, with and without members", async () => {
  using member = await GroupMember.connect(shared.address, "latest");
  await member.enter(LONG_SESSION);
  assert.match(await notesOf("latest"), /^note: .*no committed offsets.*auto\.offset\.reset=latest\n$/);
  assert.equal((await describe("latest")).isLagComplete, false);
  await member.leave();
  assert.equal((await describe("latest")).isLagComplete, false);
});

test("an empty group's lag is reported as incomplete once a partition without a committed offset has records", async (client) => {
  await createTopic(client, "halves", { partitions: 2 });
  await sluice("group reset half --topic halves:0 --to end");
  const completeness = async () => {
    const listed = JSON.parse((await sluice("group list -o json")).stdout);
    return [await describe("half"), ...listed].filter((one) => one.groupId === "half").map((one) =>
      one.isLagComplete
    );
  };
  assert.deepEqual(await completeness(), [true, true]);
  await produceTo(client, { topic: "halves", partition: 1 }, batch(["v"]));
  assert.deepEqual(await completeness(), [false, false]);
  assert.match(await notesOf("half"), /no committed offsets for halves-1/);
});

test("group describe reports an open transaction on the group's topic until the transaction commits", async (client) => {
  await createTopic(client, "imports");
  await sluice("group reset stalled --topic imports --to start");
  const open = await openTransaction(client, "imports", { transactionalId: "importer" });
  await eventually(async () =>
    assert.match(await notesOf("stalled"), /transaction "importer".*imports-0 at offset 0/)
  );
  await commitTransaction(client, "importer", open);
  await eventually(async () => assert.equal(await notesOf("stalled"), ""));
});

test("doctor reports a group that subscribes to a nonexistent topic", async () => {
  using member = await GroupMember.connect(shared.address, "typo");
  await member.enter({
    ...LONG_SESSION,
    protocols: [{ name: "range", metadata: subscriptionTo("t", "ordres") }],
  });
  assert.match((await run("doctor")).stdout, /^note +group typo: .*does not exist: ordres$/m);
});

test("group describe reports a subscription to an invalid topic name as a nonexistent topic", async () => {
  using member = await GroupMember.connect(shared.address, "comma");
  await member.enter({
    ...LONG_SESSION,
    protocols: [{ name: "range", metadata: subscriptionTo("t", "orders,payments") }],
  });
  assert.match(await notesOf("comma"), /a topic that does not exist: orders,payments$/m);
});

test("newlines in group and topic names are escaped in the output of doctor, group describe and group remove-member", async () => {
  const name = "x\nforged";
  using member = await GroupMember.connect(shared.address, name);
  await member.enter({ ...LONG_SESSION, protocols: [{ name, metadata: subscriptionTo("t", name) }] });
  for (const line of ["doctor", `group describe ${name}`, `group remove-member ${name} --all`]) {
    const { stdout, stderr } = await run(line, { isTerminal: true });
    assert.match(stdout + stderr, /x\\nforged/, line);
    assert.doesNotMatch(stdout + stderr, /^forged/m, line);
  }
});

test("group describe uses fetch offsets to distinguish a consumer that never commits from one that started at the log end", async () => {
  for (
    const [group, offset, cause] of [
      ["skips", 2, /began at the end/],
      ["forgets", 0, /first records .* ago, and have not committed yet\n$/],
    ] as const
  ) {
    using member = await GroupMember.connect(shared.address, group);
    await member.enter(LONG_SESSION);
    await tryFetch(member.wire, { topic: "t" }, offset);
    await eventually(async () => assert.match(await notesOf(group), cause));
    await member.leave();
  }
  await logged({ group: "forgets", message: /received records, but left without a commit/ });
  assert.match((await run("doctor")).stdout, /^note +group forgets: .*left without a commit/m);
  assert.doesNotMatch(await notesOf("skips"), /never committed|without a commit/);
});

test("group describe warns when a member commits an earlier offset, but not after a group reset to an earlier offset", async () => {
  using member = await GroupMember.connect(shared.address, "rewinds");
  await member.enter(LONG_SESSION);
  for (const offset of [2, 1]) await member.commit("t", { 0: offset });
  assert.match(await notesOf("rewinds"), /moved a committed offset .* from 2 back to 1/);
  for (const to of ["end", "start"]) await sluice(`group reset replays --topic t --to ${to}`);
  await logged({ group: "replays", message: "a client committed an earlier offset", topic: "t" });
  assert.equal(await notesOf("replays"), "");
});

test("group describe of a group whose joins were all refused reports no such group, with the reason for the refusal", async () => {
  using member = await GroupMember.connect(shared.address, "refused");
  await member.tryJoin({ sessionTimeoutMs: 5 });
  assert.match(
    (await run("group describe refused")).stderr,
    /no such group; a join .* session\.timeout\.ms=5 /,
  );
});

test("piped group list prints an incomplete lag as a dash, not as 0", async () => {
  using member = await GroupMember.connect(shared.address, "stopped");
  await member.enter(LONG_SESSION);
  await member.leave();
  assert.match((await sluice("group list")).stdout, /^stopped\t.*\t-$/m);
});

test("group describe reports an open transaction for a share group only if share.isolation.level is read_committed", async (client) => {
  await createTopic(client, "jobs");
  await sluice("group reset workers --share --topic jobs --to start");
  const open = await openTransaction(client, "jobs", { transactionalId: "submitter" });
  const isolate = (level: string) =>
    setConfigs(client, { group: "workers" }, { "share.isolation.level": level });
  await isolate("read_committed");
  await eventually(async () => assert.match(await notesOf("workers"), /transaction "submitter"/));
  await isolate("read_uncommitted");
  await eventually(async () => assert.equal(await notesOf("workers"), ""));
  await commitTransaction(client, "submitter", open);
});

test("doctor draws no conclusion from group ids that differ only in a UUID", async () => {
  for (const id of [crypto.randomUUID(), crypto.randomUUID()]) {
    await sluice(`group reset app-${id} --topic t --to end`);
  }
  assert.doesNotMatch((await run("doctor")).stdout, /app-/);
});
