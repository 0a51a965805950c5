/** The state of the records screen: its form, and the records that the server's search or stream has found. */

import { batch, signal } from "@preact/signals";
import { messageOf } from "../../../../../common/core/errors.ts";
import type { SearchResult } from "../../../rest/records/browse.ts";
import { path, request } from "../api.ts";
import { recordAs, type StoredRecord } from "./stored_record.ts";
import { followTopic } from "./tail.ts";
import { addUnreadable, type UnreadableRecords } from "../../../../admin/records/unreadable.ts";

/** A search pauses after `PAGE` matches. An export fetches `BULK_PAGE` matches per request. */
const PAGE = 50;
const BULK_PAGE = 2_000;

/** The maximum number of matches that the table shows at a time. With more rows, scrolling stutters. */
export const MAX_DRAWN = 500;

/** The value of the partition field that selects all partitions. */
export const ALL = "all";
/**
 * A special value of the "Start at" field. It makes the screen follow the topic and show new records as they arrive.
 */
export const FOLLOW = "follow";
const NEWEST = "newest";
/** The search fields that are copied unchanged into the page's URL and into the REST request. */
const TERMS = ["key", "value", "filter", "keyAs", "valueAs", "isolation"] as const;

type Query = Readonly<Record<string, string>>;

/**
 * The progress of a search: the number of records read, the number of offsets covered, and the total number of offsets.
 */
export interface Progress {
  readonly scanned: number;
  readonly covered: number;
  readonly total: number;
  readonly isDone: boolean;
  /** The records that the filter could not test. */
  readonly unreadable: UnreadableRecords | undefined;
  readonly hasMissed: boolean;
}

/** The warning that is shown when {@link Progress.hasMissed} is set. */
export const MISSED = "Some records were deleted before the search came to them, and are missing here.";

/** Runs one search on the server as a series of paged requests. */
class PagedSearch {
  progress: Progress | null = null;
  readonly #address: string;
  #query: Query;

  constructor(topic: string, query: Query) {
    this.#address = path("topics", topic, "records");
    this.#query = { ...query, scan: "1000000" };
  }

  /** Fetches up to `limit` further matches. If the call fails or is aborted, it can be repeated. */
  async next(limit: number, stop: AbortSignal): Promise<SearchResult["records"]> {
    const address = `${this.#address}?${new URLSearchParams({ ...this.#query, limit: String(limit) })}`;
    const { records, continuation, remaining, isDone, ...step } = await request<SearchResult>(
      "GET",
      address,
      undefined,
      stop,
    );
    const { total, scanned } = this.progress ?? { total: step.total, scanned: 0 };
    const unreadable = addUnreadable(this.progress?.unreadable, step.unreadable);
    this.progress = {
      scanned: scanned + step.scanned,
      covered: total - remaining,
      total,
      isDone,
      unreadable,
      hasMissed: (this.progress?.hasMissed || step.hasMissed) ?? false,
    };
    if (continuation !== undefined) this.#query = { ...this.#query, continuation };
    return records;
  }
}

const byTime = (a: StoredRecord, b: StoredRecord) =>
  Number(a.timestamp > b.timestamp) - Number(a.timestamp < b.timestamp) || a.partition - b.partition ||
  a.offset - b.offset;

/** Converts a local date and time to Unix milliseconds; null if the text is empty or invalid. */
function msOf(local: string): number | null {
  const ms = new Date(local).getTime();
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}

/** Formats a timestamp as the value of a `datetime-local` input; empty if it is missing or invalid. */
function localTime(text: string | null): string {
  const at = new Date(text ?? NaN);
  if (Number.isNaN(at.getTime())) return "";
  const shifted = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
  return shifted.toISOString().slice(0, 19);
}

export class RecordSearch {
  readonly partition = signal(ALL);
  readonly from = signal(NEWEST);
  readonly offset = signal("0");
  /** The start of the time range. It is in local time here, and in UTC in the page's URL. */
  readonly time = signal("");
  readonly until = signal("");
  readonly key = signal("");
  readonly value = signal("");
  readonly filter = signal("");
  /** The type used to decode keys. If it is empty, each key is decoded with the schema that its record refers to. */
  readonly keyAs = signal("");
  readonly valueAs = signal("");
  /** If it is empty, only committed records are read. */
  readonly isolation = signal("");

