/** Searches a part of a topic, and returns a continuation token with which the next call continues the search. */

import { createHash } from "node:crypto";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { NO_NODE } from "../../../common/core/ids.ts";
import { refuseMistakenTime } from "../checked_points.ts";
import { partitionIndex, positionOr, timeParameter } from "../fields.ts";
import { Problem } from "../problem.ts";
import {
  boolean,
  integer,
  list,
  long,
  oneOf,
  optional,
  type ShapeOf,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { freshTopic } from "../topics/partitions.ts";
import { type ScanRange, SEARCH_ORDERS, searchRanges, SearchStep } from "./search.ts";
import type { RecordPage } from "./topic_reader.ts";
import { recordFilter, searchParams } from "./search_terms.ts";

export const searchInput = {
  from: positionOr("earliest"),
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
  skipOffline: optional(
    boolean({ description: "Leave out the partitions that have no leader, instead of failing." }),
  ),
  continuation: optional(
    string({
      description:
        "The `continuation` of the previous response. With `partition`, the others wait for a later request.",
      maxLength: 32_768,
    }),
  ),
};

export const searchProgress = {
  scanned: integer({ description: "The number of records that this request has read." }),
  unreadable: optional(
    struct(
      { count: integer(), partition: partitionIndex, offset: integer(), problem: string() },
      {
        description:
          "Records that may match, but could not be decoded; with the place and the problem of the first.",
      },
    ),
  ),
  hasMissed: optional(
    boolean({ description: "True if records were deleted before the search came to them." }),
  ),
  offlinePartitions: optional(
    list(partitionIndex, {
      description:
        "The partitions that `skipOffline` has left out of this request and of its `continuation`.",
    }),
  ),
  total: integer({ description: "The number of offsets that were left to read before this request." }),
  remaining: integer({ description: "The number of offsets that are left now." }),
  unfinished: optional(
    list(struct({ partition: partitionIndex, timestamp: optional(long()) }), {
      description:
        "With `order=oldest` or `newest`: the partitions that have unread records, each with the timestamp to which this request has read it.",
    }),
  ),
  endOffsets: optional(
    list(struct({ partition: partitionIndex, offset: integer() }), {
      description: "In the first response: where the search ends, so that a stream can continue there.",
    }),
  ),
  isDone: boolean({ description: "Whether the search has read all records." }),
  continuation: optional(string()),
};

export async function searchTopic(
  cluster: Cluster,
  input: ShapeOf<typeof searchInput> & {
    readonly topic: string;
    readonly partitions: readonly number[] | undefined;
  },
  page: RecordPage,
): Promise<ShapeOf<typeof searchProgress>> {
  const { topic, partitions, continuation } = input;
  const { isolation } = page.reader;
  const [since, until] = [input.since, input.until].map((time) =>
    time?.at === "ago" ? cluster.options.clock.wallMs() - time.ms : time?.timestampMs
  );
  const filter = await recordFilter(input);
  const from = since === undefined || input.from.at !== "start"
    ? input.from
    : { at: "time" as const, timestampMs: since };
  const continued = continuation === undefined ? undefined : rangesOf(continuation);
  const metadata = await freshTopic(cluster, topic);
  const wanted = continued?.map(({ partition }) => partition) ?? partitions ??
    metadata.partitions.map(({ index }) => index);
  const isSkipped = (index: number) => input.skipOffline && metadata.partitions[index]?.leaderId === NO_NODE;
  const offlinePartitions = wanted.filter(isSkipped);
  const ranges = continued?.filter(({ partition }) => !isSkipped(partition)) ??
    await searchRanges(cluster, topic, {
      from,
      partitions: wanted.filter((one) => !isSkipped(one)),
      isolation,
    });
  if (until !== undefined && continuation === undefined) {
    const places = ranges.map(({ partition }) => ({ topic, partition }));
    await refuseMistakenTime(cluster, places, { at: "time", timestampMs: until }, isolation);
  }
  const topicSuffix = topicSuffixOf(metadata);
  if (continuation?.endsWith(topicSuffix) === false) {
    throw new Problem(
      400,
      `the continuation token is for another topic, or "${topic}" was deleted and created again; start a new search`,
    );
  }
  const total = offsetsIn(ranges);
  const step = new SearchStep(cluster, {
    ...input,
    page,
    filter: {
      ...filter,
      matches: (record, partition) =>
        (since === undefined || record.timestamp >= since) &&
        (until === undefined || record.timestamp < until) &&
        filter.matches(record, partition),
    },
  });
  const endOffsets = ranges.map(({ partition, end }) => ({ partition, offset: end }));
  const isRead = ({ partition }: ScanRange) => partitions?.includes(partition) ?? true;
  const left = [...await step.run(ranges.filter(isRead)), ...ranges.filter((one) => !isRead(one))];
  return {
    scanned: step.scanned,
    total,
    remaining: offsetsIn(left),
    isDone: left.length === 0,
    ...continuation === undefined && { endOffsets },
    ...input.order !== "partition" && left.length > 0 &&
      { unfinished: left.map(({ partition }) => ({ partition, timestamp: step.reached.get(partition) })) },
    ...step.unreadable && { unreadable: step.unreadable },
    ...offlinePartitions.length > 0 && { offlinePartitions },
    ...step.hasMissed && { hasMissed: true },
    ...left.length > 0 && { continuation: continuationOf(left) + topicSuffix },
  };
}

const offsetsIn = (ranges: readonly ScanRange[]) =>
  sum(ranges.map(({ next, end }) => Math.max(0, end - next)));

/** The end of a continuation token, which identifies its topic. */
const TOPIC_SUFFIX = /\.[\da-f]{12}$/;

/** Uses the name too, because old Kafka brokers have no topic ids. */
function topicSuffixOf({ name, topicId }: TopicMetadata): string {
  return `.${createHash("sha256").update(`${name} ${topicId}`).digest("hex").slice(0, 12)}`;
}

/** Encodes the unread offset ranges as a continuation token: `PARTITION-NEXT-END` entries, separated by commas. */
export function continuationOf(ranges: readonly ScanRange[]): string {
  return ranges.map(({ partition, next, end }) => `${partition}-${next}-${end}`).join(",");
}

/** Parses a token made by {@link continuationOf}. Throws a {@link Problem} for invalid text. */
export function rangesOf(text: string): ScanRange[] {
  return text.replace(TOPIC_SUFFIX, "").split(",").map((part) => {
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
