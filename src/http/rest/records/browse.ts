/**
 * `GET /topics/{topic}/records`: searches part of a topic, and returns a continuation token with which the next request
 * continues the search.
 */

import { partitionIndex, positionOr, timeParameter, topicName } from "../../../admin/fields.ts";
import { type ScanRange, SEARCH_ORDERS, searchRanges, SearchStep } from "../../../admin/records/search.ts";
import { recordFilter, searchParams } from "../../../admin/records/search_terms.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../../../admin/schema.ts";
import { sum } from "../../../core/collections/lists.ts";
import { TopicRight } from "../../../security/acl/rights.ts";
import { Problem } from "../../../admin/problem.ts";
import { route } from "../route.ts";
import { isolationParam, viewParams } from "./consume.ts";
import { partitionList } from "./partition_list.ts";
import { type RecordJson, storedRecord } from "./record_json.ts";

/** The parameters of the query. */
const query = {
  from: positionOr("earliest"),
  partition: optional(partitionList),
  ...searchParams,
  order: withDefault(
    oneOf(SEARCH_ORDERS, {
      description:
        "`partition` finishes one partition before the next. With `oldest` and `newest` the partitions " +
        "take turns, from their starts or from their ends.",
    }),
    "partition",
  ),
  since: optional(timeParameter("Only records from this time on.")),
  until: optional(timeParameter("Only records before this time.")),
  limit: withDefault(
    integer({ description: "The most matches to return.", minimum: 1, maximum: 10_000 }),
    100,
  ),
  scan: withDefault(
    integer({ description: "The most records to read.", minimum: 1, maximum: 1_000_000 }),
    100_000,
  ),
  continuation: optional(
    string({ description: "The `continuation` of the previous response.", maxLength: 32_768 }),
  ),
  ...viewParams,
  isolation: isolationParam,
};

const searchResult = struct({
  topic: string(),
  records: list(storedRecord, {
    description: "Within a partition oldest first, or newest first with `order=newest`.",
  }),
  scanned: integer({ description: "The number of records that this request has read." }),
  unreadable: optional(
    struct({ count: integer(), partition: partitionIndex, offset: integer(), problem: string() }, {
      description:
        "Records that may match, but could not be decoded; with the place and the problem of the first.",
    }),
  ),
  total: integer({ description: "The number of offsets that were left to read before this request." }),
  remaining: integer({ description: "The number of offsets that are left now." }),
  isDone: boolean({ description: "Whether the search has read all records." }),
  continuation: optional(string()),
});
export type SearchResult = Infer<typeof searchResult>;

export const browseRoute = route({
  method: "GET",
  path: "/topics/{topic}/records",
  needs: [TopicRight.READ],
  operationId: "browseRecords",
  tag: "Records",
  summary: "Searches a topic",
  description:
    "Reads the partitions from `from` up to their ends at the first request, at most `scan` records at a " +
    "time. While `isDone` is false, repeat the request with `continuation`.",
  params: { topic: topicName },
  query,
  success: { status: 200, description: "The matching records.", schema: searchResult },
  problems: [404, 422],
  async handle({ params: { topic }, query, sender }, rest) {
    const { since, until, isolation } = query;
    const { matches, exactKey } = await recordFilter(query);
    const from = since === undefined ? query.from : { at: "time" as const, timestampMs: since };
    const ranges = query.continuation === undefined
      ? await searchRanges(rest.reading, topic, { from, partitions: query.partition, isolation })
      : rangesOf(query.continuation);
    const total = offsetsIn(ranges);
    const view = rest.viewFor(sender, query);
    const records: RecordJson[] = [];
    const step = new SearchStep(rest.reading, {
      ...query,
      topic,
      filter: {
        exactKey,
        matches: (record, partition) =>
          (since === undefined || record.timestamp >= since) &&
          (until === undefined || record.timestamp < until) &&
          matches(record, partition),
      },
      forEach: (fetched, visit) =>
        view.forEach(fetched, visit, { loop: rest.http, what: "GET /topics/{topic}/records" }),
      onMatch: (record, partition, transaction) =>
        records.push({ ...view.jsonOf(record, { topic, partition }), ...transaction && { transaction } }),
      isFull: () => view.isFull,
    });
    const left = await step.run(ranges);
    const progress = { scanned: step.scanned, total, remaining: offsetsIn(left), isDone: left.length === 0 };
    return {
      body: {
        topic,
        records,
        ...progress,
        ...step.unreadable && { unreadable: step.unreadable },
        ...left.length > 0 && { continuation: continuationOf(left) },
      },
    };
  },
});

const offsetsIn = (ranges: readonly ScanRange[]) =>
  sum(ranges.map(({ next, end }) => Math.max(0, end - next)));

/** Encodes the unread offset ranges as a continuation token: `PARTITION-NEXT-END` entries, separated by commas. */
export function continuationOf(ranges: readonly ScanRange[]): string {
  return ranges.map(({ partition, next, end }) => `${partition}-${next}-${end}`).join(",");
}

/** Parses a token made by {@link continuationOf}. Throws a {@link Problem} for invalid text. */
export function rangesOf(text: string): ScanRange[] {
  return text.split(",").map((part) => {
    const match = /^(\d{1,9})-(\d{1,15})-(\d{1,15})$/.exec(part);
    if (match === null) {
      throw new Problem(
        400,
        'invalid continuation token; pass the unchanged "continuation" value from an earlier response',
      );
    }
    return { partition: Number(match[1]), next: Number(match[2]), end: Number(match[3]) };
  });
}
