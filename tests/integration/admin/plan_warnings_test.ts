/** Changes that the brokers accept although they do less, or more, than their user means. */

import assert from "node:assert/strict";
import { main } from "../../../src/cli/main.ts";
import { connect } from "../../../src/package/client/client.ts";
import { currentPlatform } from "../../../src/common/platform/adapters/current.ts";
import { bootstrapOf, sharedBroker, startCluster } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";
import { patient } from "../../harness/sluice_command.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const shared = sharedBroker({ http: "127.0.0.1:0", configs: { "offsets.topic.num.partitions": 1 } });

const sluice = commands(shared).run;

/** Runs a change as a dry run and for real, and checks that both end with 0 and have this warning or none. */
async function warns(line: string, warning: string | null, input = ""): Promise<string> {
  const results = [await sluice(`${line} --dry-run`, input), await sluice(line, input)];
  const expected = [0, warning === null ? "" : `warning: ${warning}\n`];
  for (const { code, stderr } of results) assert.deepEqual([code, stderr], expected, line);
  return results[0]!.stdout;
}

const offsetLine = (group: string, offset: number) =>
  `${JSON.stringify({ group, topic: "read", partition: 0, offset })}\n`;

Deno.test("setting a topic config on brokers is refused, and resetting an unknown config warns that it has no effect", async () => {
  const { code, stderr } = await sluice("config set flush.messages=1 --all-brokers");
  assert.notEqual(code, 0);
  assert.match(stderr, /flush.messages is a config of topics.*set log.flush.interval.messages/);
  assert.doesNotMatch(await commands(shared).output("config list --all-brokers"), /flush.messages/);
  await warns("topic create configured", null);
  await warns(
    "topic alter configured -d no.such.key",
    "topic configured: unknown config no.such.key; its reset has no effect",
  );
  await warns("topic alter configured -d segment.ms", null);
});

Deno.test("a group import with two offsets for one partition warns, and plans and commits the last offset", async () => {
  await sluice("produce read --value a --value b");
  const plan = await warns(
    "group import",
    "offset twice read-0: the input has 2 different offsets, and the last one counts",
    offsetLine("twice", 1) + offsetLine("twice", 2),
  );
  assert.equal(plan, "create\toffset\ttwice read-0\t2\n");
  assert.equal(JSON.parse((await sluice("group export twice")).stdout).offset, 2);
  await warns("group import", null, offsetLine("same", 1).repeat(2));
});

Deno.test("group clone with an empty target name fails identically with and without --dry-run", async () => {
  await sluice("produce read --value a");
  await warns("group import", null, offsetLine("original", 1));
  // The space at the end gives an empty name, as an unset shell variable does.
  const dryRun = await sluice("group clone original --dry-run --to ");
  assert.equal(dryRun.code, 2);
  assert.deepEqual(await sluice("group clone original --to "), dryRun);
});

Deno.test("_schemas is compacted if it is created by a command or by a producer", async () => {
  for (const creation of ["topic create _schemas", "produce _schemas --key k --value v"]) {
    assert.doesNotMatch((await sluice(creation)).stderr, /retention/);
    assert.match((await sluice("config list --topic _schemas")).stdout, /cleanup\.policy\s+compact\s/);
    await sluice("topic delete _schemas --force --yes");
  }
});

Deno.test("creating the internal topic __remote_log_metadata warns that retention may delete its records, unless cleanup.policy is compact", async () => {
  assert.equal(
    (await sluice("topic create __remote_log_metadata -c cleanup.policy=compact --dry-run")).stderr,
    "",
  );
  await warns(
    "topic create __remote_log_metadata",
    "topic __remote_log_metadata: it is internal, and will hold the list of all segments in remote storage, which its retention may delete",
  );
  await sluice("topic delete __remote_log_metadata --force --yes");
});

