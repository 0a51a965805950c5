/** The state of the records screen: its form, and the records that the server's search or stream has found. */

import { batch, signal } from "@preact/signals";
import { messageOf } from "../../../../../common/core/errors.ts";
import { millisecondsOf, parseTime } from "../../../../admin/positions.ts";
import { longOf } from "../../../../../common/core/text/exact_json.ts";
import type { SearchResult } from "../../../rest/records/browse.ts";
import { path, request } from "../api.ts";
import { recordAs, type StoredRecord } from "./stored_record.ts";
import { type Batch, followTopic, joinBatches, rowsOf } from "./tail.ts";
import { addUnreadable, type UnreadableRecords } from "../../../../admin/records/unreadable.ts";

/** A search pauses after `PAGE` matches. An export fetches `BULK_PAGE` matches per request. */
const PAGE = 50;
const BULK_PAGE = 2_000;
/** The most older matches that a search for the newest ones keeps while it reads the other partitions. */
const MAX_HELD_BACK = 10_000;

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

const SKIP_OFFLINE = { skipOffline: "true" };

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
  /** The partitions that the query `skipOffline` has left out. */
  offline: readonly number[] = [];
  /** In a backward search: the timestamp down to which each unfinished partition was read. */
  #reached: ReadonlyMap<number, number> = new Map();
  readonly #address: string;
  #query: Query;

  constructor(topic: string, query: Query) {
    this.#address = path("topics", topic, "records");
    this.#query = { ...query, scan: "1000000" };
  }

  /** In a backward search, all matches from this timestamp on have been found. */
  get completeSince(): number {
    return Math.max(-Infinity, ...this.#reached.values());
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
    this.offline = [...this.offline, ...step.offlinePartitions ?? []];
    this.#reached = new Map(
      step.unfinished?.map(({ partition, timestamp }) => [
        partition,
        Number(longOf(timestamp) ?? this.#reached.get(partition) ?? Infinity),
      ]),
    );
    if (continuation !== undefined) this.#query = { ...this.#query, continuation };
    return records;
  }
}

const byTime = (a: StoredRecord, b: StoredRecord) =>
  Number(a.timestamp > b.timestamp) - Number(a.timestamp < b.timestamp) || a.partition - b.partition ||
  a.offset - b.offset;

export class RecordSearch {
  readonly partition = signal(ALL);
  readonly from = signal(NEWEST);
  readonly offset = signal("0");
  /** The start of the time range, as the commands take it, such as `-10m`. */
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
  /** The records that have arrived while following is paused, which {@link showHeld} shows; null while it is not. */
  readonly held = signal<Batch | null>(null);
  /** Whether a partition that is not read far enough may have newer matches than some that are shown. */
  readonly mayLackNewer = signal(false);
  /** The records that the search or the stream could not test. */
  readonly unreadable = signal<UnreadableRecords | undefined>(undefined);
  /** The message about the latest offset reset of each followed partition. */
  readonly resets = signal<ReadonlyMap<number, string>>(new Map());
  /** The partitions that the search or the stream leaves out, because they had no leader. */
  readonly offline = signal<readonly number[]>([]);
  readonly isBusy = signal(false);
  readonly problem = signal<string | null>(null);
  readonly topic: string;
  /** The query parameters of the most recently started search. */
  #query: Query = {};
  /** The times of `#query` in Unix milliseconds, so that a relative time does not move during a search. */
  #times: Query = {};
  #steps: PagedSearch | null = null;
  /** All matches that were fetched. A search for the newest ones shows only the first of them. */
  #fetched: readonly StoredRecord[] = [];
  #pageSize = PAGE;
  #stop = new AbortController();

  /** Fills the search form from the URL parameters in `query`. They have the format that {@link inAddress} writes. */
  constructor(topic: string, query: URLSearchParams) {
    this.topic = topic;
    for (const name of [...TERMS, "partition", "from", "offset", "time", "until"] as const) {
      this[name].value = query.get(name) ?? this[name].value;
    }
  }

  /** The search form as URL parameters. A field with its default value is null. */
  get inAddress(): Readonly<Record<string, string | null>> {
    const { from: { value: from }, partition } = this;
    return {
      partition: partition.value === ALL ? null : partition.value,
      from: from === NEWEST ? null : from,
      offset: from === "offset" ? this.offset.value : null,
      time: from === "time" ? this.time.value || null : null,
      until: from === "time" ? this.until.value || null : null,
      ...Object.fromEntries(TERMS.map((name) => [name, this[name].value || null])),
    };
  }

  /** The conditions of the last search, by name. */
  get conditions(): readonly (readonly [string, string])[] {
    const { order: _, ignoreCase: __, ...conditions } = this.#query;
    return Object.entries(conditions);
  }

