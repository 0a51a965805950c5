/** The keyed hash and the map of offsets. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { KeyHash } from "../../../../../src/engine/log/compaction/key_hash.ts";
import { OffsetMap, SLOT_BYTES } from "../../../../../src/engine/log/compaction/offset_map.ts";

function hashOf(hash: KeyHash, bytes: Uint8Array, from = 0, to = bytes.length): number[] {
  hash.update(bytes, from, to);
  return [hash.h0, hash.h1, hash.h2, hash.h3].map((word) => word >>> 0);
}

Deno.test("the Chaskey key hash matches the test vectors of the reference implementation", () => {
  const secret = new Uint8Array(16);
  const view = new DataView(secret.buffer);
  [0x833d3433, 0x009f389f, 0x2398e64f, 0x417acf39].forEach((word, index) =>
    view.setUint32(index * 4, word, true)
  );
  const hash = new KeyHash(secret);
  // Inputs of 0, 1, 2 ... bytes counting up from 00.
  const expected = [
    [0x792e8fe5, 0x75ce87aa, 0x2d1450b5, 0x1191970b],
    [0x13a9307b, 0x50e62c89, 0x4577bd88, 0xc0bbdc18],
    [0x55df8922, 0x2c7ff577, 0x73809ef4, 0x4e5084c0],
    [0x1bdbb264, 0xa07680d8, 0x8e5b2ab8, 0x20660413],
    [0x30b2d171, 0xe38532fb, 0x16707c16, 0x73ed45f0],
  ];
  for (const [length, tag] of expected.entries()) {
    assert.deepEqual(hashOf(hash, Uint8Array.from({ length }, (_, index) => index)), tag, `${length} bytes`);
  }
});

Deno.test("the compaction key hash changes with any key byte, the key length or the secret, but not with the key's buffer position", () => {
  const prng = new Prng(1);
  const hash = new KeyHash(prng.bytes(16));
  const seen = new Set<string>();
  for (let length = 0; length <= 50; length++) {
    const zeros = new Uint8Array(length);
    seen.add(hashOf(hash, zeros).join());
    for (let at = 0; at < length; at++) {
      const changed = zeros.slice();
      changed[at] = 0x80;
      seen.add(hashOf(hash, changed).join());
    }
  }
  assert.equal(seen.size, 51 + 50 * 51 / 2);
  const key = encodeUtf8("a key that is longer than a block");
  const within = encodeUtf8("<<a key that is longer than a block>>");
  assert.deepEqual(hashOf(hash, within, 2, within.length - 2), hashOf(hash, key));
  assert.notDeepEqual(hashOf(new KeyHash(prng.bytes(16)), key), hashOf(hash, key));
});

Deno.test("the cleaner's offset map returns the latest offset of each key, and accepts updates but no new keys when full", () => {
  const prng = new Prng(2);
  const size = { records: 10_000, budgetBytes: 17 * 1024, maxLoad: 0.75 };
  const map = new OffsetMap(new KeyHash(prng.bytes(16)), size);
  assert.equal(map.capacity, 744);
  const model = new Map<string, number>();
  const put = (key: string, at: number) => map.put(encodeUtf8(key), 0, key.length, at);
  const get = (key: string) => map.get(encodeUtf8(key), 0, key.length);
  // Offsets on both sides of 2^32.
  let offset = 2 ** 32 - 500;
  while (true) {
    const key = `key ${prng.below(2000)}`;
    if (!put(key, offset)) {
      assert.equal(model.has(key), false);
      break;
    }
    model.set(key, offset++);
  }
  assert.equal(map.size, 744);
  assert.equal(map.latestOffset, offset - 1);
  for (let index = 0; index < 2000; index++) {
    assert.equal(get(`key ${index}`), model.get(`key ${index}`) ?? -1);
  }
  const [known] = model.keys();
  assert.equal(put(known!, offset), true, "a key that it knows needs no room");
  assert.equal(get(known!), offset);
});

Deno.test("the offset map is exact at any offset, and counts as full when an offset is 2^31 beyond its first", () => {
  const key = encodeUtf8("key");
  for (const first of [0, 2 ** 40, Number.MAX_SAFE_INTEGER - 2 ** 31]) {
    const map = new OffsetMap(new KeyHash(new Uint8Array(16)), { records: 10, budgetBytes: 1024 });
    const last = first + 2 ** 31 - 1;
    const results = [first, last, last + 1].map((offset) => map.put(key, 0, key.length, offset));
    assert.deepEqual(results, [true, true, false]);
    assert.deepEqual([map.get(key, 0, key.length), map.latestOffset], [last, last]);
  }
});

Deno.test("a lookup ends in the fullest table of every small size", () => {
  const prng = new Prng(3);
  for (let slots = 16; slots < 100; slots++) {
    const size = { records: 1000, budgetBytes: slots * SLOT_BYTES, maxLoad: 1 };
    const map = new OffsetMap(new KeyHash(prng.bytes(16)), size);
    const keys = Array.from({ length: 200 }, (_, index) => encodeUtf8(`key ${index}`));
    keys.forEach((key, offset) => map.put(key, 0, key.length, offset));
    assert.deepEqual(
      keys.map((key) => map.get(key, 0, key.length)),
      keys.map((_, offset) => offset < map.capacity ? offset : -1),
    );
  }
});

Deno.test("an offset map for 100 records allocates memory for only those records, not its whole budget", () => {
  const map = new OffsetMap(new KeyHash(new Uint8Array(16)), { records: 100, budgetBytes: 1 << 30 });
  assert.equal(map.capacity >= 100 && map.memoryBytes < 100 * 48, true);
});