Deno.test("a config change that would make __remote_log_metadata inherit a record-deleting broker default is refused without --force", async () => {
  await sluice("topic create __remote_log_metadata -c cleanup.policy=compact");
  await sluice("config set log.cleanup.policy=compact --all-brokers");
  await warns(
    "config set cleanup.policy --topic __remote_log_metadata",
    "topic __remote_log_metadata: it is internal, and holds the list of all segments in remote storage; " +
      "without its own cleanup.policy, a change of the brokers' defaults may delete them",
  );
  await using kafka = await connect(bootstrapOf(shared.address));
  const [{ id }] = JSON.parse((await sluice("cluster status -o json")).stdout).brokers;
  for (const change of ["=delete --all-brokers", " --all-brokers", `=delete --broker ${id}`]) {
    const { code, stderr } = await sluice(`config set log.cleanup.policy${change}`);
    assert.deepEqual(
      [code, /topic "__remote_log_metadata": it is internal[^]*--force/.test(stderr)],
      [1, true],
      stderr,
    );
  }
  assert.match((await sluice("apply -", "configs: {log.cleanup.policy: delete}")).stderr, /it is internal/);
  assert.equal((await sluice("config set log.cleanup.policy --all-brokers --force")).code, 0);
  assert.equal((await sluice("config set log.retention.ms=1s --all-brokers")).code, 1);
  const { changes } = await kafka.admin.plan("alterClusterConfigs", {
    configs: { "log.retention.bytes": "9" },
  });
  assert.match(changes[0]!.warning!, /also applies to the internal topic "__remote_log_metadata"/);
  await sluice("topic delete __remote_log_metadata --force --yes");
});

Deno.test("an imported or cloned offset outside its partition gets a warning, and is committed", async () => {
  await sluice("produce ranged --value a --value b --value c");
  await sluice("topic trim ranged --before 1");
  const line = (offset: number) => JSON.stringify({ group: "far", topic: "ranged", partition: 0, offset });
  await warns(
    "group import",
    "offset far ranged-0: 0 is before the partition's start, 1; the records between them are deleted",
    line(0),
  );
  for (const offset of [1, 3]) assert.equal((await sluice("group import", line(offset))).stderr, "");
  const beyond =
    "ranged-0: 4 is beyond the partition's end, 3; consumers may skip records or read them again";
  assert.equal((await sluice("group import", line(4))).stderr, `warning: offset far ${beyond}\n`);
  await warns("group clone far --to farther", `offset farther ${beyond}`);
  assert.equal(JSON.parse((await sluice("group export farther")).stdout).offset, 4);
});

Deno.test("topic alter with a refused partition count and a valid config fails identically with and without --dry-run", async () => {
  await sluice("topic create full -p 3");
  const line = "topic alter full -p 3 -c retention.ms=1h";
  const dryRun = await sluice(`${line} --dry-run`);
  assert.equal(dryRun.code, 1);
  assert.deepEqual(await sluice(line), dryRun);
});

Deno.test("apply changes record-deleting broker defaults after the topic configs, and other broker defaults before the topic configs", async () => {
  await sluice("topic create pinned");
  await sluice("topic create returning -c cleanup.policy=compact -c retention.bytes=-1");
  const file = `
configs: { log.retention.ms: 1d, log.cleanup.policy: compact, log.retention.bytes: -1 }
topics:
  pinned: { configs: { retention.ms: 365d } }
  returning: { configs: { cleanup.policy: null, retention.bytes: null } }`;
  const { code, stdout, stderr } = await sluice("apply -", file);
  await sluice("apply - --prune --yes", "configs:");
  assert.equal(code, 0, stderr);
  assert.deepEqual(stdout.trimEnd().split("\n").map((line) => line.match(/[\w.]+(?=: )/g)!.join()), [
    "log.retention.bytes",
    "retention.ms",
    "retention.bytes",
    "log.retention.ms,log.cleanup.policy",
    "cleanup.policy",
  ]);
});

