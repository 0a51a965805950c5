/**
 * `POST /transactions`: stores records of several topics, all or none.
 *
 * Each request is one Kafka transaction, with a transactional id from the node's pool. Schemas that the records
 * register stay registered if the transaction aborts.
 */

import { addTo, sum } from "../../../../../common/core/collections/lists.ts";
import type { Sender } from "../../../sender.ts";
import { JSON_TYPE } from "../../body/body.ts";
import { MAX_BATCH_RECORDS, type RestContext } from "../../context.ts";
import { Problem } from "../../../../admin/problem.ts";
import { route } from "../../route.ts";
import { type Infer, integer, InvalidValue, list, mapOf, named, struct } from "../../../../admin/schema.ts";
import { readValue, receipt } from "../../serve.ts";
import { place, placeOf } from "./produce.ts";
import { MAX_RECORD_BYTES } from "./producers.ts";
import { partitionerChoice } from "../../../../admin/records/input/topic_writer.ts";
import type { PartitionerChoice } from "../../../../../client/partitioner.ts";
import { bodyWithRecords, encodedRecords, newRecord, type SentRecord } from "./read_records.ts";
import { produceAtomically } from "../../../../admin/records/operations.ts";
import { declaredBy } from "../../mount.ts";

const MAX_TOPICS = 1_000;

const newTransaction = named(
  "NewTransaction",
  struct({
    topics: mapOf(list(newRecord, { minItems: 1, maxItems: MAX_BATCH_RECORDS }), {
      description: "The records by topic.",
      maxProperties: MAX_TOPICS,
    }),
  }),
);

const committedPlace = struct({ ...place, offset: integer({ minimum: 0 }) });
const committed = named(
  "Committed",
  struct(
    { topics: mapOf(list(committedPlace)) },
    { description: "The partition and offset of each record, in their order." },
  ),
);

/** A record and the topic that it is for. */
interface TopicRecord {
  readonly topic: string;
  readonly record: SentRecord;
}

export const transactionRoute = route({
  ...declaredBy(produceAtomically),
  query: { partitioner: partitionerChoice },
  rawBody: { contentTypes: { [JSON_TYPE]: newTransaction } },
  success: { status: 200, description: "Everything is stored.", schema: committed },
  problems: [404, 413, 422],
  async handle({ request, sender, query: { partitioner } }, rest) {
    const utf8 = await rest.bodies.readUtf8(request, rest.http.config.get("http.max.body.bytes"), sender);
    const body = await bodyWithRecords(utf8, 2, rest.http);
    const records = await choosePartitions(
      await parseAndEncodeRecords(body, rest, sender),
      rest,
      partitioner,
    );
    const options = {
      createsTopics: rest.http.config.get("auto.create.topics.enable"),
      maxRequestBytes: MAX_RECORD_BYTES,
    };
    const results = await rest.alone(
      (cluster) =>
        rest.transactions.run(
          cluster,
          (transactionalId) => produceAtomically.run(cluster, records, { ...options, transactionalId }),
        ),
      rest.waiting,
    );
    const topics = new Map<string, Infer<typeof committedPlace>[]>();
    for (const [index, { topic, record }] of records.entries()) {
      addTo(topics, topic, { ...placeOf(results[index]!, record), offset: results[index]!.offset });
    }
    return receipt(rest, 200, { topics: Object.fromEntries(topics) });
  },
});

async function choosePartitions(
  records: readonly TopicRecord[],
  { writers }: RestContext,
  chosen: PartitionerChoice | undefined,
): Promise<TopicRecord[]> {
  const placed = new Map<TopicRecord, SentRecord>();
  for (const [topic, all] of Map.groupBy(records, ({ topic }) => topic)) {
    const ofTopic = await writers.place(topic, all.map(({ record }) => record), chosen);
    for (const [index, record] of ofTopic.records.entries()) placed.set(all[index]!, record);
  }
  return records.map((one) => ({ topic: one.topic, record: placed.get(one)! }));
}

async function parseAndEncodeRecords(
  body: unknown,
  rest: RestContext,
  sender: Sender,
): Promise<TopicRecord[]> {
  const { topics } = readValue(newTransaction, body);
  const count = sum(Object.values(topics).map((ofTopic) => ofTopic.length));
  if (count === 0) throw new Problem(422, "the request body has no records; send at least one");
  if (count > MAX_BATCH_RECORDS) {
    throw new Problem(413, `the request has ${count} records; the limit is ${MAX_BATCH_RECORDS}`);
  }
  const records: TopicRecord[] = [];
  for (const [topic, ofTopic] of Object.entries(topics)) {
    const encoded = await encodedRecords(ofTopic, { rest, sender, topic }, (index, make) => {
      try {
        return make();
      } catch (error) {
        if (!(error instanceof InvalidValue)) throw error;
        throw new Problem(422, `topics.${topic}[${index}]: ${error.message}`);
      }
    });
    for (const record of encoded) records.push({ topic, record });
  }
  return records;
}
