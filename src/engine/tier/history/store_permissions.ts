/** Whether a node may write and remove objects in its cluster's store. */

import { StoreError } from "../store/object_store.ts";
import type { History } from "./history.ts";

/**
 * Thrown when this cluster must not write to the object store, because another cluster with the same id may be writing
 * there. That happens when one cluster was restored or rebuilt from the other.
 */
export class NotWriterError extends StoreError {}

export interface StorePermissions {
  /**
   * Identifies this cluster's objects in the object store.
   *
   * Each newly active controller begins a "term" with a random id, and each object's name contains the term in which it
   * was written. The history lists this cluster's terms. Objects from other terms belong to another cluster, and are
   * ignored.
   */
  readonly history: History;
  /**
   * Resolves if this cluster may write to the object store. Otherwise throws {@link NotWriterError}, or StoreError if
   * the object store fails.
   */
  confirm(): Promise<void>;
  /** Whether an object or folder may be removed, according to the last call of `confirm`. */
  mayRemove(key: string): boolean;
}
