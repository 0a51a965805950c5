/** `sluice consume --group` and `sluice group` against a broker, as people and scripts run them. */

import assert from "node:assert/strict";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { batch } from "../../harness/batches.ts";
import { commands } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { GroupMember, subscriptionTo } from "../../harness/group_member.ts";
import { createTopic, freshTopic, produceTo } from "../../harness/requests.ts";
import { runSluice, spawnCommand } from "../../harness/sluice_command.ts";
import { WireClient } from "../../harness/wire.ts";

const shared = sharedBroker();

const sluice = commands(shared, { usesVariable: true, isProcess: true }).run;

/** Runs a command that must do well and gives what it prints. */
async function done(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await sluice(words);
  assert.equal(code, 0, `${words.join(" ")}: ${stderr}`);
  return stdout;
}

/** Rows of tab-separated cells. */
function rows(printed: string): string[][] {
  return printed.split("\n").filter((line) => line !== "").map((line) => line.split("\t"));
}

/** A topic of two partitions with ten records in each, whose timestamps are 1000, 2000, ... */
async function filledTopic(): Promise<string> {
  using wire = await WireClient.connect(shared.address);
  const topic = freshTopic("cli");
  // Records of 1970 would be gone as soon as old ones are deleted.
  await createTopic(wire, topic, { partitions: 2, configs: { "retention.ms": "-1" } });
  for (const partition of [0, 1]) {
    const records = Array.from({ length: 10 }, (_, index) => ({
      value: `${partition}-${index}`,
      timestamp: 1_000 * (index + 1),
    }));
    await produceTo(wire, { topic, partition }, batch(records));
  }
  return topic;
}

/** Partition, before, after and change of each row that a reset prints. */
function moves(printed: string): string[] {
  return rows(printed).map(([, partition, before, after, , change]) =>
    `${partition}: ${before} to ${after} (${change})`
  );
}

function cliTest(name: string, fn: (topic: string, group: string) => Promise<void>): void {
  Deno.test({
    name: `cli group: ${name}`,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      const topic = await filledTopic();
      await fn(topic, `${topic}-group`);
    },
  });
}

cliTest(
  "consume --exit terminates and skips no records if the committed offsets are out of range",
  async (topic, group) => {
    const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address) };
    const committed = [{ partition: 0, offset: 3 }, { partition: 1, offset: 900 }];
    const input = committed.map((one) => JSON.stringify({ group, topic, ...one })).join("\n");
    assert.equal((await runSluice(["group", "import"], { env, input })).code, 0);
    // Of one partition nothing is left; the other has fewer records than the group has read.
    await done("topic", "trim", topic, "--before", "end", "--partition", "0");
    const all = Array.from({ length: 10 }, (_, index) => `1-${index}\n`).join("");
    assert.equal(await done("consume", topic, "--group", group, "--exit"), all);
    assert.equal(await done("consume", topic, "--group", group, "--exit"), "");
  },
);

cliTest(
  "consume --group starts at the --from position if the committed offset is out of range",
  async (topic, group) => {
    const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address) };
    const input = [10, 900].map((offset, partition) => JSON.stringify({ group, topic, partition, offset }));
    for (const [from, count] of [["end", 0], ["-2", 2], ["1970-01-01T00:00:07", 4], ["800", 10]] as const) {
      assert.equal((await runSluice(["group", "import"], { env, input: input.join("\n") })).code, 0);
      const printed = await done("consume", topic, "--group", group, `--from=${from}`, "--exit");
      assert.equal(rows(printed).length, count, from);
    }
  },
);

cliTest("consume resumes at the group's committed offsets", async (topic, group) => {
  const first = await done("consume", topic, "--group", group, "--from", "start", "-n", "7");
  const second = await done("consume", topic, "--group", group, "--exit");
  const all = [...first.trim().split("\n"), ...second.trim().split("\n")];
  assert.equal(all.length, 20);
  assert.equal(new Set(all).size, 20);
  assert.equal(await done("consume", topic, "--group", group, "--exit"), "");
});

cliTest(
  "consume --group --exit terminates with a message if all partitions are assigned to other members",
  async (topic, group) => {
    using member = await GroupMember.connect(shared.address, group);
    const protocols = [{ name: "range", metadata: subscriptionTo(topic) }];
    await member.enter({ protocols });
    const reading = sluice(["consume", topic, "--group", group, "--exit"]);
    await until(async () => await member.beat() === "REBALANCE_IN_PROGRESS", "the command joins");
    await member.join({ protocols });
    // The leader gives the command nothing of its topic.
    await member.trySync();
    const { code, stdout, stderr } = await reading;
    assert.deepEqual(
      [code, stdout, stderr],
      [0, "", "all partitions are assigned to other members of the group\n"],
    );
  },
);

