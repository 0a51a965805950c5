/** Share groups in `sluice group`, and the redrive of their dead letters. */

import assert from "node:assert/strict";
import { main } from "../../../src/cli/main.ts";
import { connect } from "../../../src/package/client/client.ts";
import { currentPlatform } from "../../../src/common/platform/adapters/current.ts";
import { DELIVER_AT_HEADER } from "../../../src/common/records/due_time.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { createTopic, freshTopic, readData, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  newQueue,
  progressOf,
  REJECT,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { deleteBelow } from "../../harness/tiered.ts";
import { wireTests } from "../../harness/wire_test_case.ts";
import { FakeProcess } from "../../unit/cli/fake_process.ts";

const shared = sharedBroker({ configs: SHARE_CONFIGS });
const test = wireTests(shared);
const text = (bytes: Uint8Array | null) => bytes && new TextDecoder().decode(bytes);
const run = commands(shared, { group: "group" }).run;

async function group(line: string, input = ""): Promise<string> {
  const { code, stdout, stderr } = await run(line, input);
  assert.equal(code, 0, stderr);
  return stdout;
}

test("group list and describe show a share group's state and lag, and group reset succeeds only once the group is empty", async (client) => {
  const queue = await newQueue(client);
  const { groupId, topic } = queue;
  const member = new ShareMember(client, queue);
  await member.join();
  await send(client, queue, 10);
  await member.take();
  await member.acknowledge([[0, 1, ACCEPT]]);
  await member.acknowledge([[5, 7, ACCEPT]]);
  assert.match(await group("list"), new RegExp(`^${groupId}\tStable\tshare\tshare\t1\t5$`, "m"));
  const [{ members, partitions: [{ committedOffset, endOffset, lag }] }] = JSON.parse(
    await group(`describe ${groupId} -o json`),
  );
  assert.deepEqual([committedOffset, endOffset, lag], [2, 10, 5]);
  assert.deepEqual(members[0].assigned, [{ topic, partitions: [0] }]);
  const reset = `reset ${groupId} --all-topics --to shift:2`;
  assert.match((await run(reset)).stderr, /stop its consumers first/);
  await member.close();
  await member.heartbeat(-1);
  assert.equal(await group(reset), `${topic}\t0\t2\t4\t6\t+2\n`);
  const exported = await group(`export ${groupId}`);
  await group(`delete ${groupId}`);
  await group("import", exported);
  await member.join();
  assert.deepEqual(await member.take(), ["4-9#1"]);
  await group(`reset readers --topic ${topic} --to end`);
  assert.match((await run(`reset readers --share --all-topics --to end`)).stderr, /is not a share group/);
});

const kinds = {
  "only say where the record is": [{}, ["k1 v1 own"], 1],
  "have a copy": [{ "errors.deadletterqueue.copy.record.enable": true }, ["k0 v0", "k1 v1 own"], 0],
  "are whole": [{ "errors.deadletterqueue.whole.record.enable": true }, ["k0 v0 own", "k1 v1 own"], 0],
} as const;

