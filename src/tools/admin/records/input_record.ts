/** Records that are about to be produced, some of which come from an export. */

import type { ProducerRecord } from "../../../client/producer/options.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import type { KeyHash } from "./key_hash.ts";

/** The place and time of the original of a record that was read or exported. */
export interface Origin {
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly offset: number;
  readonly timestamp: ProducerRecord["timestamp"];
  /** Set for an export of kcat or rpk, which does not state whether the key selected the partition. */
  readonly isOfOtherTool?: true;
}

/** A record from the input of a command or a REST request. */
export type InputRecord = ProducerRecord & {
  readonly origin?: Origin | undefined;
  readonly keyHash?: KeyHash | undefined;
  /** The parts that the sender has given in Base64, and that are stored as they are. */
  readonly rawParts?: readonly RecordPart[] | undefined;
  /** Further partitions in which a tombstone is stored, because they may have its key. */
  readonly alsoIn?: readonly number[];
  /** Whether a newer record with this key precedes it in its request. It is then sent first, for compaction. */
  readonly isSuperseded?: boolean;
  /** How the stored record may differ from what its sender expects. */
  readonly warnings?: readonly string[] | undefined;
};

export function withWarning<T extends Pick<InputRecord, "warnings">>(record: T, text: string): T {
  return { ...record, warnings: [...record.warnings ?? [], text] };
}
