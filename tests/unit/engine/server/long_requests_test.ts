/** Requests that name thousands of things are decoded in slices, and still take effect in the order they came in. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import { codecOf } from "../../../../src/common/protocol/codec.ts";
import { requestHeader } from "../../../../src/common/protocol/header.ts";
import { produce, type ProduceRequest } from "../../../../src/common/protocol/messages/00_produce.ts";
import { heartbeat } from "../../../../src/common/protocol/messages/12_heartbeat.ts";
import type { Api } from "../../../../src/common/protocol/schema.ts";
import { handler, HandlerTable, NO_RESPONSE } from "../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../src/engine/server/server.ts";
import { until } from "../../../harness/eventually.ts";
import { NO_JITTER } from "../../../harness/no_jitter.ts";

const TOPICS = 10_000;

function frame(api: Api, version: number, body: unknown): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt32(0);
  codecOf(requestHeader, 1).encode(writer, {
    requestApiKey: api.key,
    requestApiVersion: version,
    correlationId: 1,
    clientId: "test",
  });
  codecOf(api.request, version).encode(writer, body as never);
  writer.setInt32(0, writer.position - 4);
  return writer.toBytes();
}

const beat = (memberId: string) => frame(heartbeat, 1, { groupId: "g", generationId: 1, memberId });

/** Each topic gets its own number as its records. */
const longRequest = frame(produce, 8, {
  transactionalId: null,
  acks: 0,
  timeoutMs: 0,
  topicData: Array.from({ length: TOPICS }, (_, at) => ({
    name: `topic-${at}`,
    partitionData: [{ index: 0, records: new TextEncoder().encode(`${at}`) }],
  })),
});

function isWhole({ topicData }: ProduceRequest): boolean {
  const text = new TextDecoder();
  return topicData.length === TOPICS &&
    topicData.every(({ partitionData: [one] }, at) => text.decode(one!.records!) === `${at}`);
}

Deno.test("while a long request is being decoded, other connections are served and later requests on its connection wait", async () => {
  const { clock, timers } = denoPlatform();
  const seen: string[] = [];
  let nowMs = 0;
  let turns = 0;
  const nextTurn = () => (turns++, timers.yield());
  const network = new MemoryNetwork();
  const server = new Server({
    random: NO_JITTER,
    network,
    // Time passes when somebody looks at it, so that the machine's speed does not matter.
    clock: { ...clock, monotonicMs: () => nowMs += 0.5 },
    timers: { after: timers.after.bind(timers), sleep: timers.sleep.bind(timers), yield: nextTurn },
    logger: silentLogger,
    limits: {
      maxRequestBytes: 10_000_000,
      maxConnections: 100,
      maxConnectionsPerIp: 100,
      maxIdleMs: 600_000,
      maxInFlight: 8,
    },
  });
  const address = server.bind("TEST", { host: "memory", port: 0 });
  server.serve(
    "TEST",
    new HandlerTable([
      handler(heartbeat, ({ memberId }) => {
        seen.push(memberId);
        return { errorCode: 0 };
      }),
      handler(produce, async (request, { connection }): Promise<typeof NO_RESPONSE> => {
        seen.push(`long request after ${turns > 100 ? "many turns" : `${turns} turns`}`);
        const release = connection.keepRequest!();
        await timers.yield();
        seen.push(isWhole(request) ? "whole" : "damaged");
        release();
        return NO_RESPONSE;
      }, { overlap: "same" }),
    ]),
  );
  try {
    const [busy, other] = [await network.connect(address), await network.connect(address)];
    await busy.write(new Uint8Array([...longRequest, ...beat("behind it")]));
    await other.write(beat("another client"));
    await until(() => seen.length === 4, "all requests are handled");
    assert.deepEqual(seen, ["another client", "long request after many turns", "whole", "behind it"]);
  } finally {
    await server.stop(0);
  }
});
