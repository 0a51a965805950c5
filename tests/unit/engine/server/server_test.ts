/** The server as a client sees it: framing, order, limits, back-pressure, refusal and drain, over memory. */

import assert from "node:assert/strict";
import { ByteReader, ByteWriter, concatenate } from "../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import type { Connection } from "../../../../src/common/platform/network/network.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { codecOf, isFlexible } from "../../../../src/common/protocol/codec.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { requestHeader } from "../../../../src/common/protocol/header.ts";
import { produce } from "../../../../src/common/protocol/messages/00_produce.ts";
import { apiVersions } from "../../../../src/common/protocol/messages/18_api_versions.ts";
import { listGroups } from "../../../../src/common/protocol/messages/16_list_groups.ts";
import { leaveGroup } from "../../../../src/common/protocol/messages/13_leave_group.ts";
import { heartbeat } from "../../../../src/common/protocol/messages/12_heartbeat.ts";
import type { Api } from "../../../../src/common/protocol/schema.ts";
import { handlerTable } from "../../../../src/engine/server/shared_apis/api_versions.ts";
import { type Handler, handler, NO_RESPONSE } from "../../../../src/engine/server/handlers.ts";
import { Server, type ServerLimits } from "../../../../src/engine/server/server.ts";
import { until } from "../../../harness/eventually.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";

const platform = denoPlatform();
const noFeatures = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: -1 });

const limits: ServerLimits = {
  maxRequestBytes: 100_000,
  maxConnections: 100,
  maxConnectionsPerIp: 100,
  maxIdleMs: 600_000,
  maxInFlight: 8,
};

async function withServer(
  handlers: readonly Handler[],
  task: (connect: () => Promise<Connection>, server: Server) => Promise<void>,
  changed: Partial<ServerLimits> = {},
): Promise<void> {
  const network = new MemoryNetwork();
  const server = new Server({
    random: NO_JITTER,
    network,
    clock: platform.clock,
    timers: platform.timers,
    logger: silentLogger,
    limits: { ...limits, ...changed },
  });
  const address = server.bind("TEST", { host: "memory", port: 0 });
  server.serve("TEST", handlerTable(handlers, noFeatures, { clusterId: "here", nodeId: 1 }));
  try {
    await task(() => network.connect(address), server);
  } finally {
    await server.stop(0);
  }
}

function frame(api: Api, version: number, correlationId: number, body: unknown): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt32(0);
  codecOf(requestHeader, isFlexible(api.request, version) ? 2 : 1).encode(writer, {
    requestApiKey: api.key,
    requestApiVersion: version,
    correlationId,
    clientId: "test",
  });
  codecOf(api.request, version).encode(writer, body as never);
  writer.setInt32(0, writer.position - 4);
  return writer.toBytes();
}

/** Reads `count` response frames; fewer when the connection ends. */
async function responses(connection: Connection, count: number): Promise<ByteReader[]> {
  const found: ByteReader[] = [];
  let held = new Uint8Array(0);
  const space = new Uint8Array(4096);
  while (found.length < count) {
    const length = await connection.read(space);
    if (length === 0) break;
    held = new Uint8Array([...held, ...space.subarray(0, length)]);
    while (held.length >= 4) {
      const size = new DataView(held.buffer).getInt32(0);
      if (held.length < 4 + size) break;
      found.push(new ByteReader(held.slice(4, 4 + size)));
      held = held.slice(4 + size);
    }
  }
  return found;
}

const heartbeatBody = { groupId: "g", generationId: 1, memberId: "m" };

Deno.test("responses are sent in request order even if the handlers finish in a different order", async () => {
  const finish: (() => void)[] = [];
  const slowThenFast = handler(heartbeat, (request) => {
    if (request.generationId === 0) return { errorCode: 0 };
    return new Promise((resolve) => finish.push(() => resolve({ errorCode: request.generationId })));
  }, { overlap: "same" });
  await withServer([slowThenFast], async (connect) => {
    const connection = await connect();
    const sent = [2, 1, 0].map((generationId, index) =>
      frame(heartbeat, 4, index, { ...heartbeatBody, generationId })
    );
    for (const one of sent) await connection.write(one);
    await until(() => finish.length >= 2, "two requests");
    finish[1]!();
    finish[0]!();
    const readers = await responses(connection, 3);
    assert.deepEqual(readers.map((reader) => reader.readInt32()), [0, 1, 2]);
    connection.close();
  });
});

