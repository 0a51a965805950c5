/** Work that a schema bounds needs no helper process, and a helper that does not respond is replaced. */

import assert from "node:assert/strict";
import { costlyRecords } from "./costly_records.ts";
import { encodeUtf8, textOf } from "../../../../src/common/core/bytes/utf8.ts";
import { currentPlatform } from "../../../../src/common/platform/adapters/current.ts";
import type { ChildProcess } from "../../../../src/common/platform/process.ts";
import { Sandbox } from "../../../../src/tools/registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../../../src/tools/registry/sandbox/sandboxed_schema.ts";
import { encoded, outcomesOf, type Writer } from "../../../../src/tools/registry/sandbox/record_jobs.ts";
import { parserOf } from "../../../../src/common/schemas/parse.ts";
import { CHEAP_COST, type SchemaType } from "../../../../src/common/schemas/schema.ts";
import { unixTest } from "../../../harness/systems.ts";
import { sandboxInProcess } from "./sandbox_in_process.ts";

const cheapBytes = async (type: SchemaType, text: string) =>
  (await parserOf(type))(text, new Map()).maxCheapBytes;

Deno.test("small records are decoded in the broker's own process, and large records by a helper process", async () => {
  const sandbox = sandboxInProcess();
  const schema = new SandboxedSchema({ type: "AVRO", text: '"string"', references: [] }, sandbox);
  const decode = async (...all: Uint8Array[]) => {
    const task = { kind: "decode", maxJsonBytes: 1e6 } as const;
    const groups = await Array.fromAsync(
      outcomesOf(all.map((bytes) => ({ schema, bytes })), { task, party: "" }),
    );
    return groups.flat().map(({ bytes, problem }) => bytes ? textOf(bytes)!.length : problem!.kind);
  };
  const small = Uint8Array.of(2, 97);
  assert.deepEqual(await decode(small, Uint8Array.of(4), small), [3, "invalid", 3]);
  assert.equal(sandbox.sample.jobs, 1, "the helper has only parsed the schema");
  const large = Uint8Array.from([0x80, 0x80, 0x04, ...encodeUtf8("a".repeat(32_768))]);
  assert.deepEqual(await decode(small, large, small), [3, 32_770, 3]);
  assert(sandbox.sample.jobs > 1);
});

/** Returns the bytes of each JSON text in hex, or the reason why it is refused. */
async function encode(writer: Writer, ...texts: (string | Uint8Array)[]): Promise<string[]> {
  const parts = texts.map((text) => ({ writer, json: typeof text === "string" ? encodeUtf8(text) : text }));
  const results = (await Array.fromAsync(encoded(parts, ""))).flat();
  return results.map((one) => one instanceof Error ? one.message : one.toHex());
}

Deno.test("small values are encoded in the broker's own process and large ones by a helper, with the same framing and errors", async () => {
  const sandbox = sandboxInProcess();
  const text = 'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 2; }';
  const schema = new SandboxedSchema({ type: "PROTOBUF", text, references: [] }, sandbox);
  for (const padding of ["", " ".repeat(5_000)]) {
    const [good, bad] = [`{"n":7}${padding}`, `{"n":true}${padding}`];
    const notUtf8 = Uint8Array.of(0x22, 0xff, 0x22, ...encodeUtf8(padding));
    assert.deepEqual(await encode({ id: 258, schema }, good, bad, notUtf8, good), [
      "0000000102000807",
      "n: expected int32, not true",
      "The value is not JSON: it is not valid UTF-8",
      "0000000102000807",
    ]);
    assert.deepEqual(await encode({ id: 1, schema, message: "B" }, good), ["000000000102021007"]);
    assert.deepEqual(await encode({ id: null, schema, message: "B" }, good), ["1007"]);
    assert.equal(sandbox.sample.jobs > 1, padding !== "");
  }
});

Deno.test("a command starts a helper process only for a schema whose cost is not bounded", async () => {
  const large = JSON.stringify("a".repeat(1_000_000));
  const byReference = '{"$ref":"#/definitions/a","definitions":{"a":{"type":"string"}}}';
  for (
    const [type, text, json, usesHelper] of [
      ["AVRO", '"string"', large, false],
      ["PROTOBUF", 'syntax = "proto3"; message M { string s = 1; }', `{"s":${large}}`, false],
      ["JSON", byReference, large, false],
      ["JSON", '{"p\\u0061ttern":"(a+)+b"}', '"ab"', true],
      ["JSON", '{"items":{"$ref":"#"}}', "[]", true],
    ] as const
  ) {
    const limits = { maxMs: 5_000, maxMemoryBytes: 2 ** 28 };
    const { clock, timers } = await currentPlatform();
    const sandbox = new Sandbox({ platform: { clock, timers }, limits, isCommand: true });
    const schema = new SandboxedSchema({ type, text, references: [] }, sandbox);
    try {
      await schema.cellTypes();
      assert.match((await encode({ id: 1, schema }, json))[0]!.slice(0, 10), /^0000000001$/, text);
      assert.equal(sandbox.sample.jobs > 0, usesHelper, text);
    } finally {
      sandbox.close();
    }
  }
});

