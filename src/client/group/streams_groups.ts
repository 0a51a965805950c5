/** Turns the tasks of a streams group (KIP-1071) into the partitions that its members read. */

import type { streamsGroupDescribe } from "../../common/protocol/messages/89_streams_group_describe.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import type { TopicPartitions } from "./consumer_protocol.ts";

export type DescribedStreamsGroup = Decoded<typeof streamsGroupDescribe.response>["groups"][number];
type TaskIds = DescribedStreamsGroup["members"][number]["assignment"]["activeTasks"];

/** The tasks of a stream thread, by the names that Kafka Streams gives them: "0_1" is partition 1 of subtopology 0. */
export interface MemberTasks {
  /** The threads of one instance of the application have the same process id. */
  readonly processId: string;
  readonly active: string[];
  /** Includes warm-up tasks. */
  readonly standby: string[];
}

/** The topics that Kafka Streams creates for itself. */
export interface InternalTopics {
  readonly repartitions: readonly string[];
  readonly changelogs: readonly string[];
}

interface StreamsAssignment {
  /** The tasks of each member and the partitions that its active tasks read, in the order of the members. */
  readonly members: readonly { readonly tasks: MemberTasks; readonly assigned: TopicPartitions }[];
  /** All partitions that the topology reads, also those without a member. Empty if the group has no members. */
  readonly inputs: TopicPartitions;
  readonly internalTopics?: InternalTopics;
  readonly problems: readonly string[];
}

export async function workOf(
  cluster: Cluster,
  { topology, members, problems }: DescribedStreamsGroup,
): Promise<StreamsAssignment> {
  const inputs = new Map(
    topology?.subtopologies?.map((one) => [
      one.subtopologyId,
      [...one.sourceTopics, ...one.repartitionSourceTopics.map(({ name }) => name)],
    ]),
  );
  const names = members.length === 0 ? [] : [...new Set([...inputs.values()].flat())];
  const topics = names.length === 0 ? [] : (await cluster.refresh(names)).topics;
  const counts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]));
  const namesOf = (tasks: TaskIds) =>
    tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((one) => `${subtopologyId}_${one}`));
  const work = members.map(({ processId, assignment: { activeTasks, standbyTasks, warmupTasks } }) => {
    // A subtopology has as many tasks as its largest input has partitions, so a task may have none of a smaller input.
    const read = activeTasks.flatMap(({ subtopologyId, partitions }) =>
      (inputs.get(subtopologyId) ?? []).map((topic) =>
        [topic, partitions.filter((one) => one < (counts.get(topic) ?? Infinity))] as const
      )
    );
    return {
      tasks: { processId, active: namesOf(activeTasks), standby: namesOf([...standbyTasks, ...warmupTasks]) },
      assigned: new Map(read.filter(([, partitions]) => partitions.length > 0)),
    };
  });
  const all = names.map((name) => [name, [...Array(counts.get(name) ?? 0).keys()]] as const);
  const subtopologies = topology?.subtopologies;
  const internalTopics = subtopologies && {
    repartitions: subtopologies.flatMap((one) => one.repartitionSourceTopics.map(({ name }) => name)),
    changelogs: subtopologies.flatMap((one) => one.stateChangelogTopics.map(({ name }) => name)),
  };
  return { members: work, inputs: new Map(all), problems, ...internalTopics && { internalTopics } };
}
