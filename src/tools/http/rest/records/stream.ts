/**
 * `GET /topics/{topic}/stream`: sends the matching records as server-sent events, by default from the end of the topic.
 * The stream ends when the client disconnects, at `limit`, after an error, or when the node stops. Records are fetched
 * only as fast as the client reads.
 *
 * A browser resumes after a reconnect by sending the last event id. That id holds the next offset of every partition,
 * and is set on the last event of each fetch.
 */

import type { Cluster } from "../../../../client/cluster.ts";
import type { FetchedRecords } from "../../../../client/consumer/fetched.ts";
import { Fetcher } from "../../../../client/consumer/fetcher.ts";
import { encodeUtf8 } from "../../../../common/core/bytes/bytes.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { CHUNK_BYTES, chunksOf, type Piece } from "../../json.ts";
import type { Timer } from "../../../../common/platform/platform.ts";
import { TopicPermission } from "../../../../common/security/acl/permissions.ts";
import type { RestContext } from "../context.ts";
import { positionOr, topicName } from "../../../admin/fields.ts";
import { problemBody, problemOf } from "../../../admin/problem.ts";
import { route } from "../route.ts";
import { integer, optional, string } from "../../../admin/schema.ts";
import type { Filter } from "../../../admin/records/filter.ts";
import { isolationParam, viewParams } from "./consume.ts";
import { partitionList } from "./partition_list.ts";
import type { RecordView } from "./record_view.ts";
import { recordFilter, searchParams } from "../../../admin/records/search_terms.ts";
import { addUnreadable, type UnreadableRecords } from "../../../admin/records/unreadable.ts";
import { idLines, isKnownId, resetEvent, type StreamStart, streamStart } from "./stream_position.ts";
import { consumerKeyHasherOf } from "../../../admin/records/key_hash.ts";

/** The interval of keep-alive events in a stream without records, in milliseconds. */
const HEARTBEAT_MS = 15_000;
/** The maximum bytes of fetched records that one stream keeps in memory. */
const MAX_BUFFERED_BYTES = 524_288;
const FETCH_BYTES = 131_072;
/** A stream ends if the brokers are unreachable for this many milliseconds. */
const UNREACHABLE_MS = 30_000;

export const streamRoute = route({
  method: "GET",
  path: "/topics/{topic}/stream",
  needs: [TopicPermission.READ],
  operationId: "streamRecords",
  tag: "Records",
  summary: "Follows a topic: records as server-sent events",
  description:
    "Each record is an event `record` with the same JSON as in other responses. An event `problem` tells " +
    "why a stream ends early, an event `end` that `limit` is reached, and an event `reset` that a " +
    "partition no longer has the next offset or belongs to a new topic. `Last-Event-ID` resumes after an event.",
  params: { topic: topicName },
  query: {
    from: positionOr("latest"),
    partition: optional(partitionList),
    ...searchParams,
    limit: optional(integer({ description: "Ends the stream after this many records.", minimum: 1 })),
    ...viewParams,
    isolation: isolationParam,
  },
  success: { status: 200, description: "The stream.", schema: string(), contentType: "text/event-stream" },
  problems: [404, 422],
  async handle({ params: { topic }, query, request, sender }, rest) {
    const release = rest.streams.enter(rest.user);
    const cluster = rest.openCluster();
    try {
      // The first fetch comes after the status has been sent, which is too late for a 403.
      sender.demand(TopicPermission.READ, topic);
      const lastEventId = request.headers.get("last-event-id") ?? "";
      const start = await streamStart(cluster, topic, { ...query, lastEventId });
      const stream = new RecordStream(rest, cluster, {
        topic,
        ...start,
        tellsTopicId: request.headers.get("accept")?.includes("text/event-stream") ?? false,
        isWhole: query.partition === undefined,
        filter: await recordFilter(query),
        // A stream may outlive the clients of `rest`.
        view: rest.viewFor(
          sender,
          query,
          {
            what: "GET /topics/{topic}/stream",
            keyHasherOf: (name) => consumerKeyHasherOf(cluster, name, () => !cluster.isClosed),
          },
        ),
        limit: query.limit ?? Infinity,
        onEnd: release,
      });
      return new Response(stream.readable(), {
        headers: {
          "content-type": "text/event-stream",
          "cache-control": "no-store",
          "x-accel-buffering": "no",
        },
      });
    } catch (error) {
      release();
      cluster.close();
      throw error;
    }
  },
});

