/** `sluice consume`: from records to text. */

import assert from "node:assert/strict";
import { recordPrinter } from "../../../src/cli/shared/records/format.ts";
import { parseEscapes } from "../../../src/cli/shared/values/escapes.ts";
import { main } from "../../../src/cli/main.ts";
import { parsePosition } from "../../../src/tools/admin/positions.ts";
import { absolutePosition } from "../../../src/client/consumer/positions.ts";
import { jsonRecord } from "../../../src/cli/shared/records/json_record.ts";
import { ByteWriter, encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { UsageError } from "../../../src/common/core/errors.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import { endOffsetOf, FakeCluster } from "../client/fake_cluster.ts";
import { FakeProcess, platformWith, type Ran } from "./fake_process.ts";
import { until } from "../../harness/eventually.ts";
import { runningTime } from "../../harness/running_time.ts";

const record = {
  offset: 42,
  timestamp: 1767225600000,
  key: encodeUtf8("k"),
  value: encodeUtf8("v\u00e9"),
  headers: [{ key: "a", value: encodeUtf8("1") }, { key: "b", value: null }],
};

function printed(format: string, more: Partial<typeof record> | { key: null; value: null } = {}): string {
  const output = new ByteWriter();
  const print = recordPrinter({ format, nullMarker: "NIL" });
  print(output, { ...record, ...more }, { topic: "t", partition: 3 });
  return new TextDecoder().decode(output.written);
}

Deno.test("a --format template expands each placeholder and escape sequence, and appends a line break", () => {
  assert.equal(printed("%v"), "v\u00e9\n");
  assert.equal(printed("%t-%p@%o %k=%v"), "t-3@42 k=v\u00e9\n");
  assert.equal(printed("%T\\t%h"), "1767225600000\ta=1,b=NIL\n");
  assert.equal(printed("100%%"), "100%\n");
  assert.equal(printed("\\x41\\\\n"), "A\\n\n");
  assert.equal(printed(""), "\n");
});

Deno.test("a --format template that ends with \\n or \\0 gets no additional line break", () => {
  assert.equal(printed("%v\\n"), "v\u00e9\n");
  assert.equal(printed("%v\\0"), "v\u00e9\0");
  assert.equal(printed("%v\n"), "v\u00e9\n");
});

Deno.test("--format prints keys and values as raw bytes, or as hex or base64 with {hex} or {base64}", () => {
  assert.equal(printed("raw"), "v\u00e9");
  assert.equal(printed("%k{hex} %v{base64}"), "6b dsOp\n");
});

Deno.test("a --format template prints the time in ISO 8601, and the last value of one header", () => {
  assert.equal(printed("%T{iso} %h{a} %h{b} %h{c}"), "2026-01-01T00:00:00.000Z 1 NIL NIL\n");
  const headers = ["1", "2"].map((text) => ({ key: "x-%v", value: encodeUtf8(text) }));
  assert.equal(printed("%h{x-%v}", { headers }), "2\n");
  assert.equal(printed("%T{iso}", { timestamp: -1 }), "NIL\n");
  assert.equal(printed("%T{iso}", { timestamp: 9e15 }), "9000000000000000\n", "no date has this time");
});

Deno.test("a --format template refuses unknown braces after a placeholder, and prints other braces", () => {
  for (const format of ["%v{x}", "%v{base-64}", "%v{hex", "%o{hex}", "%T{}", "%h{}", "%h{a", "%k{iso}"]) {
    assert.throws(() => printed(format), /unknown placeholder .* literal brace/, format);
  }
  assert.equal(printed('{"o":%o} %k\\x7bx} %%{x} %k{hex}{'), '{"o":42} k{x} %{x} 6b{\n');
});

Deno.test("a null key or value is printed as the configured null marker string", () => {
  assert.equal(printed("%k=%v", { key: null, value: null }), "NIL=NIL\n");
});

Deno.test("a --format template with an unknown or incomplete placeholder throws a UsageError", () => {
  for (const format of ["%x", "%", "a%"]) assert.throws(() => printed(format), UsageError, format);
});

Deno.test("produce reads the JSON output of consume as the same record", () => {
  for (
    const bytes of [encodeUtf8(`"\u2028\u{1F600}\n`), Uint8Array.of(0, 255, 128), encodeUtf8("\uFFFD"), null]
  ) {
    const line = printed("json", { key: bytes, value: bytes } as typeof record);
    const read = jsonRecord(line);
    assert.deepEqual(read.key, bytes);
    assert.deepEqual(read.value, bytes);
    assert.deepEqual(read.headers, record.headers);
    assert.equal(read.timestamp, record.timestamp);
    assert.equal(read.partition, 3);
    const { topic, offset } = JSON.parse(line);
    assert.deepEqual([topic, offset], ["t", 42]);
  }
});

Deno.test("the documented template escapes for tab, newline, NUL, backslash and hex bytes are parsed, and others are refused", () => {
  assert.equal(parseEscapes("a\\tb\\n\\0\\\\\\x7c"), "a\tb\n\0\\|");
  for (const wrong of ["\\q", "\\", "\\x1"]) assert.throws(() => parseEscapes(wrong), UsageError, wrong);
});

Deno.test("a consume position is parsed from start, end, an offset, a count or duration before the end, or a timestamp", () => {
  const at = (text: string) => absolutePosition(parsePosition(text), 1_000_000_000);
  assert.deepEqual(at("start"), { at: "start" });
  assert.deepEqual(at("end"), { at: "end" });
  assert.deepEqual(at("0"), { at: "offset", offset: 0 });
  assert.deepEqual(at("-10"), { at: "tail", count: 10 });
  assert.deepEqual(at("9223372036854775807"), { at: "offset", offset: 2 ** 63 });
  assert.deepEqual(at("@1700000000123456789"), { at: "time", timestampMs: 1700000000123456789n });
  assert.deepEqual(at("-15m"), { at: "time", timestampMs: 1_000_000_000 - 900_000 });
  assert.deepEqual(at("2026-01-01T00:00:00Z"), { at: "time", timestampMs: 1767225600000 });
  assert.deepEqual(at("2026-01-01"), { at: "time", timestampMs: 1767225600000 });
  assert.deepEqual(at("2026-01-01T01:00:00+01:00"), { at: "time", timestampMs: 1767225600000 });
  for (
    const wrong of [
      "",
      "soon",
      "-",
      "1.5",
      "-5x",
      "2026-13-01",
      "2026-01-01T25:00Z",
      "9223372036854775808",
      "@-1",
    ]
  ) {
    assert.throws(() => parsePosition(wrong), UsageError, wrong);
  }
});

function fakeWith(values: readonly string[], leaders: readonly number[] = [0]): FakeCluster {
  const fake = new FakeCluster();
  fake.createTopic("t", leaders);
  values.forEach((value, index) => append(fake, value, index % leaders.length));
  return fake;
}

function append(fake: FakeCluster, value: string, partition = 0): void {
  const place = fake.partition("t", partition);
  const builder = new BatchBuilder({ baseOffset: endOffsetOf(place) });
  builder.append({ timestamp: 1000, key: null, value: encodeUtf8(value) });
  place.batches.push(builder.build());
}

function start(
  fake: FakeCluster,
  line: string,
  isTerminal = false,
): { readonly process: FakeProcess; readonly ended: Promise<Ran> } {
  const { host, port } = fake.addresses[0]!;
  const process = new FakeProcess({
    args: ["consume", ...line.split(" ")],
    environment: { SLUICE_BOOTSTRAP: `${host}:${port}` },
    isTerminal,
  });
  const ended = main(process, () => Promise.resolve(platformWith(fake.network))).then((code) => {
    return { code, stdout: process.stdout.text, stderr: process.stderr.text };
  });
  return { process, ended };
}

async function consume(fake: FakeCluster, line: string): Promise<Ran> {
  try {
    return await start(fake, line).ended;
  } finally {
    fake.close();
  }
}

Deno.test("consume --exit prints the existing records and exits with 0", async () => {
  assert.deepEqual(await consume(fakeWith(["a", "b", "c"]), "t --exit"), {
    code: 0,
    stdout: "a\nb\nc\n",
    stderr: "",
  });
});

Deno.test("consume --exit prints nothing and exits at once on an empty topic or with --from end", async () => {
  assert.equal((await consume(fakeWith([]), "t --exit")).code, 0);
  assert.equal((await consume(fakeWith(["a"]), "t --exit --from end")).stdout, "");
});

Deno.test("consume starts at the requested position and stops after --count", async () => {
  const values = ["a", "b", "c", "d", "e"];
  assert.equal((await consume(fakeWith(values), "t --exit --from 3")).stdout, "d\ne\n");
  assert.equal((await consume(fakeWith(values), "t --exit --from -2")).stdout, "d\ne\n");
  assert.equal((await consume(fakeWith(values), "t --from start -n 2")).stdout, "a\nb\n");
  assert.equal((await consume(fakeWith(values), "t -n 1")).stdout, "a\n");
  assert.equal((await consume(fakeWith(values), "t --from 1 --until 3")).stdout, "b\nc\n");
  assert.equal((await consume(fakeWith(values), "t --until -1")).stdout, "a\nb\nc\nd\n");
});

Deno.test("consume --until with --exit terminates even if some partitions end before the --until offset", async () => {
  const values = ["a", "b", "c", "d"];
  for (
    const [line, wanted] of [
      ["t --from 0 --until 2 --exit", "a b c d"],
      ["t --from 1 --until 9 --exit", "c d"],
      ["t --from 2 --until 9 --exit -p 0 -p 3", ""],
      ["t --until 2099-01-01 --exit", "a b c d"],
      ["t --until end --exit --committed", "a b c d"],
      ["t --until 0 --exit", ""],
    ] as const
  ) {
    // The fourth partition is empty, and the third has the last record.
    const fake = fakeWith([], [0, 0, 0, 0]);
    values.forEach((value, index) => append(fake, value, index % 2));
    const { code, stdout } = await consume(fake, line);
    assert.deepEqual([code, stdout.split("\n").sort().join(" ").trim()], [0, wanted], line);
  }
});

Deno.test("consume --exit warns and exits with 0 if the records are deleted before they are fetched", async () => {
  const fake = fakeWith(["a", "b"]);
  fake.onRequest = (api) => {
    const place = fake.partition("t");
    if (api.name === "Fetch" && place.batches.length > 0) {
      place.logStartOffset = 2;
      place.batches.length = 0;
    }
    return undefined;
  };
  const { code, stdout, stderr } = await consume(fake, "t --exit");
  assert.deepEqual([code, stdout], [0, ""]);
  assert.match(stderr, /t-0: offset 0 no longer exists; continuing at 2/);
});

Deno.test("consume treats a -o value such as beginning or -3 as a start position, as kcat and rpk do, and other values as a format", async () => {
  const values = ["a", "b", "c"];
  for (const place of ["start", "beginning", "earliest", "0", "-3", "s@1000", "@1000", "s@1970-01-01"]) {
    assert.equal((await consume(fakeWith(values), `t -e -o ${place}`)).stdout, "a\nb\nc\n", place);
  }
  for (const place of ["end", "latest", "3", "s@1001"]) {
    assert.equal((await consume(fakeWith(values), `t -e -o ${place}`)).stdout, "", place);
  }
  assert.equal((await consume(fakeWith(values), "t -o 1 -o e@2000 -o %o")).stdout, "1\n2\n");
  assert.equal((await consume(fakeWith(values), "t -e -o -1 --format %v%v")).stdout, "cc\n");
  assert.equal((await consume(fakeWith(values), "t -e -o raw")).stdout, "abc");
  assert.equal(JSON.parse((await consume(fakeWith(["a"]), "t -e -o json")).stdout).value, "a");
  assert.equal((await consume(fakeWith(values), "t -e --format end")).code, 2);
  for (const word of ["begining", "table"]) {
    const { code, stderr } = await consume(fakeWith(values), `t -e -o ${word}`);
    assert.equal(code, 2);
    assert.match(stderr, /`-o`: "\w+" is neither a format nor a position\. Formats: json/);
  }
  const twice = await consume(fakeWith(values), "t -o start --from end");
  assert.equal(twice.code, 2);
  assert.match(twice.stderr, /-o and --from cannot be used together/);
});

Deno.test("consume -o accepts rpk's offset ranges and times, and prints only the records within them", async () => {
  const cases = {
    ":end": "abcd",
    "1:3": "bc",
    "1-3": "bc",
    "2:end": "cd",
    ":2": "ab",
    "3: -e": "d",
    "+1 -e": "bcd",
    "+9 -e": "",
    "oldest -e": "abcd",
    "newest -e": "",
    "@-5m -e": "",
    "@:-1h30m": "abcd",
    "@1970-01-01:end": "abcd",
    "@1970-01-01:1s": "",
    "@1970-01-01:2s": "abcd",
    "@0000000001:1970-01-01T00:00:02Z": "abcd",
    "@0000000002:end": "",
  };
  for (const [position, expected] of Object.entries(cases)) {
    const { code, stdout, stderr } = await consume(fakeWith([..."abcd"]), `t -o raw -o ${position}`);
    assert.deepEqual([code, stdout], [0, expected], `${position}: ${stderr}`);
  }
});

Deno.test("consume -o exits with 2 for an invalid range, a template without a placeholder, or a range combined with a group", async () => {
  for (const words of [":", "1:x", "3:1", "@soon", "@end", "5m", "x", "100%%", "\\n", ":end -g billing"]) {
    const { code, stdout } = await consume(fakeWith(["a"]), `t -e -o ${words}`);
    assert.deepEqual([code, stdout], [2, ""], words);
  }
});

Deno.test("consume accepts short options with an attached value, such as -n1 and -p0", async () => {
  const cases = {
    "t -n1": "a\n",
    "t -en2 -p0": "a\nb\n",
    "-tt -e -o-1": "c\n",
    "t -n1 --format -n%v": "-na\n",
  };
  for (const [line, expected] of Object.entries(cases)) {
    assert.equal((await consume(fakeWith([..."abc"]), line)).stdout, expected, line);
  }
  assert.match((await consume(fakeWith(["a"]), "t -nx")).stderr, /integer.*"x"/);
  const { code, stderr } = await consume(fakeWith(["a"]), "t -e -group");
  assert.equal(code, 2);
  assert.match(stderr, /unknown option -group; did you mean --group\?/);
});

Deno.test("--format refuses an unknown format name before it reads a record", async () => {
  const { code, stdout, stderr } = await consume(fakeWith(["a", "b"]), "t --exit --format xml");
  assert.deepEqual([code, stdout], [2, ""]);
  assert.match(stderr, /`--format`: invalid format "xml"; expected json, raw/);
});

Deno.test("consume accepts options of kafka-console-consumer, kcat and rpk, and warns about -X configs that it ignores", async () => {
  const values = ["a", "b"];
  for (
    const line of [
      "--topic t --from-beginning --max-messages 2",
      "t --offset=earliest -e",
      "t -X auto.offset.reset=earliest -e",
      "-t t -o-2 -e",
      "-t t -obeginning -e",
    ]
  ) {
    assert.equal((await consume(fakeWith(values), line)).stdout, "a\nb\n", line);
  }
  const { code, stderr } = await consume(fakeWith(values), "t -e -X fetch.min.bytes=1");
  assert.equal(code, 0);
  assert.match(stderr, /this command ignores these configs: fetch.min.bytes/);
});

Deno.test("consume with a regex reads the matching topics, and fails if the regex is invalid or, with --exit, matches no topic", async () => {
  assert.equal((await consume(fakeWith(["a"]), "^[st]$ --exit")).stdout, "a\n");
  assert.match((await consume(fakeWith(["a"]), "^x --exit")).stderr, /no topic matches "\^x"/);
  assert.equal((await consume(fakeWith(["a"]), "^( --exit")).code, 2);
});

Deno.test("consume with a regex also reads matching topics and partitions that are created later, from their first record", async () => {
  const fake = fakeWith(["old"]);
  const { process, ended } = start(fake, "^t");
  await until(() => fake.asked.has("Fetch"), "a fetch");
  fake.createTopic("t2");
  const place = fake.partition("t2");
  place.batches.push(fakeWith(["first"]).partition("t").batches[0]!);
  fake.topics.get("t")!.partitions.push({ ...fakeWith(["second"]).partition("t") });
  await until(() => process.stdout.text.split("\n").length === 3, "two records");
  fake.topics.delete("t2");
  append(fake, "third");
  await until(() => process.stdout.text.endsWith("third\n"), "a record after a topic was deleted");
  // Somebody else's topic of the same name.
  fake.createTopic("t2");
  fake.partition("t2").batches.push(fakeWith(["fourth"]).partition("t").batches[0]!);
  await until(() => process.stdout.text.endsWith("fourth\n"), "the record of the new topic");
  process.signal("SIGINT");
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout.split("\n").sort()], [130, ["", "first", "fourth", "second", "third"]]);
  fake.close();
});

