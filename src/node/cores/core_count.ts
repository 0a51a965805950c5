/** Determines how many brokers to run on this machine, from the config `broker.cores`. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { Process } from "../../common/platform/process.ts";
import { directoriesOf, otherCores } from "./member_data.ts";

/** The process that was started for a machine, and its platform. */
export interface Host {
  readonly process: Process;
  readonly platform: Platform;
}

/** Returns how many brokers to run on this machine according to `broker.cores`. The value "all" means one per CPU. */
export function wantedCores(config: BrokerConfig, { process }: Pick<Host, "process">): number {
  const count = config.get("broker.cores");
  return count === "all" ? process.processors() : Number(count);
}

/**
 * Whether this machine needs several broker processes. That is true in two cases:
 * - `broker.cores` is above 1.
 * - The data directories still hold the data of several brokers from an earlier run.
 *
 * Throws {@link UsageError} in the second case if `broker.cores` is not set, and if the node is read-only or
 * controller-only and several brokers are requested (see below).
 */
export function needsSeveral(config: BrokerConfig, host: Host): boolean {
  if (!config.get("process.roles").includes("broker")) {
    // On a controller-only node, the flag --cores is an error. The config `broker.cores` is just ignored, because the
    // node may share its config file with brokers.
    if (config.statics.get("broker.cores")?.origin !== "flag") return false;
    throw new UsageError("--cores requires a node with the broker role");
  }
  if (config.get("remote.storage.read.only") && wantedCores(config, host) > 1) {
    throw new UsageError(
      `broker.cores=${config.get("broker.cores")} is not supported with remote.storage.read.only=true; ` +
        "pass --cores 1, and start one read-only node per core",
    );
  }
  const others = otherCores(config, host.platform.disk);
  if (others.length > 0 && !config.statics.has("broker.cores")) {
    const count = others.length + 1;
    throw new UsageError(
      `cannot start: ${directoriesOf(config).join()} has the data of ${count} brokers, but broker.cores ` +
        `is not set. Pass --cores ${count} to keep all brokers, or --cores 1 to move all data to the ` +
        "first broker",
    );
  }
  return others.length > 0 || wantedCores(config, host) > 1;
}
