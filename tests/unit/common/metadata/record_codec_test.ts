import assert from "node:assert/strict";
import * as fc from "fast-check";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { LATEST_METADATA_VERSION, MetadataVersion } from "../../../../src/common/metadata/features.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecordDraft,
} from "../../../../src/common/metadata/record_codec.ts";
import { goldenValues, LOG } from "./golden_log.ts";

Deno.test("a randomly corrupted metadata record either decodes or throws a DecodeError, never another error", async () => {
  const values = goldenValues(LOG);
  const change = fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 }));
  const corrupt = fc.tuple(fc.nat({ max: values.length - 1 }), fc.array(change, { maxLength: 4 }), fc.nat());
  await fc.assert(
    fc.property(corrupt, ([index, changes, length]) => {
      const bytes = values[index]!.slice();
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
      try {
        decodeMetadataRecord(length % 3 === 0 ? bytes.subarray(0, length % bytes.length) : bytes);
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
      }
    }),
    { numRuns: 2000 },
  );
});

Deno.test("a metadata record with an unknown frame version, type or version, or with trailing bytes, throws instead of being skipped", () => {
  const refused: [number[], RegExp][] = [
    [[2, 2, 0], /frame version 2/],
    [[1, 99, 0], /unknown type 99/],
    [[1, 2, 1], /unsupported version 1; expected 0-0/],
    [[1, 20, 0, 0, 0], /1 unexpected trailing bytes/],
  ];
  for (const [bytes, message] of refused) {
    assert.throws(() => decodeMetadataRecord(Uint8Array.from(bytes)), message);
  }
  assert.throws(() => decodeMetadataRecord(null), /null/);
});

Deno.test("metadata records are encoded in the record version that the cluster's metadata.version supports", () => {
  const id = "aaaaaaaaaaaaaaaaaaaaaA";
  const partition: MetadataRecordDraft = {
    type: "PartitionChangeRecord",
    data: { topicId: id, partitionId: 0, leader: 1, directories: [id], eligibleLeaderReplicas: [2] },
  };
  const broker: MetadataRecordDraft = {
    type: "RegisterBrokerRecord",
    data: {
      brokerId: 1,
      incarnationId: id,
      brokerEpoch: 1,
      endPoints: [],
      features: [],
      rack: null,
      logDirs: [id],
    },
  };
  const change = (data: object): MetadataRecordDraft => ({
    type: "BrokerRegistrationChangeRecord",
    data: { brokerId: 1, brokerEpoch: 1, fenced: 0, ...data },
  });
  const { V3_3_IV3, V3_4_IV0, V3_7_IV2, V4_0_IV1 } = MetadataVersion;
  const cases: [MetadataRecordDraft, number, number][] = [
    [partition, V3_3_IV3, 0],
    [partition, V3_7_IV2, 1],
    [partition, V4_0_IV1, 2],
    [broker, V3_3_IV3, 1],
    [broker, V3_4_IV0, 2],
    [broker, V3_7_IV2, 3],
    [broker, LATEST_METADATA_VERSION, 4],
    [change({ fenced: 1 }), LATEST_METADATA_VERSION, 0],
    [change({ inControlledShutdown: 1 }), LATEST_METADATA_VERSION, 1],
    [change({ logDirs: [id] }), LATEST_METADATA_VERSION, 2],
    [change({ cordonedLogDirs: [] }), LATEST_METADATA_VERSION, 3],
  ];
  for (const [record, level, version] of cases) {
    assert.equal(encodeMetadataRecord(record, level)[2], version, `${record.type} at ${level}`);
  }
});
