/**
 * Lets Kafka's tools see and change the log level of a node (resource type BROKER_LOGGER, KIP-412). There is one
 * logger, `root`. A changed level lasts until the process exits.
 *
 * The request that sets the level may also set a filter for the request log. A level without a filter removes it.
 */

import { AlterOperation, hasRepeatedKeys } from "../../../common/config/changes/alter.ts";
import { type ConfigRow, ConfigSource } from "../../../common/config/changes/describe.ts";
import {
  filterConfigs,
  type Logger,
  type LogLevel,
  REQUEST_FILTER_CONFIGS,
  type RequestFilter,
} from "../../../common/core/logger.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { IncrementalAlterConfigsRequest } from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import type { Access, Asker } from "../access/access.ts";
import { configsError } from "../access/config_access.ts";
import type { AlteredResource, Verdict } from "./config_verdicts.ts";

/** Maps Kafka's log level names to Sluice's. The order is that of Kafka's error message. */
const levels: Readonly<Record<string, LogLevel>> = {
  DEBUG: "debug",
  ERROR: "error",
  FATAL: "fatal",
  INFO: "info",
  TRACE: "trace",
  WARN: "warning",
};

/** The config resource type for broker loggers in the Kafka protocol. */
const BROKER_LOGGER = 8;
const ROOT = "root";

/** The loggers whose level can be changed, and the filter of the request log if there is one. */
export function loggerRows({ threshold }: Logger): ConfigRow[] {
  if (threshold === undefined) return [];
  const value = Object.keys(levels).find((name) => levels[name] === threshold.level)!;
  const source = ConfigSource.dynamicBrokerLogger;
  const rest = { isReadOnly: false, isSensitive: false, type: 0, documentation: "", synonyms: [] };
  const filters = filterConfigs(threshold.requestFilter ?? {});
  return [{ name: ROOT, value }, ...filters].map((row) => ({ ...row, source, ...rest }));
}

type Change = IncrementalAlterConfigsRequest["resources"][number]["configs"][number];

/**
 * Handles a logger resource in a request to alter configs, and returns its result. Returns null if the controller must
 * handle the resource.
 */
export function loggersVerdict(
  node: { readonly nodeId: number; readonly logger: Logger; readonly access: Access },
  resource: AlteredResource,
  { asker, validateOnly }: { readonly asker: Asker; readonly validateOnly: boolean },
): Verdict | null {
  const { resourceType, resourceName } = resource;
  if (resourceType !== BROKER_LOGGER) return null;
  const configs = resource.configs.flatMap((one) => "configOperation" in one ? [one] : []);
  // Only IncrementalAlterConfigs may change loggers. A config without an operation comes from AlterConfigs. In that
  // case, null is returned, so that the request goes to the controller and is rejected there.
  if (configs.length < resource.configs.length) return null;
  const error = configsError(node.access, asker, {
    resourceType,
    resourceName,
    operation: "ALTER_CONFIGS",
  });
  if (error !== null) return error;
  return alterLoggers(node, { resourceName, configs }, validateOnly);
}

/** Sets the levels of the loggers of this node, or returns an error. */
function alterLoggers(
  { nodeId, logger }: { readonly nodeId: number; readonly logger: Logger },
  { resourceName, configs }: { readonly resourceName: string; readonly configs: readonly Change[] },
  validateOnly: boolean,
): Verdict {
  const invalid = (errorMessage: string) => ({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
  if (!/^[+-]?\d+$/.test(resourceName)) {
    return invalid(`Node id must be an integer, but it is: ${resourceName}`);
  }
  if (Number(resourceName) !== nodeId) {
    return invalid(`Unexpected node id. Expected ${nodeId}, but received ${Number(resourceName)}`);
  }
  if (hasRepeatedKeys(configs)) return invalid("Error due to duplicate config keys");
  const filter: RequestFilter = {};
  const setsTrace = configs.some(({ name, value }) => name === ROOT && value === "TRACE");
  for (const { name, configOperation, value } of configs) {
    const key = REQUEST_FILTER_CONFIGS.get(name);
    if (key === undefined) continue;
    if (configOperation !== AlterOperation.set || !value || !setsTrace) {
      return invalid(`${name} must be set to a name, together with ${ROOT}=TRACE`);
    }
    filter[key] = value;
  }
  for (const { name, configOperation, value } of configs) {
    if (REQUEST_FILTER_CONFIGS.has(name)) continue;
    if (configOperation !== AlterOperation.set && configOperation !== AlterOperation.delete) {
      return invalid(`${operationName(configOperation)} is not allowed for the BROKER_LOGGER resource`);
    }
    if (name !== ROOT || logger.threshold === undefined) {
      return { errorCode: ErrorCode.INVALID_CONFIG, errorMessage: `Logger ${name} does not exist!` };
    }
    if (configOperation === AlterOperation.delete) {
      return invalid("Removing the log level of the root logger is not allowed");
    }
    if (value === null) return invalid(`Null value not supported for : ${name}`);
    const level = Object.hasOwn(levels, value) ? levels[value] : undefined;
    if (level === undefined) {
      const errorMessage =
        `Cannot set the log level of ${name} to ${value} as it is not a supported log level. ` +
        `Valid log levels are ${Object.keys(levels).join(", ")}`;
      return { errorCode: ErrorCode.INVALID_CONFIG, errorMessage };
    }
    if (validateOnly) continue;
    logger.threshold.level = level;
    logger.threshold.requestFilter = filter;
    logger.warn("changed the log level", { level, ...filter });
  }
  return { errorCode: ErrorCode.NONE, errorMessage: null };
}

function operationName(operation: number): string {
  const known = Object.entries(AlterOperation).find(([, number]) => number === operation);
  return known === undefined ? `Unknown operation type ${operation}` : `${known[0].toUpperCase()} operation`;
}
