import assert from "node:assert/strict";
import * as fc from "fast-check";
import { subscribedTopicsOf } from "../../../../../../src/engine/coordinator/group/classic/classic_group.ts";
import { ByteWriter } from "../../../../../../src/common/core/bytes/bytes.ts";
import { codecOf } from "../../../../../../src/common/protocol/codec.ts";
import { consumerProtocolSubscription } from "../../../../../../src/common/protocol/records/groups/consumer_protocol.ts";

const value = {
  topics: ["orders", "", "größe"],
  userData: new Uint8Array([1, 2]),
  ownedPartitions: [{ topic: "orders", partitions: [0, 1] }],
  generationId: 7,
  rackId: "r",
};

function encode(version: number): Uint8Array {
  const writer = new ByteWriter();
  writer.writeInt16(version);
  codecOf(consumerProtocolSubscription, Math.min(version, 3)).encode(writer, value);
  return writer.toBytes();
}

Deno.test("the topics are parsed from every subscription version, including future ones (KIP-429, KIP-881)", () => {
  for (const version of [0, 1, 2, 3, 9]) assert.deepEqual(subscribedTopicsOf(encode(version)), value.topics);
});

Deno.test("a subscription that is truncated within its topics is invalid", () => {
  const bytes = encode(0);
  const topicsEnd = bytes.length - 4 - value.userData.length;
  for (let end = 0; end < topicsEnd; end++) assert.equal(subscribedTopicsOf(bytes.subarray(0, end)), null);
  assert.notEqual(subscribedTopicsOf(bytes.subarray(0, topicsEnd)), null);
});

Deno.test("a subscription with a negative or oversized length field is parsed as null", () => {
  const hostile = [
    [0, 0, 0x7f, 0xff, 0xff, 0xff],
    [0, 0, 0xff, 0xff, 0xff, 0xff],
    [0, 0, 0, 0, 0, 1, 0xff, 0xff],
    [0xff, 0xff, 0, 0, 0, 0],
  ];
  for (const bytes of hostile) assert.equal(subscribedTopicsOf(new Uint8Array(bytes)), null);
});

Deno.test("the subscription parser never throws on arbitrary bytes", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
    const topics = subscribedTopicsOf(bytes);
    assert.ok(topics === null || Array.isArray(topics));
  }));
});
