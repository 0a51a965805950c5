/** The rights of a node in its cluster's store. */

import { StoreError } from "../store/object_store.ts";
import type { History } from "./history.ts";

/**
 * Thrown when this cluster must not write to the store, because another copy of the cluster is or may be the writer.
 */
export class NotWriterError extends StoreError {}

export interface StoreRights {
  /** This cluster's history. Only objects that were stored in one of its terms are used. */
  readonly history: History;
  /**
   * Resolves if this cluster may write to the store. Otherwise throws {@link NotWriterError}, or StoreError if the
   * store fails.
   */
  confirm(): Promise<void>;
  /** Whether an object or folder may be removed, according to the last call of `confirm`. */
  mayRemove(key: string): boolean;
}
