/** References to bytes that are sent without copying them. */

import type { HeldBytes } from "../../core/bytes/bytes.ts";
import { type FileRange, NetworkError } from "./network.ts";

/** A reference to bytes in memory. They must not change while they are held. */
export interface HeldMemory extends HeldBytes {
  readonly bytes: Uint8Array;
}

/** Bytes in a file. */
export interface HeldFile extends HeldBytes {
  readonly range: FileRange;
}

/** A reference to bytes in memory or in a file. */
export type Held = HeldMemory | HeldFile;

/**
 * Creates the error that closes a connection. It is used when the records of a response were truncated or deleted
 * before they could be sent.
 */
export function recordsCutOff(): NetworkError {
  return new NetworkError("reset", "the log was truncated before the records were sent");
}
