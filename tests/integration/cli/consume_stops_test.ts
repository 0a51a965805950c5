/** The options with which `sluice consume` stops by itself: --latest-per-key, --idle-timeout and a relative --until. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { LatestRanges, LatestSelection } from "../../../src/cli/consume/latest_per_key.ts";
import { TransactionalProducer } from "../../../src/client/transactions/transactional_producer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { bootstrapOf, sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, launchCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { sized, TEST_SEED } from "../../harness/sample.ts";

const shared = sharedBroker({ configs: { "offsets.topic.num.partitions": 1 } });
const sluice = commands(shared).run;
const sortedLines = (text: string) => text.split("\n").filter((line) => line !== "").sort();

Deno.test("consume --latest-per-key prints the newest value of each key that is not deleted, across partitions", async () => {
  const record = fc.record({
    key: fc.constantFrom("a", "b", "", "é", "long ".repeat(20), null),
    isTombstone: fc.boolean(),
    partition: fc.nat(2),
  });
  const histories = await fc.sample(fc.array(record, { maxLength: 40, size: "max" }), {
    seed: TEST_SEED,
    numRuns: sized({ gate: 8, long: 80 }),
  });
  for (const [index, history] of histories.entries()) {
    const startMs = Date.now();
    const records = history.map(({ key, isTombstone, partition }, at) => ({
      key,
      value: isTombstone ? null : `v${at}`,
      partition,
      timestamp: startMs + at,
    }));
    await sluice(`topic create state-${index} -p3`);
    await sluice(
      `produce state-${index} --format json`,
      records.map((one) => JSON.stringify(one)).join("\n"),
    );
    const state = [...new Map(records.map(({ key, value }) => [key, value]))];
    const expected = state.flatMap(([key, value]) => key === null || value === null ? [] : `${key}=${value}`);
    const { code, stdout, stderr } = await sluice(`consume state-${index} --latest-per-key --format %k=%v`);
    assert.deepEqual([code, sortedLines(stdout)], [0, expected.sort()]);
    const places = new Map(records.map((one) => [`${one.partition} ${one.key}`, one]));
    const last = [...places.values()].filter(({ key }) => key !== null);
    const isSplit = last.some((one) =>
      one.value !== null && last.some((other) => other !== one && other.key === one.key)
    );
    assert.equal(/in several partitions/.test(stderr), isSplit);
    assert.equal(/without a key/.test(stderr), records.some(({ key }) => key === null));
  }
});

for (const [edit, expected] of [["fixed", 20], [null, 0]] as const) {
  Deno.test(`--latest-per-key shows an imported edit to ${edit} that has the timestamp of a record in the key's former partition`, async () => {
    const topic = `grown-${edit}`;
    await sluice(`topic create ${topic} -p3`);
    await sluice(`produce ${topic} -k: -n20 --template user{{n}}:old --partitioner librdkafka`);
    const exported = sortedLines((await sluice(`consume ${topic} --exit --format json`)).stdout);
    await sluice(`topic alter ${topic} -p4`);
    const edited = exported.map((line) => JSON.stringify({ ...JSON.parse(line), value: edit }));
    await sluice(`produce ${topic} --format json`, edited.join("\n"));
    assert.deepEqual(await sluice(`consume ${topic} --latest-per-key`), {
      code: 0,
      stdout: "fixed\n".repeat(expected),
      stderr: "",
    });
  });
}

Deno.test("--latest-per-key follows a restore into a topic that gained partitions, and warns while a newer value remains elsewhere", async () => {
  const keys = Array.from({ length: 20 }, (_, n) => `user${n}`);
  const lines = (suffix: string) => keys.map((key) => key + suffix).join("\n");
  await sluice("topic create undone -p3 -c cleanup.policy=compact");
  const good = keys.map((key) => JSON.stringify({ key, value: "good", timestamp: Date.now() - 1000 })).join(
    "\n",
  );
  await sluice("produce undone -k:", lines(":bad"));
  await sluice("topic alter undone -p5");
  const restore = async () => {
    await sluice("produce undone --format json", good);
    const { code, stdout, stderr } = await sluice("consume undone --latest-per-key");
    assert.deepEqual([code, stdout], [0, "good\n".repeat(keys.length)]);
    return stderr;
  };
  assert.match(await restore(), /^warning: "undone" has keys in several partitions/);
  await sluice("produce undone --tombstone", lines(""));
  assert.equal(await restore(), "");
});

Deno.test("--latest-per-key prints all candidates and exits with 1 if neither timestamps nor a partitioner order them", async () => {
  await sluice("topic create tied -p3 -c key.partitioner=custom");
  const timestamp = Date.now();
  const records = [["a", "one"], ["a", "two"], ["b", "three"]].map(([key, value], partition) =>
    JSON.stringify({ key, value, partition, timestamp })
  );
  await sluice("produce tied --format json", records.join("\n"));
  const { code, stdout, stderr } = await sluice("consume tied --latest-per-key --format %k=%v");
  assert.deepEqual([code, sortedLines(stdout)], [1, ["a=one", "a=two", "b=three"]]);
  assert.match(stderr, /values with equal timestamps were all printed/);
});

Deno.test("--latest-per-key applies --filter to the newest values, ignores aborted records, and refuses --group", async () => {
  await sluice("produce users -k:", "ann:1\nbob:1\nann:2\n");
  await sluice("produce other-users -k:", "ann:7\n");
  assert.equal((await sluice("produce users -k: --transaction", "bob:3\nno separator\n")).code, 1);
  const latest = async (flags: string) =>
    sortedLines((await sluice(`consume users --latest-per-key --format %k=%v ${flags}`)).stdout);
  assert.deepEqual(await latest("other-users"), ["ann=2", "ann=7", "bob=1"]);
  assert.deepEqual(await latest("--filter value==1"), ["bob=1"]);
  assert.deepEqual(await latest("--until 2"), ["ann=1", "bob=1"]);
  assert.equal((await sluice("consume users --latest-per-key -g readers")).code, 2);
});

Deno.test("--latest-per-key prints the newest value of each of 5,000 keys", async () => {
  const keys = Array.from({ length: 5_000 }, (_, n) => `customer-with-a-long-name-${n}`);
  await sluice("topic create many -p4");
  for (const value of ["old", "new"]) {
    await sluice(
      "produce many -k:",
      keys.map((key) => `${key}:${value}`).join("\n"),
    );
  }
  const { stdout } = await sluice("consume many --latest-per-key --format %k=%v");
  assert.deepEqual(sortedLines(stdout), keys.map((key) => `${key}=new`).sort());
});

Deno.test("consume --latest-per-key counts a key's newest record as missed if the record is deleted between the two read passes", () => {
  const selection = new LatestSelection(new Map([["t-0", Float64Array.of(1, 3, 5)]]));
  const isSelected = selection.selectorFor({ topic: "t", partition: 0 });
  assert.deepEqual([0, 1, 4, 5, 6].filter(isSelected), [1, 5]);
  assert.equal(selection.unseen, 1);
});

Deno.test("consume --idle-timeout 1ms still prints all existing records, and exits with 1 if --count is not reached", async () => {
  await sluice("produce idle", "a\nb\n");
  for (const [flags, expected] of [["", 0], [" -n2", 0], [" -n3", 1]] as const) {
    for (const group of ["", ` -g idle${flags.trim()}`]) {
      const { code, stdout, stderr } = await sluice(`consume idle --idle-timeout 1ms${flags}${group}`);
      assert.deepEqual([code, stdout], [expected, "a\nb\n"], flags + group);
      assert.equal(stderr, expected === 0 ? "" : "sluice consume: got 2 of 3 records\n");
    }
  }
  assert.equal((await sluice("consume idle --idle-timeout 1ms -n1 -g idle")).code, 1, "all is committed");
  assert.equal((await sluice("consume idle --exit -n3")).code, 0);
  assert.equal((await sluice("consume idle --idle-timeout 5")).code, 2);
});

Deno.test("consume --until +DURATION prints the existing records and exits once the duration has elapsed", async () => {
  await sluice("produce timed", "a\n");
  for (const ms of [1, 400]) {
    const startMs = Date.now();
    assert.deepEqual(await sluice(`consume timed --until +${ms}ms`), { code: 0, stdout: "a\n", stderr: "" });
    assert.ok(Date.now() - startMs >= ms - 5);
  }
});

Deno.test("consume --until +DURATION reads past a record whose timestamp is in the future", async () => {
  const records = [{ value: "ahead", timestamp: Date.now() + 600_000 }, { value: "normal" }];
  await sluice("produce skewed -o json", records.map((one) => JSON.stringify(one)).join("\n"));
  for (const flags of ["", " --exit"]) {
    assert.equal((await sluice(`consume skewed --until +200ms${flags}`)).stdout, "ahead\nnormal\n");
  }
});

Deno.test("consume --latest-per-key waits for an open transaction to end, and prints the newer value written after it began", async () => {
  await sluice("produce held -k:", "ann:old\n");
  using cluster = clientOf([shared.address]);
  const producer = await TransactionalProducer.init(cluster, { transactionalId: "held", timeoutMs: 60_000 });
  producer.begin();
  const record = { key: encodeUtf8("bob"), value: encodeUtf8("aborted") };
  await new Promise((resolve) => void producer.send("held", record, resolve));
  await sluice("produce held -k:", "ann:new\n");
  const words = ["consume", "held", "--latest-per-key", "--format", "%k=%v"];
  const { process, ended } = launchCommand([...words, "-b", bootstrapOf(shared.address)]);
  await until(() => process.stderr.text.includes("open transaction in held-0"), "the notice");
  await producer.abort();
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout], [0, "ann=new\n"]);
});

Deno.test("consume --latest-per-key prints a key that compaction replaces before the command has read it", async () => {
  await sluice("topic create live -p1 -c cleanup.policy=compact");
  await sluice("produce live -k:", "ann:old\nbob:old\neve:old\n");
  using cluster = clientOf([shared.address]);
  const producer = await TransactionalProducer.init(cluster, { transactionalId: "live", timeoutMs: 60_000 });
  producer.begin();
  const record = { key: encodeUtf8("tom"), value: encodeUtf8("aborted") };
  await new Promise((resolve) => void producer.send("live", record, resolve));
  const words = ["consume", "live", "--latest-per-key", "--format", "%k=%v"];
  const { process, ended } = launchCommand([...words, "-b", bootstrapOf(shared.address)]);
  // The command reports the open transaction after it has looked up the end offsets, and before it reads.
  process.stderr.write = async () => {
    await producer.abort();
    await sluice("produce live -k:", "ann:new\n");
    await sluice("produce live --tombstone", "eve\n");
    await commands(shared).succeed("topic clean live");
  };
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout], [0, "bob=old\nann=new\n"]);
});

Deno.test("--latest-per-key extends its ranges until one has no gaps, and gives up if compaction stays ahead", async () => {
  using cluster = clientOf([shared.address]);
  for (const [topic, readsWithGaps, lastEnd] of [["caught-up", 2, 3], ["overtaken", Infinity, 11]] as const) {
    await sluice(`produce ${topic}`, "first\n");
    const ranges = new LatestRanges(cluster, [{
      topic,
      partition: 0,
      startOffset: 0,
      offset: 0,
      endOffset: 1,
    }]);
    let reads = 0;
    await ranges.readAll(async ([point]) => {
      assert.deepEqual([point!.offset, point!.endOffset], [reads, reads + 1]);
      await sluice(`produce ${topic}`, "next\n");
      return reads++ < readsWithGaps ? "gaps" : "complete";
    });
    assert.deepEqual([ranges.points[0]!.endOffset, ranges.isOvertaken], [lastEnd, topic === "overtaken"]);
  }
});

Deno.test("consume --latest-per-key shows on a terminal how far its search for the newest records has come", async () => {
  await sluice("produce watched -k:", "ann:1\n");
  using cluster = clientOf([shared.address]);
  const producer = await TransactionalProducer.init(cluster, {
    transactionalId: "watched",
    timeoutMs: 60_000,
  });
  producer.begin();
  const record = { key: encodeUtf8("bob"), value: encodeUtf8("2") };
  await new Promise((resolve) => void producer.send("watched", record, resolve));
  const words = ["consume", "watched", "--latest-per-key", "-b", bootstrapOf(shared.address)];
  const { process, ended } = launchCommand(words, { isTerminal: true });
  await until(() => process.stderr.text.includes("1 of 2 offsets read (50%)"), "the progress line");
  await producer.abort();
  const { stdout, stderr } = await ended;
  assert.equal(stdout, "1\n");
  assert.match(stderr, /finding the newest records: 1 of 2 offsets read/);
});
