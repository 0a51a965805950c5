/** `sluice transaction describe`. */

import { type OutputOf } from "../../tools/admin/operation.ts";
import { OperationError } from "../../tools/admin/errors.ts";
import { describeTransaction, isOpen } from "../../tools/admin/transactions.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { complain } from "../context.ts";
import { shortPartitions } from "../shared/group_names.ts";
import { message, someArguments, string } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { inWords } from "../../common/core/text/durations.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../common/core/work/concurrently.ts";

type Described = OutputOf<typeof describeTransaction>;

export const describeCommand = defineCommand({
  options: {
    names: someArguments(
      string({ metavar: "TRANSACTION" }),
      message`Expected at least one transactional id.`,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the last transaction of transactional ids: its state, how long it has been open, and the partitions in which it is still open.`,
  examples: [
    ["sluice transaction describe payments-1", "Show the transaction of a producer"],
    ["sluice transaction describe a b -o json", "Two transactions, as JSON"],
  ],
  async run(options, context) {
    const known: Described[] = [];
    const errors: string[] = [];
    await withCluster(options, context, async (cluster) => {
      const results = await mapConcurrently(
        new Set(options.names),
        (transactionalId) =>
          describeTransaction.run(cluster, { transactionalId }).catch((error) => {
            if (error instanceof OperationError) return error;
            throw error;
          }),
        OWN_CONNECTIONS,
      );
      for (const result of results) {
        if (result instanceof OperationError) errors.push(result.message);
        else known.push(result);
      }
    });
    const nowMs = context.platform.clock.wallMs();
    await printResult(context, known, {
      TRANSACTION: "transactionalId",
      STATE: "state",
      "OPEN FOR": (one) => isOpen(one) && one.startMs !== null ? inWords(nowMs - one.startMs) : "-",
      TIMEOUT: (one) => inWords(one.timeoutMs),
      PRODUCER: "producerId",
      EPOCH: "producerEpoch",
      COORDINATOR: "coordinator",
      PARTITIONS: partitionsInWords,
    });
    return await complain(context, ...errors);
  },
});

function partitionsInWords({ partitions }: Described): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition } of partitions) addTo(byTopic, topic, partition);
  return shortPartitions(byTopic);
}
