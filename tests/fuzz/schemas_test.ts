/**
 * Corrupt schemas and records of all three types against the sandbox, with a low limit of memory. Invariants: every job
 * ends with a result or a `SchemaError`; helpers end only at limits; what is decoded is JSON that is safe to print; and
 * what is decoded without a problem has the same JSON after it was written again.
 */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/utf8.ts";
import { visible } from "../../src/common/core/text/visible.ts";
import { currentPlatform } from "../../src/common/platform/adapters/current.ts";
import { Sandbox } from "../../src/tools/registry/sandbox/sandbox.ts";
import { SandboxedSchema } from "../../src/tools/registry/sandbox/sandboxed_schema.ts";
import { type ItemTask, type Outcome, outcomesOf } from "../../src/tools/registry/sandbox/record_jobs.ts";
import { SchemaError, type SchemaType } from "../../src/common/schemas/schema.ts";
import { corruptBytes } from "../harness/mutate.ts";
import { sized, TEST_SEED } from "../harness/sample.ts";

const seed = Number(Deno.env.get("SLUICE_FUZZ_SEED") ?? TEST_SEED);
const ROUNDS = Number(Deno.env.get("SLUICE_FUZZ_ROUNDS") ?? sized({ gate: 60, long: 150 }));
const RECORDS = 40;
const DECODE = { kind: "decode", maxJsonBytes: 1_000_000 } as const;

const SAMPLES: Readonly<Record<SchemaType, readonly [schema: string, json: string]>> = {
  AVRO: [
    `{"type":"record","name":"R","fields":[{"name":"id","type":"long"},{"name":"next","type":["null","R"],"default":null},
    {"name":"gaps","type":{"type":"array","items":"null"}},{"name":"tags","type":{"type":"map","values":["string","double"]}},
    {"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
    {"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},{"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}}]}`,
    `{"id":7,"gaps":[null,null],"tags":{"a":"b\u00e9","c":1.5},"sum":12.50,"at":"2026-01-01T00:00:00Z","e":"B"}`,
  ],
  JSON: [
    `{"$schema":"https://json-schema.org/draft/2020-12/schema","type":"object","required":["id"],"unevaluatedProperties":false,
    "properties":{"id":{"type":"integer","minimum":0},"next":{"$ref":"#"},"code":{"pattern":"^(a+)+$"},
    "list":{"items":{"anyOf":[{"type":"null"},{"$ref":"#/$defs/n"}]},"uniqueItems":true}},"$defs":{"n":{"multipleOf":0.5}}}`,
    `{"id":7,"next":{"id":1},"code":"aaaaaaaa","list":[null,1.5,"\u00e9"]}`,
  ],
  PROTOBUF: [
    `syntax = "proto3"; import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto";
    message M { sint64 id = 1; M next = 2; repeated int32 counts = 3; map<string, M> named = 4;
    oneof o { string text = 5; bytes raw = 6; } google.protobuf.Any any = 7; google.protobuf.Timestamp at = 8; }`,
    `{"id":7,"next":{"raw":"AAE="},"counts":[1,-1],"named":{"a":{}},"text":"\u00e9","any":{"@type":"t/M","id":1},"at":"2026-01-01T00:00:00Z"}`,
  ],
};

/** Drops, repeats or replaces a few tokens. Words are replaced by words, so that many results are still schemas. */
function corruptText(text: string, random: Prng): string {
  const tokens = text.match(/\w+|\s+|./gs)!;
  const words = tokens.filter((one) => /^\w/.test(one));
  for (let changes = random.below(3); changes > 0; changes--) {
    const at = random.below(tokens.length);
    const other = random.pick([random.pick(words), random.pick(words), "0", "2147483648"]);
    tokens[at] = /^\w/.test(tokens[at]!) ? other : tokens[at]!.repeat(random.pick([0, 1, 1, 2, 5_000]));
  }
  return tokens.join("");
}

async function outcomes(
  schema: SandboxedSchema,
  all: readonly Uint8Array[],
  task: ItemTask,
): Promise<Outcome[]> {
  const found =
    (await Array.fromAsync(outcomesOf(all.map((bytes) => ({ schema, bytes })), { task, party: "fuzz" })))
      .flat();
  assert.equal(found.length, all.length);
  for (const { problem } of found) {
    assert.doesNotMatch(problem?.text ?? "", /helper process|undefined|is not a function/);
  }
  return found;
}

for (const [type, [text, json]] of Object.entries(SAMPLES) as [SchemaType, readonly [string, string]][]) {
  Deno.test(`fuzz: sandboxed parsing of random ${type} schemas fails only with SchemaError, and records round-trip, seed ${seed}`, async () => {
    const random = new Prng(seed);
    const sandbox = new Sandbox({
      platform: await currentPlatform(),
      limits: { maxMs: 10_000, maxMemoryBytes: 128 * 1024 * 1024 },
    });
    const schemaOf = (text: string) => new SandboxedSchema({ type, text, references: [] }, sandbox);
    const seen = { refused: 0, parsed: 0, decoded: 0, invalid: 0 };
    try {
      const original = schemaOf(text);
      const valid = (await outcomes(original, [encodeUtf8(json)], { kind: "encode" }))[0]!.bytes!;
      for (let round = 0; round < ROUNDS; round++) {
        const schema = schemaOf(corruptText(text, random));
        const isRefused = await schema.whyUnusable() !== null;
        seen[isRefused ? "refused" : "parsed"]++;
        if (isRefused) continue;
        for (
          const job of [schema.incompatibilitiesWith(original), schema.textIn("normalized"), schema.tags()]
            .map((one) => one.catch((error) => error))
        ) {
          const result = await job;
          assert.ok(!(result instanceof Error) || result instanceof SchemaError, result);
        }
        const records = Array.from({ length: RECORDS }, () => corruptBytes(valid, random));
        const read = await outcomes(schema, [valid, ...records], DECODE);
        for (const shown of read.flatMap(({ bytes }) => bytes === null ? [] : textOf(bytes)!)) {
          JSON.parse(shown);
          assert.equal(visible(shown), shown);
        }
        const clean = read.flatMap(({ bytes, problem }) => problem === null ? [bytes!] : []);
        seen.decoded += clean.length;
        seen.invalid += read.length - clean.length;
        const written = await outcomes(schema, clean, { kind: "encode" });
        assert.deepEqual(written.flatMap(({ problem }) => problem ?? []), [], schema.source.text);
        const again = await outcomes(schema, written.map(({ bytes }) => bytes!), DECODE);
        // The library writes the type of an Any with Google's host.
        const valueOf = (bytes: Uint8Array | null) =>
          JSON.parse(textOf(bytes!)!, (name, one) => name === "@type" ? one.split("/").at(-1) : one);
        assert.deepEqual(again.map(({ bytes }) => valueOf(bytes)), clean.map(valueOf));
      }
    } finally {
      sandbox.close();
    }
    assert.ok(Object.values(seen).every((count) => count > ROUNDS / 20), JSON.stringify(seen));
  });
}