for (const [kind, [settings, expected, gone]] of Object.entries(kinds)) {
  test(`group redrive resends each failed record to its source topic once, from dead-letter records that ${kind}`, async (client) => {
    const letters = `dlq.${freshTopic()}`;
    await createTopic(client, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
    const queue = await newQueue(client, { "errors.deadletterqueue.topic.name": letters, ...settings });
    await send(client, { topic: letters }, ["no letter"]);
    await send(client, queue, [0, 1].map((n) => ({ key: `k${n}`, value: `v${n}`, headers: [["own", "x"]] })));
    const member = new ShareMember(client, queue);
    await member.take();
    await member.acknowledge([[0, 1, REJECT]]);
    await becomes(async () => (await progressOf(client, queue))[1], 0);
    await deleteBelow(client, queue.topic, 1);
    const redrive = async (flags = "") => {
      const { sent, gone, left } = JSON.parse(await group(`redrive ${queue.groupId} -o json${flags}`));
      return [sent, gone, left];
    };
    assert.deepEqual(await redrive(" --dry-run"), [2 - gone, gone, 0]);
    assert.deepEqual(await redrive(" --limit 1"), [1 - gone, gone, 1]);
    assert.deepEqual(await redrive(), [1, 0, 0]);
    assert.deepEqual(await redrive(), [0, 0, 0]);
    assert.deepEqual(await redrive(" --dry-run --from earliest"), [2 - gone, gone, 0]);
    const again = (await readData(client, queue, 2))
      .map(({ key, value, headers }) => [text(key), text(value), ...headers.map((one) => one.key)].join(" "));
    assert.deepEqual(again, expected);
  });
}

test("group redrive --job resends only the chosen jobs, and a later redrive sends each other job once", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  await createTopic(client, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  await send(client, queue, 6);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.acknowledge([[0, 5, REJECT]]);
  await becomes(async () => (await progressOf(client, queue))[1], 0);
  const flagsOf = (offsets: number[]) =>
    offsets.map((offset) => ` --job ${queue.topic}-0@${offset}`).join("");
  const sent = async (flags: string) =>
    JSON.parse(await group(`redrive ${queue.groupId} -o json${flags}`)).sent;
  const dead = async () =>
    JSON.parse(await group(`jobs ${queue.groupId} --state dead -o json`)).jobs.map((
      job: { offset: number },
    ) => job.offset);
  assert.deepEqual([await sent(`${flagsOf([2, 4])} --dry-run`), await dead()], [2, [0, 1, 2, 3, 4, 5]]);
  assert.deepEqual([await sent(flagsOf([2, 4])), await dead()], [2, [0, 1, 3, 5]]);
  assert.equal((await group(`jobs ${queue.groupId} --limit 1`)).trimEnd().split("\t").length, 9);
  const preview = await commands(shared.broker).run(`group redrive ${queue.groupId} --dry-run`, {
    isTerminal: true,
  });
  assert.match(preview.stderr, /^4 dead jobs will be redriven\.$/m);
  const repeated = await run(`redrive ${queue.groupId}${flagsOf([1, 2])}`);
  assert.match(repeated.stderr, /has no dead job \S+@2\n/);
  assert.deepEqual([await sent(flagsOf([0])), await dead()], [1, [1, 3, 5]]);
  assert.deepEqual([await sent(" --limit 1"), await dead()], [1, [3, 5]]);
  assert.deepEqual([await sent(""), await dead()], [2, []]);
  assert.equal(
    await commands(shared.broker).output(`consume ${queue.topic} --from 6 --exit`),
    [2, 4, 0, 1, 3, 5].map((index) => `job ${index}\n`).join(""),
  );
});

test("the start offset and the time lag of a queue leave out its finished jobs", async (client) => {
  const queue = await newQueue(client);
  await send(client, queue, Array(8).fill({ value: "done", timestamp: Date.now() - 3_600_000 }));
  const member = new ShareMember(client, queue);
  await member.take();
  await member.acknowledge([[0, 7, ACCEPT]]);
  await send(client, queue, [{ value: "waiting", timestamp: Date.now() }]);
  const [{ partitions: [{ committedOffset, lag, lagMs }] }] = JSON.parse(
    await group(`describe ${queue.groupId} --times -o json`),
  );
  assert.deepEqual([committedOffset, lag, lagMs < 1_800_000], [8, 1, true]);
});

test("a job that is not due yet gives a queue no time lag, and a reset skips only unfinished jobs", async (client) => {
  const queue = await newQueue(client, { "share.delayed.delivery.enable": true });
  const timestamp = Date.now() - 3_600_000;
  const headers: [string, string][] = [[DELIVER_AT_HEADER, `${Date.now() + 3_600_000}`]];
  await send(client, queue, [
    { value: "later", timestamp, headers },
    ...Array(8).fill({ value: "done", timestamp }),
  ]);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.acknowledge([[1, 8, ACCEPT]]);
  const [{ partitions: [{ lag, lagMs }] }] = JSON.parse(
    await group(`describe ${queue.groupId} --times -o json`),
  );
  assert.deepEqual([lag, lagMs], [1, 0]);
  const preview = await commands(shared.broker).run(
    `group reset ${queue.groupId} --all-topics --to end --dry-run`,
    {
      isTerminal: true,
    },
  );
  assert.match(preview.stderr, /Up to 1 job will be skipped/);
});

test("group redrive --job refuses a name that two dead jobs share, and takes the full name of one", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  await createTopic(client, letters);
  const { groupId, topic } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  const letter = (value: string) => {
    const facts = Object.entries({
      topic,
      partition: "0",
      offset: "0",
      group: groupId,
      origin: `${value} 1`,
    });
    return { value, headers: facts.map(([name, text]): [string, string] => [`__dlq.errors.${name}`, text]) };
  };
  await send(client, { topic: letters }, [letter("old"), letter("new")]);
  const refused = await run(`redrive ${groupId} --job ${topic}-0@0`);
  assert.match(refused.stderr, /2 dead jobs have the name \S+@0, .* among \S+@0:old:1, \S+@0:new:1/);
  const { jobs } = JSON.parse(await group(`jobs ${groupId} --state dead -o json`));
  await group(`redrive ${groupId} --job ${jobs[1].deadLetter.jobName}`);
  assert.equal(await commands(shared.broker).output(`consume ${topic} --exit`), "new\n");
});

