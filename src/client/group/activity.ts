/** Requests the recent events and heartbeats of groups. Only Sluice brokers report them. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeGroupActivity, type GroupActivity } from "../../common/protocol/own/group_activity.ts";
import type { Cluster } from "../cluster.ts";
import { isConnectionError, NotServedError } from "../errors.ts";
import type { GroupListing } from "./group_admin.ts";

/** Sends one request to each coordinator. A group is omitted if its coordinator does not report its activity. */
export async function activitiesOf(
  cluster: Cluster,
  groups: readonly Pick<GroupListing, "groupId" | "coordinator">[],
  { maxAgeMs = -1 } = {},
): Promise<Map<string, GroupActivity>> {
  const byCoordinator = Map.groupBy(groups, ({ coordinator }) => coordinator);
  const found = await Promise.all([...byCoordinator].map(async ([coordinator, batch]) => {
    const groupIds = batch.map(({ groupId }) => groupId);
    try {
      return (await cluster.send(coordinator, describeGroupActivity, { groupIds, maxAgeMs })).groups;
    } catch (error) {
      if (error instanceof NotServedError || isConnectionError(error)) return [];
      throw error;
    }
  }));
  return new Map(
    found.flat().filter(({ errorCode }) => errorCode === ErrorCode.NONE).map((one) => [one.groupId, one]),
  );
}
