/** ListGroups (16): the groups that this broker coordinates. v4+: filter by state (KIP-518); v5+: by type (KIP-848). */

import type { ListedGroup } from "../../coordinator/group/types.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listGroups } from "../../../common/protocol/messages/16_list_groups.ts";
import { ClusterPermission, GroupPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

/** Either permission shows a group. */
const PERMISSIONS = { group: GroupPermission.DESCRIBE, cluster: ClusterPermission.DESCRIBE };

export const listGroupsApi = brokerApi(listGroups, {
  permissions: PERMISSIONS,
  serve: (broker) => async ({ statesFilter, typesFilter }, context) => {
    const { access } = broker;
    const maySeeAll = access.has(context, PERMISSIONS.cluster);
    const groups: ListedGroup[] = [];
    if (broker.groups.shards.isIncomplete) {
      return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, groups };
    }
    for (const shard of broker.groups.shards) {
      const asked = { type: "listGroups", statesFilter, typesFilter } as const;
      const response = await shard.request(asked) as { errorCode: number; groups: readonly ListedGroup[] };
      if (response.errorCode !== ErrorCode.NONE) return { errorCode: response.errorCode, groups: [] };
      groups.push(
        ...response.groups.filter(({ groupId }) =>
          maySeeAll || access.has(context, PERMISSIONS.group, groupId)
        ),
      );
    }
    return { errorCode: ErrorCode.NONE, groups };
  },
});