Deno.test("five pipelined responses that become ready at the same time are sent in a single socket write", async () => {
  const replicated = Promise.withResolvers<{ errorCode: number }>();
  let waiting = 0;
  const waits = handler(heartbeat, () => {
    waiting++;
    return replicated.promise;
  }, { overlap: "same" });
  await withServer([waits], async (connect) => {
    const connection = await connect();
    for (let id = 0; id < 5; id++) await connection.write(frame(heartbeat, 4, id, heartbeatBody));
    await until(() => waiting === 5, "five requests");
    const space = new Uint8Array(4096);
    const firstRead = connection.read(space);
    replicated.resolve({ errorCode: 0 });
    const length = await firstRead;
    assert.equal(length, 5 * (4 + new ByteReader(space).readInt32()));
    connection.close();
  });
});

Deno.test("a pipelined request starts only after earlier requests on its connection finish, unless they are of the same API and may overlap", async () => {
  const log: string[] = [];
  const finish: (() => void)[] = [];
  const slowly = (name: string) => () => {
    log.push(name);
    return new Promise<{ errorCode: number }>((resolve) => finish.push(() => resolve({ errorCode: 0 })));
  };
  const handlers = [
    handler(heartbeat, slowly("change")),
    handler(leaveGroup, async () => ({ ...await slowly("append")(), members: [] }), {
      overlap: "same",
    }),
    handler(listGroups, async () => ({ ...await slowly("read")(), groups: [] }), { overlap: "same" }),
  ];
  await withServer(handlers, async (connect) => {
    const connection = await connect();
    const append = frame(leaveGroup, 3, 0, { groupId: "g", members: [] });
    const change = frame(heartbeat, 4, 0, heartbeatBody);
    const read = frame(listGroups, 2, 0, {});
    const sent = [append, append, read, read, change, append];
    await connection.write(new Uint8Array(sent.flatMap((one) => [...one])));
    for (const step of [["append", "append"], ["read", "read"], ["change"], ["append"]]) {
      await until(() => log.length >= step.length, step.join());
      // Time for what must not begin yet.
      await platform.timers.sleep(10);
      assert.deepEqual(log.splice(0), step);
      for (const one of finish.splice(0)) one();
    }
    assert.equal((await responses(connection, sent.length)).length, sent.length);
    connection.close();
  });
});

Deno.test("trailing bytes after a request are ignored, because librdkafka 2.2 to 2.16 sends them", async () => {
  const echo = handler(heartbeat, (request) => ({ errorCode: request.generationId }));
  await withServer([echo], async (connect) => {
    const connection = await connect();
    const plain = frame(heartbeat, 4, 9, { ...heartbeatBody, generationId: 3 });
    const longer = new Uint8Array([...plain, 0, 0, 0]);
    new DataView(longer.buffer).setInt32(0, longer.length - 4);
    await connection.write(longer);
    await connection.write(plain);
    const answers = await responses(connection, 2);
    assert.deepEqual(answers.map((reader) => reader.readInt32()), [9, 9]);
    connection.close();
  });
});

Deno.test("requests that arrive byte by byte, or many in one chunk, all get responses", async () => {
  const echo = handler(heartbeat, (request) => ({ errorCode: request.generationId }));
  await withServer([echo], async (connect) => {
    const connection = await connect();
    const one = frame(heartbeat, 0, 7, { ...heartbeatBody, generationId: 3 });
    for (const byte of one) await connection.write(new Uint8Array([byte]));
    const many = Array.from({ length: 50 }, (_, index) => frame(heartbeat, 4, index, heartbeatBody));
    const piece = new Uint8Array(many.reduce((sum, part) => sum + part.length, 0));
    let at = 0;
    for (const part of many) {
      piece.set(part, at);
      at += part.length;
    }
    await connection.write(piece);
    const [first, ...rest] = await responses(connection, 51);
    assert.equal(first!.readInt32(), 7);
    assert.deepEqual(rest.map((reader) => reader.readInt32()), many.map((_, index) => index));
    connection.close();
  });
});

