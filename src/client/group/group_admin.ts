/**
 * Lists, describes and deletes groups, and reads, sets and deletes their offsets. KIP-88, KIP-222, KIP-229, KIP-518,
 * KIP-848, KIP-932.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeGroups as describeGroupsApi } from "../../common/protocol/messages/15_describe_groups.ts";
import { listGroups as listGroupsApi } from "../../common/protocol/messages/16_list_groups.ts";
import { deleteGroups as deleteGroupsApi } from "../../common/protocol/messages/42_delete_groups.ts";
import { consumerGroupDescribe } from "../../common/protocol/messages/69_consumer_group_describe.ts";
import { shareGroupDescribe } from "../../common/protocol/messages/77_share_group_describe.ts";
import { streamsGroupDescribe } from "../../common/protocol/messages/89_streams_group_describe.ts";
import { subscriptionsOf } from "../../common/protocol/repeated_subscriptions.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import { askUntilServed, type Outcome } from "../admin/call.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isConnectionError, mustSucceed, NotServedError } from "../errors.ts";
import {
  CONSUMER_PROTOCOL,
  decodeAssignment,
  decodeSubscription,
  NO_GENERATION,
  type TopicPartitions,
  tryDecode,
} from "./consumer_protocol.ts";
import { CoordinatorClient } from "./coordinator_client.ts";
import {
  commitOffsets,
  type CommitResult,
  type CommittedOffset,
  fetchOffsets,
  type OffsetToCommit,
} from "./group_offsets.ts";
import { alterStartOffsets, fetchStartOffsets, SHARE_PROTOCOL } from "./start_offsets.ts";
import { topologyIn } from "./told_topology.ts";
import { offsetDelete } from "../../common/protocol/messages/47_offset_delete.ts";
import { deleteShareGroupOffsets } from "../../common/protocol/messages/92_delete_share_group_offsets.ts";
import { partitionFinder, requestTopics, type TopicPartition } from "../leaders.ts";

/** Some group types let the broker assign the partitions. This maps each such type to its describe API. */
const describeApis = {
  consumer: consumerGroupDescribe,
  share: shareGroupDescribe,
  streams: streamsGroupDescribe,
} as const;
type AssignedType = keyof typeof describeApis;
type AssignedGroup = Decoded<(typeof describeApis)[AssignedType]["response"]>["groups"][number];

/** A group in a list. */
export interface GroupListing {
  readonly groupId: string;
  readonly state: string;
  /**
   * The group type: "classic", "consumer" (KIP-848), "share" or another. Empty if the broker is too old to report it.
   */
  readonly type: string;
  readonly protocolType: string;
  /** The id of the broker that coordinates the group. */
  readonly coordinator: number;
}

export interface GroupMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /**
   * The member's partitions. Null if the group is not a consumer group, or if its leader wrote the assignment in an
   * unknown format.
   */
  readonly assigned: TopicPartitions | null;
  /** Only in a streams group. */
  readonly tasks?: MemberTasks;
}

export interface GroupDescription {
  readonly groupId: string;
  /** The state of the group; "Dead" if the group does not exist. */
  readonly state: string;
  readonly protocolType: string;
  /** The name of the group's assignor; empty while the group is not stable. */
  readonly protocol: string;
  readonly coordinator: number;
  readonly members: readonly GroupMember[];
  /**
   * The topics that each member subscribes to by name. Members whose subscription is unknown are left out. Many members
   * may share one list.
   */
  readonly subscriptions?: readonly (readonly string[])[];
  /** The regular expressions by which members of the consumer protocol subscribe to further topics. */
  readonly patterns?: readonly string[];
  /** The topology of a stream application; null for other groups. */
  readonly topology: string | null;
  /** Only in a streams group: all partitions that it must read. */
  readonly inputs?: TopicPartitions;
  /** Only in a streams group whose coordinator reports the topology. */
  readonly internalTopics?: InternalTopics;
  /** Only in a streams group: the reasons why its application cannot run. Kafka does not report them. */
  readonly problems?: readonly string[];
}

