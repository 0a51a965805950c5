/** Runs a broker or a cluster for another program, mainly for tests: `import { startBroker } from "sluice"`. */

import type { BrokerOptions, ClusterOptions, RunningBroker, RunningCluster } from "./index.d.cts";
import { UsageError } from "../common/core/errors.ts";
import { checkOptions } from "../common/core/input/options.ts";
import { ANY, integer, type Rule } from "../common/core/input/rules.ts";

/** The values of most options are checked as broker configs. */
const OPTIONS: Readonly<Record<keyof BrokerOptions | keyof ClusterOptions, Rule>> = {
  brokers: integer(1, 9),
  host: ANY,
  port: ANY,
  dataDir: ANY,
  configs: ["an object", (value) => typeof value === "object"],
  apply: ANY,
  log: ANY,
};

/** Resolves when clients can produce and consume. */
export function startBroker(options: ClusterOptions): Promise<RunningCluster>;
export function startBroker(options?: BrokerOptions): Promise<RunningBroker>;
export async function startBroker(
  options: BrokerOptions & Partial<ClusterOptions> = {},
): Promise<RunningBroker> {
  checkOptions("startBroker", options, OPTIONS);
  const { brokers } = options;
  if (brokers === undefined) return await (await import("./embedded_broker.ts")).startEmbeddedBroker(options);
  for (const name of ["host", "port", "dataDir"] as const) {
    if (options[name] === undefined) continue;
    throw new UsageError(
      `startBroker: ${name} cannot be used with brokers, because a cluster chooses its own addresses and directories`,
    );
  }
  return await (await import("./start_cluster.ts")).startCluster({ ...options, brokers });
}
