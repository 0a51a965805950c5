/**
 * `GET /topics/{topic}/records`: searches a topic. One request checks a limited number of records and returns where
 * the next one continues, so that a search through a large topic blocks nobody.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { fetchOnce } from "../../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { Isolation } from "../../../client/offsets.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import { TopicRight } from "../../../security/acl/rights.ts";
import { positionOr, topicName } from "../../../admin/fields.ts";
import { Problem } from "../problem.ts";
import { route } from "../route.ts";
import {
  boolean,
  integer,
  list,
  long,
  optional,
  type ShapeOf,
  string,
  struct,
  withDefault,
} from "../../../admin/schema.ts";
import { freshTopic } from "../../../admin/topics/partitions.ts";
import { FETCH_BYTES, isolationParam, viewParams } from "./consume.ts";
import { partitionList } from "./partition_list.ts";
import { type RecordJson, storedRecord } from "./record_json.ts";
import type { RecordView } from "./record_view.ts";
import { recordFilter, type RecordTest, searchParams } from "./search_terms.ts";

/** The most bytes of records that one request checks. */
const MAX_SCAN_BYTES = 33_554_432;
/** How long one request looks, in milliseconds. */
const MAX_SCAN_MS = 2_000;

/** The parameters of the query. */
const query = {
  from: positionOr("earliest"),
  partition: optional(partitionList),
  ...searchParams,
  since: optional(
    long({ description: "Only records from this time on, in Unix milliseconds.", minimum: 0 }),
  ),
  until: optional(
    long({ description: "Only records before this time, in Unix milliseconds.", minimum: 0 }),
  ),
  limit: withDefault(
    integer({ description: "The most records to answer with.", minimum: 1, maximum: 10_000 }),
    100,
  ),
  scan: withDefault(
    integer({ description: "The most records to look at.", minimum: 1, maximum: 1_000_000 }),
    100_000,
  ),
  continuation: optional(string({ description: "Where an earlier answer left off.", maxLength: 32_768 })),
  ...viewParams,
  isolation: isolationParam,
};
type Query = ShapeOf<typeof query>;

export const browseRoute = route({
  method: "GET",
  path: "/topics/{topic}/records",
  needs: [TopicRight.READ],
  operationId: "browseRecords",
  tag: "Records",
  summary: "Looks for records in a topic",
  description:
    "Looks through the partitions from `from` up to where they end now, at up to `scan` records. While " +
    "`isDone` is false, `continuation` is the parameter with which the search goes on.",
  params: { topic: topicName },
  query,
  success: {
    status: 200,
    description: "What was found.",
    schema: struct({
      topic: string(),
      records: list(storedRecord, { description: "By partition, and there oldest first." }),
      scanned: integer({ description: "How many records were looked at." }),
      isDone: boolean({ description: "Whether everything was looked at." }),
      continuation: optional(string()),
    }),
  },
  problems: [404, 422],
  async handle({ params: { topic }, query, sender }, rest) {
    const { reading, http } = rest;
    const ranges = query.continuation === undefined
      ? await newRanges(reading, topic, query)
      : rangesOf(query.continuation);
    const search = new Search(reading, topic, {
      ...query,
      view: rest.viewFor(sender, query),
      test: testOf(query),
      endMs: http.clock.monotonicMs() + MAX_SCAN_MS,
    });
    for (const range of ranges) await search.run(range);
    const left = ranges.filter((range) => range.next < range.end);
    return {
      body: {
        topic,
        records: search.found,
        scanned: search.scanned,
        isDone: left.length === 0,
        ...(left.length === 0 ? {} : { continuation: continuationOf(left) }),
      },
    };
  },
});

/** The part of a partition that is not yet checked. */
interface ScanRange {
  readonly partition: number;
  next: number;
  readonly end: number;
}

/** `PARTITION-NEXT-END`, separated by commas. */
export function continuationOf(ranges: readonly ScanRange[]): string {
  return ranges.map(({ partition, next, end }) => `${partition}-${next}-${end}`).join(",");
}