/** The state of groups that do not exist. */
export const DEAD = "Dead";

export interface ListGroupsOptions {
  /** Only groups in one of these states. */
  readonly states?: readonly string[];
  /** Called for brokers that do not respond; without this callback, such a broker causes an error. */
  readonly onUnreachable?: (brokerId: number, error: unknown) => void;
}

/** Lists the groups of all brokers, sorted by name. */
export async function listGroups(
  cluster: Cluster,
  options: ListGroupsOptions = {},
): Promise<GroupListing[]> {
  await cluster.refresh([]);
  const states = options.states ?? [];
  const { onUnreachable } = options;
  const found = await Promise.all([...cluster.brokers.keys()].map(async (id) => {
    try {
      return await askUntilServed(cluster, () => listAt(cluster, id, states));
    } catch (error) {
      if (onUnreachable === undefined || !isConnectionError(error)) throw error;
      onUnreachable(id, error);
      return [];
    }
  }));
  // Also filters by state in the client, because brokers before KIP-518 ignore the filter in the request.
  const wanted = new Set(states.map((state) => state.toLowerCase()));
  return found.flat()
    .filter(({ state }) => wanted.size === 0 || state === "" || wanted.has(state.toLowerCase()))
    .sort((a, b) => a.groupId < b.groupId ? -1 : 1);
}

/** Older Kafka brokers match a state only in exactly this spelling. */
const CLASSIC_STATES = ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty"];

async function listAt(
  cluster: Cluster,
  brokerId: number,
  states: readonly string[],
): Promise<GroupListing[]> {
  const response = await cluster.send(brokerId, listGroupsApi, {
    statesFilter: states.map((state) =>
      CLASSIC_STATES.find((one) => one.toLowerCase() === state.toLowerCase()) ?? state
    ),
    typesFilter: [],
  });
  mustSucceed(`cannot list the groups of broker ${brokerId}`, response);
  return response.groups.map(({ groupId, protocolType, groupState, groupType }) => ({
    groupId,
    protocolType,
    state: groupState,
    type: groupType,
    coordinator: brokerId,
  }));
}

/** Admin operations on one group: describe it, read and set its offsets, and delete it. */
export class GroupAdmin {
  readonly #cluster: Cluster;
  readonly #groupId: string;
  readonly #coordinator: CoordinatorClient;

