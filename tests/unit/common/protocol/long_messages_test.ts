/** Long messages are encoded and decoded in steps, wherever their length comes from, and say the same. */

import assert from "node:assert/strict";
import { ByteReader, ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { codecOf, stepwiseCodecOf } from "../../../../src/common/protocol/codec.ts";
import { metadata } from "../../../../src/common/protocol/messages/03_metadata.ts";
import { offsetFetch } from "../../../../src/common/protocol/messages/09_offset_fetch.ts";
import { apis } from "../../../harness/all_apis.ts";
import { lengthCheckOf } from "../../../../src/common/protocol/response_length.ts";
import type { Field, Fields } from "../../../../src/common/protocol/schema.ts";

const many = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, at) => make(at));

Deno.test("a response is classified as long if its arrays of structures have more than 256 elements in total", () => {
  const isLong = lengthCheckOf(offsetFetch.response);
  const topic = (partitions: number) => ({ name: "t", partitions: many(partitions, () => ({})) });
  assert.equal(isLong({ topics: many(257, () => topic(0)) }), true);
  assert.equal(isLong({ groups: [{ topics: [topic(300)] }] }), true);
  assert.equal(isLong({ groups: [{ topics: many(100, () => topic(2)) }] }), true);
  assert.equal(isLong({ groups: [{ topics: many(100, () => topic(1)) }], topics: null }), false);
  assert.equal(
    lengthCheckOf(metadata.response)({ topics: [{ partitions: [{ replicaNodes: many(300, Number) }] }] }),
    false,
  );
});

Deno.test("incremental encoding of an OffsetFetch response yields once per partition", () => {
  const partitions = many(
    1000,
    (partitionIndex) => ({ partitionIndex, committedOffset: 5, metadata: "", errorCode: 0 }),
  );
  const body = { groups: [{ groupId: "g", topics: [{ name: "t", partitions }], errorCode: 0 }] };
  const steps = [...stepwiseCodecOf(offsetFetch.response, 8).encode(new ByteWriter(), body as never)];
  assert.equal(steps.length, 1002);
});

Deno.test("incremental decoding of an OffsetFetch request yields several times within an array of 1,000 partition indexes", () => {
  const writer = new ByteWriter();
  const topics = [{ name: "t", partitionIndexes: many(1000, Number) }];
  codecOf(offsetFetch.request, 7).encode(writer, { groupId: "g", topics, requireStable: false });
  const steps = [...stepwiseCodecOf(offsetFetch.request, 7).decode(new ByteReader(writer.written))];
  assert.ok(steps.length > 10, `${steps.length} steps`);
});

Deno.test("for every message type, incremental encoding and decoding give the same result as doing so in one call", () => {
  /** A body with two things in every list. */
  const valueOf = (field: Field): unknown => {
    if (field.type === "array") return [valueOf(field.element!), valueOf(field.element!)];
    if (field.fields !== undefined) return filled(field.fields);
    const samples: Partial<Record<Field["type"], unknown>> = {
      string: "text",
      bool: true,
      long: 2n ** 63n - 1n,
      uuid: "AAAAAAAAAAAAAAAAAAAAAQ",
      bytes: new Uint8Array(3),
      records: new Uint8Array(5),
    };
    return samples[field.type] ?? 7;
  };
  const filled = (fields: Fields): object =>
    Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, valueOf(field)]));
  for (const message of apis.flatMap(({ request, response }) => [request, response])) {
    const body = filled(message.fields);
    for (let version = message.versions.min; version <= message.versions.max; version++) {
      const what = `${message.name} v${version}`;
      const [atOnce, inSteps] = [new ByteWriter(), new ByteWriter()];
      codecOf(message, version).encode(atOnce, body as never);
      resultOf(stepwiseCodecOf(message, version).encode(inSteps, body as never));
      assert.deepEqual(inSteps.written, atOnce.written, what);
      const read = resultOf(stepwiseCodecOf(message, version).decode(new ByteReader(inSteps.written)));
      assert.deepEqual(read, codecOf(message, version).decode(new ByteReader(atOnce.written)), what);
    }
  }
});

function resultOf<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}