cliTest(
  "consume --group with a topic pattern also reads a matching topic that is created later",
  async (topic, group) => {
    const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address) };
    const child = spawnCommand(
      ["consume", `^${topic}`, "--group", group, "--from", "start", "-n", "21"],
      env,
    );
    let printed = "";
    for await (const text of child.stdout.pipeThrough(new TextDecoderStream() as never)) {
      const isFirst = printed === "";
      printed += text as string;
      if (!isFirst) continue;
      using wire = await WireClient.connect(shared.address);
      await createTopic(wire, `${topic}-later`);
      await produceTo(wire, { topic: `${topic}-later`, partition: 0 }, batch([{ value: "later" }]));
    }
    assert.equal((await child.status).code, 0);
    await child.stderr.cancel();
    assert.equal(printed.split("\n").at(-2), "later");
  },
);

cliTest("on a signal, consume commits the printed records and leaves the group", async (topic, group) => {
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address) };
  const child = spawnCommand(["consume", topic, "--group", group, "--from", "start"], env);
  let printed = "";
  for await (const text of child.stdout.pipeThrough(new TextDecoderStream() as never)) {
    printed += text as string;
    if (printed.split("\n").length > 20) child.kill("SIGTERM");
  }
  const { code } = await child.status;
  await child.stderr.cancel();
  await child.stdin.close();
  assert.equal(code, 130);
  const [described] = JSON.parse(await done("group", "describe", group, "-o", "json"));
  assert.deepEqual([described.state, described.lag, described.members], ["Empty", 0, []]);
});

cliTest(
  "group describe prints a group's offsets, lag and members, both as tab-separated text and as JSON",
  async (topic, group) => {
    await done("consume", topic, "--group", group, "--from", "start", "-n", "4");
    const printed = rows(await done("group", "describe", group));
    assert.deepEqual(printed.map((row) => row.slice(0, 3)), [[group, topic, "0"], [group, topic, "1"]]);
    assert.equal(printed.reduce((sum, row) => sum + Number(row[5]), 0), 16);
    const [described] = JSON.parse(await done("group", "describe", group, "-o", "json"));
    assert.deepEqual(
      [described.groupId, described.state, described.protocolType, described.lag],
      [group, "Empty", "consumer", 16],
    );
    for (const { committedOffset, endOffset, lag } of described.partitions) {
      assert.deepEqual([endOffset, lag], [10, 10 - committedOffset]);
    }
    await done("topic", "trim", topic, "--before", "-1");
    const [trimmed] = JSON.parse(await done("group", "describe", group, "-o", "json"));
    assert.equal(trimmed.lag, 2, "what is deleted nobody has to read");
    const missing = await sluice(["group", "describe", "no-such-group", group]);
    assert.equal(missing.code, 1);
    assert.match(missing.stderr, /describe group "no-such-group": there is no such group/);
    assert.equal(rows(missing.stdout).length, 2, "those that are there are shown");
  },
);

cliTest("group list shows all groups, or only those in the requested state", async (topic, group) => {
  await done("consume", topic, "--group", group, "--exit");
  const listed = rows(await done("group", "list", "--state", "empty"));
  assert.ok(listed.some((row) => row.join() === [group, "Empty", "consumer", "classic", "1", "0"].join()));
  assert.ok(!rows(await done("group", "list", "--state", "stable")).some(([name]) => name === group));
  const found = JSON.parse(await done("group", "list", "-o", "json"));
  assert.ok(found.some((one: { groupId: string }) => one.groupId === group));
});

cliTest("group list shows the same lag as group describe", async (topic, group) => {
  await done("consume", topic, "--group", group, "--from", "start", "-n", "7");
  const listed = rows(await done("group", "list")).find(([name]) => name === group);
  const [described] = JSON.parse(await done("group", "describe", group, "-o", "json"));
  assert.deepEqual(listed, [group, "Empty", "consumer", "classic", "1", String(described.lag)]);
  const found: { groupId: string; lag: number }[] = JSON.parse(await done("group", "list", "-o", "json"));
  assert.equal(found.find(({ groupId }) => groupId === group)!.lag, described.lag);
  await done("topic", "delete", topic);
  assert.equal(rows(await done("group", "list")).find(([name]) => name === group)?.[5] ?? "-", "-");
});

