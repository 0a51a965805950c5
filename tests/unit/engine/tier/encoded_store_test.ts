/** Segments that Aiven's plugin for Kafka has compressed and encrypted are read, and ours have the same form. */

import assert from "node:assert/strict";
import { fromBase64 } from "../../../../src/common/core/bytes/base64.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { zstdCompress } from "../../../../src/common/records/compression/zstd.ts";
import { decodeChunkIndex } from "../../../../src/engine/tier/encoding/chunks.ts";
import { EncodedStore, type SegmentFormat } from "../../../../src/engine/tier/encoding/encoded_store.ts";
import { type KeyPairTexts, KeyRing } from "../../../../src/engine/tier/encoding/key_ring.ts";
import { ManifestFields } from "../../../../src/engine/tier/catalogue/manifest_fields.ts";
import { contentOf, CorruptObjectError, StoreError } from "../../../../src/engine/tier/store/object_store.ts";
import { decodeManifest, INDEX_PARTS } from "../../../../src/engine/tier/catalogue/segment_manifest.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { MemoryStore } from "../../../harness/memory_store.ts";
import { logOf, readStored, searchByTime, tierOn, work } from "../../../harness/tier_world.ts";

const golden = new URL("../../../golden/", import.meta.url);
const [keyPair, ...stored]: [KeyPairTexts, ...Record<"log" | "indexes" | "manifest", string>[]] = JSON.parse(
  `[${Deno.readTextFileSync(new URL("stored_segments.jsonl", golden)).trim().replaceAll("\n", ",")}]`,
);
/** What is stored there. */
const file = (name: string) => Deno.readFileSync(new URL(`kafka_data_dir/transactions-0/${name}`, golden));
const records = file("00000000000000000001.log");
const indexes = {
  offset: file("00000000000000000001.index"),
  timestamp: file("00000000000000000001.timeindex"),
  producerSnapshot: file("00000000000000000001.snapshot"),
  leaderEpoch: file("leader-epoch-checkpoint"),
  transaction: file("00000000000000000001.txnindex"),
};

const key = "topic-lZ6vvmajTWKDBUTV6SQAtQ/0/00000000000000000001-adh9f8BMS4anaUnD8KWfWg";
const plain: SegmentFormat = { chunkBytes: 500, compression: "never", keyPairId: null };

function storeOn(
  inner: MemoryStore,
  format = plain,
  pairs: readonly [string, KeyPairTexts][] = [["key1", keyPair]],
) {
  const { clock, timers, random } = denoPlatform();
  const randomBytes = (length: number) => random.bytes(length);
  return new EncodedStore(inner, {
    loop: { clock, timers },
    randomBytes,
    keys: new KeyRing(new Map(pairs)),
    format,
  });
}

/** Reads all of a segment as the broker does. */
async function checkReadable(store: EncodedStore): Promise<void> {
  const segment = decodeManifest(await store.get(`${key}.rsm-manifest`));
  assert.equal(segment.sizeBytes, records.length);
  for (const [position, byteLength] of [[0, 1216], [0, 1], [499, 2], [700, 516], [1000, 216]] as const) {
    const read = await store.get(`${key}.log`, { position, byteLength });
    assert.deepEqual(
      read,
      records.slice(position, position + byteLength),
      `${byteLength} bytes at ${position}`,
    );
  }
  for (const part of INDEX_PARTS) {
    assert.deepEqual(await store.get(`${key}.indexes`, segment.indexes[part]!), indexes[part], part);
  }
}

for (const { log, indexes, manifest } of stored) {
  const { compression, encryption } = JSON.parse(manifest);
  Deno.test(`tier: a segment of Aiven's plugin is read, compression ${compression}, encryption ${!!encryption}`, async () => {
    const inner = new MemoryStore();
    inner.objects.set(`${key}.log`, fromBase64(log)!);
    inner.objects.set(`${key}.indexes`, fromBase64(indexes)!);
    inner.objects.set(`${key}.rsm-manifest`, encodeUtf8(manifest));
    await checkReadable(storeOn(inner));
  });
}

