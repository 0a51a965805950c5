/** Commands on the shortest path, where a warning or silence would hide lost, skipped or misplaced records. */

import assert from "node:assert/strict";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { bootstrapOf, sharedBroker, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, launchCommand } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { Transaction } from "../../../src/client/transactions/transaction.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { becomes, until } from "../../harness/eventually.ts";

const SMALL = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
const shared = sharedBroker({ http: "127.0.0.1:0", configs: SMALL });
const { run, succeed } = commands(shared);

const linesOf = (values: Iterable<unknown>) => [...values].map((one) => `${one}\n`).join("");
const TEN = linesOf(Array.from({ length: 10 }, (_, at) => at + 1));

/** Writes one transaction for each value, and aborts the one of "declined". */
async function writeTransactions(topic: string, values: readonly string[]): Promise<void> {
  await succeed(`topic create ${topic}`);
  using cluster = clientOf([shared.address]);
  for (const value of values) {
    const transaction = await Transaction.begin(cluster, { transactionalId: topic, timeoutMs: 30_000 });
    const producer = new Producer(cluster, { transaction });
    await producer.send(topic, { key: null, value: encodeUtf8(value) });
    await producer.close();
    await (value === "declined" ? transaction.abort() : transaction.commit());
  }
  const committed = linesOf(values.filter((one) => one !== "declined"));
  await becomes(async () => (await succeed(`consume ${topic} --exit --committed`)).stdout, committed);
}

/** Exports a topic and a group at `offset`, and imports both under new names. Returns what the new group reads. */
async function restAfterImport(topic: string, offset: number): Promise<string> {
  const copy = `${topic}-copy-${offset}`;
  await succeed(`group reset ${copy}-old --topic ${topic} --to ${offset}`);
  const records = (await succeed(`consume ${topic} --exit --committed --no-decode --format json`)).stdout;
  const position = JSON.parse((await succeed(`group export ${copy}-old`)).stdout);
  await succeed(`produce ${copy} --format json`, records);
  await succeed("group import", JSON.stringify({ ...position, group: copy, topic: copy }));
  return (await succeed(`consume ${copy} --group ${copy} --from start --exit`)).stdout.trim().replaceAll(
    "\n",
    " ",
  );
}

Deno.test("an imported group continues with the same record in the copy of a trimmed topic", async () => {
  await succeed("produce trimmed", TEN);
  assert.equal(await restAfterImport("trimmed", 4), "5 6 7 8 9 10");
  await succeed("topic trim trimmed --before 2");
  assert.equal(await restAfterImport("trimmed", 5), "6 7 8 9 10");
  assert.equal(await restAfterImport("trimmed", 2), "3 4 5 6 7 8 9 10");
  assert.equal(await restAfterImport("trimmed", 10), "");

  const position = JSON.parse((await succeed("group export trimmed-copy-5-old")).stdout);
  await succeed("topic create still-empty");
  const early = await run(
    "group import",
    JSON.stringify({ ...position, group: "early", topic: "still-empty" }),
  );
  assert.notEqual(early.code, 0);
  assert.match(early.stderr, /cannot import offset 5 of still-empty-0[^]*Import all records first/);
});

Deno.test("an imported group continues with the same record in the copy of a topic with transaction markers", async () => {
  await writeTransactions("marked", ["a", "declined", "b", "c"]);
  assert.equal(await restAfterImport("marked", 2), "b c");
  assert.equal(await restAfterImport("marked", 6), "c");
  const exported = (await succeed("group export marked-copy-6-old")).stdout;
  await succeed("group import", exported);
  assert.equal(
    (await succeed("group export marked-copy-6-old")).stdout,
    exported,
    "the original keeps its offset",
  );
});

