/** Schemas and records that are small and cost much; see {@link file://./offenders.ts}. Tests use them, too. */

import { concatenate } from "../../../src/common/core/bytes/byte_writer.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import type { SchemaType } from "../../../src/common/schemas/schema.ts";
import { withId } from "../../../src/common/schemas/wire_format.ts";
import { createThem, openClient, tally, type Target } from "./offending_client.ts";

export interface CostlyRecord {
  readonly schemaType: SchemaType;
  readonly schema: string;
  data(): Uint8Array;
}

const numbered = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));
const json = (schema: object, text: () => string): CostlyRecord => ({
  schemaType: "JSON",
  schema: JSON.stringify(schema),
  data: () => encodeUtf8(text()),
});
const twice = (index: number) => ({ allOf: numbered(2, () => ({ $ref: `#/definitions/${index}` })) });

export const costlyRecords = {
  "an Avro array that claims four billion nulls": {
    schemaType: "AVRO",
    schema: `{"type":"array","items":"null"}`,
    data: () => concatenate([Uint8Array.of(0x80, 0xa0, 0xd9, 0xe6, 0x1d), new Uint8Array(30_000_000)]),
  },
  "60 MB of compressed JSON": json({ type: "array" }, () => `[${"{},".repeat(20_000_000)}{}]`),
  "a JSON Schema that doubles allOf 60 times": json(
    { ...twice(0), definitions: { ...numbered(60, (index) => twice(index + 1)), 60: { type: "number" } } },
    () => "1",
  ),
  "a JSON Schema with 100 long patterns": json(
    { properties: { ...numbered(100, (index) => ({ pattern: "[a-z]{1000}".repeat(90) + index })) } },
    () => JSON.stringify({ ...numbered(100, () => "a") }),
  ),
  "a Protobuf record of 900 KB with empty items": {
    schemaType: "PROTOBUF",
    schema: `syntax = "proto3"; message M { repeated Item items = 1; } message Item { ${
      numbered(200, (index) => `string field_${index} = ${index + 1};`).join(" ")
    } }`,
    data: () => Uint8Array.from({ length: 900_001 }, (_, at) => at % 2 === 1 ? 0x0a : 0),
  },
} as const satisfies Readonly<Record<string, CostlyRecord>>;

/** Registers the schema, writes the record to a topic that checks it and to one that does not, and reads it over HTTP. */
async function offend(target: Target, name: string, { data, ...body }: CostlyRecord): Promise<string> {
  const connection = await openClient(target);
  const url = `http://127.0.0.1:${target.httpPort}`;
  const checking = { "confluent.value.schema.validation": "true", "schema.data.validation": "true" };
  const codes = [];
  for (const [topic, configs] of [[`${name}-checked`, checking], [name, {}]] as const) {
    await createThem(connection, [topic], { configs });
    const request = {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    };
    const { id, message } = await (await fetch(`${url}/subjects/${topic}-value/versions`, request)).json();
    if (id === undefined) return message;
    const batch = new BatchBuilder({ compression: "gzip" });
    batch.append({ timestamp: Date.now(), key: null, value: withId(id, data()) });
    const topicData = [{ name: topic, partitionData: [{ index: 0, records: batch.build() }] }];
    const { responses } = await connection.send(produce, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 30_000,
      topicData,
    }, { version: 11 });
    codes.push(responses[0]!.partitionResponses[0]!.errorCode);
  }
  const answer = await (await fetch(`${url}/topics/${name}/partitions/0/consume?offset=earliest`)).text();
  return `${tally(codes)}; ${/"valueProblem":"(.{0,100}?)"[,}]/.exec(answer.slice(-1_000))?.[1] ?? "read"}`;
}

export const schemaOffenders = Object.fromEntries(
  Object.entries(costlyRecords).map(([name, record], index) => [
    `schemas: ${name}`,
    (target: Target) => offend(target, `limits-schema-${index}`, record),
  ]),
);
