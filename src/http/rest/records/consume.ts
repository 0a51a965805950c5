/**
 * `GET /topics/{topic}/partitions/{partition}/consume`: reads records of one partition, and can wait for new records
 * (long polling).
 */

import type { Cluster } from "../../../client/cluster.ts";
import { fetchOnce } from "../../../client/consumer/fetch_once.ts";
import { type Position, type StartingPoint, startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { Isolation } from "../../../client/offsets.ts";
import { FETCH_BYTES } from "../../../admin/records/search.ts";
import { nearestLong } from "../../../core/bytes/long.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import { TopicRight } from "../../../security/acl/rights.ts";
import { FREE_BYTES } from "../../load.ts";
import { partitionIndex, positionOr, topicName } from "../../../admin/fields.ts";
import { route } from "../route.ts";
import type { RestContext } from "../context.ts";
import { integer, list, oneOf, optional, string, struct, withDefault } from "../../../admin/schema.ts";
import { PLAIN_TYPES } from "../../../registry/reading/plain_types.ts";
import { valueFormats } from "./write/json_values.ts";
import { type RecordJson, storedRecord } from "./record_json.ts";
import type { RecordView } from "./record_view.ts";

/** The maximum bytes of records in one response. */
const MAX_ANSWER_BYTES = 4_194_304;

const valueFormat = withDefault(
  oneOf(valueFormats, {
    description:
      "How keys and values are shown: `text` where they are UTF-8 and base64 otherwise, `json` parsed " +
      "where they are JSON, or always `base64`. Those with a schema are also shown decoded, except as `base64`.",
  }),
  "text",
);

const readAs = (what: string) =>
  optional(
    oneOf(PLAIN_TYPES, {
      description: `Decodes ${what} without a schema, as Java's serializers write this type.`,
    }),
  );

/** The query parameters that select the output format of records. */
export const viewParams = { format: valueFormat, keyAs: readAs("keys"), valueAs: readAs("values") };

export const isolationParam = withDefault(
  oneOf(["read_uncommitted", "read_committed"], {
    description: "Whether records of transactions that are open or aborted are shown.",
  }),
  "read_uncommitted",
);

interface Wish {
  readonly limit: number;
  readonly view: RecordView;
  readonly isolation: Isolation;
}

interface Taken {
  readonly records: RecordJson[];
  nextOffset: number;
}

export const consumeRoute = route({
  method: "GET",
  path: "/topics/{topic}/partitions/{partition}/consume",
  needs: [TopicRight.READ],
  operationId: "consume",
  tag: "Records",
  summary: "Reads records of a partition from an offset",
  description: "Returns the existing records at once. Without any, it waits as long as `timeout` " +
    "says. The next request continues at `nextOffset`.",
  params: { topic: topicName, partition: partitionIndex },
  query: {
    offset: positionOr("earliest"),
    limit: withDefault(integer({ description: "The most records.", minimum: 1, maximum: 10_000 }), 100),
    timeout: withDefault(
      integer({
        description: "How long to wait for a first record, in milliseconds.",
        minimum: 0,
        maximum: 60_000,
      }),
      0,
    ),
    ...viewParams,
    isolation: isolationParam,
  },
  success: {
    status: 200,
    description: "The records, oldest first.",
    schema: struct({
      topic: string(),
      partition: partitionIndex,
      records: list(storedRecord),
      nextOffset: integer({ description: "The offset for the next request." }),
      startOffset: integer({ description: "The first offset of the partition." }),
      endOffset: integer({ description: "The end offset at the time of the request." }),
    }),
  },
  problems: [404, 422],
  async handle({ params, query: { offset, timeout, limit, isolation, ...choice }, sender }, rest) {
    const wish = { limit, isolation, view: rest.viewFor(sender, choice) };
    const place = { topic: params.topic, partition: params.partition };
    const point = await startingPoint(rest.reading, place, offset, isolation);
    const { startOffset, endOffset } = point;
    const taken = point.offset < endOffset
      ? await take(rest, place, point, wish)
      : await wait(rest, place, point, { ...wish, timeoutMs: timeout });
    return { body: { ...place, ...taken, startOffset, endOffset } };
  },
});

/** Resolves `position` to the offset where reading begins. Throws `BrokerError` if that offset is out of range. */
export async function startingPoint(
  cluster: Cluster,
  place: TopicPartition,
  position: Position,
  isolation: Isolation,
): Promise<StartingPoint> {
  const [point] = await startingPoints(cluster, [place], position, isolation);
  const { offset, startOffset, endOffset } = point!;
  if (offset >= startOffset && offset <= endOffset) return point!;
  throw new BrokerError(
    `cannot read ${place.topic}-${place.partition} at offset ${nearestLong(offset)}`,
    ErrorCode.OFFSET_OUT_OF_RANGE,
    `the partition's log start offset is ${startOffset}, and its end offset is ${endOffset}`,
  );
}

/** Fetches the records that already exist, up to the limit. */
async function take(
  rest: RestContext,
  place: TopicPartition,
  { offset, endOffset }: StartingPoint,
  wish: Wish,
): Promise<Taken> {
  const taken: Taken = { records: [], nextOffset: offset };
  let bytes = 0;
  const isFull = () => taken.records.length >= wish.limit || bytes >= MAX_ANSWER_BYTES || wish.view.isFull;
  while (taken.nextOffset < endOffset && !isFull()) {
    // Yields to the event loop before each fetch. A fetch from this node's own broker needs no network I/O, so without
    // this yield the request would block other work until it ends.
    await rest.http.timers.yield();
    const { sizeBytes, isEmpty } = await takeOnce(rest.reading, place, taken, { ...wish, maxWaitMs: 0 });
    if (isEmpty) break;
    bytes += sizeBytes;
    if (bytes > FREE_BYTES) rest.http.load.checkMemory();
  }
  return taken;
}

/** Waits until at least one record arrives or the timeout expires. */
function wait(
  rest: RestContext,
  place: TopicPartition,
  { offset }: StartingPoint,
  wish: Wish & { readonly timeoutMs: number },
): Promise<Taken> | Taken {
  const taken: Taken = { records: [], nextOffset: offset };
  if (wish.timeoutMs === 0) return taken;
  return rest.alone(async (cluster) => {
    const { clock } = rest.http;
    const endMs = clock.monotonicMs() + wish.timeoutMs;
    for (let leftMs = wish.timeoutMs; leftMs > 0 && taken.records.length === 0;) {
      await takeOnce(cluster, place, taken, { ...wish, maxWaitMs: Math.ceil(leftMs) });
      leftMs = endMs - clock.monotonicMs();
    }
    return taken;
  }, rest.waiting);
}

async function takeOnce(
  cluster: Cluster,
  place: TopicPartition,
  taken: Taken,
  { limit, view, isolation, maxWaitMs }: Wish & { readonly maxWaitMs: number },
) {
  const fetched = await fetchOnce(cluster, place, {
    offset: taken.nextOffset,
    maxBytes: FETCH_BYTES,
    maxWaitMs,
    isolation,
  });
  taken.nextOffset = fetched.nextOffset;
  await view.forEach(fetched, (record) => {
    if (taken.records.length === limit || view.isFull) {
      taken.nextOffset = record.offset;
      return false;
    }
    taken.records.push(view.jsonOf(record, place));
    return true;
  }, { loop: cluster.options, what: "GET /topics/{topic}/partitions/{partition}/consume" });
  return fetched;
}
