/** `sluice produce`: from lines and JSON to records. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { jsonRecord } from "../../../src/cli/shared/records/json_record.ts";
import { LineReader, TOO_LONG } from "../../../src/cli/shared/records/lines.ts";
import { type LineFormat, recordMaker } from "../../../src/cli/produce/records.ts";
import { main } from "../../../src/cli/main.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { UsageError } from "../../../src/common/core/errors.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { recordsOf } from "../../../src/common/records/record.ts";
import { FakeCluster } from "../client/fake_cluster.ts";
import { FakeTransactions } from "../client/fake_transactions.ts";
import { FakeProcess, type FakeProcessOptions, platformWith, type Ran, runProgram } from "./fake_process.ts";
import { until } from "../../harness/eventually.ts";

const text = (bytes: unknown) => bytes === null ? null : new TextDecoder().decode(bytes as Uint8Array);

/** The lines of `bytes` when they come in parts of `partBytes`. */
async function linesOf(
  bytes: Uint8Array,
  partBytes: number,
  { maxLineBytes = 1000, delimiter }: { maxLineBytes?: number; delimiter?: string } = {},
): Promise<(string | symbol)[]> {
  let at = 0;
  const reader = new LineReader(
    {
      read(target) {
        const part = bytes.subarray(at, at + Math.min(partBytes, target.length));
        target.set(part);
        at += part.length;
        return Promise.resolve(part.length);
      },
    },
    maxLineBytes,
    delimiter,
  );
  const lines: (string | symbol)[] = [];
  while (await reader.fill()) {
    for (let line = reader.next(); line !== undefined; line = reader.next()) {
      lines.push(line === TOO_LONG ? TOO_LONG : text(line)!);
    }
  }
  return lines;
}

Deno.test("lines are split the same way for any chunking of the input", async () => {
  const line = fc.stringMatching(/^[a-z\u00e9 ]{0,20}$/);
  await fc.assert(
    fc.property(
      fc.array(line),
      fc.integer({ min: 1, max: 9 }),
      fc.boolean(),
      async (lines, part, ends) => {
        const input = lines.join("\n") + (ends && lines.length > 0 ? "\n" : "");
        const expected = input === "" ? [] : input.replace(/\n$/, "").split("\n");
        assert.deepEqual(await linesOf(encodeUtf8(input), part), expected);
      },
    ),
    { numRuns: 200 },
  );
});

Deno.test("another record delimiter splits the same way for any chunking, also after a record that is too long", async () => {
  const input = fc.string({ unit: fc.constantFrom(..."ab\n\r\0"), maxLength: 60, size: "max" });
  const delimiters = fc.constantFrom("\0", "ab", "aa", "\n\n", "aba");
  await fc.assert(
    fc.asyncProperty(input, delimiters, fc.integer({ min: 1, max: 9 }), async (input, delimiter, part) => {
      const records = input.split(delimiter);
      if (records.at(-1) === "") records.pop();
      const expected = records.map((one) => one.length > 8 ? TOO_LONG : one);
      assert.deepEqual(await linesOf(encodeUtf8(input), part, { maxLineBytes: 8, delimiter }), expected);
    }),
    { seed: 1, numRuns: 2_000 },
  );
});

Deno.test("CRLF ends a line, but a carriage return elsewhere does not", async () => {
  assert.deepEqual(await linesOf(encodeUtf8("a\r\nb\rc\r\n\r\n"), 3), ["a", "b\rc", ""]);
});

Deno.test("overlong lines are skipped without being buffered, and other lines are kept", async () => {
  const input = encodeUtf8(`short\n${"x".repeat(2_000_000)}\nnext\n${"y".repeat(900_000)}`);
  assert.deepEqual(await linesOf(input, 65536), ["short", TOO_LONG, "next", TOO_LONG]);
});

const plain: LineFormat = { format: "line", tombstone: false, headers: [] };

function made(line: string, format: Partial<LineFormat> = {}): [string | null, string | null] {
  const { key, value } = recordMaker({ ...plain, ...format })(encodeUtf8(line))!;
  return [text(key), text(value)];
}

