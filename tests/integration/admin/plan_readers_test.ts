/**
 * Plans know who depends on what they change: stream applications, groups, and the permissions that a file leaves out.
 */

import assert from "node:assert/strict";
import { alterTopic } from "../../../src/tools/admin/topics/change.ts";
import { changesIn } from "../../../src/tools/admin/plan.ts";
import { stream, table } from "../../../src/stream/index.ts";
import { sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { asUser, clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { committedRecords, createStreamTopics, startInstance, store } from "../../harness/stream_world.ts";

const shared = sharedBroker({
  configs: {
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  },
});

const sluice = commands(shared).succeed;

/** The warning in the plan of a user who has permissions only on the changed topic. */
async function warningForStranger(input: Parameters<typeof alterTopic.plan>[1]): Promise<string | undefined> {
  const user = `stranger-of-${input.topic}`;
  await sluice(`acl add ${user} all topic:${input.topic}`);
  using cluster = clientOf([shared.address], { impersonation: asUser(user) });
  const plan = await alterTopic.plan(cluster, input);
  await sluice(`acl remove ${user} all topic:${input.topic}`);
  return changesIn(plan)[0]!.warning;
}

Deno.test("apply --prune keeps a stream application's topics, and adding partitions to the application's input gets a warning", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, {
    "shop-in": 2,
    "shop-out": 1,
    "shop-other": 1,
    "shop-old-changelog": 1,
  });
  const countsTo = async (expected: number) => {
    await store(cluster, "shop-in", [["ann", "1"]]);
    await using _ = await startInstance([shared.address], "shop-count", () => {
      stream("shop-in").groupByKey().count().to("shop-out");
      stream("shop-other").groupBy((value) => value).count().to("shop-out");
    });
    await eventually(async () =>
      assert.equal(Number((await committedRecords(cluster, "shop-out")).at(-1)?.[1]), expected)
    );
  };
  await countsTo(1);
  const input = "topics: { shop-in: {}, shop-out: {}, shop-other: {} }";
  const pruned = await sluice("apply - --prune --scope shop-* --yes", { input });
  assert.equal(pruned.stdout, "delete\ttopic\tshop-old-changelog\twith all its records\n");
  await countsTo(2);
  assert.deepEqual(
    (await sluice("export --only topics")).stdout.match(/shop-[\w-]+/g)!.sort(),
    ["shop-in", "shop-other", "shop-out"],
  );
  const olderExport = "topics: { shop-count-sluice-application: { configs: { cleanup.policy: compact } } }";
  assert.deepEqual(await sluice("apply -", { input: olderExport }), { code: 0, stdout: "", stderr: "" });

  const ends =
    /^warning: topic shop-in: this stops the stream application "shop-count", .*"sluice stream reset"/;
  assert.match((await sluice("topic alter shop-in -p 4 --dry-run")).stderr, ends);
  assert.match(
    (await sluice("apply - --plan", { input: "topics: { shop-in: { partitions: 4 } }" })).stderr,
    ends,
  );
  assert.match(
    (await sluice("topic alter shop-in -p 4 --dry-run")).stderr,
    /read this topic with repartition/,
  );
  assert.match(
    (await sluice("topic delete shop-count-*-changelog --dry-run")).stdout,
    /with all its records, part of the state of stream application "shop-count", kept with its configs/,
  );
  assert.equal((await sluice("topic alter shop-out -p 4 --dry-run")).stderr, "");
  assert.equal(await warningForStranger({ topic: "shop-in", partitions: 4 }), undefined);
});

Deno.test("adding partitions to a topic warns about a stream application that joins the topic, unless the application never ran", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { sales: 2, prices: 2, taxes: 3, invoices: 1 });
  const joining = (topic: string) => () => void stream("sales").join(table(topic), () => 1).to("invoices");
  await store(cluster, "prices", [["tea", "3"]]);
  await store(cluster, "sales", [["tea", "1"]]);
  await using _ = await startInstance([shared.address], "billing", joining("prices"));
  await eventually(async () => assert.equal((await committedRecords(cluster, "invoices")).length, 1));
  assert.match(
    (await sluice("topic alter sales -p 4 --dry-run")).stderr,
    /^warning: topic sales: this stops the stream application "billing", /,
  );
  const { stdout } = await sluice("apply - --prune --plan", { input: "topics:" });
  assert.match(stdout, /\tinvoices\twith all its records, written by stream application "billing"\n/);
  assert.match(stdout, /\tsales\twith all its records, read by group "billing"\n/);
  assert.match(stdout, /\ttaxes\twith all its records\n/);
  await assert.rejects(async () => {
    await using refused = await startInstance([shared.address], "taxing", joining("taxes"));
    await refused.ended;
  }, /same number of partitions/);
  assert.equal((await sluice("topic alter taxes -p 4 --dry-run")).stderr, "");
});