Deno.test("for a client that reads no responses, the server stops handling requests, and resumes when the client reads", async () => {
  let handled = 0;
  const count = handler(listGroups, () => {
    handled++;
    const groups = Array.from(
      { length: 2000 },
      (_, index) => ({ groupId: `group-${index}`, protocolType: "consumer" }),
    );
    return { errorCode: 0, groups };
  });
  await withServer([count], async (connect) => {
    const connection = await connect();
    const sending = (async () => {
      for (let index = 0; index < 100; index++) await connection.write(frame(listGroups, 2, index, {}));
    })();
    await platform.timers.sleep(50);
    assert.ok(handled < 60, `handled ${handled} of 100 requests although nothing was read`);
    const readers = await responses(connection, 100);
    await sending;
    assert.equal(readers.length, 100);
    assert.equal(handled, 100);
    connection.close();
  });
});

Deno.test("a malformed request closes only its own connection", async () => {
  const echo = handler(heartbeat, () => ({ errorCode: 0 }));
  const int32 = (value: number) => [value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255];
  const broken: Record<string, Uint8Array> = {
    "a negative length": new Uint8Array(int32(-1)),
    "a length above the limit": new Uint8Array(int32(100_001)),
    "a length below a header": new Uint8Array([...int32(4), 0, 0, 0, 0]),
    "an unknown API key": new Uint8Array([...int32(8), 0x7f, 0xff, 0, 0, 0, 0, 0, 1]),
    "a version that is not served": new Uint8Array([...int32(8), 0, 12, 0, 99, 0, 0, 0, 1]),
    "a truncated body": new Uint8Array([...int32(12), 0, 12, 0, 0, 0, 0, 0, 1, 0, 1, 65, 0]),
  };
  await withServer([echo], async (connect, server) => {
    const bystander = await connect();
    for (const [name, bytes] of Object.entries(broken)) {
      const connection = await connect();
      await connection.write(bytes);
      assert.equal((await responses(connection, 1)).length, 0, `${name} must not be answered`);
    }
    assert.equal(server.stats.protocolErrors, Object.keys(broken).length);
    await bystander.write(frame(heartbeat, 4, 5, heartbeatBody));
    assert.equal((await responses(bystander, 1))[0]!.readInt32(), 5);
    bystander.close();
  });
});

Deno.test("ApiVersions: an unknown version gets a v0 response with UNSUPPORTED_VERSION and the supported versions (KIP-511)", async () => {
  await withServer([], async (connect) => {
    const connection = await connect();
    const writer = new ByteWriter();
    writer.writeInt32(8);
    writer.writeInt16(18);
    writer.writeInt16(99);
    writer.writeInt32(42);
    await connection.write(writer.toBytes());
    const [reader] = await responses(connection, 1);
    assert.equal(reader!.readInt32(), 42);
    const answer = codecOf(apiVersions.response, 0).decode(reader!);
    assert.equal(answer.errorCode, ErrorCode.UNSUPPORTED_VERSION);
    assert.deepEqual(answer.apiKeys, [{ apiKey: 18, minVersion: 0, maxVersion: 5 }]);
    assert.equal(reader!.remaining, 0);
    connection.close();
  });
});

