/** DescribeGroupActivity (1020, Sluice's own): the recent events and heartbeats of groups that this broker coordinates. */

import { eachOnce } from "../../core/collections/lists.ts";
import { mapSteps } from "../../core/work/steps.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeGroupActivity } from "../../protocol/own/group_activity.ts";
import { GroupRight } from "../../security/acl/rights.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function describeGroupActivityHandler(broker: BrokerContext): Handler {
  return handler(describeGroupActivity, function* ({ groupIds, maxAgeMs }, context) {
    const groups = yield* mapSteps(eachOnce(groupIds), (groupId) => {
      if (!broker.access.allows(context, GroupRight.DESCRIBE, groupId)) {
        return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
      }
      const runner = broker.groups.shards.shardOf(groupId);
      if (runner === undefined) return { groupId, errorCode: ErrorCode.NOT_COORDINATOR };
      if (!runner.isLoaded) return { groupId, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS };
      return {
        groupId,
        errorCode: ErrorCode.NONE,
        ...runner.shard.activityOf(groupId, broker.platform.clock.monotonicMs()),
        events: broker.groups.history.of(groupId).filter(({ ageMs }) => maxAgeMs < 0 || ageMs <= maxAgeMs),
      };
    });
    return { groups };
  }, { isOwn: true });
}
