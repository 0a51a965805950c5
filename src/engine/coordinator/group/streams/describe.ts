/** StreamsGroupDescribe (KIP-1071): the topology of a streams group, and its members with their tasks. */

import { compareTexts } from "../../../../common/core/collections/lists.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { isRefusal, type Refusal } from "../../refusal.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { type Layout, layoutOf } from "./layout.ts";
import type { StreamsGroup } from "./streams_group.ts";
import { toLists, withoutEpochs } from "./tasks.ts";
import { inOrder, type InternalTopic, type Topology } from "./topology.ts";
import type { DescribedStreamsGroup } from "./types.ts";

export function stepDescribeStreamsGroup(
  shard: GroupShardState,
  { token, groupId }: RequestOf<"describeStreamsGroup">,
): void {
  const group = shard.groupOf(groupId, "streams");
  if (group !== undefined) return shard.reply(token, describe(group, shard.topics));
  const why = shard.groups.has(groupId) ? "is not a streams group" : "not found";
  shard.reply(token, describeStreamsError(groupId, ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} ${why}.`));
}

/** Builds the StreamsGroupDescribe result for a group that has an error. */
export function describeStreamsError(
  groupId: string,
  errorCode: number,
  errorMessage: string | null = null,
): DescribedStreamsGroup {
  return { errorCode, errorMessage, groupId, groupState: "", groupEpoch: 0, assignmentEpoch: 0, members: [] };
}

function describe(group: StreamsGroup, topics: TopicsImage | null): DescribedStreamsGroup {
  const { groupId, state, epoch, assignmentEpoch, topology } = group;
  const layout = topology && topics && layoutOf(topology, topics);
  return {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: state,
    groupEpoch: epoch,
    assignmentEpoch,
    assignorName: "sticky",
    topology: topology && describeTopology(topology, layout),
    ...problemsOf(group, layout),
    members: Array.from(group.members.values(), (member) => {
      const { memberId, instanceId, rackId, clientId, clientHost } = member;
      const { topologyEpoch, processId, userEndpoint, clientTags } = member;
      return {
        memberId,
        memberEpoch: member.epoch,
        instanceId,
        rackId,
        clientId,
        clientHost,
        topologyEpoch,
        processId,
        userEndpoint,
        clientTags,
        isClassic: false,
        ...group.taskOffsets.get(memberId) ?? { taskOffsets: [], taskEndOffsets: [] },
        assignment: toLists(withoutEpochs(member.assigned)),
        targetAssignment: toLists(group.targets.get(memberId) ?? []),
      };
    }),
  };
}

/**
 * The reasons why the application cannot run. They are also reported for an empty group, because Kafka Streams shuts
 * down soon after such a problem.
 */
function problemsOf({ members, shutdownBy }: StreamsGroup, layout: Layout | Refusal | null) {
  const problems: string[] = [];
  let missingTopics: readonly InternalTopic[] = [];
  if (layout !== null && isRefusal(layout)) problems.push(layout.errorMessage);
  // Missing internal topics are no problem of an empty group, because its next member creates them.
  else if (layout?.status && (members.size > 0 || layout.missingTopics.length === 0)) {
    problems.push(layout.status.statusDetail);
    missingTopics = layout.missingTopics;
  }
  if (shutdownBy !== null) {
    problems.push(
      `Member ${shutdownBy} has requested a shutdown of the application after a fatal error. ` +
        "New instances are shut down too, until the group is empty.",
    );
  }
  return { problems, missingTopics };
}

/** Describes the topology. Its internal topics show their derived partition counts once all of them exist. */
function describeTopology(topology: Topology, layout: Layout | Refusal | null) {
  const isReady = layout !== null && !isRefusal(layout) && layout.status === null;
  const byName = (some: readonly InternalTopic[]) =>
    some.toSorted((one, other) => compareTexts(one.name, other.name));
  return {
    epoch: topology.epoch,
    subtopologies: inOrder(isReady ? [...layout.subtopologies.values()] : topology.subtopologies).map((
      one,
    ) => ({
      subtopologyId: one.subtopologyId,
      sourceTopics: one.sourceTopics.toSorted(),
      repartitionSinkTopics: one.repartitionSinkTopics.toSorted(),
      stateChangelogTopics: byName(one.stateChangelogTopics),
      repartitionSourceTopics: byName(one.repartitionSourceTopics),
    })),
  };
}
