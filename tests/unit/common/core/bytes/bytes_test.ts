import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  ByteReader,
  ByteWriter,
  decodeUtf8,
  encodeUtf8,
  MAX_ARRAY_ELEMENTS,
} from "../../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import { toLong } from "../../../../../src/common/core/bytes/long.ts";

const safeInteger = fc.maxSafeInteger();
const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(toLong);
const text = fc.string({ unit: "grapheme", maxLength: 200 });
const bytes: fc.Arbitrary<Uint8Array> = fc.uint8Array({ maxLength: 300 });

/** A value of one primitive, with how to write it and how to read it. */
interface Primitive<T> {
  readonly values: fc.Arbitrary<T>;
  readonly write: (writer: ByteWriter, value: T) => void;
  readonly read: (reader: ByteReader) => T;
}

function primitive<T>(values: fc.Arbitrary<T>, write: Primitive<T>["write"], read: Primitive<T>["read"]) {
  return { values, write, read } as Primitive<unknown>;
}

const primitives: Readonly<Record<string, Primitive<unknown>>> = {
  int8: primitive(fc.integer({ min: -128, max: 127 }), (w, v) => w.writeInt8(v), (r) => r.readInt8()),
  uint8: primitive(fc.nat(255), (w, v) => w.writeUint8(v), (r) => r.readUint8()),
  bool: primitive(fc.boolean(), (w, v) => w.writeBool(v), (r) => r.readBool()),
  int16: primitive(fc.integer({ min: -32768, max: 32767 }), (w, v) => w.writeInt16(v), (r) => r.readInt16()),
  uint16: primitive(fc.nat(65535), (w, v) => w.writeInt16(v), (r) => r.readUint16()),
  int32: primitive(fc.integer(), (w, v) => w.writeInt32(v), (r) => r.readInt32()),
  uint32: primitive(fc.nat(0xffffffff), (w, v) => w.writeUint32(v), (r) => r.readUint32()),
  int64: primitive(safeInteger, (w, v) => w.writeInt64(v), (r) => r.readInt64()),
  long: primitive(long, (w, v) => w.writeLong(v), (r) => r.readLong()),
  float64: primitive(fc.double(), (w, v) => w.writeFloat64(v), (r) => r.readFloat64()),
  uvarint: primitive(fc.nat(0xffffffff), (w, v) => w.writeUvarint(v), (r) => r.readUvarint()),
  varint: primitive(fc.integer(), (w, v) => w.writeVarint(v), (r) => r.readVarint()),
  varlong: primitive(long, (w, v) => w.writeVarlong(v), (r) => r.readVarlong()),
  string: primitive(text, (w, v) => w.writeString(v), (r) => r.readString()),
  nullableString: primitive(
    fc.option(text),
    (w, v) => w.writeNullableString(v),
    (r) => r.readNullableString(),
  ),
  compactString: primitive(text, (w, v) => w.writeCompactString(v), (r) => r.readCompactString()),
  compactNullableString: primitive(
    fc.option(text),
    (w, v) => w.writeCompactNullableString(v),
    (r) => r.readCompactNullableString(),
  ),
  bytes: primitive(bytes, (w, v) => w.writeBytes(v), (r) => r.readBytes()),
  nullableBytes: primitive(fc.option(bytes), (w, v) => w.writeNullableBytes(v), (r) => r.readNullableBytes()),
  compactBytes: primitive(bytes, (w, v) => w.writeCompactBytes(v), (r) => r.readCompactBytes()),
  compactNullableBytes: primitive(
    fc.option(bytes),
    (w, v) => w.writeCompactNullableBytes(v),
    (r) => r.readCompactNullableBytes(),
  ),
};

