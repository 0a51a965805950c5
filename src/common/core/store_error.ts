/** The error of object stores, and of the credentials for them. */

/** A request to a store failed. `message` names the action and the object. */
export class StoreError extends Error {
  override readonly name = "StoreError";
  /** True if the object does not exist, so that a retry will not help. */
  readonly isMissing: boolean;
  /**
   * True if the cause is this node's own state, which passes by itself: the node is starting or stopping, was paused,
   * or is no longer the leader. The object store has not failed, so callers retry without a warning.
   */
  readonly isLocal: boolean;
  /** True if the object store was unreachable or overloaded. A person needs to act only if that lasts. */
  readonly isTransient: boolean;

  constructor(
    message: string,
    options: Partial<Pick<StoreError, "isMissing" | "isLocal" | "isTransient">> = {},
  ) {
    super(message);
    this.isMissing = options.isMissing ?? false;
    this.isLocal = options.isLocal ?? false;
    this.isTransient = options.isTransient ?? false;
  }
}