Deno.test("the remainder of an overlong input line is not read as a separate line, whether or not a newline ends it", async () => {
  for (const length of [1001, 300_000, 5_000_000]) {
    const long = "x".repeat(length);
    assert.deepEqual(await linesOf(encodeUtf8(`a\n${long}`), 1_000_000), ["a", TOO_LONG], `${length} bytes`);
    assert.deepEqual(await linesOf(encodeUtf8(`${long}\nb`), 1_000_000), [TOO_LONG, "b"], `${length} bytes`);
  }
});

Deno.test("an empty input line is produced as an empty value, but is skipped if a key separator is set", () => {
  assert.deepEqual(made(""), [null, ""]);
  const keyed = recordMaker({ ...plain, keySeparator: ":" });
  assert.equal(keyed(encodeUtf8(" \t")), null);
  assert.throws(() => keyed(encodeUtf8("no key")), /missing separator ":"/);
});

Deno.test("an input line is split into key and value at the first key separator; without that option the whole line is the value", () => {
  assert.deepEqual(made("a:b"), [null, "a:b"]);
  assert.deepEqual(made("a:b:c", { keySeparator: ":" }), ["a", "b:c"]);
  assert.deepEqual(made(":b", { keySeparator: ":" }), ["", "b"]);
  assert.deepEqual(made("a= =>b", { keySeparator: " =>" }), ["a=", "b"]);
  assert.throws(() => made("ab", { keySeparator: ":" }), UsageError);
});

Deno.test("a value equal to the null marker becomes a tombstone, and in tombstone mode each line is a key with a null value", () => {
  assert.deepEqual(made("a:NULL", { keySeparator: ":", nullMarker: "NULL" }), ["a", null]);
  assert.deepEqual(made("a:NULLs", { keySeparator: ":", nullMarker: "NULL" }), ["a", "NULLs"]);
  assert.deepEqual(made("a:", { keySeparator: ":", nullMarker: "" }), ["a", null]);
  assert.deepEqual(made("a", { tombstone: true }), ["a", null]);
});

Deno.test("a key can come from a field of the JSON value, which is stored unchanged", () => {
  const line =
    `{"id": 12345678901234567890, "user": {"name": "Zo\\u00eb"}, "a.b": {"c": 1.50}, "none": null}`;
  const keyOf = (keyField: string) => made(line, { keyField })[0];
  assert.deepEqual(made(line, { keyField: "id" }), ["12345678901234567890", line]);
  assert.deepEqual(["user.name", "a.b.c", "none"].map(keyOf), ["Zoë", "1.50", null]);
  assert.throws(() => keyOf("user"), /the field "user" is an object or array/);
  assert.throws(() => keyOf("user.id"), /the value has no field "user.id"/);
  assert.throws(() => made(`{"id":1,"id":2}`, { keyField: "id" }), /has the field "id" twice/);
  assert.throws(() => made(`{"id":1,`, { keyField: "id" }), /the value is not JSON/);
});

Deno.test("a JSON input line can set a record's key, value, headers, partition and timestamp", () => {
  const record = jsonRecord(
    `{"key":"k","value":{"a":1},"headers":{"h":"x"},"partition":2,"timestamp":"2026-01-01T00:00:00Z"}`,
  );
  assert.equal(text(record.key), "k");
  assert.equal(text(record.value), `{"a":1}`);
  assert.deepEqual(record.headers, [{ key: "h", value: encodeUtf8("x") }]);
  assert.equal(record.partition, 2);
  assert.equal(record.timestamp, 1767225600000);
});

Deno.test("numbers in a JSON input record keep their original digits and notation in the key, value and headers", () => {
  const value = `{"id":12345678901234567891,"amount":1234567890.123456789,"total":10.50}`;
  const record = jsonRecord(`{"key":2.0,"value":${value},"headers":{"h":1E400},"partition":2.0}`);
  assert.deepEqual([record.key, record.value, record.headers[0]!.value].map(text), ["2.0", value, "1E400"]);
  assert.equal(record.partition, 2);
});

