/** The platform of Node.js. */

import type { Platform } from "../../platform.ts";
import { awsProviders } from "../aws_providers.ts";
import { applyInThread } from "../byte_threads.ts";
import { FsDisk } from "../disk/fs_disk.ts";
import { http1 } from "../http/http1.ts";
import { withAllInterfaces } from "../network/all_interfaces.ts";
import { withExclusivePorts } from "../network/exclusive_ports.ts";
import { startHelper } from "../process/children.ts";
import { nodeDatagrams } from "./node_datagrams.ts";
import { nodeLockDirectory } from "./node_lock.ts";
import { nodeNetwork } from "./node_network.ts";
import { systemLookUp } from "../network/system_lookup.ts";
import { systemRandom } from "../system_random.ts";
import { systemClock, systemTimers } from "../system_time.ts";
import { systemTls } from "../network/system_tls.ts";

/** The platform implementation for Node. */
export function nodePlatform(): Platform {
  const network = withAllInterfaces(withExclusivePorts(nodeNetwork));
  return {
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    disk: new FsDisk(nodeLockDirectory),
    network,
    lookUp: systemLookUp,
    datagrams: nodeDatagrams,
    tls: systemTls,
    startHelper,
    http: http1(network),
    applyInThread,
    aws: awsProviders,
    openDatabase: async (directory) => await (await import("../sqlite.ts")).openSqliteDatabase(directory),
  };
}