export interface StreamOptions extends StreamStart {
  readonly topic: string;
  /** Whether event ids include the topic id, with which a resumed stream detects that the topic was recreated. */
  readonly tellsTopicId: boolean;
  /** Whether the stream follows all partitions of the topic, including partitions that are added later. */
  readonly isWhole: boolean;
  readonly filter?: Filter;
  readonly view: RecordView;
  readonly limit: number;
  readonly onEnd: () => void;
}

/** Sends fetched records to one client as server-sent events, only as fast as the client reads. */
export class RecordStream {
  readonly #rest: RestContext;
  readonly #cluster: Cluster;
  readonly #options: StreamOptions;
  readonly #fetcher: Fetcher;
  #remainingRecords: number;
  /** The id of the topic that the event ids refer to. */
  #topicId: string;
  #heartbeat: Timer | null = null;
  #controller: ReadableStreamDefaultController<Uint8Array<ArrayBuffer>> | null = null;
  #ended = false;
  /** A fetch result that still has records to send, because its events were too large to send at once. */
  #unsent: FetchedRecords | null = null;
  /**
   * The remaining chunks of the events being sent. No other output, such as a heartbeat, may come between these chunks.
   */
  #chunks: Generator<Uint8Array<ArrayBuffer>, void> | null = null;

