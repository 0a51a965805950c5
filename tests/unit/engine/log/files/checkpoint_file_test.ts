/** Kafka's checkpoint files and partition.metadata. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import {
  readOffsetCheckpoint,
  writeOffsetCheckpoint,
} from "../../../../../src/engine/log/files/checkpoint_file.ts";
import { offsetOfName, parsePartitionDirectoryName } from "../../../../../src/engine/log/files/file_names.ts";
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
} from "../../../../../src/engine/log/files/partition_metadata.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";

Deno.test("an offset checkpoint is written in Kafka's text format with a checksum as the last entry, and is read back unchanged", async () => {
  const disk = new CrashDisk();
  const offsets = new Map([["a-topic-with-dashes-3", 17], ["b-0", 9007199254740991]]);
  await writeOffsetCheckpoint(disk, "/file", { offsets });
  assert.equal(
    new TextDecoder().decode(disk.readFile("/file")),
    "0\n3\na-topic-with-dashes 3 17\nb 0 9007199254740991\ncrc32c:2290882236 0 0\n",
  );
  assert.deepEqual(readOffsetCheckpoint(disk, "/file"), offsets);
  assert.deepEqual(readOffsetCheckpoint(disk, "/absent"), new Map());
});

Deno.test("an empty checkpoint, as Kafka writes on its first start, has no entries", () => {
  const disk = new CrashDisk();
  disk.open("/empty", { create: true });
  assert.deepEqual(readOffsetCheckpoint(disk, "/empty"), new Map());
});

Deno.test("an offset checkpoint with a wrong version, a wrong entry count or a malformed entry throws a DecodeError", () => {
  const disk = new CrashDisk();
  for (const text of ["2\n0\n", "0\n1\na 0 1\nb 0 1\n", "0\n1\na 0 -5\n", "0\n1\na 0\n", "0\n\n"]) {
    disk.open(`/${text.length}${text.at(-2)}`, { create: true }).write(encodeUtf8(text), 0);
    assert.throws(() => readOffsetCheckpoint(disk, `/${text.length}${text.at(-2)}`), DecodeError, text);
  }
});

Deno.test("partition.metadata round-trips the topic id in Kafka's format, and malformed content is rejected (KIP-516)", () => {
  const id = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
  const bytes = encodePartitionMetadata(id);
  assert.equal(new TextDecoder().decode(bytes), `version: 0\ntopic_id: ${id}`);
  assert.equal(decodePartitionMetadata(bytes), id);
  for (const text of ["", "version: 1\ntopic_id: " + id, "version: 0\ntopic_id: short"]) {
    assert.throws(() => decodePartitionMetadata(encodeUtf8(text)), DecodeError);
  }
});

Deno.test("segment file names parse to offsets and directory names to topic partitions, and other names give null", () => {
  assert.equal(offsetOfName("00000000000000000017.log", ".log"), 17);
  assert.equal(offsetOfName("00000000000000000017.log.deleted", ".log"), null);
  assert.equal(offsetOfName("x.log", ".log"), null);
  assert.equal(offsetOfName("99999999999999999999.log", ".log"), null);
  assert.deepEqual(parsePartitionDirectoryName("a.b-c_d-12"), { topic: "a.b-c_d", partition: 12 });
  for (const name of ["topic", "topic-", "-1", "topic-x", "t-0.abc-delete", "t-0-future", "t-99999999999"]) {
    assert.equal(parsePartitionDirectoryName(name), null, name);
  }
});