Deno.test("apply shows a topic's partition increase and lowered retention.ms as one change with a data loss risk", async () => {
  await sluice("topic create growing -p 1");
  const file = "topics: { growing: { partitions: 2, configs: { retention.ms: 1h } } }";
  for (const flag of [" --plan", ""]) {
    const [line, ...others] = JSON.parse((await sluice(`apply - -o json${flag}`, file)).stdout);
    assert.deepEqual(others, []);
    assert.match(line.details.join(), /^partitions: 1 -> 2,retention.ms: /);
    assert.equal(line.risk, "data");
    assert.match(line.warning, /lowered from 7d to 1h/);
  }
});

Deno.test("produce refuses a JSON record whose value or decodedValue differs from the record's valueBase64", async () => {
  const warningOf = async (fields: object) =>
    (await sluice("produce edits --format json", JSON.stringify({ valueBase64: "AAAAAAAAAAc=", ...fields })))
      .stderr;
  assert.equal(await warningOf({ decodedValue: 7 }), "");
  assert.match(await warningOf({ decodedValue: 8 }), /"decodedValue" was edited, but no schema/);
  assert.match(await warningOf({ value: null }), /"value" conflicts with another form/);
});

Deno.test("produce reports the line of a missing key", async () => {
  await sluice("topic create keyed -p 6 -c cleanup.policy=compact");
  const { code, stderr } = await sluice("produce keyed -k : --null NIL", "a:1\nNIL:2\na:3\n");
  assert.equal(code, 1);
  assert.match(stderr, /line 2: missing key.*\n.*1 of 3 records were not stored/);
});

Deno.test("topic trim that deletes all but the last N records counts only committed records", async () => {
  await sluice("produce kept --transaction", "a\nb\nc\n");
  await sluice("produce kept --transaction", "d\n");
  await using kafka = await connect(bootstrapOf(shared.address));
  const plan = (before: string) => kafka.admin.plan("trimTopic", { topic: "kept", before });
  const endsAt = (offset: number) =>
    until(async () => (await plan("latest")).changes[0]!.details[0]!.endsWith(` ${offset}`), "the marker");
  await endsAt(5);
  const aborted = await sluice("produce kept --format csv --json-column n --transaction", "id,n\n1,2\n2,a\n");
  assert.match(aborted.stderr, /the transaction was aborted/);
  await endsAt(7);
  const shown = await plan("-2");
  assert.equal(
    (await kafka.admin.plan("trimTopic", { topic: "kept", ...shown.input as object })).id,
    shown.id,
  );
  assert.equal((await sluice("topic trim kept --before -2")).code, 0);
  assert.equal((await sluice("consume kept --exit")).stdout, "c\nd\n");
});

Deno.test("an offset reset does not warn about skipping records that are already deleted", async () => {
  await sluice("produce trimmed", "a\nb\nc\nd\n");
  await sluice("group reset behind --topic trimmed --to 1");
  await sluice("topic trim trimmed --before 3");
  await using kafka = await connect(bootstrapOf(shared.address));
  const planned = async (to: string) =>
    (await kafka.admin.plan("resetGroup", { group: "behind", to })).changes.map((
      { details, risk },
    ) => [details[1], risk]);
  assert.deepEqual(await planned("earliest"), [["no records between them", undefined]]);
  assert.deepEqual(await planned("latest"), [["1 skipped", "data"]]);
});

Deno.test("an offset reset reports the skipped records, without counting transaction markers", async () => {
  const rest = new Rest(shared.broker.httpUrl);
  await sluice("topic create marked");
  for (const value of ["a", "b"]) {
    await rest.done("POST", "/transactions", { topics: { marked: [{ value }] } });
    await until(
      async () => (await sluice("consume marked --committed --exit")).stdout.includes(value),
      "the marker",
    );
  }
  const preview = async (from: number, to: string) => {
    await sluice(`group reset marking --topic marked --to ${from}`);
    return (await sluice(`group reset marking --topic marked --to ${to} --dry-run`)).stderr;
  };
  const unchanged = "dry run: the reset was not applied\n";
  assert.deepEqual([await preview(3, "end"), await preview(1, "2")], [unchanged, unchanged]);
  assert.equal(
    await preview(1, "3"),
    `warning: loses data: offset marking marked-0 (2 skipped)\n${unchanged}`,
  );
});

