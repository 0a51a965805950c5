/** Manifests are those of Aiven's plugin: the text is what its serialisation gives for the same segment. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import type { NodeId, Uuid } from "../../../../../src/common/core/ids.ts";
import {
  decodeManifest,
  encodeManifest,
  type TieredSegment,
} from "../../../../../src/engine/tier/catalogue/segment_manifest.ts";

const range = (position: number) => ({ position, byteLength: 1 });

const segment: TieredSegment = {
  id: "adh9f8BMS4anaUnD8KWfWg" as Uuid,
  baseOffset: 0,
  endOffset: 1001,
  sizeBytes: 1000,
  maxTimestampMs: 1000000000,
  brokerId: 2 as NodeId,
  copiedMs: 2000000000,
  hasAborted: true,
  isEncoded: false,
  epochs: [{ epoch: 0, startOffset: 100 }, { epoch: 1, startOffset: 200 }, { epoch: 2, startOffset: 300 }],
  indexes: {
    offset: range(0),
    timestamp: range(1),
    producerSnapshot: range(2),
    leaderEpoch: range(3),
    transaction: range(4),
  },
};

const text = '{"version":"1",' +
  '"chunkIndex":{"type":"fixed","originalChunkSize":4194304,"originalFileSize":1000,' +
  '"transformedChunkSize":4194304,"finalTransformedChunkSize":1000},' +
  '"segmentIndexes":{"offset":{"position":0,"size":1},"timestamp":{"position":1,"size":1},' +
  '"producerSnapshot":{"position":2,"size":1},"leaderEpoch":{"position":3,"size":1},' +
  '"transaction":{"position":4,"size":1}},"compression":false,' +
  '"remoteLogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"lZ6vvmajTWKDBUTV6SQAtQ",' +
  '"topicPartition":{"topic":"topic1","partition":42}},"id":"adh9f8BMS4anaUnD8KWfWg"},' +
  '"startOffset":0,"endOffset":1000,"maxTimestampMs":1000000000,"brokerId":2,"eventTimestampMs":2000000000,' +
  '"segmentLeaderEpochs":{"0":100,"1":200,"2":300}}}';

Deno.test("tier: a manifest has the format of Aiven's plugin, and round-trips", () => {
  const partition = { topic: "topic1", topicId: "lZ6vvmajTWKDBUTV6SQAtQ" as Uuid, index: 42 };
  assert.deepEqual(decodeManifest(encodeUtf8(text)), segment);
  const own = { ...segment, indexes: { ...segment.indexes, transaction: { ...range(4), crc: 77 } } };
  const ownText = `${text.slice(0, -2)},"indexChecksums":{"transaction":77}}}`;
  assert.equal(new TextDecoder().decode(encodeManifest(partition, own)), ownText);
  assert.deepEqual(decodeManifest(encodeUtf8(ownText)), own);
});

Deno.test("tier: a manifest with a nanosecond max timestamp round-trips", () => {
  const partition = { topic: "topic1", topicId: "lZ6vvmajTWKDBUTV6SQAtQ" as Uuid, index: 42 };
  const late = { ...segment, maxTimestampMs: 1_700_000_000_123_456_789 };
  assert.deepEqual(decodeManifest(encodeManifest(partition, late)), late);
});

Deno.test("tier: decoding a malformed manifest, or one of a compressed or encrypted segment, throws a DecodeError", () => {
  const broken = [
    "",
    "null",
    "[]",
    text.slice(0, -1),
    text.replace('"startOffset":0', '"startOffset":-1'),
    text.replace('"endOffset":1000', '"endOffset":"x"'),
    text.replace('"compression":false', '"compression":true'),
    text.replace('"compression":false', '"compression":false,"encryption":{"dataKey":"k","aad":"a"}'),
    text.replace('"version":"1"', '"version":"2"'),
    text.replace('"maxTimestampMs":1000000000,', ""),
    text.replace('"size":1}', '"size":1000000000000}'),
    text.replace('"offset":{"position":0,"size":1}', '"offset":null'),
  ];
  for (const one of broken) assert.throws(() => decodeManifest(encodeUtf8(one)), DecodeError, one);
});