  get isFollowing(): boolean {
    return this.arrived.value !== null && this.isBusy.value;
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
    const terms = this.#terms;
    const isFollowing = this.from.value === FOLLOW;
    const isSameStream = this.isFollowing && !this.isEdited && this.offline.value.length === 0;
    if (isFollowing && isSameStream) return this.showHeld();
    this.stop();
    batch(() => {
      this.found.value = this.#fetched = [];
      this.mayLackNewer.value = false;
      this.firstDrawn.value = 0;
      this.progress.value = null;
      this.unreadable.value = undefined;
      this.resets.value = new Map();
      this.offline.value = [];
      this.arrived.value = isFollowing ? 0 : null;
      this.held.value = null;
    });
    this.#query = { ...terms, ...this.#range };
    this.#pageSize = Math.min(BULK_PAGE, Math.max(PAGE, this.partition.value === ALL ? partitions : 0));
    this.#steps = null;
    try {
      const times = Object.entries(this.#query).filter(([name]) => name === "since" || name === "until");
      this.#times = Object.fromEntries(
        times.map(([name, text]) => [name, `@${millisecondsOf(parseTime(text), Date.now())}`]),
      );
    } catch (error) {
      return void (this.problem.value = messageOf(error));
    }
    if (isFollowing) return await this.#run((stop) => this.#follow(terms, partitions, stop));
    this.#steps = new PagedSearch(this.topic, { ...this.#query, ...this.#times, ...SKIP_OFFLINE });
    await this.resume();
  }

  /**
   * Searches until the next page of matches is full, the end is reached, or the user stops it. The server reads the
   * partitions in turn, so a page of the newest matches is full only when no partition can have newer ones.
   */
  resume(): Promise<void> {
    const steps = this.#steps!;
    const isNewest = this.#query["order"] === NEWEST;
    const wanted = this.found.value.length + this.#pageSize;
    const most = Math.max(wanted, this.#fetched.length) + MAX_HELD_BACK;
    const certain = () => {
      const { completeSince } = steps;
      return this.#fetched.filter(({ timestamp }) => timestamp >= completeSince).length;
    };
    const show = () =>
      batch(() => {
        this.progress.value = steps.progress;
        this.offline.value = steps.offline;
        this.unreadable.value = steps.progress?.unreadable;
        this.found.value = isNewest && !steps.progress?.isDone
          ? this.#fetched.slice(0, wanted)
          : this.#fetched;
        this.mayLackNewer.value = certain() < this.found.value.length;
      });
    return this.#run(async (stop) => {
      show();
      for (
        let limit = this.#pageSize;
        !steps.progress?.isDone && certain() < wanted && this.#fetched.length < most;
      ) {
        const records = await steps.next(isNewest ? limit : wanted - this.#fetched.length, stop);
        if (steps !== this.#steps) return;
        limit = Math.min(BULK_PAGE, 2 * limit);
        this.#fetched = [...this.#fetched, ...records.map((one) => recordAs(one, this.#query))]
          .sort((a, b) => (isNewest ? -1 : 1) * byTime(a, b));
        show();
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
    const steps = new PagedSearch(this.topic, {
      ...this.#query,
      ...this.#times,
      order: "partition",
      ...overrides,
    });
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

  async #follow(terms: Query, partitions: number, stop: AbortSignal): Promise<void> {
    // Validates the search terms with a normal search request, which fails with a useful message if they are invalid.
    // The event stream cannot do this, because browsers hide the error response of an event stream.
    const check = new PagedSearch(this.topic, { ...terms, from: "latest", ...SKIP_OFFLINE });
    await check.next(1, stop);
    const offline = this.offline.value = check.offline;
    const available = [...Array(partitions).keys()].filter((index) => !offline.includes(index));
    if (offline.length > 0 && (terms["partition"] !== undefined || available.length === 0)) return;
    await new Promise((resolve, reject) => {
      stop.addEventListener("abort", resolve);
      const onRecords = (arrivals: Batch) =>
        batch(() => {
          if (this.held.value === null) this.#prepend(arrivals);
          else this.held.value = joinBatches(arrivals, this.held.value);
          this.arrived.value! += arrivals.count;
        });
      const onUnreadable = (more: UnreadableRecords) =>
        this.unreadable.value = addUnreadable(this.unreadable.value, more);
      followTopic(
        {
          topic: this.topic,
          terms: offline.length === 0 ? terms : { ...terms, partition: available.join() },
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
    if (this.isFollowing) this.held.value ??= { newest: [], count: 0 };
  };

  readonly showHeld = (): void => {
    batch(() => {
      if (this.held.value !== null) this.#prepend(this.held.value);
      this.held.value = null;
    });
  };

  #prepend(arrivals: Batch): void {
    this.found.value = [...rowsOf(arrivals), ...this.found.value].slice(0, MAX_DRAWN);
  }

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
    const [since, until] = [this.time.value.trim(), this.until.value.trim()];
    return { order: "oldest", ...since && { since }, ...until && { until } };
  }
}
