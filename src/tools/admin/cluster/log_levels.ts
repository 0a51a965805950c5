/** The operations on the level of the brokers' root logger (KIP-412). */

import { alterConfigs, describeConfigs } from "../../../client/admin/configs.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerId } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { needing, planOf, step } from "../plan.ts";
import { list, oneOf, optional, string, struct } from "../schema.ts";
import { runningBrokers } from "./brokers.ts";
import { filterConfigs, REQUEST_FILTER_CONFIGS, type RequestFilter } from "../../../common/core/logger.ts";
import { OperationError } from "../errors.ts";

export const LOG_LEVELS = ["trace", "debug", "info", "warning", "error"] as const;

const ROOT = "root";
const loggersOf = (broker: number) => ({ type: ConfigResourceType.BROKER_LOGGER, name: String(broker) });

const filterName = (what: string) =>
  optional(
    string({
      description: `At the level \`trace\`, only requests of this ${what} are logged.`,
      minLength: 1,
      maxLength: 1_000,
    }),
  );
const requestFilter = {
  clientId: filterName("client id"),
  topic: filterName("topic"),
  group: filterName("group"),
};

export const listLogLevels = operation({
  name: "listLogLevels",
  tag: "Cluster",
  summary: "Lists the log levels of the running brokers",
  needs: [ClusterPermission.DESCRIBE_CONFIGS],
  input: { broker: optional(brokerId) },
  output: list(struct({ broker: brokerId, level: string(), ...requestFilter })),
  run: async (cluster, input) =>
    await Promise.all((await runningBrokers(cluster, input.broker)).map(async (broker) => {
      const configs = await describeConfigs(cluster, loggersOf(broker));
      const root = configs.find(({ name }) => name === ROOT);
      const filter: RequestFilter = {};
      for (const { name, value } of configs) {
        const key = REQUEST_FILTER_CONFIGS.get(name);
        if (key !== undefined && value !== null) filter[key] = value;
      }
      return { broker, level: root?.value?.toLowerCase().replace("warn", "warning") ?? "unknown", ...filter };
    })),
});

export const setLogLevel = changeOperation({
  name: "setLogLevel",
  tag: "Cluster",
  summary: "Sets the log level of running brokers until they stop",
  needs: [ClusterPermission.ALTER_CONFIGS],
  input: { level: oneOf(LOG_LEVELS), broker: optional(brokerId), ...requestFilter },
  async plan(cluster, { level, broker, ...filter }) {
    const filters = filterConfigs(filter);
    if (filters.length > 0 && level !== "trace") {
      throw new OperationError(
        "invalid",
        `a client id, topic or group needs the level "trace", not "${level}"`,
      );
    }
    // Kafka's name of the level "warning" is WARN.
    const config = { name: ROOT, value: level.toUpperCase().replace("WARNING", "WARN") };
    return planOf(
      ...(await listLogLevels.run(cluster, { broker })).map(({ broker, level: before }) =>
        needing(
          [ClusterPermission.ALTER_CONFIGS],
          step(
            {
              action: "change",
              kind: "broker",
              name: String(broker),
              details: [
                `log level: ${before} -> ${level}`,
                ...filters.map(({ name, value }) => `${name}: ${value}`),
              ],
            },
            async () =>
              mustSucceed(
                `cannot set the log level of broker ${broker}`,
                // The filters come first, so that a broker without them refuses before it changes the level.
                await alterConfigs(cluster, loggersOf(broker), [...filters, config]),
              ),
          ),
        )
      ),
    );
  },
});
