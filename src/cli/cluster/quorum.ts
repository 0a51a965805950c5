/** `sluice cluster quorum`. */

import { addVoter, describeQuorum, type Quorum, removeVoter } from "../../tools/admin/cluster/quorum.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand } from "../command.ts";
import { readCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { type CliContext, print } from "../context.ts";
import { address, argument, choice, integer, message, option, optional } from "../shared/values/options.ts";
import { printJson, printTable, tableOf } from "../shared/terminal/output.ts";
import { styleFor } from "../shared/terminal/style.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import { roleOf } from "../shared/moves/overview_output.ts";
import { runChange } from "../shared/change.ts";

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
    dryRun: dryRunFlag,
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
    if (action === undefined) {
      return await printQuorum(await readCluster(describeQuorum, {}, { options, context }), context);
    }
    const said = () => `controller ${node} ${action === "add" ? "is now a voter" : "is no longer a voter"}`;
    if (action === "remove") return await runChange(removeVoter, { node: node! }, { options, context, said });
    return await runChange(addVoter, { node: node!, address: options.address }, { options, context, said });
  },
});

async function printQuorum(quorum: Quorum, context: CliContext): Promise<void> {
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
      NODE: "id",
      ROLE: (one) => roleOf(one, leaderId),
      END: "logEndOffset",
      LAG: "lag",
      "LAST FETCH": (one) => fetched(one.lastFetchMs, one.id),
      "CAUGHT UP": (one) => fetched(one.lastCaughtUpMs, one.id),
      ADDRESS: (one) => one.endpoint === null ? "" : formatAddress(one.endpoint),
      DIRECTORY: "directoryId",
    }),
  );
}

/** Formats the time since the timestamp `ms`, for example "5 min ago". */
function ago(ms: number, nowMs: number): string {
  if (ms < 0) return "not in this epoch";
  const passedMs = Math.max(0, nowMs - ms);
  if (passedMs < 10_000) return `${(passedMs / 1000).toFixed(1)} s ago`;
  if (passedMs < 120_000) return `${Math.round(passedMs / 1000)} s ago`;
  return passedMs < 7_200_000
    ? `${Math.round(passedMs / 60_000)} min ago`
    : `${Math.round(passedMs / 3_600_000)} h ago`;
}
