/**
 * Detects records that would overwrite a newer value when an export is imported into a compacted topic. The source
 * topic can have one key in several partitions, if partitions were added or its producers used different partitioners.
 * The import merges these into one partition, but the export is not ordered across partitions.
 */

import type { InputRecord } from "../input_record.ts";
import { latin1Of } from "../../../../common/core/text/text_file.ts";
import type { Target } from "./target.ts";

/** The memory for about a million keys. Further keys keep the order of the input. */
const MAX_BYTES = 128 * 1024 * 1024;
const ENTRY_BYTES = 100;

export class NewestCopies {
  /** The newest record so far, by its source topic, target partition and key. */
  readonly #newest = new Map<string, { readonly partition: number; readonly timestamp: number | bigint }>();
  #bytes = 0;

  /**
   * Whether a newer record with this key, from another source partition, came earlier in the input. The caller must
   * then drop this record, or send it before that one. Otherwise remembers this record, so call it in the order of the
   * input.
   */
  isSuperseded(record: InputRecord, target: Pick<Target, "partitionOf" | "isCompacted">): boolean {
    if (!target.isCompacted) return false;
    const { key, origin } = record;
    const { topic = "", partition, timestamp } = origin ?? {};
    if (key === null || partition === undefined || timestamp === undefined) return false;
    const name = `${topic}/${target.partitionOf(record)}/${latin1Of(key)}`;
    const last = this.#newest.get(name);
    if (last !== undefined && last.partition !== partition && last.timestamp > timestamp) return true;
    if (last === undefined) this.#bytes += ENTRY_BYTES + name.length;
    if (last !== undefined || this.#bytes <= MAX_BYTES) this.#newest.set(name, { partition, timestamp });
    return false;
  }
}