Deno.test("apply warns about resetting retention.ms only if the default set in the same cluster file is lower", async () => {
  await sluice("topic create inheriting -c retention.ms=30d");
  const plan = (days: number) =>
    sluice(
      "apply - --plan",
      `configs: {log.retention.ms: ${days}d}\ntopics: {inheriting: {configs: {retention.ms: null}}}`,
    );
  assert.match((await plan(60)).stderr, /^(not in the file, .*\n)?$/);
  assert.match((await plan(10)).stderr, /topic inheriting: retention.ms is lowered from 30d to 10d/);
});

Deno.test({
  name:
    "a dry run that lowers retention warns about data loss according to each broker's own retention config",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster();
    const run = commands(nodes).run;
    await run("topic create own --replication-factor 3 -c retention.ms=5d");
    for (const id of [1, 2, 3]) {
      await run(`config set log.retention.ms=1d --broker ${id}`);
      const ofAll = await run("config set log.retention.ms=2d --all-brokers --dry-run");
      assert.match(
        ofAll.stderr,
        /^warning: [^;]* lowered from 7d to 2d[^;]*(; broker \d has its own[^;]*)*$/,
      );
      assert.doesNotMatch(ofAll.stdout, /86400000 ->/);
      assert.match((await run("topic alter own -d retention.ms --dry-run")).stderr, /lowered from 5d to 1d/);
      await run(`config set log.retention.ms --broker ${id}`);
    }
  },
});

Deno.test({
  name: "a reassignment to a broker with a shorter default retention is refused, and warns if it is forced",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster();
    await using kafka = await connect(nodes.bootstrap);
    const run = commands(nodes).run;
    await run("topic create heir -p 1 -r 1");
    await run("topic create own -p 1 -r 1 -c retention.ms=5d -c cleanup.policy=delete");
    await run("cluster reassign -p heir:0=1 -p own:0=1 --execute --wait");
    await run("config set log.retention.ms=1h --broker 2");
    await run("config set log.cleanup.policy=compact --broker 3");
    const planned = async (topic: string, replicas: number[]) =>
      (await kafka.admin.plan("reassignPartitions", {
        partitions: [{ topic, partition: 0, replicas }],
        force: true,
      }))
        .changes.map(({ risk, warning }) => `${risk} ${warning}`).join();
    assert.match(await planned("heir", [2]), /^data on broker 2, retention.ms is lowered from 7d to 1h/);
    assert.match(await planned("heir", [1, 3]), /^data on broker 3, cleanup.policy gains compact/);
    assert.equal(await planned("own", [2, 3]), "undefined undefined");
    assert.match((await run("cluster drain 1 --plan --force")).stderr, /partition heir-0: on broker [23]/);
    for (const line of ["cluster reassign -p heir:0=2 --execute", "cluster drain 1", "cluster remove 1"]) {
      const { code, stderr } = await run(line);
      assert.equal(code, 1, line);
      assert.match(stderr, /would delete records of heir-0: on broker [23][^]*--force/);
    }
    const moves = [{ topic: "heir", partition: 0, to: [2] }];
    const { warnings } = await kafka.admin.rebalance({ moves, dryRun: true, force: true });
    assert.match(warnings!.join(), /^partition heir-0: on broker 2/);
  },
});

