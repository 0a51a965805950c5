/**
 * Follows a topic in the browser through server-sent events, and reports the matching records in batches. After
 * a network error the browser reconnects by itself.
 */

import { parseGiven } from "../../../../../common/core/text/exact_json.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import type { Reset } from "../../../rest/records/stream_position.ts";
import { here, path } from "../api.ts";
import { ownStreams } from "../state/tabs.ts";
import { recordAs, type StoredRecord } from "./stored_record.ts";
import { type UnreadableRecords } from "../../../../admin/records/unreadable.ts";

/** The maximum number of records in a batch. Older ones are only counted. */
const MAX_BATCH = 200;
/**
 * How often the page shows new records, in milliseconds. A busy topic produces records faster than anybody can read
 * them.
 */
const UPDATE_INTERVAL_MS = 250;

/** The newest of the records that have arrived in some period, newest first, and the number of all of them. */
export interface Batch {
  readonly newest: readonly StoredRecord[];
  readonly count: number;
}

export function joinBatches(later: Batch, earlier: Batch): Batch {
  return {
    newest: [...later.newest, ...earlier.newest].slice(0, MAX_BATCH),
    count: later.count + earlier.count,
  };
}

/** The records of a batch. The oldest one says how many records before it are left out. */
export function rowsOf({ newest, count }: Batch): readonly StoredRecord[] {
  if (count === newest.length) return newest;
  return newest.with(-1, { ...newest.at(-1)!, skippedBefore: count - newest.length });
}

export interface TailOptions {
  readonly topic: string;
  /** The search terms, as query parameters of the REST API. */
  readonly terms: Readonly<Record<string, string>>;
  onRecords(batch: Batch): void;
  onUnreadable(records: UnreadableRecords): void;
  /** Called with a sentence for the user when a partition continues at another offset. */
  onReset(partition: number, text: string): void;
  /** Called with the reason when the stream ends unexpectedly. */
  onProblem(reason: string): void;
}

/** Follows the topic until `stop` aborts. */
export function followTopic(
  { topic, terms, onRecords, onUnreadable, onReset, onProblem }: TailOptions,
  stop: AbortSignal,
): void {
  const source = new EventSource(here(`${path("topics", topic)}/stream?${new URLSearchParams(terms)}`));
  const newest: StoredRecord[] = [];
  let count = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isCounted = true;
  ownStreams.followed++;
  const close = () => {
    source.close();
    if (isCounted) ownStreams.followed--;
    isCounted = false;
  };
  stop.addEventListener("abort", () => {
    clearTimeout(timer);
    close();
  });
  source.addEventListener("record", (event) => {
    count++;
    newest.unshift(recordAs(parseGiven((event as MessageEvent<string>).data) as RecordJson, terms));
    if (newest.length > MAX_BATCH) newest.pop();
    timer ??= setTimeout(() => {
      timer = undefined;
      onRecords({ newest: newest.splice(0), count });
      count = 0;
    }, UPDATE_INTERVAL_MS);
  });
  source.addEventListener(
    "unreadable",
    (event) => onUnreadable(JSON.parse((event as MessageEvent<string>).data)),
  );
  source.addEventListener("reset", (event) => {
    const { partition, from, to, isNewTopic } = JSON.parse((event as MessageEvent<string>).data) as Reset;
    const what = isNewTopic ? "belongs to a new topic of this name" : `no longer has offset ${from}`;
    onReset(partition, `Partition ${partition} ${what}, and continues at offset ${to}.`);
  });
  source.addEventListener("problem", (event) => {
    close();
    onProblem((JSON.parse((event as MessageEvent<string>).data) as { detail: string }).detail);
  });
  source.onerror = () => {
    if (source.readyState === EventSource.CLOSED) {
      close();
      onProblem("The server refused to stream new records of this topic.");
    }
  };
}
