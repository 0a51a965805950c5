/**
 * Builds DescribeConfigs (32) responses, for both brokers and controllers: every config of a resource with its value,
 * source, type, synonyms and documentation.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import {
  type ConfigRow,
  describeBroker,
  describeClientMetrics,
  describeClusterDefaults,
  describeGroup,
  describeTopic,
  withChosenMinIsr,
} from "../../../common/config/changes/describe.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { fitsString } from "../../../common/core/bytes/bytes.ts";
import { eachOnceInSteps } from "../../../common/core/collections/lists.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { mapSteps, type PlainSteps } from "../../../common/core/work/steps.ts";
import { isFlexible } from "../../../common/protocol/codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeConfigs,
  type DescribeConfigsRequest,
  type DescribeConfigsResponse,
} from "../../../common/protocol/messages/32_describe_configs.ts";
import type { Access, Asker } from "../access/access.ts";
import { configsError } from "../access/config_access.ts";
import { isSluiceClient } from "../connection/connection_activity.ts";
import type { ConnectionInfo } from "../handlers.ts";
import { loggerRows } from "./loggers.ts";
import { REGISTRY_ADDRESS_CONFIGS } from "../../../common/config/table/access/http.ts";

type Result = DescribeConfigsResponse["results"][number];
type Resource = DescribeConfigsRequest["resources"][number];

/** The node state needed to describe configs. */
export interface ConfigSource {
  readonly access: Access;
  readonly nodeId: number;
  readonly logger: Logger;
  readonly config: BrokerConfig;
  readonly isTopicName: (name: string) => boolean;
  readonly hasTopic: (name: string) => boolean;
  readonly hasAutomaticFactor: (topic: string) => boolean;
  /** The dynamic configs of a resource in the metadata. */
  readonly configsOf: (type: number, name: string) => ReadonlyMap<string, string>;
  /** The `min.insync.replicas` that the controller has chosen for a topic. `configsOf` omits it. */
  readonly automaticMinIsrOf: (topic: string) => string | undefined;
  /** The `min.insync.replicas` that the controller chooses for a new topic with the default replication factor. */
  readonly automaticMinIsrOfNewTopics: (config: BrokerConfig) => string | undefined;
}

/** The client, and the version of its request. */
export type DescribeAsker = Asker & {
  readonly apiVersion: number;
  readonly connection: Pick<ConnectionInfo, "activity">;
};

/** Returns one result for each distinct resource in the request, after checking the client's permission on it. */
export function* describeConfigsOf(
  source: ConfigSource,
  request: DescribeConfigsRequest,
  asker: DescribeAsker,
): PlainSteps<DescribeConfigsResponse> {
  const resources = yield* eachOnceInSteps(request.resources, JSON.stringify);
  return { results: yield* mapSteps(resources, describer(source, request, asker)) };
}

const NO_CONFIGS = { configs: [], hasAutomaticFactor: false };

function describer(source: ConfigSource, request: DescribeConfigsRequest, asker: DescribeAsker) {
  const { apiVersion } = asker;
  /** Most topics have no config overrides, so they share one description. */
  const shared = new Map<string, Result["configs"]>();
  return (resource: Resource): Result => {
    const { resourceType, resourceName, configurationKeys } = resource;
    const error = isRegistryAddress(resource)
      ? null
      : configsError(source.access, asker, { ...resource, operation: "DESCRIBE_CONFIGS" });
    if (error !== null) return { resourceType, resourceName, ...NO_CONFIGS, ...error };
    const isDefaultTopic = resourceType === ConfigResourceType.TOPIC && source.hasTopic(resourceName) &&
      source.configsOf(resourceType, resourceName).size === 0;
    const kind = isDefaultTopic
      ? JSON.stringify([configurationKeys, source.automaticMinIsrOf(resourceName)])
      : "";
    let configs = isDefaultTopic ? shared.get(kind) : undefined;
    if (configs === undefined) {
      const rows = rowsOf(source, resource, asker);
      if (!Array.isArray(rows)) return { resourceType, resourceName, ...NO_CONFIGS, ...rows };
      const keys = new Set(configurationKeys);
      const wanted = keys.size === 0 ? null : keys;
      configs = rows
        .filter((row) => wanted === null || wanted.has(row.name))
        .map((row) => describeRow(row, { ...request, apiVersion }));
      if (isDefaultTopic) shared.set(kind, configs);
    }
    const hasAutomaticFactor = resourceType === ConfigResourceType.TOPIC &&
      source.hasAutomaticFactor(resourceName);
    return {
      errorCode: ErrorCode.NONE,
      errorMessage: "",
      resourceType,
      resourceName,
      configs,
      hasAutomaticFactor,
    };
  };
}