for (const [copies, expected] of [[false, ["new"]], [true, ["old", "new"]]] as const) {
  test(`group redrive does not mistake a recreated source topic's records for the failed ones, ${copies ? "with" : "without"} record copies`, async (client) => {
    const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
    await createTopic(client, letters);
    await createTopic(client, topic);
    const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
    const facts = Object.entries({ topic, partition: "0", offset: "0", group: groupId });
    const headers = facts.map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
    const letter = (value: string, timestamp: number) => ({
      value: copies ? value : null,
      headers,
      timestamp,
    });
    await send(client, { topic }, [{ value: "new", timestamp: 20_000 }]);
    await send(client, { topic: letters }, [
      letter("old", 10_000),
      letter("new", 30_000),
      letter("new", 31_000),
    ]);
    const { stdout, stderr } = await run(`redrive ${groupId} -o json`);
    assert.match(
      stderr,
      copies ? /1 dead-letter record without headers/ : /2 dead-letter records without a copy/,
    );
    const { sent, gone } = JSON.parse(stdout);
    assert.deepEqual([sent, gone], [expected.length, 2 - expected.length]);
    assert.deepEqual((await readData(client, { topic }, 1)).map(({ value }) => text(value)), expected);
  });
}

test("group redrive resends jobs with the same offset and value separately if their keys or headers differ", async (client) => {
  const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
  await createTopic(client, letters);
  await createTopic(client, topic);
  const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  const facts = Object.entries({ topic, partition: "0", offset: "0", group: groupId });
  const headers = facts.map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
  const letter = (key: string, own: string) => ({
    key,
    value: "same",
    headers: [["own", own] as [string, string], ...headers],
  });
  await send(client, { topic: letters }, [
    letter("a", "x"),
    letter("b", "x"),
    letter("a", "y"),
    letter("a", "x"),
  ]);
  await group(`redrive ${groupId}`);
  const sent = (await readData(client, { topic })).map((
    { key, headers },
  ) => [text(key), text(headers[0]!.value)]);
  assert.deepEqual(sent, [["a", "x"], ["b", "x"], ["a", "y"]]);
});

test("group redrive fails on a dead-letter record whose source topic is missing, and resends it once the topic exists", async (client) => {
  const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
  await createTopic(client, letters);
  const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  const facts = Object.entries({ topic, partition: "3", offset: "0", group: groupId });
  const headers = facts.map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
  await send(client, { topic: letters }, [{ value: "x".repeat(50_000), headers }]);
  const { code, stderr } = await run(`redrive ${groupId}`);
  assert.deepEqual([code, /offset 0, after 0 others: topic ".*" does not exist/.test(stderr)], [1, true]);
  assert.equal(JSON.parse(await group(`redrive ${groupId} --dry-run --skip-unsendable -o json`)).gone, 1);
  await createTopic(client, topic, { configs: { "max.message.bytes": "5000" } });
  assert.equal(JSON.parse(await group(`redrive ${groupId} -o json`)).sent, 1);
  assert.equal((await readData(client, { topic }))[0]!.value!.length, 50_000);
});

