/**
 * DescribeConfigs (32): returns every config of a resource with its value, source, type, synonyms and documentation.
 *
 * A resource is a topic, a broker, a group or a client metrics subscription. A broker resource is either this broker's
 * id, or "" for the cluster-wide defaults.
 *
 * The file also has {@link applyBrokerConfigs}, which the metadata publisher calls when configs change.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { isValidTopicName } from "../../../common/core/topic_names.ts";
import { describedConfigs } from "../../../common/metadata/described_configs.ts";
import { brokerConfigs } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeConfigs } from "../../../common/protocol/messages/32_describe_configs.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { eachResource } from "../../server/refusals.ts";
import { describeConfigsOf } from "../../server/shared_apis/describe_configs.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const CLUSTER_REFUSAL = {
  errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  errorMessage: "Cluster authorization failed.",
};

export const describeConfigsApi = brokerApi(describeConfigs, {
  refusal: ({ resources }, error) => ({ results: eachResource(resources, error) }),
  serve(broker) {
    const { access, nodeId, config, logger, metadata } = broker;
    const source = {
      access,
      nodeId,
      config,
      logger,
      isTopicName: isValidTopicName,
      hasTopic: (name: string) => metadata.topic(name) !== undefined,
      ...describedConfigs(() => metadata.image),
    };
    return function* (request, context) {
      const { resources, isOptional } = request;
      const isQuietRefusal = isOptional && resources.length === 1 &&
        resources[0]!.resourceType === ConfigResourceType.BROKER &&
        !access.has(context, ClusterPermission.DESCRIBE_CONFIGS);
      if (!isQuietRefusal) return yield* describeConfigsOf(source, request, context);
      const { resourceType, resourceName } = resources[0]!;
      return { results: [{ resourceType, resourceName, configs: [], ...CLUSTER_REFUSAL }] };
    };
  },
});

/** Applies the cluster-wide and per-broker dynamic configs from the metadata image to this broker's config. */
export function applyBrokerConfigs(
  broker: Pick<BrokerContext, "config" | "nodeId">,
  image: BrokerContext["metadata"]["image"],
): void {
  broker.config.setClusterDefaults(brokerConfigs(image));
  broker.config.setOverrides(brokerConfigs(image, broker.nodeId));
}
