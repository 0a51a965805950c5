/**
 * The position of a search in a topic. Paging reads the records up to the end offsets of the first response, and
 * following reads on from those offsets. The position advances only together with its records, so a request that fails
 * or is cut can be repeated.
 */

import { longOf, parseGiven } from "../../../../../common/core/text/exact_json.ts";
import { addUnreadable, type UnreadableRecords } from "../../../../admin/records/unreadable.ts";
import type { SearchResult } from "../../../rest/records/browse.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import type { Reset } from "../../../rest/records/stream_position.ts";
import { ApiError, listen, path, request } from "../api.ts";
import { recordAs, type StoredRecord } from "./stored_record.ts";

export type Query = Readonly<Record<string, string>>;

/** The most records that following shows of those that arrive together. Older ones are only counted. */
export const MAX_ARRIVALS = 200;
/** Following without a filter skips a longer backlog of a partition, because the page could not show it. */
const MAX_BACKLOG = 100_000;
/** The server sends a heartbeat every 15 seconds. */
const SILENCE_MS = 40_000;

export interface Progress {
  /** The number of records read. */
  readonly scanned: number;
  /** The number of offsets that the search has passed, of `total`. */
  readonly covered: number;
  readonly total: number;
  readonly isDone: boolean;
  /** The records that the filter could not test. */
  readonly unreadable: UnreadableRecords | undefined;
  readonly hasMissed: boolean;
}

/** The newest of the records that have arrived in some period, newest first, and the number of all of them. */
export interface Arrivals {
  readonly newest: readonly StoredRecord[];
  readonly count: number;
}

interface Follower {
  /** Called whenever the position advances, also without records. */
  onArrivals(arrivals: Arrivals, unreadable: UnreadableRecords | undefined): void;
  /** Called with a sentence for the user when a partition continues at another offset. */
  onGap(partition: number, text: string): void;
}

type Moment = Pick<StoredRecord, "timestamp" | "partition">;

export class RecordCursor {
  progress: Progress | null = null;
  /** The partitions that the query `skipOffline` has left out. */
  offline: readonly number[] = [];
  /** The offset of each partition at which following continues. */
  readonly ends = new Map<number, number>();
  /** -1 if the search reads from the newest records to the oldest, and otherwise 1. */
  readonly direction: number;
  readonly #topic: string;
  readonly #query: Query;
  #continuation: Query = {};
  /** The furthest timestamp that paging has passed in each unfinished partition; null before its first record. */
  #reached: ReadonlyMap<number, Moment["timestamp"] | null> = new Map();

  constructor(topic: string, query: Query) {
    this.#topic = path("topics", topic);
    this.#query = query;
    this.direction = query["order"] === "newest" ? -1 : 1;
  }

  /** Orders records by time, in the direction of the search. */
  readonly compare = (a: Moment, b: Moment): number =>
    this.direction *
    (Number(a.timestamp > b.timestamp) - Number(a.timestamp < b.timestamp) || a.partition - b.partition);

  /** The partitions that may have unread records which sort before `record`. */
  unreadBefore(record: Moment): number[] {
    return [...this.#reached].filter(([partition, timestamp]) =>
      timestamp === null || this.compare({ partition, timestamp }, record) < 0
    ).map(([partition]) => partition);
  }