test("group redrive resends exactly the planned dead-letter records, and on a failure reports those already sent", async (client) => {
  const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
  await createTopic(client, letters);
  await createTopic(client, topic, { configs: { "max.message.bytes": "5000" } });
  const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  const letter = (offset: number, value = "v") => {
    const facts = Object.entries({ topic, partition: "0", offset: `${offset}`, group: groupId });
    const headers = facts.map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
    return { value, headers: [...headers, ["own", "x"] as [string, string]] };
  };
  await send(client, { topic: letters }, [letter(0), letter(1)]);
  await using kafka = await connect(bootstrapOf(shared.address));
  const { id, input, changes } = await kafka.admin.plan("redriveGroup", { group: groupId });
  assert.deepEqual(changes.map(({ details }) => details), [[
    "offsets 0 to 1",
    "2 dead-letter records sent back",
  ]]);
  assert.match(
    (await run(`redrive ${groupId} --dry-run --limit 1`)).stderr,
    /limit of 1 dead-letter record leaves the rest/,
  );
  const large = crypto.getRandomValues(new Uint8Array(60_000)).toBase64();
  await send(client, { topic: letters }, [letter(2), letter(3, large), letter(4)]);
  await assert.rejects(kafka.admin.redriveGroup({ group: groupId }, { ifPlan: id }), /has changed since/);
  const { sent, left } = await kafka.admin.redriveGroup(
    { ...input as object, group: groupId },
    { ifPlan: id },
  );
  assert.deepEqual([sent, left], [2, 3]);
  const { code, stderr } = await run(`redrive ${groupId}`);
  assert.deepEqual(
    [code, ...stderr.split("\n").slice(0, 2)],
    [
      1,
      `done: create records from ${letters}-0 offset 2, 1 dead-letter record sent back`,
      `refused: create records from ${letters}-0 offsets 3 to 4`,
    ],
  );
  assert.equal((await readData(client, { topic })).length, 3);

  const jump = { group: groupId, from: "4" };
  const shown = await kafka.admin.plan("redriveGroup", jump);
  assert.equal(shown.changes[0]!.warning, "this redrive and later ones skip offset 3");
  assert.equal((await kafka.admin.redriveGroup(jump, { ifPlan: shown.id })).sent, 1);
  await assert.rejects(kafka.admin.redriveGroup(jump, { ifPlan: shown.id }), /has changed since/);
  assert.match((await run(`redrive ${groupId} --from 0 --dry-run`)).stderr, /has passed offsets 0 to 4/);
  assert.match(
    (await run(`redrive ${groupId} --from 0 --limit 1 --dry-run`)).stderr,
    /next redrive sends offsets 1 to 4 again/,
  );
  await deleteBelow(client, letters, 1);
  const other = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  await group(
    "import",
    JSON.stringify({ group: `${other.groupId}.redrive`, topic: letters, partition: 0, offset: 1 }),
  );
  await deleteBelow(client, letters, 2);
  assert.equal(await group(`redrive ${other.groupId}`), `${letters}\t0\t0\t0\n`, "a warning is no row");
});

