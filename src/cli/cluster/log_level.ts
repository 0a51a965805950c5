/** `sluice cluster log-level`: shows or sets the level of the brokers' root logger (KIP-412). */

import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { dryRunFlag, resultFlags } from "../shared/connection/flags.ts";
import { argument, choice, integer, message, option, optional, string } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";
import { runPlan } from "../shared/change.ts";
import { leftOutText, otherBrokers, runningBrokers } from "../../tools/admin/cluster/brokers.ts";
import { listLogLevels, LOG_LEVELS, setLogLevel } from "../../tools/admin/cluster/log_levels.ts";
import { warn } from "../context.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { RequestFilter } from "../../common/core/logger.ts";

export const logLevelCommand = defineCommand({
  options: {
    level: optional(argument(choice(LOG_LEVELS, { metavar: "LEVEL" }))),
    broker: optional(option("--broker", integer({ metavar: "N", min: 0 }), {
      description: message`Only this broker (default: all running brokers).`,
    })),
    clientId: optional(option("--client-id", string({ metavar: "ID" }), {
      description: message`With trace: log only the requests of this client id.`,
    })),
    topic: optional(option("--topic", string({ metavar: "TOPIC" }), {
      description: message`With trace: log only the requests that name this topic.`,
    })),
    group: optional(option("--group", string({ metavar: "GROUP" }), {
      description: message`With trace: log only the requests that name this group.`,
    })),
    dryRun: dryRunFlag,
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the log level of brokers, or sets it until they stop: trace, debug, info, warning or error. At trace, a broker logs every request of its clients.`,
  examples: [
    ["sluice cluster log-level", "The level of each broker"],
    ["sluice cluster log-level debug --broker 1", "More messages from one broker"],
    ["sluice cluster log-level trace --topic orders", "Log each request for one topic"],
  ],
  run: (options, context) =>
    withCluster(options, context, async (cluster) => {
      const { level, broker, dryRun, clientId, topic, group } = options;
      if (level !== "trace" && (clientId ?? topic ?? group) !== undefined) {
        throw new UsageError('--client-id, --topic and --group need the level "trace"');
      }
      if (broker === undefined) {
        const down = await otherBrokers(cluster, await runningBrokers(cluster, broker));
        await warn(context, down.map(leftOutText));
      }
      const show = async () => {
        const levels = await listLogLevels.run(cluster, { broker });
        const filterColumn = (key: keyof RequestFilter) =>
          levels.some((one) => one[key] !== undefined) && ((one: RequestFilter) => one[key] ?? "");
        await printResult(context, levels, {
          BROKER: "broker",
          LEVEL: "level",
          "CLIENT ID": filterColumn("clientId"),
          TOPIC: filterColumn("topic"),
          GROUP: filterColumn("group"),
        });
      };
      if (level === undefined) return await show();
      return await runPlan(await setLogLevel.plan(cluster, { level, broker, clientId, topic, group }), {
        cluster,
        context,
        dryRun,
        show,
      });
    }),
});
