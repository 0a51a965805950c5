/** Shows the plans of a running node's ports: in the log at its start, and as findings of `sluice doctor`. */

import type { Logger } from "../../common/core/logger.ts";
import type { NodeFinding } from "../../common/metrics/samples.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { CurrentPlans } from "./current_plans.ts";
import { portRows, rowText } from "./plan_table.ts";

interface OpenPorts {
  readonly listeners: { readonly addresses: ReadonlyMap<string, Address> };
  readonly peers: { readonly addresses: ReadonlyMap<string, Address> };
  readonly http: { readonly address: Address | null; readonly registryAddresses: readonly Address[] } | null;
}

/** Logs a line for each port, and returns a function that gives the same table later. */
export function reportPorts(
  { plans, logger }: { readonly plans: CurrentPlans; readonly logger: Logger },
  { listeners, peers, http }: OpenPorts,
): () => NodeFinding[] {
  const httpAddresses = [http?.address ?? [], http?.registryAddresses ?? []].flat();
  const rows = () =>
    portRows(plans.now, (plan) => {
      const bound = "name" in plan
        ? listeners.addresses.get(plan.name) ?? peers.addresses.get(plan.name)
        : httpAddresses[plans.now.http.indexOf(plan)];
      return bound ?? plan.address;
    });
  for (const { role: _, ...row } of rows()) logger.info("port plan", row);
  for (const { name, reason } of plans.now.ignored) {
    logger.info("ignoring a security input", { name, reason });
  }
  return () => [
    ...rows().map((row): NodeFinding => ({ status: "ok", check: `port ${row.port}`, detail: rowText(row) })),
    ...plans.now.ignored.map(({ name }): NodeFinding => ({
      status: "note",
      check: "security",
      detail: `${name} is listed in security.ignored.inputs, so its protection is missing`,
    })),
  ];
}