Deno.test("consume with a regex that matches no topic waits, and reads a matching topic that is created later", async () => {
  const fake = new FakeCluster();
  const { process, ended } = start(fake, "^t -n 1");
  await until(() => fake.asked.has("Metadata"), "a look");
  fake.createTopic("t");
  append(fake, "a");
  assert.deepEqual(await ended, { code: 0, stdout: "a\n", stderr: "" });
  assert.ok(!process.signal("SIGINT"));
  fake.close();
});

Deno.test("consume reads all partitions, or only the requested ones", async () => {
  const values = ["a", "b", "c", "d"];
  const all = await consume(fakeWith(values, [0, 0]), "t --exit --format %p%v");
  assert.deepEqual(all.stdout.trim().split("\n").sort(), ["0a", "0c", "1b", "1d"]);
  assert.equal((await consume(fakeWith(values, [0, 0]), "t --exit -p 1")).stdout, "b\nd\n");
  const missing = await consume(fakeWith(values, [0, 0]), "t --exit -p 2");
  assert.equal(missing.code, 1);
  assert.match(missing.stderr, /topic "t" has no partition 2; its last one is 1/);
});

Deno.test("consume exits with 1 and an error message for a missing topic or an out-of-range --from offset", async () => {
  const topic = await consume(fakeWith([]), "nosuch --exit");
  assert.equal(topic.code, 1);
  assert.match(topic.stderr, /^sluice consume: topic "nosuch": there is no such topic/);
  const offset = await consume(fakeWith(["a"]), "t --from 7");
  assert.equal(offset.code, 1);
  assert.match(offset.stderr, /--from 7: offset out of range for t-0; expected 0 to 1/);
});