Deno.test("the size of JSON that is cheap to encode accounts for the Avro defaults that it can leave out", async () => {
  const fields = [{ name: "text", type: "string", default: "x".repeat(10_000) }];
  const text = JSON.stringify({ type: "array", items: { type: "record", name: "R", fields } });
  const { maxCheapJsonBytes } = (await parserOf("AVRO"))(text, new Map());
  assert(maxCheapJsonBytes! / "{},".length * 10_000 <= CHEAP_COST);
});

Deno.test("Avro, Protobuf or JSON schemas that can make small records costly to decode get a low or disabled in-process size limit", async () => {
  const record = (name: string, ...types: unknown[]) => ({
    type: "record",
    name,
    fields: types.map((type, at) => ({ name: `f${at}`, type })),
  });
  const doubling = Array.from({ length: 30 })
    .reduce((inner, _, at) => record(`R${at + 1}`, inner, `R${at}`), record("R0"));
  for (
    const type of [doubling, record("List", ["null", "List"]), { type: "array", items: record("Empty") }]
  ) {
    assert.equal(await cheapBytes("AVRO", JSON.stringify(type)), -1);
  }
  assert.equal(await cheapBytes("PROTOBUF", 'syntax = "proto3"; message M { M m = 1; }'), -1);
  assert.equal(await cheapBytes("JSON", '{"p\\u0061ttern" : "(a+)+b"}'), -1);
  for (const [name, { schemaType, schema }] of Object.entries(costlyRecords)) {
    const bytes = await cheapBytes(schemaType, schema);
    assert(bytes < (name.includes("60 MB") ? 20_000 : 100), name);
  }
});

unixTest(
  "a frozen schema helper process is replaced at its deadline, and the replacement completes the job",
  async () => {
    const platform = await currentPlatform();
    const children: ChildProcess[] = [];
    let deadline = Promise.withResolvers<() => void>();
    const after = (delayMs: number, task: () => void) => {
      if (delayMs === 4 * 100_000 + 8_000) deadline.resolve(task);
      return delayMs > 100_000 ? { cancel() {} } : platform.timers.after(delayMs, task);
    };
    const startHelper = (args: readonly string[]) =>
      children[children.push(platform.startHelper!(args)) - 1]!;
    const sandbox = new Sandbox({
      platform: { ...platform, timers: { after, yield: () => platform.timers.yield() }, startHelper },
      limits: { maxMs: 100_000, maxMemoryBytes: 2 ** 30 },
    });
    const parse = () =>
      new SandboxedSchema({ type: "AVRO", text: '"int"', references: [] }, sandbox).whyUnusable();
    try {
      await parse();
      Deno.kill(children[0]!.pid, "SIGSTOP");
      deadline = Promise.withResolvers();
      const parsing = parse();
      (await deadline.promise)();
      assert.equal(await parsing, null);
      assert.deepEqual([children.length, sandbox.sample.atDeadline], [2, 1]);
    } finally {
      sandbox.close();
      await Promise.all(children.map(({ ended }) => ended));
    }
  },
);

Deno.test("a helper process that is still using CPU at its deadline gets a new deadline instead of being killed", async () => {
  const platform = await currentPlatform();
  const deadlines: (() => void)[] = [];
  const heard = Promise.withResolvers<void>();
  const after = (delayMs: number, task: () => void) => {
    if (delayMs === 4 * 100_000 + 8_000) deadlines.push(task);
    return delayMs > 100_000 ? { cancel() {} } : platform.timers.after(delayMs, task);
  };
  let child: ChildProcess | undefined;
  const startHelper = (args: readonly string[]): ChildProcess => {
    const { stderr } = child = platform.startHelper!(args);
    // The first job parses the schema.
    const read = (into: Uint8Array) =>
      stderr.read(into).finally(() => deadlines.length > 1 && heard.resolve());
    return { ...child, stderr: { read } };
  };
  const sandbox = new Sandbox({
    platform: { ...platform, timers: { after, yield: () => platform.timers.yield() }, startHelper },
    limits: { maxMs: 100_000, maxMemoryBytes: 2 ** 30 },
  });
  const { schema: text, data } = costlyRecords["a JSON Schema that doubles allOf 60 times"];
  const schema = new SandboxedSchema({ type: "JSON", text, references: [] }, sandbox);
  const task = { kind: "inspect", checksData: true } as const;
  const endless = Array.fromAsync(outcomesOf([{ schema, bytes: data() }], { task, party: "" })).catch(
    () => {},
  );
  try {
    await heard.promise;
    await platform.timers.sleep(0);
    const count = deadlines.length;
    deadlines.at(-1)!();
    await platform.timers.sleep(0);
    assert.deepEqual([deadlines.length, sandbox.sample.atDeadline], [count + 1, 0]);
  } finally {
    sandbox.close();
    await Promise.all([endless, child?.ended]);
  }
});
