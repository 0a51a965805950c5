/** The rights of a node in its cluster's store. */

import { StoreError } from "../store/object_store.ts";
import type { History } from "./history.ts";

/** Another copy of the cluster writes to the store, or may do so. */
export class NotWriterError extends StoreError {}

export interface StoreRights {
  /** The history whose objects count. */
  readonly history: History;
  /** Resolves when this history may write. Throws {@link NotWriterError}, and StoreError when the store fails. */
  confirm(): Promise<void>;
  /** Whether an object or a folder may be removed, as of the last confirmation. */
  mayRemove(key: string): boolean;
}