for (const [name, { values, write, read }] of Object.entries(primitives)) {
  // The smallest buffers make every write cross the end of one, where growing replaces it.
  Deno.test(`${name} round-trips, also when the buffer grows`, async () => {
    await fc.assert(fc.property(fc.array(values, { maxLength: 10 }), fc.nat(40), (list, capacity) => {
      const writer = new ByteWriter(capacity);
      for (const value of list) write(writer, value);
      const reader = new ByteReader(writer.written);
      for (const value of list) assert.deepEqual(read(reader), value);
      assert.equal(reader.remaining, 0);
    }));
  });

  Deno.test(`truncated or random bytes for ${name} give a value or a DecodeError`, async () => {
    await fc.assert(fc.property(bytes, (random) => {
      const reader = new ByteReader(random);
      try {
        while (reader.remaining > 0) read(reader);
        read(reader);
        assert.fail("there was nothing left to read");
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        assert(reader.position <= random.length);
      }
    }));
  });
}

Deno.test("a ByteReader over a byte range throws DecodeError instead of reading beyond the range", () => {
  const reader = new ByteReader(Uint8Array.of(1, 2, 3, 4, 5, 6), 1, 4);
  assert.equal(reader.remaining, 3);
  assert.equal(reader.readInt16(), 0x0203);
  assert.throws(() => reader.readInt16(), DecodeError);
  assert.equal(reader.readInt8(), 4);
  assert.throws(() => reader.readInt8(), DecodeError);
  // A view of a larger buffer has positions of its own.
  const inner = new ByteReader(Uint8Array.of(9, 9, 0, 7).subarray(2));
  assert.equal(inner.readInt16(), 7);
});

Deno.test("zigzag and unsigned varints match the encodings of KIP-482 and the record format", () => {
  const writer = new ByteWriter();
  writer.writeUvarint(300);
  writer.writeVarint(-1);
  writer.writeVarint(150);
  writer.writeVarlong(-(2 ** 40));
  assert.deepEqual([...writer.written], [0xac, 0x02, 0x01, 0xac, 0x02, 255, 255, 255, 255, 255, 63]);
});

Deno.test("an int64 beyond 2^53-1 is read as the nearest number, and 2^63-1 round-trips", () => {
  const writer = new ByteWriter();
  for (const value of [2n ** 53n, -(2n ** 53n) - 2n, 2n ** 63n - 1n, 2n ** 63n - 2048n, -(2n ** 63n)]) {
    writer.reset();
    writer.writeLong(value);
    const [sent, number] = [writer.toBytes(), new ByteReader(writer.written).readInt64()];
    assert.equal(number, Number(value));
    writer.reset();
    writer.writeInt64(number);
    assert.deepEqual(writer.toBytes(), sent, String(value));
  }
  for (const value of [0.5, NaN, Infinity]) {
    assert.throws(() => writer.writeInt64(value), /must be an integer/);
  }
});

Deno.test("reading an unterminated or overflowing varint throws DecodeError", () => {
  const endless = new Uint8Array(20).fill(255);
  for (const read of ["readUvarint", "readVarint", "readVarlong"] as const) {
    assert.throws(() => new ByteReader(endless)[read](), DecodeError, read);
  }
  // 2^35-1 in five bytes: more than 32 bits.
  assert.throws(() => new ByteReader(Uint8Array.of(255, 255, 255, 255, 127)).readUvarint(), DecodeError);
  // 2^65-1 in ten bytes: more than 64 bits.
  const tooLong = Uint8Array.of(255, 255, 255, 255, 255, 255, 255, 255, 255, 3);
  assert.throws(() => new ByteReader(tooLong).readVarlong(), DecodeError);
});

Deno.test("a string or bytes length that is below -1 or exceeds the remaining bytes throws DecodeError", () => {
  const lengths = {
    readString: [-1, -2, 5],
    readNullableString: [-2, 5],
    readBytes: [-1, 2 ** 30],
    readNullableBytes: [-2],
  };
  for (const [read, wrong] of Object.entries(lengths) as ["readString" | "readBytes", number[]][]) {
    for (const length of wrong) {
      const writer = new ByteWriter();
      if (read.endsWith("String")) writer.writeInt16(length);
      else writer.writeInt32(length);
      assert.throws(() => new ByteReader(writer.written)[read](), DecodeError, `${read} of ${length}`);
    }
  }
  for (const read of ["readCompactString", "readCompactBytes"] as const) {
    assert.throws(() => new ByteReader(Uint8Array.of(0))[read](), DecodeError, "null where it may not be");
    assert.throws(() => new ByteReader(Uint8Array.of(9, 1))[read](), DecodeError);
  }
});