Deno.test("a JSON input record can give a null value, and base64 for a binary key or header", () => {
  const record = jsonRecord(`{"keyBase64":"/wA=","value":null,"headers":[{"key":"h","valueBase64":"AQ=="}]}`);
  assert.deepEqual(record.key, Uint8Array.of(255, 0));
  assert.equal(record.value, null);
  assert.deepEqual(record.headers[0]!.value, Uint8Array.of(1));
});

Deno.test("blank lines between JSON input records are skipped, and invalid UTF-8 is refused", () => {
  const make = recordMaker({ format: "json", tombstone: false, headers: [] });
  assert.equal(make(encodeUtf8("  \t")), null);
  assert.throws(() => make(Uint8Array.of(0x22, 0xfc, 0x22)), /invalid UTF-8/);
});

Deno.test("a JSON input record that spans several lines is refused with a hint to put one JSON object on each line", () => {
  for (const line of ["[", " {"]) {
    assert.throws(
      () => recordMaker({ ...plain, format: "json" })(encodeUtf8(line)),
      /one JSON object per line/,
    );
  }
});

Deno.test("an input line that is not valid JSON or not a record object is refused with an error that states what was expected", () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["{", /invalid JSON/],
    ['{"value":1}\r{"value":2}\r', /this file has CR line endings/],
    ["[]", /expected an object/],
    ["1.50", /expected an object/],
    [`{"value":1,"headers":1.50}`, /field "headers" 1.50 is not an object/],
    [`{"key":"a"}`, /field "value" is missing/],
    [`{"value":"a","value":"b"}`, /field "value" is given twice/],
    [`{"value":"a","headers":["a","b"]}`, /field "headers\/0" "a" is not an object/],
    [`{"value":"a","keyHash":[${"0,".repeat(2_000)}0]}`, /field "keyHash" has 2002 JSON values/],
    [`{"value":"a","vaule":"b"}`, /field "vaule" is an unknown field/],
    [`{"value":"a","partition":-1}`, /field "partition" -1 is not a whole number from 0/],
    [`{"value":"a","timestamp":"soon"}`, /field "timestamp" "soon" is not Unix milliseconds/],
    [`{"value":"a","timestamp":-2}`, /field "timestamp" -2 is not/],
    [`{"value":"a","headers":"x"}`, /field "headers" "x" is not an object/],
    [`{"value":"a","headers":[{"value":"x"}]}`, /field "headers\/0\/key" is missing/],
    [`{"valueBase64":"%"}`, /field "valueBase64" is not base64/],
    [`{"valueBase64":"hello world"}`, /field "valueBase64" is not base64/],
    [`{"valueBase64":"orders"}`, /field "valueBase64" is not base64/],
  ];
  for (const [line, wanted] of cases) assert.throws(() => jsonRecord(line), wanted, line);
});

async function produce(fake: FakeCluster, line: string, input: string | Uint8Array): Promise<Ran> {
  const { host, port } = fake.addresses[0]!;
  const environment = { SLUICE_BOOTSTRAP: `${host}:${port}` };
  return await runProgram({ args: ["produce", ...line.split(" ")], input, environment }, fake.network);
}

Deno.test("produce stores each input line as a record in order, and prints nothing when not run on a terminal", async () => {
  const fake = new FakeCluster();
  try {
    assert.deepEqual(await produce(fake, "t", "one\ntwo\nthree"), { code: 0, stdout: "", stderr: "" });
    assert.deepEqual(fake.values("t"), ["one", "two", "three"]);
  } finally {
    fake.close();
  }
});

Deno.test("produce --format json refuses UTF-16 input that has no byte-order mark", async () => {
  const fake = new FakeCluster();
  try {
    const input = new Uint8Array(
      new Uint16Array([...`{"value":"€"}\n`].map((one) => one.charCodeAt(0))).buffer,
    );
    assert.match((await produce(fake, "t --format json", input)).stderr, /UTF-16 without a byte-order mark/);
    assert.deepEqual(fake.values("t"), []);
  } finally {
    fake.close();
  }
});

