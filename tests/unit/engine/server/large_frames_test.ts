/** Frames that come in chunks: those of large ones go straight to their place, and what can be is answered at once. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { ByteReader, ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { Prng } from "../../../simulator/prng.ts";
import { perSecond, WarningLimiter } from "../../../../src/common/core/warning_limiter.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import type { Connection } from "../../../../src/common/platform/network/network.ts";
import { codecOf, isFlexible } from "../../../../src/common/protocol/codec.ts";
import { requestHeader } from "../../../../src/common/protocol/header.ts";
import { produce } from "../../../../src/common/protocol/messages/00_produce.ts";
import { BufferPool } from "../../../../src/engine/server/connection/buffer_pool.ts";
import { ServerConnection } from "../../../../src/engine/server/connection/connection.ts";
import { handler, HandlerTable, NO_RESPONSE } from "../../../../src/engine/server/handlers.ts";
import { ServerStats } from "../../../../src/engine/server/stats.ts";
import { RequestLog } from "../../../../src/engine/server/request_log/request_log.ts";

function produceFrame(correlationId: number, records: Uint8Array, acks = 0): Uint8Array {
  const writer = new ByteWriter();
  writer.writeInt32(0);
  codecOf(requestHeader, isFlexible(produce.request, 9) ? 2 : 1).encode(writer, {
    requestApiKey: produce.key,
    requestApiVersion: 9,
    correlationId,
    clientId: "test",
  });
  codecOf(produce.request, 9).encode(writer, {
    transactionalId: null,
    acks,
    timeoutMs: 1000,
    topicData: [{ name: "t", partitionData: [{ index: 0, records }] }],
  });
  writer.setInt32(0, writer.position - 4);
  return writer.toBytes();
}

/** A client that has sent `bytes`, which come in pieces of random sizes. */
function arriving(bytes: Uint8Array, prng: Prng): Connection {
  let at = 0;
  const address = { host: "test", port: 1 };
  const takes = (most: number) => {
    const from = at;
    at = Math.min(bytes.length, at + Math.max(1, prng.below(most)));
    return bytes.slice(from, at) as Uint8Array<ArrayBuffer>;
  };
  const connection: Partial<Connection> = {
    local: address,
    remote: address,
    takeChunks(take) {
      while (at < bytes.length) {
        if (!take(takes(prng.next() < 0.3 ? 20 : 524_288))) return Promise.resolve(true);
      }
      return Promise.resolve(false);
    },
    readNow(target) {
      if (prng.next() < 0.2) return 0;
      const taken = takes(target.length + 1);
      target.set(taken);
      return taken.length;
    },
    close() {},
  };
  return connection as Connection;
}

function connectionTo(stream: Connection, handlers: HandlerTable): ServerConnection {
  return new ServerConnection(
    stream,
    { id: 1, listener: "TEST" },
    {
      apis: handlers,
      login: null,
      requestLog: new RequestLog({ clock: denoPlatform().clock, logger: silentLogger }),
      refusals: new WarningLimiter({ clock: { monotonicMs: () => 0 }, logger: silentLogger }, perSecond(1)),
      repeatedRefusals: new WarningLimiter(
        { clock: { monotonicMs: () => 0 }, logger: silentLogger },
        perSecond(1),
      ),
      clock: denoPlatform().clock,
      timers: denoPlatform().timers,
      logger: silentLogger,
      stats: new ServerStats(),
      buffers: new BufferPool(),
      maxRequestBytes: 10_000_000,
      maxInFlight: 8,
      isShared: false,
    },
  );
}

Deno.test("100 pipelined requests beyond the in-flight limit get responses in order, with randomized socket reads and writes", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const prng = new Prng(seed);
    const frames = new ByteWriter();
    for (let index = 0; index < 100; index++) frames.writeRaw(produceFrame(index, prng.bytes(9), 1));
    const sent = new ByteWriter();
    const stream = {
      ...arriving(frames.toBytes(), prng),
      writeNow(bytes: Uint8Array, length: number) {
        const taken = prng.next() < 0.6 ? length : prng.below(length);
        sent.writeRaw(bytes.subarray(0, taken));
        return taken;
      },
      write(bytes: Uint8Array) {
        sent.writeRaw(bytes);
        return Promise.resolve();
      },
    };
    const response = { responses: [] };
    const apis = new HandlerTable([
      handler(produce, () => prng.next() < 0.7 ? response : Promise.resolve(response)),
    ]);
    await connectionTo(stream, apis).run();
    const answers = new ByteReader(sent.toBytes());
    const correlationIds: number[] = [];
    while (answers.remaining > 0) {
      const length = answers.readInt32();
      correlationIds.push(answers.readInt32());
      answers.take(length - 4);
    }
    assert.deepEqual(correlationIds, Array.from({ length: 100 }, (_, index) => index));
  }
});

Deno.test("request frames of random sizes reach the handler intact and in order when split into random chunks", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const prng = new Prng(seed);
    const sent = Array.from(
      { length: 12 },
      () => prng.bytes(prng.below(prng.next() < 0.5 ? 300 : 2_000_000)),
    );
    const frames = new ByteWriter();
    sent.forEach((records, index) => frames.writeRaw(produceFrame(index, records)));
    const received: Uint8Array[] = [];
    const apis = new HandlerTable([
      handler(produce, ({ topicData }, { correlationId }) => {
        received[correlationId] = topicData[0]!.partitionData[0]!.records!.slice();
        return NO_RESPONSE;
      }),
    ]);
    const connection = connectionTo(arriving(frames.toBytes(), prng), apis);
    await connection.run();
    assert.deepEqual(received.map((records) => records.length), sent.map((records) => records.length));
    assert.equal(received.every((records, index) => Buffer.compare(records, sent[index]!) === 0), true);
  }
});
