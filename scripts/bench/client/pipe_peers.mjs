/**
 * What a user's own script would do in place of Sluice, for pipes.ts: `node pipe_peers.mjs JOB SHAPE FILE [ADDRESS]`.
 * FILE has one input on each line.
 */

import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";
import { SHAPES } from "./pipe_shapes.ts";

const requirePackage = createRequire(import.meta.url);
const [job, shapeName, file, address] = process.argv.slice(2);
const shape = SHAPES[shapeName];
const lines = readFileSync(file, "utf8").trimEnd().split("\n");
const avroType = () => requirePackage("avsc").Type.forSchema(shape.avsc);
const protobufType = () => requirePackage("protobufjs").parse(shape.proto).root.lookupType("Order");

/** Prints an export of records whose bytes are in base64. */
async function printExport(decode) {
  let text = "";
  for (const [offset, valueBase64] of lines.entries()) {
    const decodedValue = decode(Buffer.from(valueBase64, "base64"));
    const record = {
      topic: "t",
      partition: 0,
      offset,
      timestamp: Date.now(),
      key: null,
      valueBase64,
      decodedValue,
    };
    text += `${JSON.stringify(record)}\n`;
    if (text.length < 65_536 && offset < lines.length - 1) continue;
    await new Promise((resolve) => process.stdout.write(text, resolve));
    text = "";
  }
}

/** Calls `send` with lists of about 100 kB of values, which are made like an application's own objects. */
async function sendAll(send) {
  const perCall = Math.ceil(100_000 / lines[0].length);
  for (let first = 0; first < shape.count; first += perCall) {
    const length = Math.min(perCall, shape.count - first);
    await send(Array.from({ length }, (_, index) => shape.valueOf(first + index)));
  }
}

const JOBS = {
  "encode-avsc"() {
    const type = avroType();
    for (const line of lines) type.toBuffer(JSON.parse(line));
  },
  "encode-proto"() {
    const type = protobufType();
    for (const line of lines) type.encode(type.fromObject(JSON.parse(line))).finish();
  },
  "export-avsc"() {
    const type = avroType();
    return printExport((bytes) => type.fromBuffer(bytes.subarray(5)));
  },
  "export-proto"() {
    const type = protobufType();
    return printExport((bytes) =>
      type.toObject(type.decode(bytes.subarray(6)), { longs: String, enums: String })
    );
  },
  records() {
    for (const line of lines) {
      const { key, value } = JSON.parse(line);
      Buffer.from(key);
      Buffer.from(JSON.stringify(value));
    }
  },
  async "sluice/client"() {
    const kafka = await requirePackage("../../../src/package/client/index.cjs").connect(address);
    await sendAll((values) => kafka.send("sent", values.map((value) => ({ key: `k${value.id}`, value }))));
    await kafka.close();
  },
  async platformatic() {
    const { jsonSerializer, Producer, stringSerializer } = await import("@platformatic/kafka");
    const serializers = { key: stringSerializer, value: jsonSerializer };
    const producer = new Producer({
      clientId: "bench",
      bootstrapBrokers: [address],
      idempotent: true,
      serializers,
    });
    await sendAll((values) =>
      producer.send({ messages: values.map((value) => ({ topic: "sent", key: `k${value.id}`, value })) })
    );
    await producer.close();
  },
};

await JOBS[job]();
