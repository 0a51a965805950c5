/** Topics that take only records whose schemas are registered, as Confluent's server and Redpanda offer it. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { compressionNames } from "../../../src/common/records/compression/codec.ts";
import { parserOf } from "../../../src/common/schemas/parse.ts";
import { batch, type TestRecord } from "../../harness/batches.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, produceTo, setConfigs, tryProduce } from "../../harness/requests.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { WireClient } from "../../harness/wire.ts";

const ORDER = `{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"id","type":"int"}]}`;
const PERSON = `syntax = "proto3"; package people; message Person { message Name { string first = 1; } }`;

interface Place {
  readonly node: TestNode;
  readonly wire: WireClient;
}

function validationTest(name: string, run: (place: Place) => Promise<void>): void {
  Deno.test(`schema validation: ${name}`, async () => {
    await using node = await startNode(REST_CONFIGS);
    using wire = await WireClient.connect(node.address);
    await run({ node, wire });
  });
}

async function register({ node }: Place, subject: string, schema: string, schemaType = "AVRO") {
  const { id } = await node.rest.done("POST", `/subjects/${subject}/versions`, { schema, schemaType });
  return id as number;
}

/** What a serializer makes: 0, the id, the data. */
function serialized(id: number, ...data: number[]): Uint8Array {
  return new Uint8Array([0, 0, 0, 0, id, ...data]);
}

/** The records that are refused, by their place in the batch; nothing when it is stored. */
async function refusedOf(
  { wire }: Place,
  topic: string,
  records: readonly TestRecord[],
  options: Parameters<typeof batch>[1] = {},
): Promise<Record<number, string>> {
  const answer = await tryProduce(wire, { topic }, batch(records, options));
  if (answer.errorCode === ErrorCode.NONE) return {};
  assert.equal(answer.errorCode, ErrorCode.INVALID_RECORD, answer.errorMessage ?? "");
  return Object.fromEntries(
    answer.recordErrors!.map((one) => [one.batchIndex, one.batchIndexErrorMessage ?? ""]),
  );
}

validationTest(
  "with confluent.value.schema.validation, a value without a schema id of the topic's subject gets INVALID_RECORD",
  async (place) => {
    const { wire } = place;
    await createTopic(wire, "orders", { configs: { "confluent.value.schema.validation": "true" } });
    const good = { value: serialized(1, 2) };
    assert.deepEqual(await refusedOf(place, "orders", [good]), {
      0: "the value refers to schema 1, which is not registered",
    });
    assert.equal(await register(place, "orders-value", ORDER), 1);
    assert.equal(await register(place, "bills-value", `"string"`), 2);
    for (const compression of compressionNames) {
      const sent = [good, { value: "plain" }, { key: "k", value: null }, { value: serialized(2) }];
      assert.deepEqual(await refusedOf(place, "orders", sent, { compression }), {
        1: "the value has no schema id; expected a zero byte and a 4-byte id at its start",
        3: 'the value refers to schema 2, which is not registered under "orders-value"',
      });
      assert.deepEqual(await refusedOf(place, "orders", [good, { key: "k" }], { compression }), {});
    }
    const { responses } = await wire.send(produce, 7, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: "orders", partitionData: [{ index: 0, records: batch(["plain"]) }] }],
    });
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, ErrorCode.INVALID_RECORD, "for old clients");
    assert.equal(
      await setConfigs(wire, { topic: "orders" }, { "confluent.value.schema.validation": false }),
      null,
    );
    await produceTo(wire, { topic: "orders" }, batch(["plain"]));
  },
);

validationTest(
  "pipelined batches keep their order during validation, and an invalid transactional batch gets INVALID_RECORD",
  async (place) => {
    const { wire } = place;
    await register(place, "orders-value", ORDER);
    await createTopic(wire, "orders", { configs: { "redpanda.value.schema.id.validation": "true" } });
    const sent = Array.from(
      { length: 20 },
      () => produceTo(wire, { topic: "orders" }, batch([{ value: serialized(1) }])),
    );
    assert.deepEqual(await Promise.all(sent), sent.map((_, index) => index));
    await assert.rejects(openTransaction(wire, "orders", { transactionalId: "t" }), /INVALID_RECORD/);
  },
);

const strategies = {
  "Confluent's names for keys": {
    "confluent.key.schema.validation": "true",
    "confluent.key.subject.name.strategy": "io.confluent.kafka.serializers.subject.RecordNameStrategy",
    "redpanda.value.schema.id.validation": "true",
    "redpanda.value.subject.name.strategy": "TopicRecordNameStrategy",
  },
  "Redpanda's names for keys": {
    "redpanda.key.schema.id.validation": "true",
    "redpanda.key.subject.name.strategy": "RecordNameStrategy",
    "confluent.value.schema.validation": "true",
    "confluent.value.subject.name.strategy": "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
  },
};

for (const [names, configs] of Object.entries(strategies)) {
  validationTest(
    `broker-side validation uses the topic's subject name strategy for keys and values, configured with ${names}`,
    async (place) => {
      const { wire } = place;
      await register(place, "shop.Order", ORDER);
      await register(place, "people-people.Person.Name", PERSON, "PROTOBUF");
      const { guid } = (await place.node.rest.ask("GET", "/subjects/shop.Order/versions/1", {
        headers: { "confluent-accept-unknown-properties": "true" },
      })).body;
      await createTopic(wire, "people", { configs });
      const name = serialized(2, 4, 0, 0);
      const person = serialized(2, 0);
      const header = new Uint8Array([
        1,
        ...(guid.replaceAll("-", "").match(/../g).map((one: string) => parseInt(one, 16))),
      ]);
      const refused = await refusedOf(place, "people", [
        { key: serialized(1, 2), value: name },
        { key: serialized(1, 2), value: person },
        { key: "\x02", value: name, headers: [["__key_schema_id", header]] },
        { key: person, value: null },
      ]);
      assert.deepEqual(refused, {
        1: 'the value refers to schema 2, which is not registered under "people-people.Person"',
        3: 'the key refers to schema 2, which is not registered under "people.Person"',
      });
    },
  );
}

validationTest(
  "with schema.data.validation, a value that does not match its schema is refused, and the log omits its content",
  async (place) => {
    const { wire } = place;
    await register(place, "orders-value", ORDER);
    const configs = { "confluent.value.schema.validation": "true", "schema.data.validation": "true" };
    await createTopic(wire, "orders", { configs });
    const data = (await parserOf("AVRO"))(ORDER, new Map()).encode(`{"id":7}`);
    const refused = await refusedOf(place, "orders", [
      { value: serialized(1, ...data) },
      { value: serialized(1, ...encodeUtf8("something else")) },
    ]);
    assert.deepEqual(Object.keys(refused), ["1"]);
    assert.match(refused[1]!, /^the value does not match schema 1: /);
    // The rest of the message may quote the record.
    assert.match(place.node.log.join("\n"), /refused a request .*does not match schema 1"/);
  },
);