Deno.test({
  name: "a reassignment warns about data loss if the broker's retention is set in hours or minutes",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const files = [{ "log.retention.hours": 720 }, {}, { "log.retention.minutes": 5 }];
    await using nodes = await startCluster({
      configs: { "rebalance.mode": "off" },
      node: (id) => ({ configs: files[id - 1]! }),
    });
    const run = commands(nodes).run;
    await run("topic create heir -p 2 -r 1");
    await run("cluster reassign -p heir:0=1 -p heir:1=1 --execute --wait");
    assert.match((await run("cluster reassign -p heir:0=2")).stderr, /on broker 2, .* from 30d to 7d/);
    assert.match((await run("cluster reassign -p heir:0=3")).stderr, /on broker 3, .* from 30d to 5m/);
    for (const line of ["cluster balance --plan", "cluster drain 1 --plan", "cluster remove 1 --dry-run"]) {
      assert.match((await run(line)).stderr, /retention.ms is lowered from 30d/, line);
    }
  },
});

Deno.test({
  name:
    "automatic balancing moves a topic to a new broker with a shorter default retention only if the topic overrides retention",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({ nodes: 1, configs: { "rebalance.delay.ms": 500 } });
    const run = commands(nodes).run;
    await run("topic create heir -p 4 -r 1");
    await run("topic create own -p 4 -r 1 -c retention.ms=5d");
    await nodes.add({ configs: { "log.retention.hours": 1 } });
    await using kafka = await connect(nodes.bootstrap);
    const isOnNew = async (topic: string) =>
      (await kafka.admin.describeTopic({ topic })).partitions.some(({ replicas }) => replicas.includes(2));
    await until(() => isOnNew("own"), "the moves to broker 2");
    assert.equal(await isOnNew("heir"), false);
    const loss = /on broker 2, retention.ms is lowered from 7d to 1h/;
    await until(() => loss.test(nodes.node(1).stderr), "the warning of the controller");
    assert.match((await run("cluster reassign -p heir:0=2")).stderr, loss);
  },
});

Deno.test({
  name: "a dry run of a retention change warns that data loss on an offline broker could not be checked",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster();
    const warningOf = async (line: string) => (await commands(nodes.node(1)).run(line)).stderr;
    await warningOf("topic create own -r 3 -c retention.ms=5d");
    await nodes.stop(3);
    const unchecked = /not checked: whether this deletes data on broker 3, which is down/;
    const reset = "topic alter own -d retention.ms";
    await until(async () => unchecked.test(await warningOf(`${reset} --dry-run`)), "broker 3 to be fenced");
    assert.equal(await warningOf("topic alter own -c retention.ms=6d --dry-run"), "");
    assert.equal(
      await warningOf("config set log.retention.ms=-1 --all-brokers --dry-run"),
      "warning: config all brokers: not checked: whether broker 3, which is down, has its own value that stays in effect\n",
    );
    assert.match(await warningOf("config set log.retention.ms=30d --all-brokers --dry-run"), unchecked);
    assert.match(await warningOf(reset), unchecked);
  },
});

Deno.test("apply --prune warns that it keeps a modified cluster-wide min.insync.replicas", async () => {
  const pruned = async (file: string) => (await sluice("apply - --prune --plan", file)).stderr;
  await sluice("config set min.insync.replicas=2 --all-brokers");
  assert.match(await pruned("configs: {}"), /--prune leaves min.insync.replicas at 2/);
  assert.doesNotMatch(await pruned("configs: {min.insync.replicas: 2}"), /min.insync/);
  await sluice("config set min.insync.replicas=1 --all-brokers");
  assert.doesNotMatch(await pruned("configs: {}"), /min.insync/);
});

Deno.test("a dry run of group reset has the risk 'data' in its JSON only if it skips records", async () => {
  await sluice("produce skipped --value a --value b");
  await sluice("group reset skipper --topic skipped --to 1");
  const riskOf = async (to: string) =>
    JSON.parse((await sluice(`group reset skipper --all-topics --to ${to} --dry-run -o json`)).stdout)[0]
      .risk;
  assert.deepEqual([await riskOf("end"), await riskOf("start")], ["data", undefined]);
});