  constructor(rest: RestContext, cluster: Cluster, options: StreamOptions) {
    this.#rest = rest;
    this.#cluster = cluster;
    this.#options = options;
    this.#remainingRecords = options.limit;
    this.#topicId = options.topicId;
    this.#fetcher = new Fetcher(cluster, {
      isolation: options.view.reader.isolation,
      maxBytes: FETCH_BYTES,
      partitionMaxBytes: FETCH_BYTES,
      maxBufferedBytes: MAX_BUFFERED_BYTES,
      outageTimeoutMs: UNREACHABLE_MS,
      // Called while `#pull` waits for a fetch, so no event is partly sent.
      onReset: (place, from, to, isNewTopic) => {
        if (this.#ended) return;
        const { partition } = place;
        const topicId = this.#fetcher.topicIdOf(place);
        if (isKnownId(topicId)) this.#topicId = topicId;
        options.offsets.set(partition, to);
        this.#controller!.enqueue(
          encodeUtf8(resetEvent({ partition, from, to, ...isNewTopic && { isNewTopic } })),
        );
      },
    });
  }

  readable(): ReadableStream<Uint8Array<ArrayBuffer>> {
    const { topic, offsets, resets, warning } = this.#options;
    return new ReadableStream<Uint8Array<ArrayBuffer>>(
      {
        start: (controller) => {
          for (const [partition, offset] of offsets) this.#fetcher.add({ topic, partition }, offset);
          // Sends an SSE comment at once, so that the client sees that the stream is open before the first record
          // arrives.
          const comment = `: ${topic}\n${warning === null ? "" : `: warning: ${warning}\n`}`;
          controller.enqueue(encodeUtf8(resets.map(resetEvent).join("") + comment + this.#idLines()));
          this.#controller = controller;
          this.#rest.onStop(this.#close);
          this.#startHeartbeats(controller);
        },
        pull: (controller) => this.#pull(controller),
        cancel: () => this.#releaseResources(),
      },
      { highWaterMark: 1 },
    );
  }

  async #pull(controller: ReadableStreamDefaultController<Uint8Array<ArrayBuffer>>): Promise<void> {
    try {
      while (!this.#ended) {
        const chunk = this.#chunks?.next().value;
        if (chunk !== undefined) {
          controller.enqueue(chunk);
          // Yields to the event loop after a large chunk. Otherwise a fast client that reads a large record would block
          // the thread until the whole record is sent.
          return chunk.length < CHUNK_BYTES / 2 ? undefined : await this.#rest.http.timers.yield();
        }
        this.#chunks = null;
        if (this.#remainingRecords <= 0) {
          controller.enqueue(encodeUtf8("event: end\ndata: {}\n\n"));
          break;
        }
        const fetched = this.#unsent ?? await this.#fetcher.next();
        if (this.#ended) return;
        if (fetched === null) break;
        this.#chunks = chunksOf(await this.#eventsOf(fetched));
      }
    } catch (error) {
      if (!this.#ended) controller.enqueue(encodeUtf8(problemEvent(error)));
    }
    this.#close();
  }

  async #eventsOf(fetched: FetchedRecords): Promise<Piece[]> {
    const { filter, view, offsets } = this.#options;
    const eventStart = (name: string) => `${view.output.isEmpty ? "" : "\n\n"}event: ${name}\ndata: `;
    const isOpen = () => this.#remainingRecords > 0 && !view.isFull;
    let unreadable: UnreadableRecords | undefined;
    let afterLast: number | undefined;
    const upTo = await view.reader.read(fetched, {
      cluster: this.#cluster.forSlowRequests,
      filter,
      isLive: true,
      wants: isOpen,
      take: (record, origin) => {
        view.take(record, origin, eventStart("record"));
        if (--this.#remainingRecords === 0) afterLast = record.offset + 1;
      },
      onUnreadable: (one) => unreadable = addUnreadable(unreadable, one),
    });
    this.#unsent = upTo < fetched.nextOffset ? fetched : null;
    this.#unsent?.skipTo(upTo);
    offsets.set(fetched.partition, afterLast ?? upTo);
    if (unreadable !== undefined) {
      view.output.bytes.writeUtf8(eventStart("unreadable") + JSON.stringify(unreadable));
    }
    if (!view.output.isEmpty) view.output.bytes.writeUtf8(`\n${this.#idLines()}`);
    return view.takePieces();
  }

  #idLines(): string {
    const { topic, offsets, tellsTopicId } = this.#options;
    // After a topic was recreated, its partitions are reset one by one. A partition that is not reset yet gets offset 0
    // in the event id, because its offset belongs to the deleted topic.
    const current = [...offsets].map(([partition, offset]) => {
      const topicId = this.#fetcher.topicIdOf({ topic, partition });
      return [partition, isKnownId(topicId) && topicId !== this.#topicId ? 0 : offset] as const;
    });
    return idLines(new Map(current), tellsTopicId ? this.#topicId : null);
  }

  #startHeartbeats(controller: ReadableStreamDefaultController<Uint8Array<ArrayBuffer>>): void {
    this.#heartbeat = this.#rest.http.timers.after(HEARTBEAT_MS, () => {
      if (this.#ended) return;
      // The heartbeat is skipped while an event is partly sent, and while the client is not reading.
      if (this.#chunks === null && (controller.desiredSize ?? 0) > 0) {
        controller.enqueue(encodeUtf8(`: still here\n${this.#idLines()}`));
      }
      if (this.#options.isWhole) void this.#addPartitions();
      this.#startHeartbeats(controller);
    });
  }

  /** Starts fetching newly added partitions of the topic, from offset 0. */
  async #addPartitions(): Promise<void> {
    const { topic, offsets } = this.#options;
    try {
      await this.#cluster.refresh([topic]);
    } catch (error) {
      this.#cluster.options.logger.debug("could not look for new partitions", { reason: messageOf(error) });
    }
    if (this.#ended) return;
    for (const { index } of this.#cluster.known(topic)?.partitions ?? []) {
      if (offsets.has(index)) continue;
      offsets.set(index, 0);
      this.#fetcher.add({ topic, partition: index }, 0);
    }
  }

  /** Ends the HTTP response. */
  readonly #close = (): void => {
    if (this.#ended) return;
    this.#releaseResources();
    this.#controller?.close();
  };

  #releaseResources(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#heartbeat?.cancel();
    this.#fetcher.close();
    this.#cluster.close();
    this.#rest.offStop(this.#close);
    this.#options.onEnd();
  }
}

function problemEvent(error: unknown): string {
  return `event: problem\ndata: ${JSON.stringify(problemBody(problemOf(error)))}\n\n`;
}
