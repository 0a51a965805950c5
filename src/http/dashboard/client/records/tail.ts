/** Follows a topic: the newest records as they come, first the newest. */

import { parseExact } from "../../../../core/exact_json.ts";
import { here, path } from "../api.ts";
import { matcher, type ScanOptions } from "./scan.ts";
import { type AnsweredRecord, type ReadAs, type StoredRecord, storedRecord } from "./stored_record.ts";

/** Records that are kept; older ones make room. */
const MAX_KEPT = 200;
/** How often the page shows new records, in milliseconds: a busy topic has more than anybody can read. */
const UPDATE_INTERVAL_MS = 250;

export interface TailOptions extends Pick<ScanOptions, "partitions" | "key" | "value"> {
  readonly topic: string;
  readonly readAs: ReadAs;
  /** Called when records have arrived. */
  onRecords(): void;
  /** Called with the reason when the stream ends unexpectedly. */
  onProblem(words: string): void;
}

export class RecordTail {
  readonly found: StoredRecord[] = [];
  /** How many records came in all. */
  scanned = 0;
  readonly #source: EventSource;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor({ topic, partitions, readAs, onRecords, onProblem, ...filter }: TailOptions) {
    const isWanted = matcher(filter);
    const query = new URLSearchParams({ from: "latest", partition: partitions.join(","), ...readAs });
    const source = this.#source = new EventSource(here(`${path("topics", topic)}/stream?${query}`));
    source.addEventListener("record", (event) => {
      const record = storedRecord(parseExact((event as MessageEvent<string>).data) as AnsweredRecord);
      this.scanned++;
      if (isWanted(record)) this.found.unshift(record);
      if (this.found.length > MAX_KEPT) this.found.pop();
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined;
        onRecords();
      }, UPDATE_INTERVAL_MS);
    });
    source.addEventListener("problem", (event) => {
      const { detail } = JSON.parse((event as MessageEvent<string>).data) as { detail?: string };
      this.close();
      onProblem(detail ?? "The stream ended.");
    });
    source.onerror = () => {
      if (source.readyState === EventSource.CLOSED) {
        onProblem("The broker does not let this topic be followed now.");
      }
    };
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#source.close();
  }
}
