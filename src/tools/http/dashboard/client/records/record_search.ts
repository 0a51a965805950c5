/** The state of a topic's records screen: its form, and the records that its cursor has found. */

import { batch, type Signal, signal } from "@preact/signals";
import { messageOf } from "../../../../../common/core/errors.ts";
import { millisecondsOf, parseTime } from "../../../../admin/positions.ts";
import { addUnreadable, type UnreadableRecords } from "../../../../admin/records/unreadable.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import { ApiError } from "../api.ts";
import { timestamp } from "../format.ts";
import { ownStreams } from "../state/tabs.ts";
import { type Arrivals, MAX_ARRIVALS, type Progress, type Query, RecordCursor } from "./record_cursor.ts";
import { recordAs, type StoredRecord } from "./stored_record.ts";

/** A search pauses after `PAGE` matches. An export fetches `BULK_PAGE` matches per request. */
const PAGE = 50;
const BULK_PAGE = 1_000;
/** The maximum number of matches that the table shows at a time. With more rows, scrolling stutters. */
export const MAX_DRAWN = 500;
/** How often the page shows new records. A busy topic produces them faster than anybody can read. */
const DRAW_MS = 250;
const RETRY_MS = 1_000;
/** The statuses after which following gives up. A topic that is missing may be undeleted. */
const REFUSALS = [400, 403, 409, 422, 431];

/** The value of the partition field that selects all partitions. */
export const ALL = "all";
/** The value of the "Start at" field that follows the topic, and shows new records as they arrive. */
export const FOLLOW = "follow";
const NEWEST = "newest";
/** The search fields that are copied unchanged into the page's URL and into the REST request. */
const TERMS = ["key", "value", "filter", "keyAs", "valueAs", "isolation"] as const;
const FIELDS = [...TERMS, "partition", "from", "offset", "time", "until"] as const;
type Field = (typeof FIELDS)[number];
/** The other fields are empty by default. */
const DEFAULTS: Query = { partition: ALL, from: NEWEST, offset: "0" };

/** The warning that is shown when {@link Progress.hasMissed} is set. */
export const MISSED = "Some records were deleted before the search came to them, and are missing here.";

const NOTHING: Arrivals = { newest: [], count: 0 };

const joined = (later: Arrivals, earlier: Arrivals): Arrivals => ({
  newest: [...later.newest, ...earlier.newest].sort((a, b) => Number(b.timestamp) - Number(a.timestamp))
    .slice(0, MAX_ARRIVALS),
  count: later.count + earlier.count,
});

const isSame = (a: Query, b: Query | null) => JSON.stringify(a) === JSON.stringify(b);

export class RecordSearch {
  readonly form = Object.fromEntries(FIELDS.map((name) => [name, signal("")])) as Record<
    Field,
    Signal<string>
  >;
  readonly found = signal<readonly StoredRecord[]>([]);
  /** The index in `found` of the first match that the table shows. */
  readonly firstDrawn = signal(0);
  /** The progress of the search. Null before the first response, and while the screen follows new records. */
  readonly progress = signal<Progress | null>(null);
  /** How many matches following has received, and how many of them it has left out; null in a normal search. */
  readonly followed = signal<{ readonly arrived: number; readonly skipped: number } | null>(null);
  readonly isPaused = signal(false);
  /** Whether the timestamps of some partition do not rise, so that unread matches may belong among the shown ones. */
  readonly isUnordered = signal(false);
  /** The records that the search or the stream could not test. */
  readonly unreadable = signal<UnreadableRecords | undefined>(undefined);
  /** The message about the latest gap of each followed partition. */
  readonly gaps = signal<ReadonlyMap<number, string>>(new Map());
  /** The partitions that the search or the stream leaves out, because they had no leader. */
  readonly offline = signal<readonly number[]>([]);
  readonly isBusy = signal(false);
  readonly problem = signal<string | null>(null);
  readonly topic: string;
  readonly topicId: string;
  /** Whether following begins at the first record, because the topic was created while the page was open. */
  #followsAll: boolean;
  /** The terms and the range of the last search, as they were entered. */
  #terms: Query | null = null;
  #range: Query = {};
  /** The times of `#range` in Unix milliseconds, so that a relative time does not move during a search. */
  #times: Query = {};
  #cursor: RecordCursor | null = null;
  /** All matches that were fetched. Only those that no unread record can precede are shown. */
  #fetched: readonly StoredRecord[] = [];
  /** The records that following has received, but not shown yet. */
  #arrivals = NOTHING;
  #drawing: ReturnType<typeof setTimeout> | undefined;
  #stop = new AbortController();

  constructor(topic: string, { topicId, isNew }: { readonly topicId: string; readonly isNew: boolean }) {
    this.topic = topic;
    this.topicId = topicId;
    this.#followsAll = isNew;
  }