Deno.test("ApiVersions lists the registered APIs and their versions, and uses response header v0 even when flexible", async () => {
  const echo = handler(heartbeat, () => ({ errorCode: 0 }), {
    versions: { min: 1, max: 3 },
    advertisedMin: 0,
    isOwn: false,
  });
  await withServer([echo], async (connect) => {
    const connection = await connect();
    const software = { clientSoftwareName: "test", clientSoftwareVersion: "1.0" };
    await connection.write(frame(apiVersions, 4, 9, software));
    await connection.write(frame(apiVersions, 3, 10, { ...software, clientSoftwareName: "-bad-" }));
    const [good, bad] = await responses(connection, 2);
    assert.equal(good!.readInt32(), 9);
    assert.deepEqual(codecOf(apiVersions.response, 4).decode(good!).apiKeys, [
      { apiKey: 12, minVersion: 0, maxVersion: 3 },
      // Those for logins are everywhere.
      { apiKey: 17, minVersion: 0, maxVersion: 1 },
      { apiKey: 18, minVersion: 0, maxVersion: 5 },
      { apiKey: 36, minVersion: 0, maxVersion: 2 },
    ]);
    bad!.readInt32();
    assert.equal(codecOf(apiVersions.response, 3).decode(bad!).errorCode, ErrorCode.INVALID_REQUEST);
    connection.close();
  });
});

Deno.test("ApiVersions with the wrong cluster id or node id gets REBOOTSTRAP_REQUIRED (KIP-1242)", async () => {
  await withServer([], async (connect) => {
    const connection = await connect();
    const meant = [
      [null, -1, ErrorCode.NONE],
      ["here", 1, ErrorCode.NONE],
      ["here", 2, ErrorCode.REBOOTSTRAP_REQUIRED],
      ["there", 1, ErrorCode.REBOOTSTRAP_REQUIRED],
      ["here", -1, ErrorCode.INVALID_REQUEST],
      [null, 1, ErrorCode.INVALID_REQUEST],
    ] as const;
    for (const [clusterId, nodeId] of meant) {
      const software = { clientSoftwareName: "test", clientSoftwareVersion: "1.0" };
      await connection.write(frame(apiVersions, 5, 1, { ...software, clusterId, nodeId }));
    }
    const answers = await responses(connection, meant.length);
    const errorCodes = answers.map((reader) => {
      reader.readInt32();
      return codecOf(apiVersions.response, 5).decode(reader).errorCode;
    });
    assert.deepEqual(errorCodes, meant.map(([, , errorCode]) => errorCode));
    connection.close();
  });
});

Deno.test("a request without a response does not disturb the order of the others (Produce with acks=0)", async () => {
  const silentAtOne = handler(
    heartbeat,
    (request) => request.generationId === 1 ? NO_RESPONSE : { errorCode: 0 },
  );
  await withServer([silentAtOne], async (connect) => {
    const connection = await connect();
    for (const generationId of [0, 1, 2]) {
      await connection.write(frame(heartbeat, 4, generationId, { ...heartbeatBody, generationId }));
    }
    assert.deepEqual((await responses(connection, 2)).map((reader) => reader.readInt32()), [0, 2]);
    connection.close();
  });
});

Deno.test("connections above max.connections are refused, and idle ones are closed after connections.max.idle.ms", async () => {
  await withServer([], async (connect, server) => {
    const first = await connect();
    const second = await connect();
    const third = await connect();
    assert.equal((await responses(third, 1)).length, 0);
    assert.equal(server.stats.connectionsRefused, 1);
    assert.equal((await responses(first, 1)).length, 0);
    assert.equal((await responses(second, 1)).length, 0);
  }, { maxConnections: 2, maxIdleMs: 150 });
});

Deno.test("a stopping server responds to received requests before it closes", async () => {
  let finish: (() => void) | undefined;
  const slow = handler(heartbeat, () => new Promise((resolve) => finish = () => resolve({ errorCode: 0 })));
  await withServer([slow], async (connect, server) => {
    const connection = await connect();
    await connection.write(frame(heartbeat, 4, 1, heartbeatBody));
    await until(() => finish !== undefined, "a request");
    const stopped = server.stop(10_000);
    finish!();
    assert.equal((await responses(connection, 1))[0]!.readInt32(), 1);
    await stopped;
    assert.equal(server.stats.connectionsOpen, 0);
  });
});