const formats: readonly SegmentFormat[] = [
  plain,
  { ...plain, keyPairId: "key1" },
  { ...plain, compression: "always" },
  { ...plain, compression: "unless-batches-are", keyPairId: "key1" },
  { chunkBytes: 5_000, compression: "always", keyPairId: "key1" },
];

/** A copy of what the broker stores, in its order. */
async function copyTo(store: EncodedStore): Promise<void> {
  const all = INDEX_PARTS.map((part) => indexes[part]);
  await store.put(`${key}.log`, contentOf(records));
  const joined = contentOf(Uint8Array.from(all.flatMap((one) => [...one])));
  await store.put(`${key}.indexes`, { ...joined, parts: all.map(({ length }) => length) });
  await store.put(`${key}.rsm-manifest`, contentOf(encodeUtf8(stored[0]!.manifest)));
}

Deno.test("tier: segments are stored in the format of Aiven's plugin, and another broker reads them", async () => {
  for (const format of formats) {
    const inner = new MemoryStore();
    const store = storeOn(inner, format);
    await copyTo(store);
    await checkReadable(store);
    await checkReadable(storeOn(inner));
    const ours = JSON.parse(new TextDecoder().decode(inner.objects.get(`${key}.rsm-manifest`)));
    const same = stored.map(({ manifest }) => JSON.parse(manifest)).find(({ compression, encryption }) =>
      compression === ours.compression && !encryption === !ours.encryption
    );
    assert.deepEqual(Object.keys(ours), Object.keys(same));
    assert.deepEqual(ours.segmentIndexes, same.segmentIndexes);
    if (format.chunkBytes !== 500) continue;
    assert.deepEqual(Object.keys(ours.chunkIndex), Object.keys(same.chunkIndex));
    if (!ours.compression) assert.deepEqual(ours.chunkIndex, same.chunkIndex);
  }
});

Deno.test("tier: a new leader reads the compressed and encrypted segments that the previous leader uploaded", async () => {
  for (const format of formats) {
    const inner = new MemoryStore();
    const log = await logOf(3);
    await work(tierOn(new CrashDisk(), log, storeOn(inner, format)));
    log.raiseLogStartOffset(log.copiedTo);
    const next = tierOn(new CrashDisk(), log, storeOn(inner, format));
    await next.whenLoaded();
    assert.equal((await readStored(next, 0, 20)).length, 20);
  }
});

Deno.test("tier: after a failed upload or removal, no leftover encoding state alters the next manifest stored under that key", async () => {
  const refuse = () => Promise.reject(new StoreError("out of reach"));
  const manifest = encodeUtf8(stored[0]!.manifest);
  for (const failing of ["log", "indexes", "removal"]) {
    const inner = new MemoryStore();
    const store = storeOn(inner, { ...plain, compression: "always" });
    if (failing !== "log") await store.put(`${key}.log`, contentOf(records));
    const reachable = { put: inner.put, remove: inner.remove };
    Object.assign(inner, { put: refuse, remove: refuse });
    await assert.rejects(
      failing === "removal"
        ? store.remove(`${key}.rsm-manifest`)
        : store.put(`${key}.${failing}`, contentOf(records)),
      /out of reach/,
    );
    Object.assign(inner, reachable);
    await store.put(`${key}.rsm-manifest`, contentOf(manifest));
    assert.deepEqual(
      inner.objects.get(`${key}.rsm-manifest`),
      manifest,
      `${failing}: it is that of a new segment`,
    );
  }
});