Deno.test("consume follows a topic until it is interrupted, and exits with 130", async () => {
  const fake = fakeWith(["old"]);
  const { process, ended } = start(fake, "t");
  await until(() => fake.asked.has("Fetch"), "a fetch");
  append(fake, "new");
  await until(() => process.stdout.text !== "", "a record");
  assert.ok(process.signal("SIGINT"));
  assert.deepEqual(await ended, { code: 130, stdout: "new\n", stderr: "" });
  assert.ok(!process.signal("SIGINT"), "nobody listens any more");
  fake.close();
});

Deno.test("consume --until with a future timestamp keeps printing new records until that time, and then exits with 0", async () => {
  const fake = fakeWith(["a"], [0, 0]);
  const soon = runningTime.clock.wallMs() + 1_500;
  const { process, ended } = start(fake, `t --until @${soon}`);
  await until(() => process.stdout.text === "a\n", "the first record");
  append(fake, "b", 1);
  await until(() => process.stdout.text === "a\nb\n", "a record that came later");
  assert.deepEqual(await ended, { code: 0, stdout: "a\nb\n", stderr: "" });
  assert.ok(runningTime.clock.wallMs() >= soon);
  fake.close();
});

Deno.test("on a terminal, consume says that it is waiting and how to read existing records", async () => {
  const fake = fakeWith(["old"]);
  const { process, ended } = start(fake, "t", true);
  await until(() => fake.asked.has("Fetch"), "a fetch");
  process.signal("SIGINT");
  assert.match(
    (await ended).stderr,
    /^Waiting for new records; use --from start to read existing ones/,
  );
  fake.close();
});