  /** Fetches up to `limit` further matches, from all partitions or only from `partitions`. */
  async next(
    limit: number,
    stop: AbortSignal,
    partitions?: readonly number[],
  ): Promise<readonly RecordJson[]> {
    const query = new URLSearchParams({
      ...this.#query,
      ...this.#continuation,
      ...partitions && { partition: partitions.slice(0, limit).join() },
      limit: String(limit),
      scan: "1000000",
    });
    const step = await request<SearchResult>("GET", `${this.#topic}/records?${query}`, undefined, stop);
    const { total = step.total, scanned = 0, unreadable, hasMissed } = this.progress ?? {};
    this.progress = {
      scanned: scanned + step.scanned,
      covered: total - step.remaining,
      total,
      isDone: step.isDone,
      unreadable: addUnreadable(unreadable, step.unreadable),
      hasMissed: Boolean(hasMissed || step.hasMissed),
    };
    this.offline = [...this.offline, ...step.offlinePartitions ?? []];
    for (const { partition, offset } of step.endOffsets ?? []) this.ends.set(partition, offset);
    this.#reached = new Map(
      step.unfinished?.map(({ partition, timestamp }) => {
        const known = [this.#reached.get(partition) ?? [], longOf(timestamp) ?? []].flat()
          .map((timestamp) => ({ partition, timestamp }));
        return [partition, known.sort(this.compare).at(-1)?.timestamp ?? null];
      }),
    );
    this.#continuation = { continuation: step.continuation ?? "" };
    return step.records;
  }

  /** Streams the matches of `terms` after {@link ends}, until `stop` aborts or the stream fails. */
  async follow(topicId: string, terms: Query, follower: Follower, stop: AbortSignal): Promise<void> {
    const available = await this.#catchUp(terms, follower, stop);
    if (available.length === 0) throw new ApiError("No partition is available.", 503);
    const query = new URLSearchParams({
      ...terms,
      ...this.offline.length > 0 && { partition: available.join() },
    });
    let texts: string[] = [];
    let unreadable: UnreadableRecords | undefined;
    await listen(`${this.#topic}/stream?${query}`, {
      stop,
      silenceMs: SILENCE_MS,
      lastEventId: `${available.map((one) => `${one}-${this.ends.get(one)}`)},topic=${topicId}`,
      onEvent: ({ event, data, id }) => {
        if (event === "record") texts.push(data);
        if (event === "unreadable") unreadable = addUnreadable(unreadable, JSON.parse(data));
        if (event === "problem") throw new ApiError(JSON.parse(data).detail, JSON.parse(data).status);
        if (event === "reset") {
          const { partition, from, to, isNewTopic }: Reset = JSON.parse(data);
          if (isNewTopic) throw new ApiError("The topic was deleted and created again.", 409);
          follower.onGap(partition, `no longer has offset ${from}, and continues at offset ${to}`);
        }
        // Only the last event of a fetch has an id. After a cut, the events since the last id arrive again.
        if (id === undefined) return;
        for (const [, partition, offset] of id.matchAll(/(?:^|,)(\d+)-(\d+)/g)) {
          this.ends.set(Number(partition), Number(offset));
        }
        const newest = texts.slice(-MAX_ARRIVALS).map((text) =>
          recordAs(parseGiven(text) as RecordJson, terms)
        );
        follower.onArrivals({ newest: newest.reverse(), count: texts.length }, unreadable);
        [texts, unreadable] = [[], undefined];
      },
    });
  }

  /** Gives each partition that has a leader an offset to follow from, and returns these partitions. */
  async #catchUp(terms: Query, { onGap }: Follower, stop: AbortSignal): Promise<number[]> {
    const query = new URLSearchParams({ ...terms, from: "latest", skipOffline: "true" });
    const now = await request<SearchResult>("GET", `${this.#topic}/records?${query}`, undefined, stop);
    const isFiltered = (terms["key"] ?? terms["value"] ?? terms["filter"]) !== undefined;
    const isFirst = this.ends.size === 0;
    for (const { partition, offset: end } of now.endOffsets!) {
      const wasOffline = !this.ends.has(partition) && this.offline.includes(partition);
      // Any other partition without an offset has been added since.
      const from = this.ends.get(partition) ?? (isFirst || wasOffline ? end : 0);
      const to = !isFiltered && end - from > MAX_BACKLOG ? end - MAX_ARRIVALS : from;
      if (wasOffline) onGap(partition, `was offline, and continues at offset ${end}`);
      if (to > from) onGap(partition, `was far behind, and has skipped from offset ${from} to ${to}`);
      this.ends.set(partition, to);
    }
    this.offline = now.offlinePartitions ?? [];
    return now.endOffsets!.map(({ partition }) => partition);
  }
}
