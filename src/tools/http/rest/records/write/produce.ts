/**
 * `POST /topics/{topic}/produce`: stores one record, or many. The write is not atomic: if only some records are stored,
 * the status is 207.
 */

import { encodeUtf8 } from "../../../../../common/core/bytes/utf8.ts";
import { printExact, WrittenJson } from "../../../../../common/core/text/exact_json.ts";
import type { SendResult } from "../../../../admin/records/send.ts";
import { contentTypeOf } from "../../body/body.ts";
import { partitionIndex, topicName } from "../../../../admin/fields.ts";
import { problemBody, problemOf } from "../../../../admin/problem.ts";
import { problemSchema } from "../../../../admin/problem_schema.ts";
import { route } from "../../route.ts";
import {
  either,
  integer,
  list,
  long,
  named,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../../../../admin/schema.ts";
import { acksNames, type ProduceTarget } from "./producers.ts";
import { newRecord, newRecords, recordsOf, recordsOfLines, type SentRecord } from "./read_records.ts";
import { partitionerChoice } from "../../../../admin/records/input/topic_writer.ts";
import type { PartitionerChoice } from "../../../../../client/partitioner.ts";
import { consumePartition, produceRecords } from "../../../../admin/records/operations.ts";
import type { RestContext } from "../../context.ts";
import type { Sender } from "../../../sender.ts";
import { declaredBy } from "../../mount.ts";
import { TopicPermission } from "../../../../../common/security/acl/permissions.ts";

const JSON_TYPE = "application/json";
const LINES_TYPE = "application/x-ndjson";

const place = {
  topic: string(),
  partition: partitionIndex,
  offset: nullable(integer({ description: "Null when it is unknown, as with acks=0." })),
  timestamp: long({
    description: "Unix milliseconds: the record's, or the broker's with LogAppendTime.",
  }),
  warning: optional(string({ description: "Set if the stored record may not be what the sender expects." })),
};
const followed = optional(
  string({ description: "Set if the topic uses a partitioner other than Java's." }),
);
const stored = named("Stored", struct({ ...place, partitioner: followed }));
const outcome = named(
  "Outcome",
  struct({
    partition: optional(place.partition),
    offset: optional(place.offset),
    timestamp: optional(place.timestamp),
    warning: place.warning,
    problem: optional(problemSchema),
  }, { description: "The result for one record: its offset, or an error." }),
);
const outcomes = named(
  "Outcomes",
  struct({
    topic: string(),
    stored: integer({ description: "The number of stored records." }),
    failed: integer({ description: "The number of failed records." }),
    records: list(outcome, { description: "One for each record, in their order." }),
    partitioner: followed,
  }),
);

export const produceRoute = route({
  ...declaredBy(produceRecords),
  params: { topic: topicName },
  query: {
    acks: withDefault(
      oneOf(acksNames, {
        description: "Whether to wait for all replicas in sync, for the leader, or not at all.",
      }),
      "all",
    ),
    partitioner: partitionerChoice,
    topicId: optional(string({
      description: "The id that the topic must have. A missing topic is then not created.",
      maxLength: 36,
    })),
  },
  storesRecords: true,
  rawBody: {
    contentTypes: {
      [JSON_TYPE]: either("a record or records", [newRecord, newRecords]),
      [LINES_TYPE]: string(),
    },
  },
  success: {
    status: 200,
    description: "Everything is stored.",
    schema: either("one or many", [stored, outcomes]),
    also: { 207: "Some records are stored." },
  },
  problems: [404, 409, 422],
  async handle({ params: { topic }, query, request, sender }, rest) {
    const text = await rest.bodies.read(request, rest.http.config.get("http.max.body.bytes"), sender);
    if (query.topicId !== undefined) await consumePartition.identify(rest.reading, topic, query.topicId);
    const to = { rest, sender, topic };
    const records = contentTypeOf(request) === LINES_TYPE ? recordsOfLines(text, to) : recordsOf(text, to);
    const { status, body } = await produceAll(rest, { ...query, topic, sender }, await records);
    // The number of results is limited, so they are printed in one step, which is several times faster.
    return { status, body: new WrittenJson(encodeUtf8(printExact(body))) as unknown as typeof body };
  },
});

/** Stores one or more records and returns the result of each. Throws when none was stored. */
export async function produceAll(
  rest: RestContext,
  target: ProduceTarget & { readonly partitioner?: PartitionerChoice | undefined; readonly sender: Sender },
  records: SentRecord | readonly SentRecord[],
) {
  const { topic, sender } = target;
  // With acks=0 a broker sends no response, so its refusal would not reach the sender.
  if (target.acks === "0") sender.demand(TopicPermission.WRITE, topic);
  const given = isList(records) ? records : [records];
  const placed = rest.writers.place(topic, given, target.partitioner);
  const { records: all, followed } = placed instanceof Promise ? await placed : placed;
  const note = followed !== null && { partitioner: followed };
  const results = await rest.producers.use(
    target,
    all,
    (producer) => produceRecords.run(producer, topic, all),
  );
  if (!isList(records)) return { status: 200, body: { topic, ...placeOf(results[0]!, all[0]!), ...note } };
  const failed = results.filter(({ outcome }) => outcome !== "done").length;
  return {
    status: failed === 0 ? 200 : 207,
    body: {
      topic,
      stored: results.length - failed,
      failed,
      records: results.map((result, index) =>
        result.outcome === "done"
          ? placeOf(result, all[index]!)
          : { problem: problemBody(problemOf(result.error)) }
      ),
      ...note,
    },
  };
}

function isList(records: SentRecord | readonly SentRecord[]): records is readonly SentRecord[] {
  return Array.isArray(records);
}

function placeOf({ partition, offset, logAppendTimeMs }: SendResult, { timestamp, warnings }: SentRecord) {
  const place = {
    partition,
    offset: offset < 0 ? null : offset,
    timestamp: logAppendTimeMs < 0 ? timestamp : logAppendTimeMs,
  };
  return warnings === undefined ? place : { ...place, warning: warnings.join("; ") };
}
