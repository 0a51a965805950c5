/**
 * The check of `sluice doctor` for groups whose consumers may receive no records. The findings are notes, because the
 * cause lies in an application and not in the cluster. A healthy group gets no finding.
 */

import type { ClusterOverview } from "../../../client/admin/overview.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { activitiesOf } from "../../../client/group/activity.ts";
import { describeGroups, listGroups } from "../../../client/group/group_admin.ts";
import { lagsOf } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { diagnose } from "../groups/diagnosis/diagnose.ts";
import { RECENT_MS } from "../groups/diagnosis/facts.ts";
import { departuresWithoutCommit } from "../groups/diagnosis/members.ts";
import { type Finding, shortened } from "./finding.ts";

const note = (check: string, detail: string): Finding => ({ status: "note", check, detail });

export async function groupFindings(cluster: Cluster, { totals }: ClusterOverview): Promise<Finding[]> {
  // Requests would wait for the offline partitions.
  if (totals.offline > 0) return [note("groups", "not checked while partitions are offline")];
  try {
    return shortened(await checkGroups(cluster), "groups");
  } catch (error) {
    return [note("groups", `cannot be checked: ${messageOf(error)}`)];
  }
}

async function checkGroups(cluster: Cluster): Promise<Finding[]> {
  const all = await listGroups(cluster);
  const active = all.filter(({ state }) => state !== "Empty");
  const listed = [...active, ...all.filter(({ state }) => state === "Empty")];
  const activities = await activitiesOf(cluster, listed, { maxAgeMs: RECENT_MS });
  // A group whose only consumer keeps dropping out is empty much of the time.
  const inUse = listed.filter(({ groupId, state }) =>
    state !== "Empty" || activities.get(groupId)?.events.length
  );
  const described = await describeGroups(cluster, inUse);
  // The offsets of share groups would cost a request for each group.
  const reading = inUse.filter(({ groupId, state, protocolType }) =>
    protocolType !== SHARE_PROTOCOL &&
    (state !== "Empty" || departuresWithoutCommit(activities.get(groupId)!).length > 0)
  );
  const lags = new Map(
    (await lagsOf(cluster, reading, described)).map((one, index) => [reading[index]!.groupId, one]),
  );
  const groups = Array.from(described, ([groupId, description]) => ({
    description,
    partitions: lags.get(groupId) ?? [],
    activity: activities.get(groupId),
  }));
  return (await diagnose(cluster, groups)).flatMap((found, index) =>
    found.filter(({ mayBeNormal }) => !mayBeNormal).map(({ text }) =>
      note(`group ${groups[index]!.description.groupId}`, text)
    )
  );
}