  /** Fills the form from the page's URL, and runs that search unless it is the current one. */
  open(query: URLSearchParams): void {
    for (const name of FIELDS) this.form[name].value = query.get(name) ?? DEFAULTS[name] ?? "";
    if (this.isEdited) this.start();
  }

  /** The search form as URL parameters. A field with its default value is null. */
  get inAddress(): Readonly<Record<string, string | null>> {
    const changed = (name: Field) =>
      this.form[name].value === DEFAULTS[name] ? null : this.form[name].value || null;
    return Object.fromEntries(FIELDS.map((name) => [name, changed(name)]));
  }

  /** The conditions of the last search by name, with the times as they were understood. */
  get conditions(): Query {
    const { order: _, ignoreCase: __, ...conditions }: Query = { ...this.#terms, ...this.#range };
    const times = Object.entries(this.#times).map(([name, ms]) => [name, timestamp(Number(ms.slice(1)))]);
    return { ...conditions, ...Object.fromEntries(times) };
  }

  get isFollowing(): boolean {
    return this.followed.value !== null && this.isBusy.value;
  }

  /** Whether the form has changed since the last search. */
  get isEdited(): boolean {
    return !isSame(this.#enteredTerms, this.#terms) || !isSame(this.#enteredRange, this.#range);
  }

  /** Runs the search of the form. Following continues where a search with the same terms has ended. */
  start(): void {
    const isFollowing = this.form.from.value === FOLLOW;
    const cursor = isFollowing && isSame(this.#enteredTerms, this.#terms) ? this.#cursor : null;
    this.stop();
    if (cursor === null || this.followed.value === null) this.#clear(isFollowing);
    [this.#terms, this.#range, this.#times] = [this.#enteredTerms, this.#enteredRange, {}];
    this.#cursor = cursor;
    void this.#run((stop) => {
      const times = Object.entries(this.#range).filter(([name]) => name === "since" || name === "until");
      this.#times = Object.fromEntries(
        times.map(([name, text]) => [name, `@${millisecondsOf(parseTime(text), Date.now())}`]),
      );
      this.#cursor ??= this.#newCursor({ skipOffline: "true" });
      return isFollowing ? this.#follow(stop) : this.#fill(PAGE, stop);
    });
    this.#followsAll = false;
  }

  /** Runs the last search again after a change of the topic, whatever the form holds now. */
  readonly refresh = (): void => {
    if (this.#cursor === null || this.followed.value !== null) return;
    this.stop();
    this.#cursor = this.#newCursor({ skipOffline: "true" });
    this.#fetched = [];
    void this.#run((stop) => this.#fill(Math.max(PAGE, this.found.value.length), stop));
  };

  /** Adds a page of matches, and moves the table to its start. */
  async continue(): Promise<void> {
    const known = this.found.value.length;
    await this.#run((stop) => this.#fill(known + PAGE, stop));
    this.drawFrom(known);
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

  /** Keeps the shown records in place while a topic is followed. New records are still received. */
  readonly pause = (): void => void (this.isPaused.value = this.isFollowing);

  readonly resume = (): void => {
    this.isPaused.value = false;
    this.#drawArrivals();
  };

  /** Runs the last search again up to the current end of the topic, and yields all matches by partition and offset. */
  async *allMatches(
    stop: AbortSignal,
    overrides: Query = {},
  ): AsyncGenerator<{ readonly records: readonly RecordJson[]; readonly progress: Progress }> {
    const cursor = this.#newCursor({ order: "partition", ...overrides });
    while (!cursor.progress?.isDone) {
      yield { records: await cursor.next(BULK_PAGE, stop), progress: cursor.progress! };
    }
  }

  #newCursor(overrides: Query): RecordCursor {
    return new RecordCursor(this.topic, { ...this.#terms, ...this.#range, ...this.#times, ...overrides });
  }

  #clear(isFollowing: boolean): void {
    this.#arrivals = NOTHING;
    batch(() => {
      this.found.value = this.#fetched = this.offline.value = [];
      this.firstDrawn.value = 0;
      this.progress.value = null;
      this.unreadable.value = undefined;
      this.gaps.value = new Map();
      this.followed.value = isFollowing ? { arrived: 0, skipped: 0 } : null;
      this.isUnordered.value = this.isPaused.value = false;
    });
  }

  async #run(work: (stop: AbortSignal) => Promise<void>): Promise<void> {
    const { signal } = this.#stop = new AbortController();
    this.isBusy.value = true;
    this.problem.value = null;
    try {
      await work(signal);
    } catch (error) {
      if (signal.aborted) return;
      // The user may no longer read the records that are shown.
      if (error instanceof ApiError && error.status === 403) this.#clear(false);
      this.problem.value = messageOf(error);
    } finally {
      if (this.#stop.signal === signal) this.isBusy.value = false;
    }
  }

  /** Searches until the first `wanted` matches in the order of time are known, or all of them. */
  async #fill(wanted: number, stop: AbortSignal): Promise<void> {
    const cursor = this.#cursor!;
    for (let limit = PAGE;; limit = Math.min(BULK_PAGE, 2 * limit)) {
      if (cursor.progress !== null) this.#drawFetched(cursor, wanted);
      const last = this.#fetched[wanted - 1];
      const behind = last && cursor.unreadBefore(last);
      if (cursor.progress?.isDone || behind?.length === 0) return;
      const records = await cursor.next(limit, stop, behind);
      this.#fetched = [...this.#fetched, ...records.map((one) => recordAs(one, this.#terms!))]
        .sort((a, b) => cursor.compare(a, b) || cursor.direction * (a.offset - b.offset));
    }
  }

  #drawFetched(cursor: RecordCursor, wanted: number): void {
    const { progress, offline } = cursor;
    const first = progress!.isDone ? this.#fetched : this.#fetched.slice(0, wanted);
    const certain = first.slice(0, first.findLastIndex((one) => cursor.unreadBefore(one).length === 0) + 1);
    const isUnordered = [...Map.groupBy(this.#fetched, ({ partition }) => partition).values()]
      .some((all) =>
        all.some(({ offset }, at) => at > 0 && cursor.direction * (offset - all[at - 1]!.offset) < 0)
      );
    batch(() => {
      this.progress.value = progress;
      this.offline.value = offline;
      this.unreadable.value = progress!.unreadable;
      this.isUnordered.value = isUnordered && !progress!.isDone;
      this.found.value = certain;
      this.drawFrom(this.firstDrawn.value);
    });
  }

  /** Follows the topic, and reconnects after any failure but a refusal. */
  async #follow(stop: AbortSignal): Promise<void> {
    const cursor = this.#cursor!;
    // Once the cursor has any offset, it follows its other partitions from their start too.
    if (this.#followsAll) cursor.ends.set(0, 0);
    const follower = {
      onArrivals: (arrivals: Arrivals, unreadable: UnreadableRecords | undefined) => {
        this.#arrivals = joined(arrivals, this.#arrivals);
        this.#drawing ??= setTimeout(() => this.#drawArrivals(), DRAW_MS);
        const { arrived, skipped } = this.followed.value!;
        if (arrivals.count > 0) this.followed.value = { arrived: arrived + arrivals.count, skipped };
        this.unreadable.value = addUnreadable(this.unreadable.value, unreadable);
        this.offline.value = cursor.offline;
        this.problem.value = null;
      },
      onGap: (partition: number, text: string) =>
        this.gaps.value = new Map(this.gaps.value).set(partition, `Partition ${partition} ${text}.`),
    };
    this.resume();
    while (!stop.aborted) {
      ownStreams.followed++;
      await cursor.follow(this.topicId, this.#terms!, follower, stop).catch((error) => {
        if (!(error instanceof ApiError) || REFUSALS.includes(error.status)) throw error;
        this.offline.value = cursor.offline;
        this.problem.value = `Following is interrupted, and will continue where it was. ${error.message}`;
      }).finally(() => ownStreams.followed--);
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  #drawArrivals(): void {
    clearTimeout(this.#drawing);
    this.#drawing = undefined;
    const { newest, count } = this.#arrivals;
    if (this.isPaused.value || count === 0) return;
    this.#arrivals = NOTHING;
    const skippedBefore = count - newest.length;
    const rows = skippedBefore === 0 ? newest : newest.with(-1, { ...newest.at(-1)!, skippedBefore });
    const { arrived, skipped } = this.followed.value!;
    this.followed.value = { arrived, skipped: skipped + skippedBefore };
    this.found.value = [...rows, ...this.found.value].slice(0, MAX_DRAWN);
  }

  get #enteredTerms(): Query {
    const { value: partition } = this.form.partition;
    const terms = TERMS.filter((name) => this.form[name].value !== "").map((
      name,
    ) => [name, this.form[name].value]);
    return { ...Object.fromEntries(terms), ignoreCase: "true", ...partition !== ALL && { partition } };
  }

  get #enteredRange(): Query {
    const { value: from } = this.form.from;
    if (from === NEWEST) return { order: NEWEST };
    if (from === FOLLOW) return {};
    if (from !== "time") {
      return { order: "oldest", from: from === "offset" ? this.form.offset.value || "0" : "earliest" };
    }
    const [since, until] = [this.form.time.value.trim(), this.form.until.value.trim()];
    return { order: "oldest", ...since && { since }, ...until && { until } };
  }
}
