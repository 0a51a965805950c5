/**
 * Assertions for invariants. They stay enabled in production, because a broken invariant is a bug in Sluice, and
 * continuing would put data at risk. Assertions are never used for errors with an outside cause. Those errors are
 * returned as Kafka error codes.
 */

/** A broken invariant: always a bug of ours, never the fault of a client or of the disk. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";

  constructor(message: string) {
    super(message);
    invariants.onBroken(this);
  }
}

/** A listener that is called for every broken invariant, even if the error is caught. Only simulations set it. */
export const invariants = {
  onBroken: (_error: InvariantError): void => {},
};

/**
 * Throws {@link InvariantError} unless `condition` holds.
 *
 * The parameter `what` states the invariant in one sentence. In a frequent check, pass a function that builds this
 * sentence, so that it is built only on failure.
 */
export function assert(condition: unknown, what: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantError(typeof what === "string" ? what : what());
}

/** Returns `value`, or throws {@link InvariantError} when it is null or undefined. */
export function present<T>(value: T | null | undefined, what: string): T {
  if (value === null || value === undefined) throw new InvariantError(`${what} is missing`);
  return value;
}

/** Marks a branch that is unreachable according to the types. */
export function unreachable(value: never, what: string): never {
  throw new InvariantError(`${what}: unexpected ${JSON.stringify(value)}`);
}
