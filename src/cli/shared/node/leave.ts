/**
 * Lets a broker decommission itself after `broker.cores`, the number of brokers on its machine, was lowered. It
 * reassigns its replicas, lowering the replication factor where it must, and then prints `LEFT` for its parent process.
 * If the config is raised again before that, the broker cancels the drain at its next start.
 */

import { cancelDrain } from "../../../tools/admin/cluster/drain.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Node } from "../../../node/node.ts";
import { decommissionNode } from "../moves/drain.ts";
import { type CliContext, ExitCode, print } from "../../context.ts";
import type { Run } from "./run.ts";
import { LEFT } from "../../../node/cores/supervised_broker.ts";
import { logsIn } from "../../../node/cores/member_data.ts";

/**
 * The name of a marker file in a broker's first data directory. The file means that the broker has begun to leave the
 * cluster, and gets no new replicas.
 */
const LEAVING = ".sluice_leaving";

/**
 * Uncordons a broker that had begun to leave the cluster but is now configured to stay. The broker can then get new
 * replicas again.
 */
export async function cancelDecommission(
  node: Pick<Node, "id" | "openClient">,
  run: Run,
  { platform: { disk } }: CliContext,
) {
  const note = `${run.directories[0]}/${LEAVING}`;
  if (!disk.exists(note)) return;
  const cluster = node.openClient("sluice-broker");
  try {
    await cancelDrain.run(cluster, { broker: node.id });
    disk.remove(note);
  } catch (error) {
    run.logger.error(
      "this broker gets no new replicas: it is still marked as leaving the cluster, and removing the " +
        "mark failed",
      {
        reason: messageOf(error),
      },
    );
  } finally {
    cluster.close();
  }
}

/** The retry delay when the other brokers cannot take this broker's replicas. */
const RETRY_MS = 10_000;
/**
 * How often a leaving broker checks whether its local logs have been deleted, after its replicas have moved away. It
 * stops waiting after `MAX_CHECKS` checks.
 */
const CHECK_INTERVAL_MS = 100;
const MAX_CHECKS = 300;

/**
 * Moves all replicas off this broker and removes it from the cluster. Retries without a timeout, until it succeeds or
 * the broker is stopped.
 */
export async function decommissionSelf(
  node: Pick<Node, "id" | "openClient">,
  run: Run,
  context: CliContext,
): Promise<void> {
  const { platform: { disk, timers } } = context;
  let isStopping = false;
  void run.stopped.then(() => isStopping = true);
  // Keeps `decommissionNode` from installing signal handlers. On Ctrl-C, its handlers print a hint that is meant only for users
  // of the CLI command. The replica moves continue even if this process exits.
  const process = { ...context.process, onSignal: () => () => {} };
  const options = { node: node.id, fewerReplicas: true };
  const cluster = node.openClient("sluice-broker");
  const tryDecommission = async () => {
    try {
      return await decommissionNode(options, { cluster, context: { ...context, process } }) ===
        ExitCode.DONE;
    } catch (error) {
      if (!isStopping) {
        run.logger.error("this broker cannot leave the cluster yet", {
          reason: messageOf(error),
          advice:
            `fix that, or raise --cores again; to accept a loss, run "sluice cluster drain ${node.id} --fewer-replicas --force"`,
        });
      }
      return false;
    }
  };
  try {
    await disk.writeFileAtomic(`${run.directories[0]}/${LEAVING}`, new Uint8Array(0));
  } catch (error) {
    // The broker can leave without the marker file. The file matters only if the user cancels the removal, because it
    // tells the broker to uncordon itself.
    run.logger.warn("failed to record that this broker is leaving", { reason: messageOf(error) });
  }
  run.logger.info("moving all replicas to other brokers before leaving the cluster");
  while (!isStopping && !await tryDecommission()) await timers.sleep(RETRY_MS);
  for (let checks = 0; checks < MAX_CHECKS && !isStopping; checks++) {
    if (logsIn(run.directories, disk).length === 0) break;
    await timers.sleep(CHECK_INTERVAL_MS);
  }
  cluster.close();
  if (!isStopping) await print(context, `${LEFT}\n`);
}
