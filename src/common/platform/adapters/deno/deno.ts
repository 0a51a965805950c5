/** The platform of Deno. */

import type { Platform } from "../../platform.ts";
import { awsProviders } from "../aws_providers.ts";
import { applyInThread } from "../byte_threads.ts";
import { withAllInterfaces } from "../network/all_interfaces.ts";
import { withExclusivePorts } from "../network/exclusive_ports.ts";
import { startHelper } from "../process/children.ts";
import { denoLockDirectory } from "./deno_lock.ts";
import { denoNetwork } from "./deno_network.ts";
import { FsDisk } from "../disk/fs_disk.ts";
import { http1 } from "../http/http1.ts";
import { isCached } from "../linux_calls.ts";
import { NetworkPoll } from "./network_poll.ts";
import { nodeDatagrams } from "../node/node_datagrams.ts";
import { systemLookUp } from "../network/system_lookup.ts";
import { systemRandom } from "../system_random.ts";
import { systemClock, systemTimers } from "../system_time.ts";
import { denoTls } from "../network/system_tls.ts";
import { TurnQueue } from "./turn_queue.ts";

const turnQueue = new TurnQueue({
  nextTurn: (task) => void setImmediate(task),
  afterNetwork: new NetworkPoll().after,
  nowMs: () => performance.now(),
});

/** The platform implementation for Deno. */
export function denoPlatform(): Platform {
  const network = withAllInterfaces(withExclusivePorts(denoNetwork));
  return {
    clock: systemClock,
    timers: { ...systemTimers, yield: (isShort) => turnQueue.next(isShort) },
    random: systemRandom,
    disk: new FsDisk(denoLockDirectory, isCached),
    network,
    lookUp: systemLookUp,
    datagrams: nodeDatagrams,
    tls: denoTls,
    ...(Deno.permissions.querySync({ name: "run" }).state === "granted" ? { startHelper } : {}),
    http: http1(network),
    applyInThread,
    aws: awsProviders,
    openDatabase: async (directory) => await (await import("../sqlite.ts")).openSqliteDatabase(directory),
  };
}