Deno.test({
  name: "config and topic commands report a per-broker config that overrides the cluster-wide default",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster();
    const said = async (line: string) => (await commands(nodes.bootstrap).run(line)).stderr;
    await said("topic create mixed --replication-factor 3");
    await said("config set log.retention.ms=1h --broker 2");
    const own = /broker 2 has its own log.retention.ms, which stays in effect there/;
    await until(
      async () => own.test(await said("config set log.retention.ms=30d --all-brokers")),
      "the warning",
    );
    const mixed =
      "warning: retention.ms depends on the broker: 2592000000 on broker 1, 3; 3600000 on broker 2\n";
    await until(async () => await said("config get retention.ms --topic mixed") === mixed, "both values");
    assert.equal(await said("config list --topic mixed"), mixed);
    assert.equal(await said("topic describe mixed --all-configs"), mixed.replace(" ", " topic mixed: "));
    assert.match(await said("config get log.retention.ms --all-brokers"), /3600000 on broker 2/);
    assert.equal(await said("config get segment.ms --topic mixed"), "");
    await said("config set retention.ms=40d --topic mixed");
    await until(async () => await said("config list --topic mixed") === "", "one value");
  },
});

Deno.test({
  name:
    "a reassignment or leader election warns about data loss if the target broker sets log.retention.disk.percent",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({
      configs: { "rebalance.mode": "off", "auto.leader.rebalance.enable": false },
    });
    const run = commands(nodes).run;
    await run("config set log.retention.disk.percent=0.0000000001 --broker 2");
    await run("topic create t -p 1 -r 1");
    await run("cluster reassign -p t:0=1 --execute --wait");
    await run("produce t", `${"x".repeat(999)}\n`.repeat(100));
    const added = await run("cluster reassign -p t:0=1,2 --execute --wait --force");
    assert.match(added.stderr, /on broker 2, log.retention.disk.percent=.* the largest partitions there/);
    const deleted = /exceeded its share of the disk.*t-0.*deleted offsets 0 to .*log.retention.disk.percent=/;
    await until(() => deleted.test(nodes.node(2).stderr), "the report of the limit");
    const loss = /on broker 2, log.retention.disk.percent=.* all replicas when this broker leads/;
    assert.match((await run("cluster reassign -p t:0=2,1 --execute --wait --force")).stderr, loss);
    assert.match((await run("cluster elect --preferred --all --force")).stderr, loss);
    const shortened = /keeps fewer records.*t-0.*all replicas delete offsets 0 to/;
    await until(() => shortened.test(nodes.node(2).stderr), "the warning of the new leader");
  },
});

Deno.test("copying group offsets with --dry-run fails with the same errors as the real run", async () => {
  await sluice("produce typed --value a");
  await sluice("group reset queue --share --topic typed --to 0");
  await sluice("group reset plain --topic typed --to 0");
  await sluice("group reset bare --share --topic typed --to 0");
  assert.equal((await sluice("group delete bare --topic typed")).code, 0);
  const line = (fields: object) =>
    `${JSON.stringify({ topic: "typed", partition: 0, offset: 1, ...fields })}\n`;
  const cases = [
    ["group import", line({ group: "queue" }), /"queue" is a share group/],
    ["group import", line({ group: "plain", type: "share" }), /"plain" is not a share group/],
    ["group import", line({ group: "wordy", metadata: "x".repeat(4_097) }), /offset\.metadata\.max\.bytes/],
    ["group clone plain --to bare", "", /"bare" is a share group/],
    ["group reset plain --share --topic typed --to 1", "", /"plain" is not a share group/],
  ] as const;
  for (const [command, input, reason] of cases) {
    for (
      const { code, stderr } of [await sluice(`${command} --dry-run`, input), await sluice(command, input)]
    ) {
      assert.match(stderr, reason);
      assert.notEqual(code, 0, stderr);
    }
  }
  await warns("group import", null, line({ group: "wordy", metadata: "é".repeat(4_096) }));
});

