/**
 * DescribeConfigs (32) at a controller, for `kafka-configs --bootstrap-controller` (KIP-919). A request for a node's
 * configs uses the resource type BROKER, even if the node is only a controller.
 */

import { BrokerConfig } from "../../../common/config/broker_config.ts";
import { topicNameProblem } from "../../../common/core/topic_names.ts";
import { applyReplicationDefaults, describedConfigs } from "../../../common/metadata/described_configs.ts";
import { brokerConfigs } from "../../../common/metadata/image.ts";
import { describeConfigs } from "../../../common/protocol/messages/32_describe_configs.ts";
import { eachResource } from "../../server/refusals.ts";
import { describeConfigsOf } from "../../server/shared_apis/describe_configs.ts";
import { controllerApi } from "./declaration.ts";

export const describeConfigsApi = controllerApi(describeConfigs, {
  refusal: ({ resources }, error) => ({ results: eachResource(resources, error) }),
  serve: ({ access, config, logger, meta, quorum }) => (request, context) => {
    const { image } = quorum;
    // Applies this node's dynamic configs from the metadata log on top of its static configs, as a broker does.
    const own = new BrokerConfig(config.statics);
    own.setClusterDefaults(brokerConfigs(image));
    own.setOverrides(brokerConfigs(image, meta.nodeId));
    applyReplicationDefaults(own, image);
    return describeConfigsOf(
      {
        access,
        nodeId: meta.nodeId,
        config: own,
        logger,
        isTopicName: (name) => topicNameProblem(name) === null,
        hasTopic: (name) => image.topics.byName.has(name),
        ...describedConfigs(() => image),
      },
      request,
      context,
    );
  },
});
