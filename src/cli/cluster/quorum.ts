/** `sluice cluster quorum`. */

import {
  addVoter,
  type ControllerEndpoint,
  describeQuorum,
  type QuorumDescription,
} from "../../client/admin/quorum.ts";
import type { Cluster } from "../../client/cluster.ts";
import { UsageError } from "../../core/errors.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { type CliContext, print, tell } from "../context.ts";
import { CommandError } from "../exit.ts";
import { address, argument, choice, integer, message, option, optional } from "../shared/values/options.ts";
import { printJson, printTable, tableOf } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { formatAddress } from "../../platform/network/address.ts";
import type { Address } from "../../platform/network/network.ts";
import { roleOf } from "../shared/moves/overview_output.ts";
import { idsOf, removeFromQuorum } from "../shared/moves/take_out.ts";

export const quorumCommand = defineCommand({
  options: {
    action: optional(argument(choice(["add", "remove"], { metavar: "ACTION" }), {
      description: message`Add a controller to the voters, or remove it. Without an action, show the quorum.`,
    })),
    node: optional(argument(integer({ metavar: "NODE", min: 0 }), {
      description: message`The controller id.`,
    })),
    address: optional(option("--address", address, {
      description: message`The address of the controller to add, if the cluster does not know it.`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the quorum of controllers: its leader and epoch, its log end offset, and the lag of voters and observers. It also adds and removes voters. A controller that was started with --join becomes a voter automatically.`,
  examples: [
    ["sluice cluster quorum", "Show the leader, the followers and their lag"],
    ["sluice cluster quorum remove 3", "Remove controller 3 from the voters"],
    ["sluice cluster quorum add 3", "Make an observer a voter"],
  ],
  async run(options, context) {
    const { action, node } = options;
    if (action !== undefined && node === undefined) {
      throw new UsageError(
        `missing controller id; run "sluice cluster quorum ${action} NODE"`,
      );
    }
    await withCluster(options, context, async (cluster) => {
      if (action === undefined) return await show(await describeQuorum(cluster), context);
      await cluster.refresh([]);
      if (action === "add") await add(cluster, node!, options.address);
      else await removeFromQuorum(cluster, node!);
      await tell(
        context,
        `controller ${node} ${action === "add" ? "is now a voter" : "is no longer a voter"}`,
      );
    });
  },
});

async function add(cluster: Cluster, node: number, at: Address | undefined): Promise<void> {
  const quorum = await describeQuorum(cluster);
  const replica = quorum.replicas.find((one) => one.id === node);
  if (replica === undefined) {
    throw new CommandError([
      `node ${node} is not an observer of the quorum; its observers are: ${
        idsOf(quorum, (one) => !one.isVoter)
      }`,
      'Start one with "sluice controller --join HOST:PORT".',
    ]);
  }
  if (replica.isVoter) throw new CommandError(`node ${node} is already a voter`);
  const name = quorum.replicas.find((one) => one.endpoint !== null)?.endpoint?.name ?? "CONTROLLER";
  const endpoint: ControllerEndpoint | null = at === undefined ? replica.endpoint : { name, ...at };
  if (endpoint === null) {
    throw new CommandError(`the address of controller ${node} is unknown; pass --address HOST:PORT`);
  }
  await addVoter(cluster, replica, [endpoint]);
}

async function show(quorum: QuorumDescription, context: CliContext): Promise<void> {
  if (context.isJson) return await printJson(context, quorum);
  const { isTerminal } = context.process.stdout;
  const { leaderId, leaderEpoch, highWatermark, replicas } = quorum;
  if (isTerminal) {
    const style = styleFor(context.process.stdout, context.process);
    const facts = `epoch ${leaderEpoch}, high watermark ${highWatermark}`;
    await print(context, `${style.bold(`controller ${leaderId} leads`)}  ${style.dim(facts)}\n\n`);
  }
  const nowMs = context.platform.clock.wallMs();
  // The leader has no last fetch time, because it does not fetch.
  const fetched = (ms: number, id: number) => isTerminal ? id === leaderId ? "" : ago(ms, nowMs) : ms;
  await printTable(
    context,
    tableOf(replicas, {
      NODE: (one) => one.id,
      ROLE: (one) => roleOf(one, leaderId),
      END: (one) => one.logEndOffset,
      LAG: (one) => one.lag,
      "LAST FETCH": (one) => fetched(one.lastFetchMs, one.id),
      "CAUGHT UP": (one) => fetched(one.lastCaughtUpMs, one.id),
      ADDRESS: (one) => one.endpoint === null ? "" : formatAddress(one.endpoint),
      DIRECTORY: (one) => one.directoryId,
    }),
  );
}

/** Formats the time since the timestamp `ms`, for example "5 min ago". */
function ago(ms: number, nowMs: number): string {
  if (ms < 0) return "never";
  const passedMs = Math.max(0, nowMs - ms);
  if (passedMs < 10_000) return `${(passedMs / 1000).toFixed(1)} s ago`;
  if (passedMs < 120_000) return `${Math.round(passedMs / 1000)} s ago`;
  return passedMs < 7_200_000
    ? `${Math.round(passedMs / 60_000)} min ago`
    : `${Math.round(passedMs / 3_600_000)} h ago`;
}
