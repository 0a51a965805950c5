/**
 * `POST /topics/{topic}/produce`: stores one record, or many. The write is not atomic: if only some records are stored,
 * the status is 207.
 */

import type { SendResult } from "../../../../admin/records/send.ts";
import { contentTypeOf, JSON_TYPE } from "../../body/body.ts";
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
import { acksNames } from "./producers.ts";
import { newRecord, newRecords, recordsOf, recordsOfLines, type SentRecord } from "./read_records.ts";
import { partitionerChoice } from "../../../../admin/records/input/topic_writer.ts";
import { consumePartition, produceRecords } from "../../../../admin/records/operations.ts";
import { receipt } from "../../serve.ts";
import { declaredBy } from "../../mount.ts";
import { TopicPermission } from "../../../../../common/security/acl/permissions.ts";

const LINES_TYPE = "application/x-ndjson";

/** The fields that say where a record is stored. */
export const place = {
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
const stored = named("Stored", struct({ topic: string(), ...place, partitioner: followed }));
const outcome = named(
  "Outcome",
  struct(
    {
      partition: optional(place.partition),
      offset: optional(place.offset),
      timestamp: optional(place.timestamp),
      warning: place.warning,
      problem: optional(problemSchema),
    },
    { description: "The result for one record: its offset, or an error." },
  ),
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
    const utf8 = await rest.bodies.readUtf8(request, rest.http.config.get("http.max.body.bytes"), sender);
    if (query.topicId !== undefined) await consumePartition.identify(rest.reading, topic, query.topicId);
    const to = { rest, sender, topic };
    // Most requests have nothing to wait for in these steps, so they are spared an `await`.
    const parsed = (contentTypeOf(request) === LINES_TYPE ? recordsOfLines : recordsOf)(utf8, to);
    const records = parsed instanceof Promise ? await parsed : parsed;
    // With acks=0 a broker sends no response, so its refusal would not reach the sender.
    if (query.acks === "0") sender.demand(TopicPermission.WRITE, topic);
    const placed = rest.writers.place(topic, isList(records) ? records : [records], query.partitioner);
    const { records: all, followed } = placed instanceof Promise ? await placed : placed;
    const results = await rest.producers.use(topic, query, all, (one) => produceRecords.run(one, topic, all));
    const failed = results.filter(({ outcome }) => outcome !== "done").length;
    const partitioner = followed ?? undefined;
    const outcomeOf = (result: SendResult, index: number) =>
      result.outcome === "done"
        ? placeOf(result, all[index]!)
        : { problem: problemBody(problemOf(result.error)) };
    const body = isList(records)
      ? { topic, stored: all.length - failed, failed, records: results.map(outcomeOf), partitioner }
      : { topic, ...placeOf(results[0]!, all[0]!), partitioner };
    return receipt(rest, failed === 0 ? 200 : 207, body);
  },
});

function isList(records: SentRecord | readonly SentRecord[]): records is readonly SentRecord[] {
  return Array.isArray(records);
}

export function placeOf({ partition, offset, logAppendTimeMs }: SendResult, record: SentRecord) {
  return {
    partition,
    offset: offset < 0 ? null : offset,
    timestamp: logAppendTimeMs < 0 ? record.timestamp : logAppendTimeMs,
    warning: record.warnings?.join("; "),
  };
}