Deno.test("produce accepts a JSON line above the maximum request size, but refuses a decoded record above that size", async () => {
  const fake = new FakeCluster();
  try {
    const value = "\u0001".repeat(900_000);
    const { code, stderr } = await produce(fake, "t --format json", `${JSON.stringify({ value })}\n`);
    assert.equal(code, 0, stderr);
    assert.deepEqual(fake.values("t"), [value]);
    const refused = await produce(fake, "t --format json", JSON.stringify({ value: value + value }));
    assert.match(
      refused.stderr,
      /a record of about 18\d{5} bytes exceeds the maximum request size of 1048576/,
    );
  } finally {
    fake.close();
  }
});

Deno.test("produce sends keys, headers and tombstones with the requested codec", async () => {
  const fake = new FakeCluster();
  try {
    const ran = await produce(fake, "t -k : --null NIL -H a=1 -H b=2 -z gzip", "k:v\nk:NIL\n");
    assert.equal(ran.code, 0, ran.stderr);
    const batches = fake.partition("t").batches.map((bytes) => new BatchView(bytes));
    assert.ok(batches.every((batch) => batch.compressionId === 1));
    const records = batches.flatMap((batch) => [...recordsOf(batch)]);
    assert.deepEqual(records.map(({ key, value }) => [text(key), text(value)]), [["k", "v"], ["k", null]]);
    const headers = records[0]!.headers.map(({ key, value }) => [key, text(value)]);
    assert.deepEqual(headers, [["a", "1"], ["b", "2"]]);
  } finally {
    fake.close();
  }
});

Deno.test("produce counts the records that were not stored, and exits with 1", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  try {
    const ran = await produce(fake, "t -k :", "a:1\nnone\nb:2\n");
    assert.equal(ran.code, 1);
    assert.match(ran.stderr, /line 2: missing separator ":"/);
    assert.match(ran.stderr, /1 of 3 records were not stored/);
    assert.deepEqual(fake.values("t"), ["1", "2"]);
    const many = await produce(fake, "t -k :", "none\n".repeat(8));
    assert.match(many.stderr, /line 5: .*\n.*only the first 5 errors are listed\n.*8 of 8 records/);
    fake.onProduce = () => ErrorCode.INVALID_RECORD;
    const refused = await produce(fake, "t", "x\ny\n");
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /t-0: INVALID_RECORD/);
    assert.match(refused.stderr, /2 of 2 records were not stored/);
  } finally {
    fake.close();
  }
});

Deno.test("produce prints one warning with the cause while it retries after NOT_ENOUGH_REPLICAS, and then succeeds", async () => {
  const fake = new FakeCluster();
  let refusals = 0;
  fake.onProduce = () => ++refusals > 5 ? undefined : ErrorCode.NOT_ENOUGH_REPLICAS;
  try {
    const { code, stderr } = await produce(fake, "t", "x\n");
    assert.equal(code, 0);
    assert.match(
      stderr,
      /^failed to produce records; retrying: t-0: fewer replicas are in sync than [^\n]*\n$/,
    );
    assert.deepEqual(fake.values("t"), ["x"]);
  } finally {
    fake.close();
  }
});

Deno.test("on a terminal, produce prints the number of stored records and tombstones", async () => {
  const fake = new FakeCluster();
  const { host, port } = fake.addresses[0]!;
  try {
    const ran = await runProgram({
      args: ["produce", "t", "-b", `${host}:${port}`, "--null", "b"],
      input: "a\nb\n",
      isTerminal: true,
    }, fake.network);
    assert.equal(ran.code, 0);
    assert.match(ran.stderr, /Press Ctrl-D to finish[^]*2 records stored, including 1 tombstone\n$/);
  } finally {
    fake.close();
  }
});

