/** Marks the parts of tests that `scripts/mutations/permission_checks.ts` repeats with a permission check disabled. */

/** Sends a request that lacks a permission, and asserts the result. It must pass again when it is repeated. */
export type Probe = () => void | Promise<void>;

/** `rule` is the name of the API whose rule of local authorization is tested. */
type Runner = (run: Probe, rule?: string) => void | Promise<void>;

let runner: Runner = (run) => run();

export function setProbeRunner(next: Runner): void {
  runner = next;
}

export async function probe(run: Probe, rule?: string): Promise<void> {
  await runner(run, rule);
}
