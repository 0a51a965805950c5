/** Combines the health checks of all brokers of a machine. */

import type { HealthCheck } from "../../../http/health/source.ts";

interface NodeChecks {
  readonly nodeId: number;
  readonly checks: readonly HealthCheck[];
}

/** The check that all brokers of the machine run. `problems` has a sentence for each broker that does not. */
export function brokersCheck(problems: readonly string[]): HealthCheck {
  const isUp = problems.length === 0;
  const detail = isUp ? "All brokers of this machine are running." : problems.join(" ");
  return { name: "brokers", status: isUp ? "up" : "down", detail, isNeededForReady: true };
}

/**
 * Returns one check for each name, which is down if it is down on any broker. A string in `results` says why a broker
 * has no checks.
 */
export function machineChecks(results: readonly (NodeChecks | string)[]): HealthCheck[] {
  const all = results.filter((one) => typeof one !== "string")
    .flatMap(({ nodeId, checks }) => checks.map((check) => ({ nodeId, check })));
  const combined = [...Map.groupBy(all, ({ check }) => check.name)].map(([name, same]): HealthCheck => {
    const failed = same.filter(({ check }) => check.status === "down");
    if (failed.length === 0) return same[0]!.check;
    return {
      name,
      status: "down",
      detail: failed.map(({ nodeId, check }) => `Node ${nodeId}: ${check.detail}`).join(" "),
      isNeededForReady: failed.some(({ check }) => check.isNeededForReady),
    };
  });
  return [...combined, brokersCheck(results.filter((one) => typeof one === "string"))];
}
