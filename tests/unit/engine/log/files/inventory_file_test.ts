/** The formats of a log's inventory. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import { checksumOf, encodeChecked } from "../../../../../src/engine/log/files/checked_text.ts";
import { encodeCheckpoint } from "../../../../../src/engine/log/files/checkpoint_file.ts";
import { decodeInventory, encodeInventory } from "../../../../../src/engine/log/files/inventory_file.ts";

const VERSION_1 = [
  ...["closed 0 700", "closed 9 650", "open 20 23", "aborted 9 77", "lost 2 4", "end 30 0"],
  // How far the log is compacted, where tombstones are gone, a trim with its owner, and a stamp.
  ...["aborted 9007199254740990 9", "aborted 9007199254740989 12"],
  ...["aborted 9007199254740988 1", "aborted 9007199254740987 4711"],
  ...["aborted 9007194959773695 123", "aborted 9007194959773696 1700000000000"],
];

const EXPECTED = {
  closed: [{ baseOffset: 0, sizeBytes: 700 }, { baseOffset: 9, sizeBytes: 650 }],
  open: { baseOffset: 20, writtenTo: 23 },
  aborted: [{ baseOffset: 9, crc: 77 }],
  ranges: [{ kind: "lost", from: 2, to: 4 }],
  expectedEnd: 30,
  stale: null,
  cleanedTo: 9,
  compaction: { compactedTo: 9, deletionsEnd: 12, replacementsEnd: 12, replacementsEpoch: -1 },
  trim: { offset: 1, owner: 4711 },
};

const version1 = (checksum = checksumOf(VERSION_1.join())) =>
  encodeCheckpoint([...VERSION_1, `aborted 9007199254740991 ${checksum}`]);

Deno.test("a version 1 segment inventory keeps all its fields when re-encoded as version 2", () => {
  const inventory = decodeInventory(version1());
  assert.deepEqual(inventory, EXPECTED);
  assert.deepEqual(decodeInventory(encodeInventory(inventory)), EXPECTED);
});

Deno.test("a segment inventory in the first release's format, which has no checksum or compaction state, is decoded", () => {
  const { closed, cleanedTo } = decodeInventory(encodeUtf8("0\n2\nclosed 0 700\nopen 9 9\n"));
  assert.deepEqual([closed.length, cleanedTo], [1, null]);
});

Deno.test("a segment inventory with any flipped bit either throws a DecodeError or decodes to the original content", () => {
  assert.throws(() => decodeInventory(version1(1)), DecodeError);
  const bytes = encodeInventory(decodeInventory(version1()));
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const flipped = bytes.slice();
    flipped[bit >> 3]! ^= 1 << (bit & 7);
    try {
      assert.deepEqual(decodeInventory(flipped), EXPECTED);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }
});

Deno.test("a segment inventory of a newer version is rejected with an error that names the version", () => {
  assert.throws(() => decodeInventory(encodeChecked('{"version":3}\n')), /unsupported inventory version 3/);
});
