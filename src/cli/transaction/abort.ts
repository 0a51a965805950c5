/** `sluice transaction abort`. */

import { OperationError } from "../../tools/admin/errors.ts";
import { abortHangingTransactions, abortTransaction } from "../../tools/admin/transactions.ts";
import { BrokerError } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { UsageError } from "../../common/core/errors.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { complain, sayOnTerminal, warn } from "../context.ts";
import { argument, message, multiple, string, toggle } from "../shared/values/options.ts";
import { runPlan } from "../shared/change.ts";
import { type Change } from "../../tools/admin/change.ts";
import { concurrent, planOf } from "../../tools/admin/plan.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";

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
      const plans = await mapConcurrently(new Set(names), async (transactionalId) => {
        try {
          return await abortTransaction.plan(cluster, { transactionalId });
        } catch (error) {
          if (!(error instanceof BrokerError || error instanceof OperationError)) throw error;
          return error.message;
        }
      }, OWN_CONNECTIONS);
      const refusals = plans.filter((one) => typeof one === "string");
      const steps = plans.flatMap((one) => typeof one === "string" ? [] : one.steps);
      const said = ({ name }: Change) => `aborted transaction ${name}`;
      const code = await runPlan(planOf(...concurrent(steps)), {
        cluster,
        context,
        dryRun: options.dryRun,
        said,
      });
      return Math.max(code, await complain(context, ...refusals));
    });
  },
});