test("when the source topic refuses one record, group redrive sends no other record twice, and --dry-run predicts the refusal", async (client) => {
  const random = crypto.getRandomValues(new Uint8Array(4_000)).toBase64();
  const cases = [
    [{ "max.message.bytes": "2000" }, { key: "b", value: random }],
    [{ "cleanup.policy": "compact" }, { value: "b" }],
  ] as const;
  for (const [configs, refused] of cases) {
    const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
    await createTopic(client, letters);
    await createTopic(client, topic, { configs });
    const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
    const facts = (offset: number) =>
      Object.entries({ topic, partition: "0", offset: `${offset}`, group: groupId })
        .map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
    const records = [{ key: "a", value: "a" }, refused, { key: "c", value: "c" }];
    await send(
      client,
      { topic: letters },
      records.map((one, offset) => ({ ...one, headers: facts(offset) })),
    );
    assert.match(
      (await run(`redrive ${groupId}`)).stderr,
      /cannot send back the dead letter at offset 1, after 1 others/,
    );
    for (const flag of [" --dry-run", ""]) {
      const { sent, gone, warnings } = JSON.parse(
        await group(`redrive ${groupId} --skip-unsendable -o json${flag}`),
      );
      assert.deepEqual([sent, gone], [1, 1]);
      assert.match(warnings.join(), /skipped 1 dead-letter record \(dlq\.\S+@1\): it /);
    }
    assert.deepEqual((await readData(client, { topic })).map(({ value }) => text(value)), ["a", "c"]);
  }
});

test("group redrive saves the start offset given by --from, and reports its progress when interrupted", async (client) => {
  const [letters, topic] = [`dlq.${freshTopic()}`, freshTopic()];
  await createTopic(client, letters);
  await createTopic(client, topic);
  const { groupId } = await newQueue(client, { "errors.deadletterqueue.topic.name": letters });
  for (let offset = 0; offset < 20; offset++) {
    const facts = Object.entries({ topic, partition: "0", offset: `${offset}`, group: groupId });
    const headers = facts.map(([name, value]): [string, string] => [`__dlq.errors.${name}`, value]);
    await send(client, { topic: letters }, [{ value: "x".repeat(200_000), headers }]);
  }
  const unsent = async () => JSON.parse(await group(`redrive ${groupId} --dry-run -o json`)).sent;
  assert.match((await run(`redrive ${groupId} --from 20 --dry-run`)).stderr, /skip offsets 0 to 19/);
  assert.match((await run(`redrive ${groupId} --from 21`)).stderr, /remain for the next redrive/);
  assert.equal(await unsent(), 20);
  await group(`redrive ${groupId} --from latest`);
  assert.equal(await unsent(), 0);

  const process = new FakeProcess({
    args: ["group", "redrive", groupId, "--from", "0", "-b", bootstrapOf(shared.address)],
  });
  const real = await currentPlatform();
  const { network } = real;
  // Presses Ctrl-C with the first request that is large enough to hold a record.
  let isPressed = false;
  const connect: typeof network.connect = async (...words) => {
    const connection = await network.connect(...words);
    const write = connection.write.bind(connection);
    connection.write = (bytes) => {
      if (!isPressed && bytes.length >= 200_000) {
        isPressed = true;
        process.signal("SIGINT");
      }
      return write(bytes);
    };
    return connection;
  };
  const platform = { ...real, network: Object.assign(Object.create(network), { connect }) };
  assert.equal(await main(process, () => Promise.resolve(platform)), 130, process.stderr.text);
  assert.match(process.stderr.text, /done: .* offset 0, 1 dead-letter record sent back\n[^]*interrupted/);
  assert.deepEqual([(await readData(client, { topic })).length, await unsent()], [1, 19]);
});

test("a delayed job started by group run-job is delivered at once, even if share.delayed.delivery.enable is set afterwards", async (client) => {
  const queue = await newQueue(client);
  const { groupId, topic } = queue;
  const delayed = { value: "job", headers: [["sluice-deliver-at", `${Date.now() + 3_600_000}`]] } as const;
  await send(client, queue, [delayed, delayed]);
  await group(`reset ${groupId} --share --topic ${topic} --to start`);
  await group(`run-job ${groupId} --topic ${topic} --partition 0 --offset 1`);
  assert.equal(await setConfigs(client, { group: groupId }, { "share.delayed.delivery.enable": true }), null);
  assert.deepEqual(await new ShareMember(client, queue).take(), ["1-1#1"]);
  for (const command of ["run-job", "cancel-job"]) {
    const { code, stderr } = await run(
      `${command} ${groupId} --topic ${topic} --partition 0 --offset 1 --dry-run`,
    );
    assert.deepEqual([code, /it is running/.test(stderr)], [1, true]);
  }
});