Deno.test("consume exits silently with 0 when its reader closes the pipe, as head does", async () => {
  const fake = fakeWith(["a", "b"]);
  const { process, ended } = start(fake, "t --from start");
  process.stdout.breaksAfter = 1;
  await until(() => process.stdout.text !== "", "a record");
  append(fake, "c");
  const { code, stderr } = await ended;
  assert.deepEqual([code, stderr], [0, ""]);
  fake.close();
});

Deno.test("on a terminal, consume escapes control characters in records, but not those in the --format template", () => {
  const text = "a\x1b[2J\x9b\r\t\nb";
  const shown = "a\\u001b[2J\\u009b\\r\t\nb";
  const bytes = encodeUtf8(text);
  const controlling = { ...record, key: bytes, value: bytes, headers: [{ key: text, value: bytes }] };
  for (
    const [format, expected] of [
      ["%v", "@\n"],
      ["raw", "@"],
      ["\\x1b[1m%k %v %h", "\x1b[1m@ @ @=@\n"],
    ] as const
  ) {
    for (const isTerminal of [true, false]) {
      const output = new ByteWriter();
      recordPrinter({ format, nullMarker: "", isTerminal })(output, controlling, {
        topic: "t",
        partition: 0,
      });
      assert.equal(
        new TextDecoder().decode(output.written),
        expected.replaceAll("@", isTerminal ? shown : text),
      );
    }
  }
});