  constructor(cluster: Cluster, groupId: string) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
  }

  /** Describes the group, whatever its type. Throws {@link BrokerError} if the coordinator rejects the request. */
  async describe(): Promise<GroupDescription> {
    const { groups } = await this.#coordinator.ask(describeGroupsApi, { groups: [this.#groupId] });
    const group = groups[0]!;
    const { errorCode, errorMessage } = group;
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.GROUP_ID_NOT_FOUND) {
      throw new BrokerError(`cannot describe group "${this.#groupId}"`, errorCode, errorMessage);
    }
    const isMissing = errorCode === ErrorCode.GROUP_ID_NOT_FOUND || group.groupState === DEAD;
    // DescribeGroups does not support group types in which the broker assigns the partitions. So this code tries the
    // describe APIs of those types.
    const other = isMissing
      ? await this.#describeAs("consumer") ?? await this.#describeAs("share") ??
        await this.#describeAs("streams")
      : null;
    if (other !== null) return other;
    return { ...classicGroupOf(group, this.#coordinator.nodeId), ...isMissing && { state: DEAD } };
  }

  /**
   * Describes the group with the API for `type`. Returns null if the group is not of that type, or the broker does not
   * support that API.
   */
  async #describeAs(type: AssignedType): Promise<GroupDescription | null> {
    let group: AssignedGroup;
    try {
      const { groups } = await this.#coordinator.ask(describeApis[type], describeRequest([this.#groupId]));
      group = groups[0]!;
    } catch (error) {
      if (error instanceof NotServedError) return null;
      throw error;
    }
    const { errorCode, groupId } = group;
    if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) {
      return null;
    }
    mustSucceed(`cannot describe group "${groupId}"`, group);
    return await assignedGroupOf(this.#cluster, group, type, this.#coordinator.nodeId);
  }

  /** All committed offsets of the group, or the start offsets of a share group. */
  committed(protocolType = CONSUMER_PROTOCOL): Promise<CommittedOffset[]> {
    if (protocolType === SHARE_PROTOCOL) {
      return askUntilServed(this.#cluster, () => fetchStartOffsets(this.#coordinator, this.#groupId));
    }
    return fetchOffsets(this.#cluster, this.#coordinator, this.#groupId, null, { requireStable: false });
  }

  /**
   * Commits offsets for a group without members. If the group has members, all offsets are rejected. The error is
   * NON_EMPTY_GROUP for a share group, and UNKNOWN_MEMBER_ID for any other group.
   */
  commit(
    offsets: readonly OffsetToCommit[],
    protocolType = CONSUMER_PROTOCOL,
    options: { readonly retentionMs?: number } = {},
  ): Promise<CommitResult[]> {
    if (protocolType === SHARE_PROTOCOL) return alterStartOffsets(this.#coordinator, this.#groupId, offsets);
    const nobody = {
      groupId: this.#groupId,
      memberId: "",
      generationId: NO_GENERATION,
      groupInstanceId: null,
    };
    return commitOffsets(this.#coordinator, nobody, offsets, options);
  }

  /**
   * Deletes committed offsets, unless the group is subscribed to their topic (KIP-496). A share group loses those of
   * whole topics.
   */
  async deleteOffsets(places: readonly TopicPartition[], protocolType: string): Promise<CommitResult[]> {
    const groupId = this.#groupId;
    const topics = requestTopics(places, ({ partition }) => ({ partitionIndex: partition }));
    const resultsOf = (
      errorCode: number,
      find: (place: TopicPartition) => { errorCode: number } | undefined,
    ) =>
      places.map(({ topic, partition }) => ({
        topic,
        partition,
        errorCode: errorCode || (find({ topic, partition })?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR),
      }));
    if (protocolType !== SHARE_PROTOCOL) {
      const response = await this.#coordinator.ask(offsetDelete, { groupId, topics });
      return resultsOf(response.errorCode, partitionFinder(response.topics));
    }
    const { errorCode, responses } = await this.#coordinator.ask(deleteShareGroupOffsets, {
      groupId,
      topics: topics.map(({ name }) => ({ topicName: name })),
    });
    return resultsOf(errorCode, ({ topic }) => responses.find(({ topicName }) => topicName === topic));
  }

  /** The topics that present or former members of a share group have subscribed to. Kafka reports none. */
  async subscribedTopics(): Promise<readonly string[]> {
    const request = { groupIds: [this.#groupId], includeAuthorizedOperations: false, wantsTopicNames: true };
    return (await this.#coordinator.ask(shareGroupDescribe, request)).groups[0]?.topicNames ?? [];
  }

  /** Deletes the group and its offsets; it must not have members. */
  async delete(): Promise<Outcome> {
    const { results } = await this.#coordinator.ask(deleteGroupsApi, { groupsNames: [this.#groupId] });
    const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage = null } = results[0] ?? {};
    return { name: this.#groupId, errorCode, errorMessage };
  }
}

/**
 * Describes the listed groups with at most four requests per broker, and returns them by id. A group is omitted if its
 * coordinator rejects the request or does not respond.
 */
export async function describeGroups(
  cluster: Cluster,
  groups: readonly GroupListing[],
): Promise<Map<string, GroupDescription>> {
  const batches = Map.groupBy(groups, ({ coordinator, type }) => `${coordinator} ${type}`);
  const described = await Promise.all([...batches.values()].map(async (batch) => {
    const { coordinator, type } = batch[0]!;
    const groupIds = batch.map(({ groupId }) => groupId);
    const isFound = ({ errorCode }: { readonly errorCode: number }) => errorCode === ErrorCode.NONE;
    try {
      if (type === "consumer" || type === "share" || type === "streams") {
        const { groups } = await cluster.send(coordinator, describeApis[type], describeRequest(groupIds));
        const found = (groups as AssignedGroup[]).filter(isFound);
        return await Promise.all(found.map((group) => assignedGroupOf(cluster, group, type, coordinator)));
      }
      const { groups } = await cluster.send(coordinator, describeGroupsApi, { groups: groupIds });
      return groups.filter(isFound).map((group) => classicGroupOf(group, coordinator));
    } catch (error) {
      if (isConnectionError(error)) return [];
      throw error;
    }
  }));
  return new Map(described.flat().map((group) => [group.groupId, group]));
}

/** The topics that at least one member subscribes to by name. */
export function subscribedTopics({ subscriptions }: GroupDescription): string[] {
  return [...new Set([...new Set(subscriptions)].flat())];
}

function describeRequest(groupIds: readonly string[]) {
  return { groupIds, includeAuthorizedOperations: false, omitsRepeats: true };
}

function classicGroupOf(
  { groupId, groupState, protocolType, protocolData, members }: Decoded<
    typeof describeGroupsApi.response
  >["groups"][number],
  coordinator: number,
): GroupDescription {
  return {
    groupId,
    state: groupState,
    protocolType,
    protocol: protocolData,
    coordinator,
    members: members.map((member) => memberOf(member, protocolType)),
    subscriptions: protocolType !== CONSUMER_PROTOCOL ? [] : members.flatMap(({ memberMetadata }) => {
      const subscription = tryDecode(() => decodeSubscription(memberMetadata));
      return subscription === null ? [] : [[...subscription.topics]];
    }),
    topology: protocolType === CONSUMER_PROTOCOL
      ? topologyIn(members.map(({ memberAssignment }) => memberAssignment))
      : null,
  };
}

async function assignedGroupOf(
  cluster: Cluster,
  group: AssignedGroup,
  protocolType: AssignedType,
  coordinator: number,
): Promise<GroupDescription> {
  const work = "topology" in group ? await workOf(cluster, group) : {
    members: group.members.map(({ assignment }) => ({
      assigned: new Map(
        assignment.topicPartitions.map(({ topicName, partitions }) => [topicName, partitions]),
      ),
    })),
  };
  return {
    ...work,
    groupId: group.groupId,
    state: group.groupState,
    protocolType,
    protocol: group.assignorName ?? "",
    coordinator,
    members: group.members.map((member, index) => ({
      memberId: member.memberId,
      groupInstanceId: "instanceId" in member ? member.instanceId : null,
      clientId: member.clientId,
      host: member.clientHost.replace(/^\//, ""),
      ...work.members[index]!,
    })),
    subscriptions: "topology" in group ? [] : subscriptionsOf(group.members),
    patterns: group.members.flatMap((one) => "subscribedTopicRegex" in one && one.subscribedTopicRegex || []),
    topology: null,
  };
}

function memberOf(
  member: Decoded<typeof describeGroupsApi.response>["groups"][number]["members"][number],
  protocolType: string,
): GroupMember {
  const { memberId, groupInstanceId, clientId, clientHost, memberAssignment } = member;
  return {
    memberId,
    groupInstanceId,
    clientId,
    host: clientHost.replace(/^\//, ""),
    assigned: protocolType === CONSUMER_PROTOCOL ? tryDecode(() => decodeAssignment(memberAssignment)) : null,
  };
}

type DescribedStreamsGroup = Decoded<typeof streamsGroupDescribe.response>["groups"][number];
type TaskIds = DescribedStreamsGroup["members"][number]["assignment"]["activeTasks"];

/** The tasks of a stream thread, by the names that Kafka Streams gives them: "0_1" is partition 1 of subtopology 0. */
interface MemberTasks {
  /** The threads of one instance of the application have the same process id. */
  readonly processId: string;
  readonly active: string[];
  /** Includes warm-up tasks. */
  readonly standby: string[];
}

/** The topics that Kafka Streams creates for itself. */
interface InternalTopics {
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

/** Turns the tasks of a streams group (KIP-1071) into the partitions that its members read. */
async function workOf(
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