Deno.test("a group import finds its record in a purged topic, and refuses a copy in which it has no place", async () => {
  await succeed("topic create source -p 2");
  await succeed("produce source -p 0", TEN);
  await succeed("group reset reader --topic source --to 4");
  const records = (await succeed("consume source --exit --format json")).stdout.trim().split("\n");
  const [position] = (await succeed("group export reader")).stdout.trim().split("\n").map((line) =>
    JSON.parse(line)
  );
  const importInto = async (topic: string, lines: readonly string[]) => {
    await succeed(`produce ${topic} --format json`, linesOf(lines));
    return await run("group import", JSON.stringify({ ...position, group: topic, topic }));
  };
  await succeed("topic create filtered -p 2");
  assert.match(
    (await importInto("filtered", records.filter((_, at) => at % 2 === 0))).stderr,
    /lacks the record/,
  );
  await succeed("topic create narrow -p 1");
  assert.match((await importInto("narrow", records)).stderr, /had 2 partitions, and this one has 1/);
  await succeed("topic trim source --before end");
  await succeed("group reset reader --topic source --to end");
  const [ofPurged] = (await succeed("group export reader")).stdout.split("\n");
  await succeed("topic create restored -p 2");
  await succeed(
    "group import",
    JSON.stringify({ ...JSON.parse(ofPurged!), group: "restored", topic: "restored" }),
  );
  assert.equal(JSON.parse((await succeed("group export restored")).stdout).offset, 0);
  assert.equal((await importInto("source", records)).code, 0);
  assert.equal((await succeed("consume source --group source --exit")).stdout, linesOf([5, 6, 7, 8, 9, 10]));
});

Deno.test("consume applies isolation.level from its client configs", async () => {
  await writeTransactions("payments", ["declined", "paid"]);
  const file = `${temporaryDirectory()}/client.properties`;
  Deno.writeTextFileSync(file, "isolation.level=read_committed\n");
  for (const group of ["", " --group readers --from start"]) {
    const { stdout, stderr } = await succeed(`consume payments --exit --config ${file}${group}`);
    assert.deepEqual([stdout, /ignores/.test(stderr)], ["paid\n", false]);
  }
  const all = await succeed("consume payments --exit --set isolation.level=read_uncommitted");
  assert.equal(all.stdout, "declined\npaid\n");
  assert.match(
    (await run("consume payments --exit --set isolation.level=all")).stderr,
    /invalid isolation.level/,
  );
});

Deno.test("a new group of consume starts at the oldest record with auto.offset.reset=earliest", async () => {
  await succeed("produce backlog", "old\n");
  const running = launchCommand(
    [
      "consume",
      "backlog",
      "--group",
      "late",
      "--set",
      "auto.offset.reset=earliest",
      "-b",
      bootstrapOf(shared.address),
    ],
  );
  try {
    await until(() => running.process.stdout.text === "old\n", "the existing record");
  } finally {
    running.process.signal("SIGINT");
    await running.ended;
  }
});

Deno.test("the first REST write after a topic's deletion creates it again", async () => {
  const rest = new Rest(shared.broker.httpUrl);
  for (const value of ["first", "second", "third"]) {
    await rest.done("POST", "/topics/notes/produce", { value });
    assert.equal((await succeed("consume notes --exit")).stdout, `${value}\n`);
    await succeed("topic delete notes --yes");
  }
});

Deno.test("produce stores nothing from a CSV file with a title above its header", async () => {
  const table = "id,name,amount\n1,ann,5\n2,bob,7\n";
  for (const title of ["Report,Orders\nCreated,2026-03-04\n", "Report,Orders,\nCreated,2026-03-04,\n,,\n"]) {
    const { code, stderr } = await run("produce titled --format csv", title + table);
    assert.notEqual(code, 0);
    assert.match(stderr, /if the first line is a title, remove it/);
    assert.match((await run("consume titled --exit")).stderr, /there is no such topic/);
  }
});

Deno.test("a commit is stored whole or not at all, whatever its size", async () => {
  await using broker = await startBroker({ configs: { ...SMALL, "message.max.bytes": 3000 } });
  const sluice = commands(broker).succeed;
  await sluice("topic create t -p 3");
  await sluice("group reset g --topic t --to 0");
  const commit = async (committedOffset: number, sizes: readonly number[]) => {
    using cluster = clientOf([broker.address]);
    const { topicId } = await cluster.topic("t");
    const partitions = sizes.map((size, partitionIndex) => (
      { partitionIndex, committedOffset, committedMetadata: "x".repeat(size) }
    ));
    const { topics } = await cluster.sendToAny(offsetCommit, {
      groupId: "g",
      memberId: "",
      topics: [{ name: "t", topicId, partitions }],
    });
    return topics[0]!.partitions.map(({ errorCode }) => errorCode === 0);
  };
  const offsets = async () =>
    (await sluice("group export g")).stdout.trim().split("\n").map((line) => JSON.parse(line).offset);
  assert.deepEqual(await commit(10, [2000, 2000, 2000]), [true, true, true]);
  assert.deepEqual(await commit(40, [0, 0, 4000]), [false, false, false]);
  await broker.stop();
  await broker.start();
  assert.deepEqual(await offsets(), [10, 10, 10]);
});
