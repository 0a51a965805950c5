/** The protocol itself: versions, pipelining, and what a client gets that speaks it wrongly. */

import assert from "node:assert/strict";
import { ByteWriter } from "../../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { apiByKey } from "../../harness/all_apis.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { freshTopic } from "../../harness/requests.ts";
import { decodeResponse, encodeRequest, framed, type WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());
const software = { clientSoftwareName: "wire-test", clientSoftwareVersion: "1.0" };

async function advertised(client: WireClient): Promise<Map<number, { min: number; max: number }>> {
  const { apiKeys } = await client.send(apiVersions, 4, software);
  return new Map(apiKeys.map((one) => [one.apiKey, { min: one.minVersion, max: one.maxVersion }]));
}

for (let version = 0; version <= 4; version++) {
  test(`api versions v${version}: lists the APIs with their ranges`, async (client) => {
    const { errorCode, apiKeys } = await client.send(apiVersions, version, software);
    assert.equal(errorCode, ErrorCode.NONE);
    const produce = apiKeys.find((one) => one.apiKey === 0)!;
    assert.deepEqual([produce.minVersion, produce.maxVersion], [0, 13]);
    for (const { apiKey, minVersion, maxVersion } of apiKeys) {
      const api = apiByKey(apiKey);
      assert.ok(api, `API ${apiKey} is declared`);
      assert.ok(minVersion <= maxVersion && maxVersion <= api.request.versions.max, api.name);
    }
    assert.ok(
      !apiKeys.some((one) => one.apiKey === 22 && one.maxVersion > 5),
      "InitProducerId v6 is unstable",
    );
  });
}

test("api versions: advertises the API keys and minimum versions that common clients need from a single broker", async (client) => {
  const served = await advertised(client);
  const needed = [0, 1, 2, 3, 10, 18, 19, 20, 21, 22, 23, 32, 33, 35, 37, 44, 60, 61, 74, 75];
  assert.deepEqual(needed.filter((key) => !served.has(key)), []);
  // Fetch 4, ListOffsets 1, CreateTopics 2: the lowest that kafkajs, kafka-python and librdkafka send.
  assert.deepEqual([served.get(1), served.get(2)?.min, served.get(19)?.min], [{ min: 4, max: 18 }, 1, 2]);
});

test("api versions: an unknown version gets a version 0 response with the supported versions (KIP-511)", async (client) => {
  const request = encodeRequest(apiVersions, 4, software, { correlationId: 77 });
  new DataView(request.buffer, request.byteOffset).setInt16(2, 99);
  await client.write(framed(request));
  const response = decodeResponse(apiVersions, 0, (await client.readFrame())!);
  assert.equal(response.errorCode, ErrorCode.UNSUPPORTED_VERSION);
  const own = response.apiKeys.find((one) => one.apiKey === 18)!;
  assert.deepEqual([own.minVersion, own.maxVersion], [0, 5]);
  // The connection goes on.
  assert.ok((await advertised(client)).size > 10);
});

test("requests of one connection take effect in the order in which they were sent", async (client) => {
  await new GroupMember(client, "order").untilCoordinated();
  for (let round = 0; round < 5; round++) {
    const name = freshTopic("order");
    const groupId = freshTopic("group");
    const offsetsOf = (committedOffset: number) => ({
      groupId,
      memberId: "",
      topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: null }] }],
    });
    const wanted = { groupId, topics: [{ name, partitionIndexes: [0] }] };
    const [, known, , first, , second, , gone] = await Promise.all([
      client.send(createTopics, 5, {
        topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 5_000,
      }),
      client.send(metadata, 5, { topics: [{ name }], allowAutoTopicCreation: false }),
      client.send(offsetCommit, 5, offsetsOf(1)),
      client.send(offsetFetch, 5, wanted),
      client.send(offsetCommit, 5, offsetsOf(2)),
      client.send(offsetFetch, 5, wanted),
      client.send(deleteTopics, 4, { topicNames: [name], timeoutMs: 5_000 }),
      client.send(metadata, 5, { topics: [{ name }], allowAutoTopicCreation: false }),
    ]);
    assert.equal(known.topics[0]!.errorCode, ErrorCode.NONE);
    assert.equal(first.topics[0]!.partitions[0]!.committedOffset, 1);
    assert.equal(second.topics[0]!.partitions[0]!.committedOffset, 2);
    assert.equal(gone.topics[0]!.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }
});

test("api versions: an invalid client software name gets INVALID_REQUEST (KIP-511)", async (client) => {
  for (const name of ["", "bad name", "-x"]) {
    const { errorCode } = await client.send(apiVersions, 4, { ...software, clientSoftwareName: name });
    assert.equal(errorCode, ErrorCode.INVALID_REQUEST, `"${name}"`);
  }
});

test("requests: pipelined requests get their responses in order", async (client) => {
  const sends = Array.from(
    { length: 300 },
    (_, index) =>
      index % 2 === 0
        ? client.send(metadata, 12, { topics: [], allowAutoTopicCreation: false })
        : client.send(apiVersions, 3, software),
  );
  assert.equal((await Promise.all(sends)).length, 300);
});

