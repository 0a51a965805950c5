/** Picks the decoder for the records of one of Kafka's internal topics. */

import { entryOf } from "../../../common/core/collections/tables.ts";
import type { TopicPartition } from "../../../engine/log/files/file_names.ts";
import type { Decoded } from "./coordinator_record.ts";

/** Decodes a record. Throws DecodeError for an invalid one. */
export type Decoder = (key: Uint8Array | null, value: Uint8Array | null) => Decoded;

/** The values of `--decode`. */
export const decodings = ["auto", "offsets", "transactions", "metadata", "share", "none"] as const;
export type Decoding = (typeof decodings)[number];

const decodingOfTopic: Readonly<Record<string, Decoding>> = {
  __consumer_offsets: "offsets",
  __transaction_state: "transactions",
  __cluster_metadata: "metadata",
  __share_group_state: "share",
};

/**
 * Returns the decoder that `decoding` selects. With "auto", the topic of `partition` decides. Returns null if the
 * records are not to be decoded.
 */
export async function decoderFor(
  decoding: Decoding,
  partition: TopicPartition | null,
): Promise<Decoder | null> {
  switch (decoding === "auto" ? entryOf(decodingOfTopic, partition?.topic ?? "") ?? "none" : decoding) {
    case "offsets":
      return (await import("./offsets.ts")).decodeOffsetsRecord;
    case "transactions":
      return (await import("./transactions.ts")).decodeTransactionRecord;
    case "metadata":
      return (await import("./metadata.ts")).decodeMetadata;
    case "share":
      return (await import("./share.ts")).decodeShareRecord;
    default:
      return null;
  }
}