cliTest(
  "group reset commits the absolute or relative offset given by --to, and --dry-run only prints the change",
  async (topic, group) => {
    const reset = (to: string, ...more: string[]) =>
      done("group", "reset", group, ...(more.length > 0 ? more : ["--all-topics"]), "--to", to);
    const dry = await sluice(["group", "reset", group, "--topic", topic, "--to", "5", "--dry-run"]);
    assert.deepEqual(moves(dry.stdout), ["0: - to 5 (new)", "1: - to 5 (new)"]);
    assert.match(dry.stderr, /dry run: the reset was not applied/);
    assert.equal((await sluice(["group", "describe", group])).code, 1, "no group came of it");

    assert.deepEqual(moves(await reset("5", "--topic", topic)), ["0: - to 5 (new)", "1: - to 5 (new)"]);
    assert.deepEqual(moves(await reset("shift:-2", "--topic", `${topic}:1`)), ["1: 5 to 3 (-2)"]);
    assert.deepEqual(moves(await reset("shift:+100")), ["0: 5 to 10 (+5)", "1: 3 to 10 (+7)"]);
    assert.deepEqual(moves(await reset("start")), ["0: 10 to 0 (-10)", "1: 10 to 0 (-10)"]);
    assert.deepEqual(moves(await reset("-3")), ["0: 0 to 7 (+7)", "1: 0 to 7 (+7)"]);
    assert.deepEqual(moves(await reset("1970-01-01T00:00:05Z")), ["0: 7 to 4 (-3)", "1: 7 to 4 (-3)"]);
    assert.deepEqual(moves(await reset("end")), ["0: 4 to 10 (+6)", "1: 4 to 10 (+6)"]);
    const [move] = JSON.parse(await reset("8", "--topic", `${topic}:0`, "-o", "json"));
    assert.deepEqual(move, { topic, partition: 0, before: 10, after: 8, startOffset: 0, endOffset: 10 });
    assert.equal(await done("consume", topic, "--group", group, "--exit"), "0-8\n0-9\n");
  },
);

cliTest(
  "group reset --all-topics includes the partitions without a committed offset",
  async (topic, group) => {
    await done("group", "reset", group, "--topic", `${topic}:1`, "--to", "5");
    const reset = async (to: string) =>
      moves(await done("group", "reset", group, "--all-topics", "--to", to));
    assert.deepEqual(await reset("shift:+1"), ["1: 5 to 6 (+1)"]);
    assert.deepEqual(await reset("start"), ["0: - to 0 (new)", "1: 6 to 0 (-6)"]);
  },
);

cliTest("group reset and delete refuse an active group, and list its members", async (topic, group) => {
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address) };
  const child = spawnCommand(["consume", topic, "--group", group, "--from", "start"], env);
  const reader = child.stdout.getReader();
  await reader.read();
  const reset = await sluice(["group", "reset", group, "--topic", topic, "--to", "start"]);
  assert.equal(reset.code, 1);
  assert.match(
    reset.stderr,
    /is Stable with 1 member: sluice-cli \(127\.0\.0\.1\); .*stop its consumers first/,
  );
  const deleted = await sluice(["group", "delete", group, "no-such-group"]);
  assert.equal(deleted.code, 1);
  assert.match(
    deleted.stderr,
    /it has 1 member: sluice-cli \(127\.0\.0\.1\); .*remove-member" \(NON_EMPTY_GROUP\)/,
  );
  assert.match(deleted.stderr, /there is no such group \(GROUP_ID_NOT_FOUND\)/);
  child.kill("SIGINT");
  reader.releaseLock();
  await Promise.all([child.stdout.cancel(), child.stderr.cancel(), child.stdin.close()]);
  assert.equal((await child.status).code, 130);
  assert.equal(await done("group", "delete", group), "");
  assert.equal(await done("group", "delete", group, "--if-exists"), "");
  assert.equal((await sluice(["group", "describe", group])).code, 1);
});

cliTest(
  "contradictory or incomplete options of the group commands exit with code 2",
  async (topic, group) => {
    const wrong = [
      ["group", "reset", group, "--to", "start"],
      ["group", "reset", group, "--to", "start", "--all-topics", "--topic", topic],
      ["group", "reset", group, "--to", "somewhere", "--all-topics"],
      ["group", "reset", group, "--to", "start", "--topic", `${topic}:x`],
      ["group", "describe"],
      ["consume", topic, "--group", group, "--partition", "0"],
      ["consume", topic, "--group", group, "--assignor", "sticky"],
    ];
    const results = await Promise.all(wrong.map((words) => sluice(words)));
    assert.deepEqual(results.map(({ code }) => code), wrong.map(() => 2));
    const nothing = await sluice(["group", "reset", group, "--to", "start", "--all-topics"]);
    assert.equal(nothing.code, 1);
    assert.match(nothing.stderr, /has no committed offsets/);
    const unknown = await sluice(["group", "reset", group, "--to", "shift:1", "--topic", topic]);
    assert.match(unknown.stderr, /cannot shift .*: the group has no committed offset/);
  },
);
