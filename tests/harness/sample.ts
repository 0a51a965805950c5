/**
 * Seeds, sweeps and matrices run a sample in the gate. With `LONG_TESTS=1`, which `deno task long` sets, they run whole.
 * A sample is the same in every run. The seed of a known bug belongs in a test of its own, and always runs.
 */

/** Whether everything runs. */
export const IS_LONG = Deno.env.get("LONG_TESTS") === "1";

/** The seed of randomized tests. It is fixed, so that a commit has one result; `deno task long` sets a new one. */
export const TEST_SEED = Number(Deno.env.get("TEST_SEED") ?? 20260101);

/** Returns how much of something to run. */
export function sized<T>({ gate, long }: { readonly gate: T; readonly long: T }): T {
  return IS_LONG ? long : gate;
}

/** Returns the seeds to run, from 1 on. */
export function seeds(counts: { readonly gate: number; readonly long: number }): number[] {
  return Array.from({ length: sized(counts) }, (_, index) => index + 1);
}

/** Whether the case at `index` of a list runs, if the gate takes one in `oneIn`. */
export function isSampled(index: number, oneIn: number): boolean {
  return IS_LONG || index % oneIn === 0;
}
