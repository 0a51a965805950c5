/**
 * A load generator that costs little itself: it sends frames that were encoded beforehand, keeps a number of them
 * under way on each connection, and counts the answers.
 */

import { ByteWriter, concatenate } from "../../../src/common/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../../src/common/protocol/codec.ts";
import { requestHeader } from "../../../src/common/protocol/header.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import type { Api } from "../../../src/common/protocol/schema.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";

/** What to send and for how long. */
export interface Load {
  readonly port: number;
  readonly connections: number;
  /** Frames under way on each connection. */
  readonly pipelined: number;
  readonly frame: Uint8Array<ArrayBuffer>;
  readonly seconds: number;
  /** Ends the load early, when so many bytes have been sent. */
  readonly maxBytes?: number;
  /** A pause before each write, in milliseconds. */
  readonly pauseMs?: number;
}

/** What came of it. */
export interface LoadResult {
  readonly requests: number;
  /** Of requests and answers together. */
  readonly bytes: number;
  readonly requestsPerSecond: number;
  readonly megabytesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A whole request as it goes over the wire. */
export function requestFrame(api: Api, version: number, body: unknown): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt32(0);
  codecOf(requestHeader, isFlexible(api.request, version) ? 2 : 1).encode(writer, {
    requestApiKey: api.key,
    requestApiVersion: version,
    correlationId: 7,
    clientId: "bench",
  });
  codecOf(api.request, version).encode(writer, body as never);
  writer.setInt32(0, writer.position - 4);
  return writer.toBytes();
}

/** A Produce request with one batch of `count` records of `size` bytes, for partition 0 or for each of `partitions`. */
export function produceFrame(
  topic: string,
  batch: { count: number; size: number },
  { partitions = [0], acks = 1 }: { readonly partitions?: readonly number[]; readonly acks?: number } = {},
): Uint8Array<ArrayBuffer> {
  const builder = new BatchBuilder({});
  const value = crypto.getRandomValues(new Uint8Array(batch.size));
  for (let index = 0; index < batch.count; index++) {
    builder.append({ timestamp: Date.now(), key: null, value, headers: [] });
  }
  const records = builder.build();
  return requestFrame(produce, 9, {
    transactionalId: null,
    acks,
    timeoutMs: 30_000,
    topicData: [{ name: topic, partitionData: partitions.map((index) => ({ index, records })) }],
  });
}

/** A Fetch request for about `maxBytes` of partition 0, from its start unless `fetchOffset` says otherwise. */
export function fetchFrame(topic: string, maxBytes: number, fetchOffset = 0): Uint8Array<ArrayBuffer> {
  return requestFrame(fetch, 12, {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes,
    topics: [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: maxBytes }] }],
  });
}

const LARGE_READ_BYTES = 1024 * 1024;
/** With many connections: what a thousand of them hold must not be what is measured. */
const SMALL_READ_BYTES = 16 * 1024;
const MANY = 10;

/** Kafka's queue of connections that it has not accepted has room for 50: what is too much waits for seconds. */
const CONNECTED_AT_ONCE = 20;
const ACCEPTING_MS = 10;

/** Sends the load, once all connections are there, and waits for its end. */
export async function run(load: Load): Promise<LoadResult> {
  const connections: Deno.TcpConn[] = [];
  while (connections.length < load.connections) {
    const count = Math.min(CONNECTED_AT_ONCE, load.connections - connections.length);
    const connect = () => Deno.connect({ hostname: "127.0.0.1", port: load.port });
    connections.push(...await Promise.all(Array.from({ length: count }, connect)));
    if (connections.length < load.connections) {
      await new Promise((resolve) => setTimeout(resolve, ACCEPTING_MS));
    }
  }
  const frames = concatenate(Array.from({ length: load.pipelined }, () => load.frame));
  const startMs = performance.now();
  const course: Course = {
    frames,
    endMs: startMs + load.seconds * 1000,
    bytesLeft: load.maxBytes ?? Infinity,
    bytes: 0,
    latencies: [],
  };
  await Promise.all(connections.map((connection) => runConnection(connection, load, course)));
  const seconds = (performance.now() - startMs) / 1000;
  const { bytes } = course;
  const latencies = Float64Array.from(course.latencies).sort();
  const at = (part: number) => latencies[Math.floor(latencies.length * part)] ?? 0;
  return {
    requests: latencies.length,
    bytes,
    requestsPerSecond: latencies.length / seconds,
    megabytesPerSecond: bytes / seconds / 1e6,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
  };
}

/** What the connections of a load share. */
interface Course {
  /** The frame, as often as it may be under way. */
  readonly frames: Uint8Array;
  readonly endMs: number;
  /** How much more may be sent. */
  bytesLeft: number;
  /** What was sent and received. */
  bytes: number;
  /** One for each answer, in milliseconds. */
  readonly latencies: number[];
}

/** Sends a frame for each answer: one write for all answers of a read. */
async function runConnection(
  connection: Deno.TcpConn,
  { connections, pipelined, frame, pauseMs }: Load,
  course: Course,
): Promise<void> {
  connection.setNoDelay(true);
  const buffer = new Uint8Array(connections >= MANY ? SMALL_READ_BYTES : LARGE_READ_BYTES);
  const answers = new FrameCounter();
  const sentAt: number[] = [];
  let nowMs = performance.now();
  for (let due = pipelined; due + sentAt.length > 0;) {
    if (pauseMs !== undefined) {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      nowMs = performance.now();
    }
    for (let index = 0; index < due; index++) sentAt.push(nowMs);
    const length = due * frame.length;
    course.bytesLeft -= length;
    for (let sent = 0; sent < length;) sent += await connection.write(course.frames.subarray(sent, length));
    const count = await connection.read(buffer);
    if (count === null) throw new Error("the server closed the connection");
    course.bytes += length + count;
    nowMs = performance.now();
    const answered = answers.endsIn(buffer, count);
    for (let index = 0; index < answered; index++) course.latencies.push(nowMs - sentAt.shift()!);
    due = nowMs < course.endMs && course.bytesLeft > 0 ? answered : 0;
  }
  connection.close();
}

/** Follows the frames of a stream without keeping them. */
class FrameCounter {
  #lengthBytes = 0;
  /** The length as far as it was read, then what is missing of the content. */
  #left = 0;

  /** How many frames end within the next `count` bytes of the stream. */
  endsIn(bytes: Uint8Array, count: number): number {
    let ends = 0;
    for (let at = 0; at < count;) {
      if (this.#lengthBytes < 4) {
        this.#left = this.#left << 8 | bytes[at++]!;
        this.#lengthBytes++;
        continue;
      }
      const step = Math.min(this.#left, count - at);
      at += step;
      this.#left -= step;
      if (this.#left > 0) continue;
      this.#lengthBytes = 0;
      ends++;
    }
    return ends;
  }
}
