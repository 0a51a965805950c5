import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import {
  METADATA_TOPIC_ID,
  parseUuid,
  uuidFromBytes,
  uuidFromRandom,
  writeUuid,
  ZERO_UUID,
} from "../../../../../src/common/core/bytes/uuid.ts";

const sixteen = fc.uint8Array({ minLength: 16, maxLength: 16 });

Deno.test("a UUID's text form is base64url without padding, as Kafka's Uuid prints it", async () => {
  await fc.assert(fc.property(sixteen, (bytes) => {
    const uuid = uuidFromBytes(bytes);
    assert.equal(uuid, Buffer.from(bytes).toString("base64url"));
    const back = new Uint8Array(20).fill(255);
    writeUuid(uuid, back, 2);
    assert.deepEqual(back.subarray(2, 18), bytes);
    assert.deepEqual([back[1], back[18]], [255, 255]);
    assert.equal(parseUuid(uuid), uuid);
  }));
});

Deno.test("ZERO_UUID is the UUID with value 0, and METADATA_TOPIC_ID is the UUID with value 1 (KIP-516)", () => {
  const one = new Uint8Array(16);
  assert.equal(uuidFromBytes(one), ZERO_UUID);
  one[15] = 1;
  assert.equal(uuidFromBytes(one), METADATA_TOPIC_ID);
});

Deno.test("parseUuid normalizes a base64url text with non-zero trailing bits to the canonical UUID", () => {
  assert.equal(parseUuid("AAAAAAAAAAAAAAAAAAAAAR"), METADATA_TOPIC_ID);
});

Deno.test("parseUuid throws a DecodeError that quotes the text if the text is not a valid UUID", () => {
  for (
    const text of ["", "short", "A".repeat(21), "A".repeat(23), `${"A".repeat(21)}=`, `${"A".repeat(21)}\n`]
  ) {
    assert.throws(
      () => parseUuid(text),
      (error) => error instanceof DecodeError && error.message.includes(text),
    );
  }
});

Deno.test("a random UUID has the version 4 and variant bits, and its text never starts with a dash", () => {
  // The first draw would start with a dash: 0xf8 is 62 in its upper six bits.
  const draws = [new Uint8Array(16).fill(0xf8), new Uint8Array(16).fill(0xff), new Uint8Array(16)];
  const uuid = uuidFromRandom((length) => {
    assert.equal(length, 16);
    return draws.shift()!;
  });
  const bytes = new Uint8Array(16);
  writeUuid(uuid, bytes);
  assert.equal(bytes[6]! >> 4, 4);
  assert.equal(bytes[8]! >> 6, 2);
  assert(!uuid.startsWith("-"));
  assert.equal(draws.length, 1);
});
