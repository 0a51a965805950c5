/** `sluice transaction list`. */

import { listHangingTransactions, listTransactions } from "../../tools/admin/transactions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { UsageError } from "../../common/core/errors.ts";
import { storedTransactionStates } from "../../common/protocol/records/transaction_states.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { type CliContext, warn } from "../context.ts";
import { choice, duration, message, multiple, option, optional, toggle } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { inWords } from "../../common/core/text/durations.ts";

export const listCommand = defineCommand({
  options: {
    states: multiple(
      option("--state", choice(storedTransactionStates, { metavar: "STATE", caseInsensitive: true }), {
        description: message`Only transactional ids in this state. May be repeated.`,
      }),
    ),
    openFor: optional(option("--open-for", duration, {
      description: message`Only transactions older than this; without --state, only open ones.`,
    })),
    hanging: toggle(
      "--hanging",
      message`List hanging transactions: open in a partition but unknown to their coordinator, which blocks read_committed consumers forever.`,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Lists the transactional ids of a cluster, with the state of the last transaction of each.`,
  examples: [
    ["sluice transaction list", "List all transactional ids"],
    ["sluice transaction list --open-for 5m", "Long-running transactions"],
    ["sluice transaction list --hanging", "Hanging transactions that block consumers"],
  ],
  async run(options, context) {
    if (options.hanging && (options.states.length > 0 || options.openFor !== undefined)) {
      throw new UsageError("--hanging cannot be used with --state or --open-for");
    }
    await withCluster(options, context, async (cluster) => {
      if (options.hanging) return await printHanging(cluster, context);
      const { transactions, warnings } = await listTransactions.run(cluster, {
        states: options.states,
        openForMs: options.openFor,
      });
      await printResult(context, transactions, {
        TRANSACTION: "transactionalId",
        STATE: "state",
        PRODUCER: "producerId",
        COORDINATOR: "coordinator",
      });
      await warn(context, warnings);
    });
  },
});

async function printHanging(cluster: Cluster, context: CliContext): Promise<void> {
  const nowMs = context.platform.clock.wallMs();
  const { transactions, warnings } = await listHangingTransactions.run(cluster, {});
  await warn(context, warnings);
  await printResult(context, transactions, {
    TOPIC: "topic",
    PARTITION: "partition",
    "SINCE OFFSET": "startOffset",
    PRODUCER: "producerId",
    EPOCH: "producerEpoch",
    "SILENT FOR": (one) => inWords(nowMs - one.lastWriteMs),
  });
}