Deno.test("an array length that exceeds the remaining bytes or the message's element limit throws DecodeError", () => {
  const array = (length: number, room: number) => {
    const writer = new ByteWriter(room + 4);
    writer.writeInt32(length);
    writer.claim(room);
    return new ByteReader(writer.written);
  };
  assert.equal(array(-1, 0).readArrayLength(1), -1);
  assert.equal(array(5, 10).readArrayLength(2), 5);
  assert.throws(() => array(6, 10).readArrayLength(2), DecodeError);
  assert.throws(() => array(-2, 10).readArrayLength(2), DecodeError);
  assert.throws(() => array(2 ** 31 - 1, 10).readArrayLength(1), DecodeError);
  // Elements that take no bytes cost memory all the same.
  const empty = array(MAX_ARRAY_ELEMENTS + 1, 0);
  assert.throws(() => empty.readArrayLength(0), DecodeError);
});

Deno.test("array lengths that together exceed MAX_ARRAY_ELEMENTS in one message are refused", () => {
  const writer = new ByteWriter();
  for (let level = 0; level < 11; level++) writer.writeInt32(MAX_ARRAY_ELEMENTS / 10);
  const reader = new ByteReader(writer.written);
  for (let level = 0; level < 10; level++) reader.readArrayLength(0);
  assert.throws(() => reader.readArrayLength(0), /at most/);
});

Deno.test("a compact array length is decoded as the stored value minus one, and 0 means null", () => {
  assert.equal(new ByteReader(Uint8Array.of(0)).readCompactArrayLength(1), -1);
  assert.equal(new ByteReader(Uint8Array.of(1)).readCompactArrayLength(1), 0);
  assert.equal(new ByteReader(Uint8Array.of(3, 7, 7)).readCompactArrayLength(1), 2);
  assert.throws(() => new ByteReader(Uint8Array.of(4, 7, 7)).readCompactArrayLength(1), DecodeError);
});

Deno.test("unknown tagged fields are skipped, and a tagged field count that exceeds the data throws DecodeError", () => {
  const reader = new ByteReader(Uint8Array.of(2, 0, 3, 1, 2, 3, 5, 0, 42));
  reader.skipTaggedFields();
  assert.equal(reader.readInt8(), 42);
  assert.throws(
    () => new ByteReader(Uint8Array.of(255, 255, 255, 255, 15, 0, 0)).skipTaggedFields(),
    DecodeError,
  );
});

Deno.test("decodeUtf8 replaces malformed bytes with U+FFFD and keeps a leading U+FEFF, as Java does", () => {
  assert.equal(decodeUtf8(Uint8Array.of(97, 0xff, 98), 0, 3), "a\ufffdb");
  for (const kept of ["\ufeffkey", `\ufeff${"long ".repeat(20)}`]) {
    const encoded = encodeUtf8(kept);
    assert.equal(decodeUtf8(encoded, 0, encoded.length), kept);
  }
});

Deno.test("a string too long for its int16 length fails an assertion instead of writing a wrong length", () => {
  assert.throws(() => new ByteWriter().writeString("x".repeat(32768)), /32767/);
});

Deno.test("with refusesLongStrings, writing a string of more than 32,767 bytes throws a UsageError", () => {
  const writer = new ByteWriter();
  writer.refusesLongStrings = true;
  const problem = {
    name: "UsageError",
    message: /"x+\.\.\." has 32768 bytes; a Kafka string is limited to 32767/,
  };
  assert.throws(() => writer.writeString("x".repeat(32_768)), problem);
  assert.throws(() => writer.writeCompactString("x".repeat(32_768)), problem);
  writer.writeCompactString("x".repeat(32_767));
});