test("a dry run of a job cancellation fails once 2000 jobs of the partition have been cancelled", async (client) => {
  const queue = await newQueue(client, { "share.delayed.delivery.enable": true });
  const { groupId, topic } = queue;
  const delayed = { value: "job", headers: [["sluice-deliver-at", `${Date.now() + 3_600_000}`]] } as const;
  for (let count = 0; count < 21; count++) await send(client, queue, Array(100).fill(delayed));
  await group(`reset ${groupId} --share --topic ${topic} --to start`);
  await using kafka = await connect(bootstrapOf(shared.address));
  const cancel = (offset: number) => kafka.admin.cancelJob({ group: groupId, topic, partition: 0, offset });
  for (let first = 1; first <= 2000; first += 100) {
    await Promise.all(Array.from({ length: 100 }, (_, index) => cancel(first + index)));
  }
  for (const flags of [" --dry-run", ""]) {
    const { code, stderr } = await run(
      `cancel-job ${groupId} --topic ${topic} --partition 0 --offset 2001${flags}`,
    );
    assert.deepEqual([code, /2000 jobs of this partition were cancelled/.test(stderr)], [1, true], stderr);
  }
});

test("produce refuses a --delay that is too large for the delivery time header", async () => {
  const args = [
    "produce",
    freshTopic(),
    "--value",
    "v",
    "--delay",
    "99999999d",
    "-b",
    bootstrapOf(shared.address),
  ];
  assert.match((await runCommand(args)).stderr, /invalid delay of \d+ ms; expected less than/);
});

test("group jobs lists a share group's jobs with their states, and a waiting job can be cancelled or made to run immediately", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  await createTopic(client, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(client, {
    "share.delayed.delivery.enable": true,
    "share.key.order.enable": true,
    "share.retry.backoff.ms": 3_600_000,
    "errors.deadletterqueue.topic.name": letters,
    "errors.deadletterqueue.whole.record.enable": true,
  });
  const later = { headers: [["sluice-deliver-at", "4102444800000"]] } as const;
  await send(client, queue, [{ key: "a" }, { key: "a" }, { key: "b" }, { key: "c" }, later, later]);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.acknowledge([[2, 3, RELEASE, REJECT]], { reason: "broken" });
  await send(client, queue, ["unread"]);
  const jobs = async (flags = "") =>
    JSON.parse(await group(`jobs ${queue.groupId} -o json${flags}`)).jobs as Record<string, unknown>[];
  const states = async () =>
    (await jobs()).map(({ offset, state, reason }) => [offset, state, reason].join(" ").trim()).join();
  await becomes(states, "0 running,2 retrying broken,3 dead broken,1 blocked,4 delayed,5 delayed,6 ready");
  assert.deepEqual((await jobs(" --state delayed --limit 1")).map(({ due }) => due), [
    "2100-01-01T00:00:00.000Z",
  ]);
  const change = (verb: string, offset: number) =>
    run(`${verb}-job ${queue.groupId} --topic ${queue.topic} --partition 0 --offset ${offset}`);
  assert.match((await change("cancel", 0)).stderr, /the job at offset 0 is running/);
  assert.match((await change("run", 3)).stderr, /has no unfinished job/);
  assert.match((await change("run", 6)).stderr, /warning: job .*@6: it is ready already/);
  for (
    const [verb, offset] of [["cancel", 1], ["run", 2], ["run", 4], ["cancel", 5], ["cancel", 6]] as const
  ) {
    assert.equal((await change(verb, offset)).code, 0);
  }
  assert.deepEqual((await jobs(" --state ready")).map(({ offset }) => offset), [2, 4]);
  assert.deepEqual(await member.take(), ["2-2#2", "4-4#1"]);
  await member.close([[0, 0, ACCEPT], [2, 2, ACCEPT], [4, 4, ACCEPT]]);
  assert.deepEqual([await states(), (await progressOf(client, queue))[1]], ["3 dead broken", 0]);
  await runCommand(["topic", "alter", queue.topic, "-p", "2", "-b", bootstrapOf(shared.address)]);
  assert.match((await run(`jobs ${queue.groupId}`)).stderr, /warning: no worker has seen .*-1 yet/);
});