Deno.test("lowering a topic's retention warns about exactly the groups that would lose unread records", async () => {
  const ages = [72, 48, 1].map((hours) =>
    JSON.stringify({ value: "x", timestamp: Date.now() - hours * 3_600_000 })
  );
  await sluice("topic create aging -p 1");
  for (const input of ages) await sluice("produce aging --format json", { input });
  const offsets = Object.entries({ slow: 1, close: 2, done: 3 })
    .map(([group, offset]) => JSON.stringify({ group, topic: "aging", partition: 0, offset }));
  await sluice("group import", { input: offsets.join("\n") });
  const losersOf = async (line: string) =>
    /; ([^;]*) would lose unread records/.exec((await sluice(`${line} --dry-run`)).stderr)?.[1];
  const losers = (retention: string) => losersOf(`topic alter aging -c retention.ms=${retention}`);
  assert.equal(await losers("60h"), undefined);
  assert.equal(await losers("1d"), 'group "slow"');
  assert.equal(await losers("1000"), 'groups "close", "slow"');
  assert.doesNotMatch(
    (await warningForStranger({ topic: "aging", configs: { "retention.ms": "1000" } }))!,
    /slow/,
  );

  const ofAll = "config set log.retention.ms=1d --all-brokers --force";
  assert.equal(await losersOf(ofAll), 'group "slow"');
  assert.equal(await losersOf("topic alter aging -c retention.bytes=1MiB"), undefined);
  assert.equal(await losersOf("topic alter aging -c retention.bytes=1"), 'group "slow"');
  assert.equal(await losersOf("topic alter aging -c retention.bytes=0"), 'groups "close", "slow"');
  // The old records stay, because the topic keeps them by itself.
  assert.equal((await sluice("topic alter aging -c retention.ms=4d")).stderr, "");
  await eventually(async () => assert.equal(await losersOf(ofAll), undefined));
  await sluice("topic alter aging -c retention.ms=1d -c cleanup.policy=compact");
  await eventually(async () =>
    assert.equal(await losersOf("topic alter aging -c cleanup.policy=compact,delete"), 'group "slow"')
  );
});

Deno.test("setting retention.bytes warns only about the groups whose lag in bytes exceeds the limit", async () => {
  await sluice("topic create heavy -p 1");
  for (let batch = 0; batch < 10; batch++) {
    await sluice("produce heavy", { input: `${"x".repeat(10_000)}\n`.repeat(10) });
  }
  const offsets = Object.entries({ far: 40, near: 60 })
    .map(([group, offset]) => JSON.stringify({ group, topic: "heavy", partition: 0, offset }));
  await sluice("group import", { input: offsets.join("\n") });
  const { stderr } = await sluice("topic alter heavy -c retention.bytes=500000 --dry-run");
  assert.match(stderr, /; group "far" would lose unread records/);
});

Deno.test("apply without --prune reports the existing ACLs that are kept although the cluster file omits them", async () => {
  const acls = (operations: string, topic = "orders") => ({
    input: `acls: [{ user: app, operations: [${operations}], resources: ["topic:${topic}"] }]`,
  });
  assert.equal((await sluice("apply -", acls("read, write"))).stderr, "");
  const kept = "not in the file, and kept without --prune: ";
  assert.equal((await sluice("apply -", acls("read"))).stderr, `${kept}1 acl (app may write topic:orders)\n`);
  // A script that applies another part of the cluster hears nothing, but a plan tells all.
  assert.equal((await sluice("apply -", acls("read", "bills"))).stderr, "");
  assert.match((await sluice("apply - --plan", acls("read", "bills"))).stderr, /: 2 acls \(/);
  await sluice("topic create tuned -c segment.ms=100000");
  const { stderr } = await sluice("apply - --plan", { input: "topics: { tuned: {} }" });
  assert.ok(stderr.startsWith(`${kept}1 config (segment.ms of tuned)`), stderr);
  assert.equal((await sluice("apply - --prune --yes", acls("read"))).stderr.includes(kept), false);
});

Deno.test("stream reset deletes the stores in state.dir", async () => {
  await sluice("topic create stored-in");
  await sluice("group reset stored --topic stored-in --to start");
  const root = temporaryDirectory();
  const task = `${root}/stored/0/0_0`;
  Deno.mkdirSync(task, { recursive: true });
  await sluice(`stream reset stored --set state.dir=${root}`, {
    env: { SLUICE_STATE_DIR: `${root}/default` },
  });
  assert.throws(() => Deno.statSync(task), Deno.errors.NotFound);
});
