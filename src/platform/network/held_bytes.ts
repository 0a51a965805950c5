/** References to bytes that are sent without copying them. */

import type { HeldBytes } from "../../core/bytes/bytes.ts";
import type { FileRange } from "./network.ts";

/** Bytes in memory, which must not change. */
export interface HeldMemory extends HeldBytes {
  readonly bytes: Uint8Array;
}

/** Bytes in a file. */
export interface HeldFile extends HeldBytes {
  readonly range: FileRange;
}

/** The kinds of references. */
export type Held = HeldMemory | HeldFile;