Deno.test("interactive produce does not overwrite the line being typed, and prints the number of stored records after Ctrl-C", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  const { host, port } = fake.addresses[0]!;
  const process = new FakeProcess({
    args: ["produce", "t", "-b", `${host}:${port}`, "--rate", "1.5"],
    input: "a\nb\nc\n",
    isTerminal: true,
  });
  try {
    const ended = main(process, () => Promise.resolve(platformWith(fake.network)));
    await until(() => fake.values("t").length >= 2, "two records");
    assert.ok(process.signal("SIGINT"));
    assert.equal(await ended, 130);
    assert.equal(
      process.stderr.text,
      "Type one record per line. Press Ctrl-D to finish.\n" +
        "sluice produce: interrupted; line 3 and all later ones were not sent\n2 records stored\n",
    );
  } finally {
    fake.close();
  }
});

/** Types three lines into `sluice produce --transaction`, and calls `onTwo` when two of them are stored. */
async function produceInTransaction(
  options: Partial<FakeProcessOptions>,
  onTwo: (process: FakeProcess) => void = () => {},
) {
  const fake = new FakeCluster();
  const { ends } = new FakeTransactions(fake);
  const { host, port } = fake.addresses[0]!;
  const process = new FakeProcess({
    args: ["produce", "t", "-b", `${host}:${port}`, "--transaction", "--rate", "10"],
    input: "a\nb\nc\n",
    isTerminal: true,
    ...options,
  });
  try {
    const ended = main(process, () => Promise.resolve(platformWith(fake.network)));
    await until(() => fake.topics.has("t") && fake.values("t").length >= 2, "two records");
    onTwo(process);
    return { code: await ended, ends, stderr: process.stderr.text };
  } finally {
    fake.close();
  }
}

Deno.test("on a signal, produce aborts its transaction and says that no record was committed", async () => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    const { code, ends, stderr } = await produceInTransaction({}, (process) => {
      assert.ok(process.signal(signal));
      // The shell passes on what the terminal has sent already.
      if (signal === "SIGHUP") process.signal(signal);
    });
    assert.deepEqual([code, ends], [130, ["abort"]], signal);
    assert.match(stderr, /interrupted before .*, so none of its records is committed\n$/);
    assert.doesNotMatch(stderr, /stored/);
  }
});

Deno.test("transactional produce commits at Ctrl-D, and aborts when the terminal is closed", async () => {
  assert.deepEqual((await produceInTransaction({})).ends, ["commit"]);
  assert.deepEqual((await produceInTransaction({ isLost: true })).ends, ["abort"]);
});

Deno.test("under nohup, produce continues when its terminal is closed", async () => {
  const { code, ends } = await produceInTransaction({ outlivesTerminal: true }, (process) => {
    assert.ok(process.signal("SIGHUP"), "without a handler, Deno and Node would exit");
  });
  assert.deepEqual([code, ends], [0, ["commit"]]);
});

Deno.test("produce exits immediately on a signal while no broker responds", async () => {
  const fake = new FakeCluster();
  let wasAsked = false;
  fake.onRequest = () => {
    wasAsked = true;
    return "never answer";
  };
  const { host, port } = fake.addresses[0]!;
  const args = ["produce", "t", "-b", `${host}:${port}`, "--timeout", "1m"];
  const process = new FakeProcess({ args, input: "a\n" });
  try {
    const ended = main(process, () => Promise.resolve(platformWith(fake.network)));
    await until(() => wasAsked, "a request");
    assert.ok(process.signal("SIGTERM"));
    assert.equal(await ended, 130);
    assert.match(process.stderr.text, /nothing was sent/);
  } finally {
    fake.close();
  }
});

Deno.test("produce refuses multi-line JSON that is read line by line, and suggests jq -c or --whole", async () => {
  const fake = new FakeCluster();
  try {
    const json = '{\n  "id": 1\n}\n';
    assert.match(
      (await produce(fake, "t", json)).stderr,
      /line 1: .*"jq -c".* --whole .*\n.*no record was stored/,
    );
    assert.equal((await produce(fake, "whole --whole", json)).stderr, "");
    assert.deepEqual(fake.values("whole"), [json]);
  } finally {
    fake.close();
  }
});
