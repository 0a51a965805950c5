/** `sluice cluster log-level`: shows or sets the level of the brokers' root logger (KIP-412). */

import { alterConfigs, describeConfigs, ResourceType } from "../../client/admin/configs.ts";
import { mustSucceed } from "../../client/errors.ts";
import { defineCommand } from "../command.ts";
import { resultFlags, withCluster } from "../shared/connection/connect.ts";
import { CommandError } from "../exit.ts";
import { argument, choice, integer, message, option, optional } from "../shared/values/options.ts";
import { printResult } from "../shared/terminal/output.ts";

const ROOT = "root";

export const logLevelCommand = defineCommand({
  options: {
    level: optional(argument(choice(["trace", "debug", "info", "warning", "error"], { metavar: "LEVEL" }))),
    broker: optional(option("--broker", integer({ metavar: "N", min: 0 }), {
      description: message`Only this broker (default: all running brokers).`,
    })),
  },
  sharedOptions: resultFlags,
  description:
    message`Shows the log level of brokers, or sets it until they stop: trace, debug, info, warning or error.`,
  examples: [
    ["sluice cluster log-level", "The level of each broker"],
    ["sluice cluster log-level debug --broker 1", "More messages from one broker"],
  ],
  async run(options, context) {
    const levels = await withCluster(options, context, async (cluster) => {
      await cluster.refresh([]);
      const running = [...cluster.brokers.keys()].sort((a, b) => a - b);
      if (options.broker !== undefined && !running.includes(options.broker)) {
        throw new CommandError(
          `broker ${options.broker} is not running; the running brokers are ${running.join(", ")}`,
        );
      }
      return await Promise.all(
        (options.broker === undefined ? running : [options.broker]).map(async (broker) => {
          const resource = { type: ResourceType.BROKER_LOGGER, name: String(broker) };
          if (options.level !== undefined) {
            // Maps the level "warning" to Kafka's name for it, WARN.
            const change = { name: ROOT, value: options.level.toUpperCase().replace("WARNING", "WARN") };
            mustSucceed(
              `cannot set the log level of broker ${broker}`,
              await alterConfigs(cluster, resource, [change]),
            );
          }
          const root = (await describeConfigs(cluster, resource)).find(({ name }) => name === ROOT);
          return { broker, level: root?.value?.toLowerCase().replace("warn", "warning") ?? "unknown" };
        }),
      );
    });
    await printResult(context, levels, { BROKER: (one) => one.broker, LEVEL: (one) => one.level });
  },
});