  readonly found = signal<readonly StoredRecord[]>([]);
  /** The index in `found` of the first match that the table shows. */
  readonly firstDrawn = signal(0);
  /** The progress of the search. Null before the first response, and while the screen follows new records. */
  readonly progress = signal<Progress | null>(null);
  /** The number of matches received while following new records; null in a normal search. */
  readonly arrived = signal<number | null>(null);
  /** The newest records while following is paused, which {@link showHeld} shows; null while it is not paused. */
  readonly held = signal<readonly StoredRecord[] | null>(null);
  /** The records that the search or the stream could not test. */
  readonly unreadable = signal<UnreadableRecords | undefined>(undefined);
  /** The message about the latest offset reset of each followed partition. */
  readonly resets = signal<ReadonlyMap<number, string>>(new Map());
  readonly isBusy = signal(false);
  readonly problem = signal<string | null>(null);
  readonly topic: string;
  /** The query parameters of the most recently started search. */
  #query: Query = {};
  #steps: PagedSearch | null = null;
  #pageSize = PAGE;
  #stop = new AbortController();

  /** Fills the search form from the URL parameters in `query`. They have the format that {@link inAddress} writes. */
  constructor(topic: string, query: URLSearchParams) {
    this.topic = topic;
    for (const name of [...TERMS, "partition", "from", "offset"] as const) {
      this[name].value = query.get(name) ?? this[name].value;
    }
    for (const name of ["time", "until"] as const) this[name].value = localTime(query.get(name));
  }

  /** The search form as URL parameters. A field with its default value is null. */
  get inAddress(): Readonly<Record<string, string | null>> {
    const { from: { value: from }, partition } = this;
    const utc = (ms: number | null) => ms === null ? null : new Date(ms).toISOString();
    return {
      partition: partition.value === ALL ? null : partition.value,
      from: from === NEWEST ? null : from,
      offset: from === "offset" ? this.offset.value : null,
      time: from === "time" ? utc(msOf(this.time.value)) : null,
      until: from === "time" ? utc(msOf(this.until.value)) : null,
      ...Object.fromEntries(TERMS.map((name) => [name, this[name].value || null])),
    };
  }

  /** The conditions of the last search, by name. */
  get conditions(): readonly (readonly [string, string])[] {
    const { order: _, ignoreCase: __, ...conditions } = this.#query;
    return Object.entries(conditions);
  }