Deno.test("beginSized and endSized prefix the content with its size as an unsigned varint, for sizes up to 2 MiB", () => {
  for (const size of [0, 1, 127, 128, 16383, 16384, 2 ** 21 - 1, 2 ** 21]) {
    const writer = new ByteWriter(1);
    writer.writeInt8(7);
    const at = writer.beginSized();
    const content = new Uint8Array(size).map((_, index) => index);
    writer.writeRaw(content);
    writer.endSized(at);
    writer.writeInt8(9);
    const reader = new ByteReader(writer.written);
    assert.equal(reader.readInt8(), 7);
    assert.equal(reader.readUvarint(), size);
    assert.deepEqual(reader.readView(size), content);
    assert.equal(reader.readInt8(), 9);
    assert.equal(reader.remaining, 0);
  }
});

Deno.test("writing a byte source emits its length prefix, followed by the bytes that its writeTo fills in", () => {
  const source = { byteLength: 5, writeTo: (target: Uint8Array) => target.fill(target.length) };
  const writer = new ByteWriter(2);
  writer.writeCompactNullableBytes(source as { byteLength: number; writeTo(target: Uint8Array): void });
  assert.deepEqual([...writer.written], [6, 5, 5, 5, 5, 5]);
});

Deno.test("a ByteWriter in zero-copy mode references a byte source's bytes instead of copying them, and includes them in its length", () => {
  const asked: boolean[] = [];
  const bytes = { byteLength: 5, release: () => {} };
  const source = {
    byteLength: 5,
    writeTo: (target: Uint8Array) => void target.fill(9),
    hold: (mayBeFile: boolean) => (asked.push(mayBeFile), mayBeFile ? bytes : null),
  };
  const writer = new ByteWriter(2);
  writer.writeBytes(source);
  writer.holding = "memory";
  writer.writeBytes(source);
  writer.holding = "memory and files";
  writer.writeBytes(source);
  writer.writeInt8(1);
  assert.deepEqual(asked, [false, true]);
  assert.deepEqual(
    [...writer.written],
    [0, 0, 0, 5, 9, 9, 9, 9, 9, 0, 0, 0, 5, 9, 9, 9, 9, 9, 0, 0, 0, 5, 1],
  );
  assert.deepEqual(writer.held, [{ at: 22, bytes }]);
  assert.equal(writer.length, writer.position + 5);
  const sized = writer.beginSized();
  writer.endSized(sized);
  const wrong = writer.beginSized();
  writer.writeBytes(source);
  assert.throws(() => writer.endSized(wrong), /as a whole/);
  writer.reset();
  assert.equal(writer.length, 0);
});

Deno.test("ByteWriter.reset keeps the buffer's capacity, and toBytes returns a copy that later writes do not change", () => {
  const writer = new ByteWriter(4);
  writer.writeInt32(1);
  const copy = writer.toBytes();
  const { capacity } = writer;
  writer.reset();
  writer.writeInt32(2);
  assert.deepEqual([...copy], [0, 0, 0, 1]);
  assert.equal(writer.capacity, capacity);
  writer.setInt32(0, 3);
  assert.deepEqual([...writer.written], [0, 0, 0, 3]);
});

Deno.test("writeDecimal writes the digits of any int64", () => {
  const powers = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent).flatMap((
    one,
  ) => [one - 1, one, one + 1]);
  for (const value of [...powers, -1, 2 ** 31, Number.MAX_SAFE_INTEGER, 7n, 2n ** 53n + 1n, -(2n ** 63n)]) {
    const writer = new ByteWriter(1);
    writer.writeDecimal(value);
    assert.equal(new TextDecoder().decode(writer.written), `${value}`);
  }
});
