/** `sluice transaction abort`. */

import { OperationError } from "../../admin/errors.ts";
import { abortHangingTransactions, abortTransaction } from "../../admin/transactions.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { UsageError } from "../../core/errors.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { complain, sayOnTerminal, warn } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { dryRunFlag, runPlan } from "../shared/change.ts";
import { type Change } from "../../admin/change.ts";
import { planOf, type Step } from "../../admin/plan.ts";

export const abortCommand = defineCommand({
  options: {
    names: multiple(argument(string({ metavar: "TRANSACTION" }))),
    hanging: toggle(
      "--hanging",
      message`Abort all transactions that "sluice transaction list --hanging" shows.`,
    ),
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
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
    return await withCluster(options, context, async (cluster) => {
      if (hanging) {
        const plan = await abortHangingTransactions.plan(cluster, {});
        await warn(context, plan.facts);
        return await runPlan(plan, {
          cluster,
          context,
          dryRun: options.dryRun,
          show: ({ transactions }) =>
            sayOnTerminal(
              context,
              ...transactions.filter(({ error }) => error === null).map((one) =>
                `aborted the hanging transaction in ${keyOf(one)} at offset ${one.startOffset}`
              ),
            ),
        });
      }
      const steps: Step[] = [];
      const refusals: string[] = [];
      for (const transactionalId of new Set(names)) {
        try {
          steps.push(...(await abortTransaction.plan(cluster, { transactionalId })).steps);
        } catch (error) {
          if (!(error instanceof BrokerError || error instanceof OperationError)) throw error;
          refusals.push(error.message);
        }
      }
      const said = ({ name }: Change) => `aborted transaction ${name}`;
      const code = await runPlan(planOf(...steps), { cluster, context, dryRun: options.dryRun, said });
      return Math.max(code, await complain(context, ...refusals));
    });
  },
});
