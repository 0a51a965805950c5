/** ListConfigResources (74): resources with configs. v0: client metrics only (KIP-714); v1: any type (KIP-1142). */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { parseConfigResourceKey } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listConfigResources } from "../../../common/protocol/messages/74_list_config_resources.ts";
import { ClusterPermission, GroupPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

const allTypes: readonly number[] = Object.values(ConfigResourceType);

export const listConfigResourcesApi = brokerApi(listConfigResources, {
  serve(broker) {
    const { access } = broker;
    return (request, context) => {
      if (request.onlyVisibleGroups && !access.has(context, ClusterPermission.DESCRIBE_CONFIGS)) {
        const configResources = [...broker.metadata.image.configs.keys()].map(parseConfigResourceKey)
          .filter(({ type, name }) =>
            type === ConfigResourceType.GROUP && access.has(context, GroupPermission.DESCRIBE_CONFIGS, name)
          )
          .map(({ type, name }) => ({ resourceType: type, resourceName: name }));
        return { errorCode: ErrorCode.NONE, configResources };
      }
      if (!access.allows(context, ClusterPermission.DESCRIBE_CONFIGS)) {
        return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, configResources: [] };
      }
      const asked = context.apiVersion === 0 ? [ConfigResourceType.CLIENT_METRICS] : request.resourceTypes;
      const types = new Set(asked.length === 0 ? allTypes : asked);
      if ([...types].some((type) => !allTypes.includes(type))) {
        return { errorCode: ErrorCode.UNSUPPORTED_VERSION, configResources: [] };
      }
      const { image } = broker.metadata;
      const found: { resourceType: number; resourceName: string }[] = [];
      const add = (resourceType: number, resourceName: string) => found.push({ resourceType, resourceName });
      if (types.has(ConfigResourceType.TOPIC)) {
        for (const name of image.topics.byName.keys()) add(ConfigResourceType.TOPIC, name);
      }
      for (const type of [ConfigResourceType.BROKER, ConfigResourceType.BROKER_LOGGER]) {
        if (types.has(type)) { for (const id of image.brokers.keys()) add(type, String(id)); }
      }
      for (const key of image.configs.keys()) {
        const { type, name } = parseConfigResourceKey(key);
        const listed = type === ConfigResourceType.GROUP || type === ConfigResourceType.CLIENT_METRICS;
        if (listed && types.has(type)) add(type, name);
      }
      return { errorCode: ErrorCode.NONE, configResources: found };
    };
  },
});