test("resetting a share group's offset warns if finished jobs from that offset on will run again", async (client) => {
  const queue = await newQueue(client);
  await send(client, queue, ["stuck", "done", "done"]);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.close([[0, 0, RELEASE], [1, 2, ACCEPT]]);
  const reset = async (to: string) => (await run(`reset ${queue.groupId} --all-topics --to ${to}`)).stderr;
  assert.match(await reset("1"), /jobs from offset 1 on that are finished or cancelled will run again/);
  assert.doesNotMatch(await reset("2"), /run again/);
});

test("doctor reports a share group whose dead-letter topic is missing, lacks the required prefix or is not enabled", async (client) => {
  const [missing, plain, enabled] = [`dlq.${freshTopic()}`, `dlq.${freshTopic()}`, `dlq.${freshTopic()}`];
  await createTopic(client, plain);
  await createTopic(client, enabled, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const topics = ["failed", missing, plain, enabled];
  for (const topic of topics) await newQueue(client, { "errors.deadletterqueue.topic.name": topic });
  const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(shared.address)]);
  assert.deepEqual(
    topics.map((topic) => new RegExp(`topic "${topic}" (does not \\w+)`).exec(stdout)?.[1]),
    ["does not begin", "does not exist", "does not have", undefined],
  );
});

test("doctor reports a job that is blocked because its dead-letter record exceeds the dead-letter topic's max.message.bytes", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  const configs = { "errors.deadletterqueue.group.enable": "true", "max.message.bytes": "1000" };
  await createTopic(client, letters, { configs });
  const settings = {
    "errors.deadletterqueue.topic.name": letters,
    "errors.deadletterqueue.whole.record.enable": true,
  };
  const [queue, unused] = [await newQueue(client, settings), await newQueue(client, settings)];
  await send(client, queue, [crypto.getRandomValues(new Uint8Array(4_000)).toBase64()]);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.close([[0, 0, REJECT]]);
  const { stdout } = await runCommand(["doctor", "-b", bootstrapOf(shared.address)]);
  assert.match(stdout, new RegExp(`wrong.*${queue.groupId}.*${queue.topic}-0@0 waits for its dead letter`));
  assert.doesNotMatch(stdout, new RegExp(`of ${unused.groupId}\\b`));
});

test("group clone of a share group warns about the record states and group configs that are not copied", async (client) => {
  const queue = await newQueue(client);
  const { groupId, topic } = queue;
  const member = new ShareMember(client, queue);
  await member.join();
  await send(client, queue, 4);
  await member.take();
  const copies = [`export ${groupId}`, `clone ${groupId} --to ${groupId}-copy --dry-run`];
  const warn = async (expected: boolean, pattern: RegExp) => {
    for (const line of copies) {
      const { code, stderr } = await run(line);
      assert.deepEqual([code, pattern.test(stderr)], [0, expected], `${line}: ${stderr}`);
    }
  };
  await member.acknowledge([[0, 0, RELEASE]]);
  await warn(true, /delivery counts/);
  await warn(false, /run again/);
  await member.acknowledge([[2, 3, ACCEPT]]);
  await warn(true, new RegExp(`finished or cancelled jobs of ${topic}-0 .*will run again`));

  const position = { group: `${groupId}-plain`, topic, partition: 0, offset: 1, metadata: "kept" };
  await group("import", JSON.stringify(position));
  assert.equal((await run(`clone ${position.group} --to ${groupId}-whole`)).stderr, "");
  assert.equal(JSON.parse(await group(`export ${groupId}-whole`)).metadata, "kept");
  const set = ["config", "set", "consumer.session.timeout.ms=50000", "--group", position.group];
  assert.equal((await runCommand([...set, "-b", bootstrapOf(shared.address)])).code, 0);
  await becomes(
    async () =>
      /not copied: consumer.session/.test(
        (await run(`clone ${position.group} --to ${groupId}-part --dry-run`)).stderr,
      ),
    true,
  );
  assert.equal((await run(`export ${position.group}`)).stderr, "");
});
