/** Generates schemas, and data of them that no encoder under test has written. */

import { ByteWriter } from "../../../../src/common/core/bytes/byte_writer.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/utf8.ts";
import type { Prng } from "../../../simulator/prng.ts";

const TEXTS = ["", "a", "7", "2", "NaN", "string", "2020-01-01", "__proto__", "grüß 🙂", '"\\\n'];
const FLOATS = [0, 1.5, 21.3, -1e-40, 3e38, NaN, Infinity, -Infinity];

const integer = (prng: Prng, bits: number) =>
  BigInt.asIntN(prng.pick([4, bits >> 1, bits]), BigInt(prng.uint32()) << 32n | BigInt(prng.uint32()));
const some = <T>(prng: Prng, make: (index: number) => T) =>
  Array.from({ length: prng.below(4) }, (_, at) => make(at));

/** An Avro type, its name in a union, and a function that writes a random value of it. */
interface Avro {
  readonly json: unknown;
  readonly name: string;
  readonly write: (writer: ByteWriter) => void;
}

function writeSized(writer: ByteWriter, bytes: Uint8Array): void {
  writer.writeVarlong(bytes.length);
  writer.writeRaw(bytes);
}

function avroScalars(prng: Prng, name: string): Avro[] {
  const of = (type: string, write: Avro["write"], rest = {}): Avro => ({
    json: { type, name, ...rest },
    name: type === "fixed" || type === "enum" ? name : type,
    write,
  });
  const long = (bits: number) => (writer: ByteWriter) => writer.writeVarlong(integer(prng, bits));
  const decimal = { logicalType: "decimal", precision: 38, scale: prng.below(20) };
  const times = ["timestamp-millis", "timestamp-micros", "local-timestamp-nanos", "time-micros"];
  return [
    of("null", () => {}),
    of("boolean", (writer) => writer.writeBool(prng.chance(0.5))),
    of("int", long(32)),
    of("int", long(20), { logicalType: prng.pick(["date", "time-millis"]) }),
    of("long", long(64)),
    of("long", long(52), { logicalType: prng.pick(times) }),
    of("float", (writer) => writer.writeRaw(new Uint8Array(Float32Array.of(prng.pick(FLOATS)).buffer))),
    of("double", (writer) => writer.writeRaw(new Uint8Array(Float64Array.of(prng.pick(FLOATS)).buffer))),
    of("string", (writer) => writeSized(writer, encodeUtf8(prng.pick(TEXTS)))),
    of("bytes", (writer) => writeSized(writer, prng.bytes(prng.below(5)))),
    of(
      "bytes",
      (writer) => writeSized(writer, Uint8Array.of(1 + prng.below(200), ...prng.bytes(prng.below(14)))),
      decimal,
    ),
    of("fixed", (writer) => writer.writeRaw(prng.bytes(15)), { size: 15, ...prng.pick([decimal, {}]) }),
    of("fixed", (writer) => writer.writeRaw(prng.bytes(16)), { size: 16, logicalType: "uuid" }),
    of("enum", (writer) => writer.writeVarlong(prng.below(2)), { symbols: ["a", "NaN"] }),
  ];
}

export function generateAvro(prng: Prng, depth = 3, kinds = ["record", "array", "map", "union"]): Avro {
  const name = `T${prng.uint32()}`;
  const kind = depth === 0 || prng.chance(0.2) ? "scalar" : prng.pick(kinds);
  if (kind === "scalar") return prng.pick(avroScalars(prng, name));
  if (kind === "union") {
    const all = Array.from({ length: 4 }, () => generateAvro(prng, depth - 1, ["record", "array", "map"]));
    const branches = [...new Map(all.map((one) => [one.name, one])).values()];
    const write = (writer: ByteWriter) => {
      const index = prng.below(branches.length);
      writer.writeVarlong(index);
      branches[index]!.write(writer);
    };
    return { json: branches.map(({ json }) => json), name: kind, write };
  }
  if (kind === "record") {
    const types = some(prng, () => generateAvro(prng, depth - 1));
    const fields = types.map(({ json }, at) => ({
      name: ["string", "__proto__", "constructor"][at],
      type: json,
    }));
    return {
      json: { type: kind, name, fields },
      name,
      write: (writer) => types.forEach((one) => one.write(writer)),
    };
  }
  const item = generateAvro(prng, depth - 1);
  const write = (writer: ByteWriter) => {
    const keys = new Set(some(prng, () => prng.pick(TEXTS)));
    if (keys.size > 0) writer.writeVarlong(keys.size);
    for (const key of keys) {
      if (kind === "map") writeSized(writer, encodeUtf8(key));
      item.write(writer);
    }
    writer.writeVarlong(0);
  };
  return { json: { type: kind, [kind === "map" ? "values" : "items"]: item.json }, name: kind, write };
}

/** A .proto file, and a function that returns the JSON of a random first message. */
export function generateProtobuf(prng: Prng): { readonly text: string; readonly json: () => string } {
  const unsigned = (bits: number) => () => String(BigInt.asUintN(bits, integer(prng, bits)));
  const signed = (bits: number) => () => String(integer(prng, bits));
  const float = () => String(prng.pick(FLOATS));
  const types: Record<string, () => unknown> = {
    int32: signed(32),
    sint32: signed(32),
    sfixed32: signed(32),
    uint32: unsigned(32),
    fixed32: unsigned(32),
    int64: signed(64),
    sint64: signed(64),
    sfixed64: signed(64),
    uint64: unsigned(64),
    fixed64: unsigned(64),
    float,
    double: float,
    bool: () => prng.chance(0.5),
    string: () => prng.pick(TEXTS),
    "bytes": () => prng.bytes(prng.below(4)).toBase64(),
    "Color": () => prng.pick(["NONE", "RED", 9]),
    "google.protobuf.Timestamp": () => "2026-01-31T12:00:00.123456789Z",
    "google.protobuf.Int64Value": signed(64),
  };
  const messages = ["C", "B", "A"].map((name) => {
    const fields = Array.from({ length: 5 }, (_, at) => ({
      name: `field_${at}`,
      type: prng.pick(Object.keys(types)),
      label: prng.pick(["", "optional", "repeated", "map", "oneof"]),
    }));
    types[name] = () =>
      Object.fromEntries(
        fields.filter(() => prng.chance(0.7)).map(({ name, type, label }) => {
          const items = label === "repeated" || label === "map" ? some(prng, types[type]!) : null;
          return [name, label === "map" ? { ...items } : items ?? types[type]!()];
        }),
      );
    const lines = fields.map(({ name, type, label }, at) => {
      const field = `${label === "map" ? `map<sint64, ${type}>` : type} ${name} = ${(at * 7) % 5 + 1};`;
      return label === "oneof"
        ? `oneof choice_${at} { ${field} }`
        : `${label === "map" ? "" : label} ${field}`;
    });
    return `message ${name} { ${lines.join(" ")} }`;
  });
  const head =
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";';
  return {
    text: `${head} ${messages.reverse().join(" ")} enum Color { NONE = 0; RED = 1; }`,
    json: () => JSON.stringify(types["A"]!()),
  };
}