test("requests: a request that arrives one byte at a time gets a normal response", async (client) => {
  const frame = framed(encodeRequest(apiVersions, 3, software, { correlationId: 5 }));
  for (const byte of frame) {
    await client.write(Uint8Array.of(byte));
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  assert.equal(decodeResponse(apiVersions, 3, (await client.readFrame())!).errorCode, ErrorCode.NONE);
});

test("requests: a request with a null, empty or 1000-character client id is served", async (client) => {
  for (const clientId of [null, "", "x".repeat(1000)]) {
    await client.write(framed(encodeRequest(apiVersions, 2, {}, { correlationId: 9, clientId })));
    assert.equal(decodeResponse(apiVersions, 2, (await client.readFrame())!).errorCode, ErrorCode.NONE);
  }
});

test("requests: unknown tagged fields are skipped (KIP-482)", async (client) => {
  const request = encodeRequest(
    metadata,
    12,
    { topics: [], allowAutoTopicCreation: false },
    { correlationId: 3 },
  );
  // The body ends in its section of tagged fields, which is empty: one of tag 99 with three bytes instead.
  const extended = new Uint8Array(request.length + 5);
  extended.set(request);
  extended.set([1, 99, 3, 7, 7, 7], request.length - 1);
  await client.write(framed(extended));
  assert.equal(decodeResponse(metadata, 12, (await client.readFrame())!).brokers.length, 1);
});

/** A frame with a header of version 1 and any content. */
function rawRequest(apiKey: number, version: number, content: Uint8Array = new Uint8Array(0)): Uint8Array {
  const writer = new ByteWriter(64);
  writer.writeInt16(apiKey);
  writer.writeInt16(version);
  writer.writeInt32(1);
  writer.writeInt16(-1);
  writer.writeRaw(content);
  return framed(writer.written);
}

const wrong: [string, Uint8Array][] = [
  ["an API that there is not", rawRequest(999, 0)],
  ["a negative API key", rawRequest(-1, 0)],
  ["a version above the range", rawRequest(3, 99)],
  ["a version below the range", rawRequest(1, 3)],
  ["a negative version", rawRequest(3, -1)],
  ["an API of the controller", rawRequest(52, 0)],
  ["a body that ends too early", rawRequest(3, 1)],
  ["an array longer than the frame", rawRequest(3, 1, Uint8Array.of(0x7f, 0xff, 0xff, 0xff))],
  [
    "a negative array where null is not allowed",
    rawRequest(0, 3, Uint8Array.of(0xff, 0xff, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xff)),
  ],
  ["a string longer than the frame", rawRequest(3, 1, Uint8Array.of(0, 0, 0, 1, 0x7f, 0xff))],
  ["a length of zero", Uint8Array.of(0, 0, 0, 0)],
  ["a negative length", Uint8Array.of(0xff, 0xff, 0xff, 0xff)],
  ["a length of 2 GB", Uint8Array.of(0x7f, 0xff, 0xff, 0xff)],
  ["a frame shorter than a header", Uint8Array.of(0, 0, 0, 3, 0, 0, 0)],
  ["HTTP", new TextEncoder().encode("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")],
  ["TLS", Uint8Array.of(0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xfc, 0x03, 0x03)],
];

for (const [what, bytes] of wrong) {
  test(
    `requests: ${what} makes the broker close the sender's connection, while new connections still work`,
    async (client, connect) => {
      await client.write(bytes);
      assert.ok(await client.isClosedByBroker());
      assert.ok((await advertised(await connect())).size > 10);
    },
  );
}

test("requests: extra bytes after a request body, as librdkafka 2.2 to 2.16 sends, are ignored", async (client) => {
  await client.write(rawRequest(18, 0, Uint8Array.of(1, 2, 3)));
  assert.equal(decodeResponse(apiVersions, 0, (await client.readFrame())!).errorCode, ErrorCode.NONE);
  assert.ok((await advertised(client)).size > 10);
});

for (let version = 0; version <= 6; version++) {
  test(`find coordinator v${version}: returns one result for each requested group key`, async (client) => {
    const response = await client.send(findCoordinator, version, {
      key: "group",
      keyType: 0,
      coordinatorKeys: ["group", "other"],
    });
    const codes = version >= 4 ? response.coordinators.map((one) => one.errorCode) : [response.errorCode];
    assert.equal(codes.length, version >= 4 ? 2 : 1);
    // Apache Kafka too says COORDINATOR_NOT_AVAILABLE until its offsets topic is there.
    for (const code of codes) {
      assert.ok([ErrorCode.NONE, ErrorCode.COORDINATOR_NOT_AVAILABLE].includes(code as 0));
    }
  });
}

test("api versions: supportedFeatures and finalizedFeatures list exactly the features that the broker implements", async (client) => {
  const { supportedFeatures, finalizedFeatures } = await client.send(apiVersions, 4, software);
  const served = [
    ...["eligible.leader.replicas.version", "group.version", "kraft.version", "metadata.version"],
    "share.version",
    "streams.version",
    "transaction.version",
  ];
  for (const features of [supportedFeatures, finalizedFeatures]) {
    assert.deepEqual(features.map(({ name }) => name).sort(), served);
  }
});
