/**
 * The ceiling of a producer on this machine: a server that speaks Kafka's protocol, acknowledges every batch and keeps
 * none. No broker can take records from the same client faster. `deno run -A sink_server.ts PORT`
 */

import { ByteReader, ByteWriter } from "../../../src/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../../src/protocol/codec.ts";
import { requestHeader, responseHeader } from "../../../src/protocol/header.ts";
import { produce } from "../../../src/protocol/messages/00_produce.ts";
import { listOffsets } from "../../../src/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/protocol/messages/03_metadata.ts";
import { apiVersions } from "../../../src/protocol/messages/18_api_versions.ts";
import { createTopics } from "../../../src/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../src/protocol/messages/20_delete_topics.ts";
import { initProducerId } from "../../../src/protocol/messages/22_init_producer_id.ts";
import { refusalOf } from "../../../src/protocol/refusals.ts";
import type { Api, Decoded, Encodable, Message } from "../../../src/protocol/schema.ts";

/** More than the largest request of a producer. */
const BUFFER_BYTES = 4 * 2 ** 20;
const NO_ERROR = { errorCode: 0, errorMessage: null };

const address = { hostname: "127.0.0.1", port: Number(Deno.args[0]) };
const partitionCounts = new Map<string, number>();

interface Served {
  readonly api: Api;
  readonly maxVersion: number;
  readonly answer: (request: never) => unknown;
}

/** Serves an API. By default every item of a request succeeds. */
function serving<Req extends Message, Res extends Message>(
  api: Api<Req, Res>,
  maxVersion: number,
  answer = (request: Decoded<Req>): Encodable<Res> => refusalOf(api, request, NO_ERROR),
): [number, Served] {
  return [api.key, { api, maxVersion, answer }];
}

const served: ReadonlyMap<number, Served> = new Map([
  serving(produce, 9),
  serving(listOffsets, 3),
  serving(deleteTopics, 3),
  serving(initProducerId, 1, () => ({ errorCode: 0, producerId: 1, producerEpoch: 0 })),
  serving(createTopics, 3, (request) => {
    for (const { name, numPartitions } of request.topics) partitionCounts.set(name, numPartitions);
    return refusalOf(createTopics, request, NO_ERROR);
  }),
  serving(metadata, 9, ({ topics }) => ({
    brokers: [{ nodeId: 1, host: address.hostname, port: address.port }],
    controllerId: 1,
    topics: (topics ?? []).map(({ name }) => ({
      errorCode: 0,
      name,
      partitions: Array.from({ length: partitionCounts.get(name!) ?? 1 }, (_, partitionIndex) => ({
        errorCode: 0,
        partitionIndex,
        leaderId: 1,
        leaderEpoch: 0,
        replicaNodes: [1],
        isrNodes: [1],
      })),
    })),
  })),
  serving(apiVersions, 5, () => ({
    errorCode: 0,
    apiKeys: Array.from(served, ([apiKey, { maxVersion }]) => ({ apiKey, minVersion: 0, maxVersion })),
  })),
]);

function writeAnswer(writer: ByteWriter, frame: Uint8Array): void {
  const version = frame[3]!;
  const { api, answer } = served.get(frame[1]!)!;
  const reader = new ByteReader(frame);
  const flexible = isFlexible(api.request, version);
  const header = codecOf(requestHeader, flexible ? 2 : 1).decode(reader);
  const request = codecOf(api.request, version).decode(reader);
  const start = writer.position;
  writer.writeInt32(0);
  codecOf(responseHeader, flexible && api !== apiVersions ? 1 : 0).encode(writer, header);
  codecOf(api.response, version).encode(writer, answer(request as never) as never);
  writer.setInt32(start, writer.position - start - 4);
}

async function serve(connection: Deno.TcpConn): Promise<void> {
  connection.setNoDelay(true);
  const buffer = new Uint8Array(BUFFER_BYTES);
  const view = new DataView(buffer.buffer);
  for (let held = 0, count; (count = await connection.read(buffer.subarray(held))) !== null;) {
    held += count;
    const writer = new ByteWriter();
    let at = 0;
    for (let end; held - at >= 4 && (end = at + 4 + view.getInt32(at)) <= held; at = end) {
      writeAnswer(writer, buffer.subarray(at + 4, end));
    }
    if (at === 0) continue;
    buffer.copyWithin(0, at, held);
    held -= at;
    const answers = writer.toBytes();
    for (let sent = 0; sent < answers.length;) sent += await connection.write(answers.subarray(sent));
  }
}

for await (const connection of Deno.listen(address)) {
  serve(connection).catch(console.error).finally(() => connection.close());
}
