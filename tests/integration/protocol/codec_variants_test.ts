/** A batch in a variant of its codec that Java or librdkafka consumers cannot read is stored in the plain form. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { BatchView } from "../../../src/common/records/batch.ts";
import { compress, type CompressionName } from "../../../src/common/records/compression/codec.ts";
import { xxh32 } from "../../../src/common/records/compression/lz/xxh32.ts";
import { withPayload } from "../../../src/common/records/rewrite_batch.ts";
import { batch } from "../../harness/batches.ts";
import { startNode } from "../../harness/node.ts";
import { createTopic, freshTopic, produceTo, tryFetch } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const plain = new BatchView(batch(Array.from({ length: 100 }, (_, index) => `value ${index}`)));
const { payload } = plain;
const joined = (...parts: Iterable<number>[]) => Uint8Array.from(parts.flatMap((part) => [...part]));
const splitAt = (codec: CompressionName, at: number) =>
  joined(compress(codec, payload.subarray(0, at)), compress(codec, payload.subarray(at)));

const SKIPPABLE_FRAME = [0x50, 0x2a, 0x4d, 0x18, 0, 0, 0, 0];
const lz4 = compress("lz4", payload);

function lz4With(flags: number, blockSize: number, firstBlock: number[] = []): Uint8Array {
  const checksum = xxh32(Uint8Array.of(flags, blockSize), 0, 2) >>> 8;
  return joined(lz4.subarray(0, 4), [flags, blockSize, checksum], firstBlock, lz4.subarray(7));
}

const VARIANTS: readonly [CompressionName, string, Uint8Array, "kept" | "rewritten"][] = [
  ["lz4", "two frames", splitAt("lz4", 500), "rewritten"],
  ["lz4", "linked blocks", lz4With(0x40, 0x40), "rewritten"],
  ["lz4", "an empty block", lz4With(0x60, 0x40, [0, 0, 0, 0x80]), "rewritten"],
  ["lz4", "an empty compressed block", lz4With(0x60, 0x40, [1, 0, 0, 0, 0]), "rewritten"],
  ["lz4", "a skippable frame first", joined(SKIPPABLE_FRAME, lz4), "rewritten"],
  ["lz4", "a skippable frame last", joined(lz4, SKIPPABLE_FRAME), "rewritten"],
  ["lz4", "blocks of 4 MiB", lz4With(0x60, 0x70), "kept"],
  ["gzip", "two members", splitAt("gzip", 500), "rewritten"],
  ["gzip", "an empty first member", splitAt("gzip", 0), "rewritten"],
  ["gzip", "level 1", compress("gzip", payload, 1), "kept"],
  ["snappy", "two streams", splitAt("snappy", 500), "rewritten"],
  ["snappy", "no stream header", compress("snappy", payload).subarray(20), "kept"],
  ["zstd", "two frames", splitAt("zstd", 500), "kept"],
];

Deno.test("a produced batch is compressed again exactly if some consumers could not read it", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  for (const [codec, name, sent, outcome] of VARIANTS) {
    const topic = freshTopic("variant");
    await createTopic(client, topic);
    await produceTo(client, { topic }, withPayload(plain, sent, codec));
    const stored = new BatchView((await tryFetch(client, { topic }, 0)).records!).payload;
    const expected = outcome === "kept" ? sent : compress(codec, payload);
    assert.equal(Buffer.compare(stored, expected), 0, `${codec} with ${name} is ${outcome}`);
  }
});