Deno.test("tier: a chunk index whose chunk count or chunk sizes do not fit the segment throws a DecodeError", () => {
  const sizes = (...bytes: readonly number[]) => zstdCompress(Uint8Array.from(bytes), 3).toBase64();
  const decode = (transformedChunks: string) =>
    decodeChunkIndex(
      new ManifestFields({
        type: "variable",
        originalChunkSize: 10,
        originalFileSize: 20,
        transformedChunks,
      }, "chunkIndex"),
    );
  assert.deepEqual([...decode(sizes(0, 0, 0, 2, 0, 0, 0, 4, 1, 1, 0, 0, 0, 7)).positions], [0, 5, 12]);
  // Two billion sizes that take no bytes.
  assert.throws(() => decode(sizes(127, 255, 255, 255, 0, 0, 0, 4, 0, 0, 0, 0, 7)), DecodeError);
  assert.throws(() => decode(sizes(0, 0, 0, 2, 255, 255, 255, 0, 1, 1, 0, 0, 0, 7)), DecodeError);
});

Deno.test("tier: reading an encrypted segment fails with a descriptive error if its key pair is missing or its bytes were modified", async () => {
  const inner = new MemoryStore();
  await copyTo(storeOn(inner, { ...plain, keyPairId: "key1" }));
  await assert.rejects(
    storeOn(inner, plain, [["key2", keyPair]]).get(`${key}.rsm-manifest`),
    new StoreError(
      `cannot read ${key}.rsm-manifest: the object is encrypted with the key pair "key1", which is not in ` +
        'rsm.config.encryption.key.pairs (configured: "key2")',
    ),
  );
  const store = storeOn(inner);
  await store.get(`${key}.rsm-manifest`);
  inner.objects.get(`${key}.log`)![100]! ^= 1;
  await assert.rejects(
    store.get(`${key}.log`, { position: 0, byteLength: 10 }),
    new CorruptObjectError(`${key}.log`, "the data was changed, or was encrypted with another key"),
  );
});

Deno.test("encoded store: a non-segment object is stored encrypted, and fails to decrypt if copied to another object name", async () => {
  const inner = new MemoryStore();
  const sealing = storeOn(inner, { ...plain, keyPairId: "key1" });
  const [first, second] = ["backup/a/metadata/1.checkpoint", "backup/a/metadata/2.checkpoint"];
  const content = encodeUtf8("users and their hashes");
  await sealing.put(first, contentOf(content));
  assert.ok(!new TextDecoder().decode(inner.objects.get(first)).includes("users"));
  assert.deepEqual(await storeOn(inner).get(first), content);
  await storeOn(inner).put(second, contentOf(content));
  assert.deepEqual(await sealing.get(second), content);
  inner.objects.set(second, inner.objects.get(first)!);
  await assert.rejects(
    sealing.get(second),
    /2\.checkpoint: the data was changed, or was encrypted with another key/,
  );
  await assert.rejects(storeOn(inner, plain, []).get(first), /encrypted with the key pair "key1"/);
});

Deno.test("tier: the manifest or indexes of a compressed and encrypted segment can be rebuilt", async () => {
  for (const suffix of [".rsm-manifest", ".indexes"]) {
    const [inner, disk, log] = [new MemoryStore(), new CrashDisk(), await logOf(4)];
    const leader = () =>
      tierOn(disk, log, storeOn(inner, { chunkBytes: 100, compression: "always", keyPairId: "key1" }));
    await work(leader());
    log.raiseLogStartOffset(log.copiedTo);
    const before = [...inner.objects.keys()].sort();
    // The second time, the objects are those that were built again.
    for (let count = 0; count < 2; count++) {
      inner.objects.delete(before.filter((key) => key.endsWith(suffix))[1]!);
      await work(leader());
      assert.deepEqual([...inner.objects.keys()].sort(), before);
      const next = leader();
      const found = await searchByTime(next, 1_010);
      assert.equal(typeof found === "object" && found?.offset, 10);
      assert.deepEqual([(await readStored(next, 0, 30)).length, next.isStale], [30, false]);
    }
  }
});