Deno.test({
  name:
    "a command that waits for a reassignment warns once about a partition without a leader, and still succeeds",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using nodes = await startCluster({ configs: { "rebalance.mode": "off" } });
    const words = (line: string) => [...line.split(" "), "-b", nodes.bootstrap];
    await runCommand(words("topic create alone -p 1 -r 1"));
    await runCommand(words("cluster reassign -p alone:0=3 --execute --wait"));
    await nodes.stop(3);
    const process = new FakeProcess({
      args: patient(words("cluster reassign -p alone:0=1 --execute --wait"), {}),
    });
    const ended = main(process, currentPlatform);
    const warnings = () => process.stderr.text.match(/alone-0 cannot move while it has no leader/g)?.length;
    await until(() => warnings() === 1, "the warning");
    await nodes.start(3);
    assert.deepEqual([await ended, warnings()], [0, 1]);
  },
});

Deno.test("an offset reset accepts Unix milliseconds, and refuses Unix seconds", async () => {
  const firstMs = Math.floor(Date.now() / 1_000) * 1_000 - 3_600_000;
  const lines = Array.from(
    { length: 30 },
    (_, n) => JSON.stringify({ value: n, timestamp: firstMs + n * 1_000 }),
  );
  await sluice("produce timed --format json", lines.join("\n"));
  const reset = (to: number) => sluice(`group reset timers --topic timed --to ${to} -o json`);
  assert.equal(JSON.parse((await reset(firstMs + 20_000)).stdout)[0].after, 20);
  assert.equal((await sluice(`consume timed --from ${firstMs + 28_000} --exit`)).stdout, "28\n29\n");
  const { code, stderr } = await reset(firstMs / 1_000);
  assert.notEqual(code, 0);
  assert.match(stderr, new RegExp(`looks like a time; .* or ${firstMs};`));
});

Deno.test("a timestamp argument that is not in milliseconds is refused with a suggested value if it would select unintended records", async () => {
  const firstMs = Math.floor(Date.now() / 1_000) * 1_000 - 3_600_000;
  const fill = (topic: string, stamp: (ms: number) => number) =>
    sluice(
      `produce ${topic} --format json`,
      [0, 1, 2].map((n) => JSON.stringify({ value: n, timestamp: stamp(firstMs + n * 1_000) })).join("\n"),
    );
  await fill("units", (ms) => ms);
  const ms = firstMs + 1_000;
  const day = new Date(ms).toISOString().slice(0, 10);
  const mistakes = [
    ...[`@${ms / 1_000}`, `s@${ms / 1_000}`, `@${ms}000`, `${ms / 1_000}`].map((text) => [text, ms]),
    [day.replaceAll("-", ""), Date.parse(day)],
  ];
  for (
    const command of [
      "group reset mistaken --topic units --to",
      "topic trim units --before",
      "consume units --exit --from",
      "consume units --exit --until",
      "consume units --exit --group mistaken --from",
    ]
  ) {
    for (const [text, meant] of mistakes) {
      const { code, stdout, stderr } = await sluice(`${command} ${text}`);
      assert.deepEqual([code, stdout], [1, ""], `${command} ${text}`);
      assert.match(stderr, new RegExp(`looks like a time.* or ${meant}\\b`));
    }
  }
  for (const route of ["records?from", "stream?from", "partitions/0/consume?offset"]) {
    const path = `/topics/units/${route}=@${ms / 1_000}`;
    assert.match(
      (await new Rest(shared.broker.httpUrl).refused(422, "GET", path)).detail,
      /looks like a time/,
    );
  }
  assert.equal((await sluice("consume units --exit --until 99999999")).stdout, "0\n1\n2\n");

  // Some producers do stamp their records in seconds.
  await sluice("topic create seconds -c retention.ms=-1");
  await fill("seconds", (ms) => ms / 1_000);
  const from = async (seconds: number) => (await sluice(`consume seconds --exit --from @${seconds}`)).stdout;
  assert.deepEqual([await from(ms / 1_000), await from(ms / 1_000 - 60)], ["1\n2\n", "0\n1\n2\n"]);
});