Deno.test("a connection that was being accepted when the server stopped is not served", async () => {
  let calls = 0;
  const counting = handler(heartbeat, () => {
    calls++;
    return { errorCode: 0 };
  });
  await withServer([counting], async (connect, server) => {
    const connecting = connect();
    await server.stop(10_000);
    const connection = await connecting;
    const sent = connection.write(frame(heartbeat, 4, 1, heartbeatBody)).catch(() => {});
    assert.equal((await responses(connection, 1)).length, 0);
    await sent;
    assert.deepEqual([calls, server.stats.connectionsOpen], [0, 0]);
  });
});

/** Fails at once for generation 1, and later for others. */
const failing = handler(heartbeat, (request) => {
  if (request.generationId === 1) throw new Error("broken on purpose");
  return platform.timers.sleep(5).then(() => Promise.reject(new Error("broken later, on purpose")));
});

Deno.test("a request whose handler throws gets UNKNOWN_SERVER_ERROR, and its connection stays open", async () => {
  await withServer([failing], async (connect) => {
    const connection = await connect();
    for (const generationId of [1, 2]) {
      await connection.write(frame(heartbeat, 0, generationId, { ...heartbeatBody, generationId }));
      const [response] = await responses(connection, 1);
      assert.equal(response!.readInt32(), generationId);
      assert.equal(response!.readInt16(), ErrorCode.UNKNOWN_SERVER_ERROR);
    }
    await connection.write(frame(apiVersions, 0, 3, {}));
    assert.equal((await responses(connection, 1))[0]!.readInt32(), 3);
    connection.close();
  });
});

Deno.test("a handler failure closes the connection if the client expects no response, or the server is stopping", async () => {
  const broken = handler(produce, () => Promise.reject(new Error("broken on purpose")));
  const late = Promise.withResolvers<never>();
  await withServer([broken, handler(heartbeat, () => late.promise)], async (connect, server) => {
    const producer = await connect();
    const records = { transactionalId: null, acks: 0, timeoutMs: 1_000, topicData: [] };
    await producer.write(frame(produce, 3, 1, records));
    assert.equal((await responses(producer, 1)).length, 0);
    const connection = await connect();
    await connection.write(frame(heartbeat, 0, 1, heartbeatBody));
    await until(() => server.stats.of(heartbeat).requests === 1, "a request");
    const stopped = server.stop(10_000);
    late.reject(new Error("broken later, on purpose"));
    assert.equal((await responses(connection, 1)).length, 0);
    await stopped;
  });
});

Deno.test("a client that does not read its response is disconnected after the idle timeout", async () => {
  const large = handler(listGroups, () => {
    const groups = Array.from({ length: 20_000 }, (_, index) => ({
      groupId: `group-${index}`,
      protocolType: "consumer",
    }));
    return { errorCode: 0, groups };
  });
  await withServer([large], async (connect, server) => {
    const connection = await connect();
    await connection.write(frame(listGroups, 2, 1, {}));
    await until(() => server.stats.connectionsOpen === 0, "the end of the connection");
    connection.close();
  }, { maxIdleMs: 150 });
});

Deno.test("work deferred to the last of several pipelined requests is recorded as handler time, not as response send time", async () => {
  const slowWrite = () => {
    const endMs = platform.clock.monotonicMs() + 20;
    while (platform.clock.monotonicMs() < endMs);
  };
  const deferring = handler(heartbeat, (_request, { connection }) => {
    assert.ok(connection.deferToLastPipelined!(slowWrite));
    return { errorCode: 0 };
  });
  await withServer([deferring], async (connect, server) => {
    const connection = await connect();
    await connection.write(concatenate([0, 1].map((id) => frame(heartbeat, 4, id, heartbeatBody))));
    await responses(connection, 2);
    const { local } = server.stats.of(heartbeat);
    await until(() => local.counts.reduce((sum, count) => sum + count) === 2, "both requests to be counted");
    assert.ok(local.sumMs >= 40, `${local.sumMs} ms in the handlers`);
    connection.close();
  });
});
