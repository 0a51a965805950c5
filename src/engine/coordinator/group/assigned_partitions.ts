/** Lists the partitions that the members of a group hold, for the metrics of its lag. */

import type { TopicsImage } from "../../../common/metadata/image.ts";
import { readAssignment } from "./consumer/changeover/embedded.ts";
import { type Group, isOfType } from "./group.ts";
import { inputsOf } from "./streams/topology.ts";

export interface AssignedPartitions {
  readonly topic: string;
  readonly partitions: Iterable<number>;
}

/**
 * Yields the partitions of each member; for a streams group with members, all partitions of its input topics. Yields
 * nothing for share groups, or for classic groups whose protocol type is not "consumer".
 */
export function* assignedPartitions(group: Group, topics: TopicsImage | null): Generator<AssignedPartitions> {
  if (isOfType(group, "classic") && group.protocolType === "consumer") {
    for (const { assignment } of group.members.values()) {
      yield* readAssignment(assignment)?.assignedPartitions ?? [];
    }
  } else if (isOfType(group, "consumer")) {
    for (const { assigned, revoking } of group.members.values()) {
      for (const [topicId, partitions] of [...assigned, ...revoking]) {
        const topic = topics?.byId.get(topicId)?.name;
        if (topic !== undefined) yield { topic, partitions: partitions.keys() };
      }
    }
  } else if (isOfType(group, "streams") && group.members.size > 0) {
    // All input counts, because a group that is not ready assigns none of it.
    for (const topic of group.topology?.subtopologies.flatMap(inputsOf) ?? []) {
      yield { topic, partitions: topics?.byName.get(topic)?.partitions.keys() ?? [] };
    }
  }
}