/** The reverse of {@link continuationOf}. Throws a {@link Problem} for a text that is none. */
export function rangesOf(text: string): ScanRange[] {
  return text.split(",").map((part) => {
    const match = /^(\d{1,9})-(\d{1,15})-(\d{1,15})$/.exec(part);
    if (match === null) throw new Problem(400, "the continuation is not one that an answer gave");
    return { partition: Number(match[1]), next: Number(match[2]), end: Number(match[3]) };
  });
}

async function newRanges(cluster: Cluster, topic: string, query: Query): Promise<ScanRange[]> {
  const { partitions } = await freshTopic(cluster, topic);
  const wanted = query.partition ?? partitions.map((one) => one.index);
  const from = query.since === undefined ? query.from : { at: "time" as const, timestampMs: query.since };
  const places = wanted.map((partition) => ({ topic, partition }));
  const points = await startingPoints(cluster, places, from, query.isolation);
  return points.map(({ partition, offset, startOffset, endOffset }) => ({
    partition,
    next: Math.max(startOffset, Math.min(offset, endOffset)),
    end: endOffset,
  }));
}

function testOf(query: Query): RecordTest {
  const holdsTerms = recordFilter(query);
  const since = query.since ?? -Infinity;
  const until = query.until ?? Infinity;
  return (record) => record.timestamp >= since && record.timestamp < until && holdsTerms(record);
}

interface SearchOptions {
  readonly test: RecordTest;
  readonly limit: number;
  readonly scan: number;
  readonly view: RecordView;
  readonly isolation: Isolation;
  readonly endMs: number;
}

/** One request's look through some ranges, within its bounds. */
class Search {
  readonly found: RecordJson[] = [];
  scanned = 0;
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #options: SearchOptions;
  #bytes = 0;

  constructor(cluster: Cluster, topic: string, options: SearchOptions) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#options = options;
  }

  get #isOver(): boolean {
    const { limit, scan, view, endMs } = this.#options;
    return this.found.length >= limit || this.scanned >= scan || this.#bytes >= MAX_SCAN_BYTES ||
      view.isFull ||
      this.#cluster.options.clock.monotonicMs() >= endMs;
  }

  async run(range: ScanRange): Promise<void> {
    const { test, limit, scan, view } = this.#options;
    while (range.next < range.end && !this.#isOver) {
      const place = { topic: this.#topic, partition: range.partition };
      const fetched = await this.#fetch(place, range);
      if (fetched === null) continue;
      let next = Math.min(fetched.nextOffset, range.end);
      await view.forEach(fetched, (record) => {
        if (record.offset >= range.end) return false;
        if (this.found.length >= limit || this.scanned >= scan || view.isFull) {
          next = record.offset;
          return false;
        }
        this.scanned++;
        if (test(record)) this.found.push(view.jsonOf(record, place));
        return true;
      }, { loop: this.#cluster.options, what: "GET /topics/{topic}/records" });
      this.#bytes += fetched.sizeBytes;
      // Nothing more is there, as after a transaction that is still open.
      if (fetched.isEmpty) next = range.end;
      range.next = next;
      await this.#cluster.options.timers.yield();
    }
  }

  /** The next part of a range; null when the records were deleted meanwhile, and the range starts later now. */
  async #fetch(place: TopicPartition, range: ScanRange): Promise<FetchedRecords | null> {
    const { isolation } = this.#options;
    try {
      const piece = { offset: range.next, maxBytes: FETCH_BYTES, maxWaitMs: 0, isolation };
      return await fetchOnce(this.#cluster, place, piece);
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throw error;
      const [{ startOffset } = { startOffset: -1 }] = await startingPoints(this.#cluster, [place], {
        at: "start",
      });
      range.next = startOffset > range.next ? Math.min(startOffset, range.end) : range.end;
      return null;
    }
  }
}
