/** The platform adapter for Bun. The compiled executable uses it too. */

import process from "node:process";
import type { Platform } from "../../platform.ts";
import { awsProviders } from "../aws_providers.ts";
import { applyInThread } from "../byte_threads.ts";
import { withAllInterfaces } from "../network/all_interfaces.ts";
import { withExclusivePorts } from "../network/exclusive_ports.ts";
import { startHelper } from "../process/children.ts";
import { bunNetwork } from "./bun_network.ts";
import type { BunSockets } from "./bun_sockets.ts";
import { driveFlush, FULL_FSYNC } from "./drive_flush.ts";
import { FsDisk } from "../disk/fs_disk.ts";
import { http1 } from "../http/http1.ts";
import { isCached } from "../linux_calls.ts";
import { nodeLockDirectory } from "../node/node_lock.ts";
import { systemLookUp } from "../network/system_lookup.ts";
import { systemRandom } from "../system_random.ts";
import { systemClock, systemTimers } from "../system_time.ts";
import { bunTls } from "../network/system_tls.ts";

/** The platform implementation for Bun. */
export function bunPlatform(): Platform {
  const { Bun: bun } = globalThis as unknown as { Bun: BunSockets };
  const network = withAllInterfaces(withExclusivePorts(bunNetwork(bun)));
  return {
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    disk: new FsDisk(
      nodeLockDirectory,
      isCached,
      process.platform === "darwin" ? driveFlush(FULL_FSYNC) : null,
    ),
    network,
    lookUp: systemLookUp,
    datagrams: {
      open: async (...args) => (await import("./bun_datagrams.ts")).bunDatagrams.open(...args),
    },
    tls: bunTls,
    startHelper,
    http: http1(network),
    applyInThread,
    aws: awsProviders,
    openDatabase: async (directory) => await (await import("../sqlite.ts")).openSqliteDatabase(directory),
  };
}