  /** Whether the form has changed since the last search. */
  get isEdited(): boolean {
    return JSON.stringify({ ...this.#terms, ...this.#range }) !== JSON.stringify(this.#query);
  }

  /**
   * Restarts the search with the current values of the form. `partitions` is the topic's partition count. If a search
   * covers many partitions, the page size is increased to fit one record from each partition.
   */
  async start(partitions: number): Promise<void> {
    this.stop();
    const terms = this.#terms;
    const isFollowing = this.from.value === FOLLOW;
    batch(() => {
      this.found.value = [];
      this.firstDrawn.value = 0;
      this.progress.value = null;
      this.unreadable.value = undefined;
      this.resets.value = new Map();
      this.arrived.value = isFollowing ? 0 : null;
      this.held.value = null;
    });
    this.#query = { ...terms, ...this.#range };
    this.#pageSize = Math.min(BULK_PAGE, Math.max(PAGE, this.partition.value === ALL ? partitions : 0));
    this.#steps = isFollowing ? null : new PagedSearch(this.topic, this.#query);
    await (isFollowing ? this.#run((stop) => this.#follow(terms, stop)) : this.resume());
  }

  /** Searches until the next page of matches is full, the end is reached, or the user stops it. */
  resume(): Promise<void> {
    const steps = this.#steps!;
    const sign = this.#query["order"] === NEWEST ? -1 : 1;
    return this.#run(async (stop) => {
      for (let missing = this.#pageSize; missing > 0 && steps.progress?.isDone !== true;) {
        const records = await steps.next(missing, stop);
        if (steps !== this.#steps) return;
        missing -= records.length;
        batch(() => {
          this.progress.value = steps.progress;
          this.unreadable.value = steps.progress?.unreadable;
          if (records.length === 0) return;
          this.found.value = [...this.found.value, ...records.map((one) => recordAs(one, this.#query))].sort((
            a,
            b,
          ) => sign * byTime(a, b));
        });
      }
    });
  }

  /**
   * Resumes the search, and moves the table to the first new match. Matches are sorted by timestamp, so it may lie
   * between earlier ones.
   */
  async continue(): Promise<void> {
    const known = new Set(this.found.value);
    await this.resume();
    const first = this.found.value.findIndex((one) => !known.has(one));
    if (first >= 0) this.drawFrom(first);
  }

  /** Draws the matches starting at `index`. If `index` is near the end, draws the last matches. */
  drawFrom(index: number): void {
    this.firstDrawn.value = Math.max(0, Math.min(index, this.found.value.length - MAX_DRAWN));
  }

  /** Stops the search; the records found stay. */
  stop(): void {
    this.#stop.abort();
    this.isBusy.value = false;
  }

  /**
   * Runs the last search again up to the current end of the topic, and yields all matches in partition and offset
   * order.
   */
  async *allMatches(
    stop: AbortSignal,
    overrides: Query = {},
  ): AsyncGenerator<Pick<SearchResult, "records"> & { readonly progress: Progress }> {
    const steps = new PagedSearch(this.topic, { ...this.#query, order: "partition", ...overrides });
    while (steps.progress?.isDone !== true) {
      yield { records: await steps.next(BULK_PAGE, stop), progress: steps.progress! };
    }
  }

  async #run(work: (stop: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = this.#stop = new AbortController();
    this.isBusy.value = true;
    this.problem.value = null;
    try {
      await work(signal);
    } catch (error) {
      if (!signal.aborted) this.problem.value = messageOf(error);
    } finally {
      if (this.#stop.signal === signal) this.isBusy.value = false;
    }
  }

  async #follow(terms: Query, stop: AbortSignal): Promise<void> {
    // Validates the search terms with a normal search request, which fails with a useful message if they are invalid.
    // The event stream cannot do this, because browsers hide the error response of an event stream.
    await new PagedSearch(this.topic, { ...terms, from: "latest" }).next(1, stop);
    await new Promise((resolve, reject) => {
      stop.addEventListener("abort", resolve);
      const onRecords = (newest: readonly StoredRecord[], count: number) =>
        batch(() => {
          (this.held.value === null ? this.found : this.held).value = newest;
          this.arrived.value = count;
        });
      const onUnreadable = (more: UnreadableRecords) =>
        this.unreadable.value = addUnreadable(this.unreadable.value, more);
      followTopic(
        {
          topic: this.topic,
          terms,
          onRecords,
          onUnreadable,
          onReset: (partition, text) => this.resets.value = new Map(this.resets.value).set(partition, text),
          onProblem: (reason) => reject(new Error(reason)),
        },
        stop,
      );
    });
  }

  /** Keeps the shown records in place while a topic is followed. New records are still received. */
  readonly pause = (): void => {
    if (this.arrived.value !== null && this.isBusy.value) this.held.value ??= this.found.value;
  };

  readonly showHeld = (): void => {
    batch(() => {
      this.found.value = this.held.value ?? this.found.value;
      this.held.value = null;
    });
  };

  get #terms(): Query {
    const { value: partition } = this.partition;
    const terms = TERMS.filter((name) => this[name].value !== "").map((name) => [name, this[name].value]);
    return { ...Object.fromEntries(terms), ignoreCase: "true", ...partition !== ALL && { partition } };
  }

  get #range(): Query {
    const { value: from } = this.from;
    if (from === NEWEST) return { order: NEWEST };
    if (from !== "time") {
      return { order: "oldest", from: from === "offset" ? this.offset.value || "0" : "earliest" };
    }
    const since = msOf(this.time.value);
    const until = msOf(this.until.value);
    return {
      order: "oldest",
      ...since !== null && { since: String(since) },
      ...until !== null && { until: String(until) },
    };
  }
}
