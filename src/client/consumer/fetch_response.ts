/** Interprets Fetch responses, for the fetcher and for single reads. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { fetch } from "../../common/protocol/messages/01_fetch.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { PartitionError } from "../errors.ts";
import type { Isolation } from "../offsets.ts";
import { type FetchPlace, type PartitionResponse, responseFor } from "./fetch_request.ts";
import { type FetchedOptions, FetchedRecords } from "./fetched.ts";

/** A "postponed" fetch says nothing about the partition, and must be repeated after the response's throttle time. */
export type FetchOutcome =
  | { readonly kind: "data"; readonly data: PartitionResponse }
  | { readonly kind: "error" } & PartitionError
  | { readonly kind: "postponed" };

/** The outcome of a request for a single partition. */
export function outcomeFor(place: FetchPlace, response: Decoded<typeof fetch.response>): FetchOutcome {
  return outcomeOf(responseFor(place, response), response);
}

/** `data` is a partition's part of `response`, if it has one. */
export function outcomeOf(
  data: PartitionResponse | undefined,
  response: Decoded<typeof fetch.response>,
): FetchOutcome {
  const errorCode = response.errorCode || data?.errorCode;
  if (errorCode === ErrorCode.NONE) return { kind: "data", data: data! };
  // A throttled response has no partitions (KIP-219).
  if (errorCode === undefined && response.throttleTimeMs > 0) return { kind: "postponed" };
  return {
    kind: "error",
    errorCode: errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
    isRemoteFailure: data?.isRemoteFailure ?? false,
  };
}

/** Throws `DecodeError` for a corrupt batch. */
export function recordsIn(
  place: FetchPlace,
  data: PartitionResponse,
  options: { readonly isolation: Isolation } & Pick<FetchedOptions, "keepsAborted" | "endsAtCorruption">,
): FetchedRecords {
  const isCommitted = options.isolation === "read_committed";
  return new FetchedRecords(place, {
    records: data.records ?? new Uint8Array(0),
    fromOffset: place.offset,
    highWatermark: data.highWatermark,
    // A last stable offset of -1 means unknown, and must not look like the end of the log.
    endOffset: isCommitted && data.lastStableOffset >= 0 ? data.lastStableOffset : data.highWatermark,
    abortedTransactions: isCommitted ? data.abortedTransactions ?? [] : null,
    keepsAborted: options.keepsAborted ?? false,
    endsAtCorruption: options.endsAtCorruption ?? false,
  });
}