function isRegistryAddress({ resourceType, configurationKeys: keys }: Resource): boolean {
  return resourceType === ConfigResourceType.BROKER && keys !== null && keys.length > 0 &&
    keys.every((key) => REGISTRY_ADDRESS_CONFIGS.includes(key));
}

function describeRow(
  row: ConfigRow,
  request: DescribeConfigsRequest & { readonly apiVersion: number },
): Result["configs"][number] {
  const allowsLongStrings = isFlexible(describeConfigs.response, request.apiVersion);
  /**
   * Replaces a value with null if it is too long for the int16 string length of the older DescribeConfigs versions.
   * Such a long value can come from a config file or from an older node.
   */
  const shown = (value: string | null) =>
    value === null || allowsLongStrings || fitsString(value) ? value : null;
  return {
    name: row.name,
    value: shown(row.value),
    readOnly: row.isReadOnly,
    configSource: row.source,
    isSensitive: row.isSensitive,
    synonyms: request.includeSynonyms ? row.synonyms.map((one) => ({ ...one, value: shown(one.value) })) : [],
    configType: row.type,
    documentation: request.includeDocumentation ? row.documentation : null,
  };
}

function rowsOf(
  { config, nodeId, ...source }: ConfigSource,
  { resourceType, resourceName }: Resource,
  { connection }: DescribeAsker,
): ConfigRow[] | { errorCode: number; errorMessage: string } {
  switch (resourceType) {
    case ConfigResourceType.TOPIC:
      if (!source.isTopicName(resourceName)) {
        return {
          errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION,
          errorMessage: `describe configs: invalid topic name "${resourceName}"`,
        };
      }
      if (!source.hasTopic(resourceName)) {
        return {
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          errorMessage: `describe configs: unknown topic "${resourceName}"`,
        };
      }
      return describeTopic(config, source.configsOf(resourceType, resourceName), {
        minIsr: source.automaticMinIsrOf(resourceName),
      });
    case ConfigResourceType.BROKER: {
      const minIsr = source.automaticMinIsrOfNewTopics(config);
      if (resourceName === String(nodeId)) return withChosenMinIsr(describeBroker(config), minIsr);
      if (resourceName === "") {
        // Sluice's tools export and compare the stored value. Applying the chosen one would end the automatic choice.
        return withChosenMinIsr(
          describeClusterDefaults(config),
          isSluiceClient(connection) ? undefined : minIsr,
        );
      }
      return {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage:
          `describe configs: this is broker ${nodeId}; send the request to broker "${resourceName}"`,
      };
    }
    case ConfigResourceType.BROKER_LOGGER:
      return resourceName === String(nodeId) ? loggerRows(source.logger) : {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: `describe configs: this is broker ${nodeId}, not "${resourceName}"`,
      };
    case ConfigResourceType.GROUP:
      if (resourceName === "") return nameless("group");
      return describeGroup(config, source.configsOf(resourceType, resourceName));
    case ConfigResourceType.CLIENT_METRICS:
      if (resourceName === "") return nameless("client metrics subscription");
      return describeClientMetrics(source.configsOf(resourceType, resourceName));
    default:
      return {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: `describe configs: unknown resource type ${resourceType}`,
      };
  }
}

function nameless(kind: string): { errorCode: number; errorMessage: string } {
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: `describe configs: a ${kind} needs a name` };
}
