/** References to bytes that are sent without copying them. */

import type { HeldBytes } from "../../core/bytes/bytes.ts";
import type { FileRange } from "./network.ts";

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
