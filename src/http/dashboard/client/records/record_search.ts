/**
 * The state of the records screen: its filter and the records found, by a scan of stored records or by following new
 * ones.
 */

import { signal } from "@preact/signals";
import { messageOf } from "../../../../core/errors.ts";
import { readPage } from "./read_page.ts";
import { RecordScan } from "./scan.ts";
import type { ReadAs, StoredRecord } from "./stored_record.ts";
import { RecordTail } from "./tail.ts";

/** Records to find before a scan pauses. */
const RECORDS_PER_SCAN = 50;

/** All partitions. */
export const ALL = "all";
/** Starts with new records. */
export const FOLLOW = "follow";
const NEWEST = "newest";
/** Parameters that the address has unchanged. Times are in the user's time zone here and in UTC there. */
const terms = ["partition", "from", "offset", "key", "value", "keyAs", "valueAs"] as const;

/** A timestamp in the format of inputs for local time; empty for none. */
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
  readonly time = signal("");
  readonly key = signal("");
  readonly value = signal("");
  /** Empty for what the records say themselves. */
  readonly keyAs = signal("");
  readonly valueAs = signal("");

  readonly isBusy = signal(false);
  readonly problem = signal<string | null>(null);
  /** Increases whenever a record was found or checked. */
  readonly changes = signal(0);
  readonly #topic: string;
  #scan: RecordScan | null = null;
  #tail: RecordTail | null = null;
  #stop = new AbortController();

  /** `query` has the parameters of the address, as {@link inAddress} writes them. */
  constructor(topic: string, query: URLSearchParams) {
    this.#topic = topic;
    for (const name of terms) this[name].value = query.get(name) ?? this[name].value;
    this.time.value = localTime(query.get("time"));
  }

  /** The filter as parameters of the address; null for default values. */
  get inAddress(): Readonly<Record<string, string | null>> {
    const { from: { value: from }, partition, key, value, offset } = this;
    const atMs = new Date(this.time.value).getTime();
    return {
      partition: partition.value === ALL ? null : partition.value,
      from: from === NEWEST ? null : from,
      offset: from === "offset" ? offset.value : null,
      time: from === "time" && !Number.isNaN(atMs) ? new Date(atMs).toISOString() : null,
      key: key.value || null,
      value: value.value || null,
      keyAs: this.keyAs.value || null,
      valueAs: this.valueAs.value || null,
    };
  }

  get found(): readonly StoredRecord[] {
    return (this.#tail ?? this.#scan)?.found ?? [];
  }

  get scanned(): number {
    return (this.#tail ?? this.#scan)?.scanned ?? 0;
  }

  get isFollowing(): boolean {
    return this.#tail !== null;
  }

  /** Whether all records have been scanned. */
  get isDone(): boolean {
    return this.#tail === null && this.#scan?.isDone !== false;
  }

  /** Starts again with the current filter; `count` is the number of partitions. */
  async start(count: number): Promise<void> {
    this.stop();
    const { value: chosen } = this.partition;
    const partitions = chosen === ALL ? Array.from({ length: count }, (_, index) => index) : [Number(chosen)];
    const terms = { partitions, key: this.key.value, value: this.value.value };
    this.problem.value = null;
    this.#scan = null;
    this.#tail = null;
    if (this.from.value === FOLLOW) return this.#follow(terms);
    const readAs = this.#readAs;
    this.#scan = new RecordScan(
      { ...terms, from: this.#position, wanted: RECORDS_PER_SCAN },
      (partition, position, limit) => readPage(this.#topic, partition, position, { limit, readAs }),
    );
    await this.resume();
  }

  /** Looks further. */
  async resume(): Promise<void> {
    const { signal } = this.#stop = new AbortController();
    this.isBusy.value = true;
    this.problem.value = null;
    try {
      await this.#scan?.run(signal, () => !signal.aborted && this.changes.value++);
    } catch (error) {
      if (!signal.aborted) this.problem.value = messageOf(error);
    } finally {
      if (this.#stop.signal === signal) this.isBusy.value = false;
    }
  }

  /** Stops the scan; the records found stay. */
  stop(): void {
    this.#stop.abort();
    this.#tail?.close();
    this.isBusy.value = false;
  }

  #follow(
    terms: { readonly partitions: readonly number[]; readonly key: string; readonly value: string },
  ): void {
    this.isBusy.value = true;
    this.#tail = new RecordTail({
      ...terms,
      topic: this.#topic,
      readAs: this.#readAs,
      onRecords: () => this.changes.value++,
      onProblem: (words) => {
        this.problem.value = words;
        this.isBusy.value = false;
      },
    });
    this.changes.value++;
  }

  get #readAs(): ReadAs {
    const chosen = Object.entries({ keyAs: this.keyAs.value, valueAs: this.valueAs.value });
    return Object.fromEntries(chosen.filter(([, type]) => type !== ""));
  }

  get #position(): string {
    if (this.from.value === "offset") return this.offset.value === "" ? "0" : this.offset.value;
    if (this.from.value !== "time") return this.from.value;
    const atMs = new Date(this.time.value).getTime();
    return Number.isNaN(atMs) ? "earliest" : `@${atMs}`;
  }
}
