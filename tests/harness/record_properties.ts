/** The seeded properties of searches and exports, for any Kafka behind a REST interface that has a registry. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../src/common/core/bytes/utf8.ts";
import { parseExact, printExact } from "../../src/common/core/text/exact_json.ts";
import { exportFormats } from "../../src/tools/http/dashboard/client/records/export_text.ts";
import type { RecordJson } from "../../src/tools/http/rest/records/record_json.ts";
import { valueFormats } from "../../src/tools/admin/records/json_printer.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import { batch, recordsIn, type TestRecord } from "./batches.ts";
import { commands } from "./command.ts";
import { holds } from "./plan_properties.ts";
import { createTopic, freshTopic, produceTo, topicWith, tryFetch } from "./requests.ts";
import type { Rest } from "./rest.ts";
import { WireClient } from "./wire.ts";

/** The record of a search: `n` as JSON, with a schema, with a schema that the registry lacks, or a tombstone. */
const searched = fc.record({
  form: fc.constantFrom("json", "avro", "unknown", "tombstone"),
  n: fc.integer({ min: 0, max: 9 }),
});
/** Beyond 2^53, where neighbours are the same number unless all digits count. */
const LARGE = 9_007_199_254_740_992_000n;

/** A search equals a plain filter over all records, and counts those that it could not read. */
export async function checkSearches(address: Address, rest: Rest, runs: number): Promise<void> {
  using client = await WireClient.connect(address);
  const schema = JSON.stringify({ type: "record", name: "N", fields: [{ name: "n", type: "int" }] });
  const cases = fc.record({
    records: fc.array(searched, { minLength: 1, maxLength: 30, size: "max" }),
    bound: fc.integer({ min: 0, max: 9 }),
    isNegated: fc.boolean(),
    order: fc.constantFrom("partition", "oldest", "newest"),
    limit: fc.constantFrom("1", "4", "100"),
  });
  await holds(cases, { runs }, async ({ records, bound, isNegated, ...query }) => {
    const topic = await topicWith(client);
    const { id } = await rest.done("POST", `/subjects/${topic}-value/versions`, { schema });
    const valueOf = ({ form, n }: (typeof records)[number]) =>
      form === "json"
        ? `{"n":${n},"id":${LARGE + BigInt(n)},"first":${LARGE}}`
        : form === "tombstone"
        ? null
        : Uint8Array.of(0, 0, 0, form === "avro" ? 0 : 99, id, n * 2);
    await produceTo(client, { topic }, batch(records.map((one) => ({ value: valueOf(one) }))));
    const filter = `${
      isNegated ? "!" : ""
    }((value.n ?? -1) > ${bound} && (!value.id || value.id - value.first == value.n))`;
    const expected = records.flatMap(({ form, n }, offset) =>
      form !== "unknown" && (form !== "tombstone" && n > bound) !== isNegated ? offset : []
    );
    const found = { offsets: [] as number[], unreadable: 0, scanned: 0 };
    for (let more: object | undefined = {}; more !== undefined;) {
      const step = await rest.done(
        "GET",
        `/topics/${topic}/records?${new URLSearchParams({ filter, ...query, ...more })}`,
      );
      found.offsets.push(...step.records.map(({ offset }: { offset: number }) => offset));
      found.unreadable += step.unreadable?.count ?? 0;
      found.scanned += step.scanned;
      more = step.isDone ? undefined : { continuation: step.continuation };
    }
    found.offsets.sort((a, b) => a - b);
    const unreadable = records.filter(({ form }) => form === "unknown").length;
    assert.deepEqual(found, { offsets: expected, unreadable, scanned: records.length });
  });
}

const bytes = fc.oneof(
  fc.constant(null),
  fc.uint8Array({ maxLength: 12 }),
  fc.string({ unit: "binary", maxLength: 8 }).map(encodeUtf8),
  fc.constantFrom('"q"', '{"a":1,"a":2}', " 1", "1e999", "[1.0]", '{"id":1712238412889623553}').map(
    encodeUtf8,
  ),
  fc.constantFrom("", "a\r\nb\r", "\uFEFFx", '{ "n": 1.10, "id": 12345678901234567891 }', "null", "\u001b[1m")
    .map(encodeUtf8),
);
const exported: fc.Arbitrary<TestRecord> = fc.record({
  key: bytes,
  value: bytes,
  headers: fc.array(fc.tuple(fc.constantFrom("a", "", "zoë", "__proto__"), bytes), { maxLength: 3 }),
});

/** The exports of the command, the dashboard and REST all give `produce` the same bytes in the same partition. */
export async function checkExports(address: Address, rest: Rest, runs: number): Promise<void> {
  using client = await WireClient.connect(address);
  const sluice = commands({ address }, { flags: ["--format", "json"] }).output;
  const newTopic = async () => {
    const name = freshTopic();
    await createTopic(client, name, { partitions: 2 });
    return name;
  };
  const stored = async (topic: string) =>
    recordsIn((await tryFetch(client, { topic, partition: 1 }, 0)).records);
  await holds(fc.array(exported, { minLength: 1, maxLength: 20, size: "max" }), { runs }, async (records) => {
    const topic = await newTopic();
    await produceTo(client, { topic, partition: 1 }, batch(records));
    const read = async (format: string) =>
      (parseExact(
        await (await rest.request("GET", `/topics/${topic}/records?format=${format}`)).text(),
      ) as unknown as { records: RecordJson[] }).records;
    const files = [
      await sluice(["consume", topic, "--exit"]),
      (await read("text")).map((one) => exportFormats["jsonl"]!.line(one, [])).join(""),
      printExact(await read("json")),
    ];
    for (const file of files) {
      const copy = await newTopic();
      await sluice(["produce", copy], file);
      assert.deepEqual(await stored(copy), await stored(topic));
    }
    const bodies = [];
    for (const format of valueFormats) {
      bodies.push([format, printExact({ records: await read(format) })] as const);
    }
    for (const [format, text] of bodies) {
      const copy = await newTopic();
      assert.equal((await rest.ask("POST", `/topics/${copy}/produce`, { text })).status, 200);
      assert.deepEqual(await stored(copy), await stored(topic), format);
    }
    // A client that parses the records with doubles gets an exact copy, or a refusal.
    const copy = await newTopic();
    const text = JSON.stringify(JSON.parse(printExact({ records: await read("json") })));
    const { status } = await rest.ask("POST", `/topics/${copy}/produce`, { text });
    assert.deepEqual(await stored(copy), status === 422 ? [] : await stored(topic));
  });
}
