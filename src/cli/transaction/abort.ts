/** `sluice transaction abort`. */

import { OperationError } from "../../admin/operation.ts";
import { abortHangingTransactions, abortTransaction } from "../../admin/transactions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { UsageError } from "../../core/errors.ts";
import { defineCommand } from "../command.ts";
import { connectionFlags, withCluster } from "../shared/connection/connect.ts";
import { type CliContext, complain, tell } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";

export const abortCommand = defineCommand({
  options: {
    names: multiple(argument(string({ metavar: "TRANSACTION" }))),
    hanging: toggle(
      "--hanging",
      message`Abort all transactions that "sluice transaction list --hanging" shows.`,
    ),
  },
  sharedOptions: connectionFlags,
  description:
    message`Aborts the open transactions of transactional ids. Their producers are fenced and must start again.`,
  examples: [
    ["sluice transaction abort payments-1", "Abort the transaction of a producer that is gone"],
    ["sluice transaction abort --hanging", "Abort all hanging transactions"],
  ],
  async run(options, context) {
    const { names, hanging } = options;
    if (hanging === (names.length > 0)) {
      throw new UsageError("pass either transactional ids or --hanging");
    }
    const refusals = await withCluster(
      options,
      context,
      (cluster) => hanging ? abortAllHanging(cluster, context) : abortAll(cluster, new Set(names), context),
    );
    return await complain(context, ...refusals);
  },
});

/** Aborts the transactions of the given transactional ids. Returns the error messages of those that failed. */
async function abortAll(
  cluster: Cluster,
  names: ReadonlySet<string>,
  context: CliContext,
): Promise<string[]> {
  const refusals: string[] = [];
  for (const name of names) {
    try {
      await abortTransaction.run(cluster, { transactionalId: name });
      await tell(context, `aborted transaction ${name}`);
    } catch (error) {
      if (!(error instanceof BrokerError || error instanceof OperationError)) throw error;
      refusals.push(error.message);
    }
  }
  return refusals;
}

async function abortAllHanging(cluster: Cluster, context: CliContext): Promise<string[]> {
  const { transactions } = await abortHangingTransactions.run(cluster, {});
  for (const one of transactions.filter(({ error }) => error === null)) {
    await tell(context, `aborted the hanging transaction in ${keyOf(one)} at offset ${one.startOffset}`);
  }
  return transactions.flatMap(({ error }) => error ?? []);
}
