/** Records that are about to be produced, and the originals of those that come from an export. */

import type { Cluster } from "../../client/cluster.ts";
import { RangeReader } from "../../client/consumer/range_reader.ts";
import { BrokerError } from "../../client/errors.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { DecodeError } from "../../core/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { KeyHash } from "./key_hash.ts";
import type { FetchedRecord } from "../../client/consumer/fetched.ts";

const FETCH_BYTES = 1_024;
/** The original was deleted or is corrupt, or the user may not read it. After other errors, it may well exist. */
const NO_ORIGINAL: readonly number[] = [
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
];

/** The place and time of the original of a record that was read or exported. */
export interface Origin {
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly offset: number;
  readonly timestamp: ProducerRecord["timestamp"];
}

/** A record from the input of a command or a REST request. */
export type InputRecord = ProducerRecord & {
  readonly origin?: Origin | undefined;
  readonly keyHash?: KeyHash | undefined;
  /** Further partitions in which a tombstone is stored, because they have its key. */
  readonly alsoIn?: readonly number[];
  /** Whether a newer record with this key precedes it in its request. It is then sent first, for compaction. */
  readonly isSuperseded?: boolean;
  /** How the stored record may differ from what its sender expects. */
  readonly warnings?: readonly string[] | undefined;
};

export function withWarning<T extends Pick<InputRecord, "warnings">>(record: T, text: string): T {
  return { ...record, warnings: [...record.warnings ?? [], text] };
}

/**
 * Returns the original of a record if this cluster has it: the same timestamp at the same offset. A topic name alone
 * proves nothing, because the export may come from another cluster or from a deleted topic.
 */
export async function findOriginal(cluster: Cluster, { origin }: InputRecord): Promise<FetchedRecord | null> {
  if (origin?.topic === undefined || origin.partition === undefined) return null;
  const { topic, partition, offset, timestamp } = origin;
  try {
    await cluster.refresh([topic]);
    if (partition >= (cluster.known(topic)?.partitions.length ?? 0)) return null;
    const options = { from: offset, maxBytes: FETCH_BYTES, isolation: "read_uncommitted" } as const;
    const stored = (await new RangeReader(cluster, { topic, partition }, options).next())?.cursor().next();
    return stored?.offset === offset && (timestamp ?? stored.timestamp) === stored.timestamp ? stored : null;
  } catch (error) {
    if ((error instanceof BrokerError && NO_ORIGINAL.includes(error.code)) || error instanceof DecodeError) {
      return null;
    }
    throw error;
  }
}
