/**
 * Assigns the tasks of an application to its instances. All partitions of a task go to the same instance.
 *
 * This reuses the cooperative sticky assignor (KIP-429), with subtopologies in place of topics and tasks in place of
 * partitions. So a task stays on the instance that has its state, as long as the load is balanced.
 */

import type { Assignments, Assignor, AssignorMember } from "../../client/group/assignors/assignor.ts";
import { cooperativeStickyAssignor } from "../../client/group/assignors/cooperative_sticky.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import type { ToldTopology } from "../../client/group/told_topology.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { murmur2 } from "../../client/murmur2.ts";
import { decodeUtf8, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { describeTopology } from "../graph/description.ts";
import type { Subtopology, Topology } from "../graph/topology.ts";
import { checkJoined, type PartitionCounts, taskCount } from "./topics/partition_counts.ts";

/**
 * Returns a hash of the topology's sources and stores. Instances with different hashes cannot run under the same
 * application id.
 */
export function shapeOf({ subtopologies }: Topology): string {
  // For a table that is read directly from a topic, hashes the name of that topic and not the name of the changelog.
  // Earlier releases of Sluice did the same, and a rolling upgrade works only if the hash stays unchanged.
  const shape = subtopologies.map(({ sources, patterns, stores }) => [
    patterns.length === 0 ? sources : patterns.map(String),
    stores.map(({ spec: { source }, changelog: { topic, ...rest } }) => ({
      topic: source?.name ?? topic,
      isSource: source !== undefined,
      ...rest,
    })),
  ]);
  return (murmur2(encodeUtf8(JSON.stringify(shape))) >>> 0).toString(16).padStart(8, "0");
}

export interface TaskAssignorOptions {
  /**
   * This instance's transactional id. It is sent to the group leader, so that the leader does not abort this instance's
   * transactions.
   */
  readonly transactionalId: string;
  /** Called in the leader of the group, with the transactional ids of all members. */
  readonly onMembers: (transactionalIds: ReadonlySet<string>) => void;
}

export function taskAssignor(
  topology: Topology,
  { transactionalId, onMembers }: TaskAssignorOptions,
): Assignor {
  const { subtopologies } = topology;
  const told: ToldTopology = { topology: describeTopology(topology) };
  let first: AssignorMember | undefined;
  return {
    ...cooperativeStickyAssignor,
    name: `sluice-stream-${shapeOf(topology)}`,
    userData(generationId) {
      const ofSticky = cooperativeStickyAssignor.userData(generationId)!;
      return new Uint8Array([...ofSticky, ...encodeUtf8(transactionalId)]);
    },
    assign(partitionCounts, members): Assignments {
      // Checks again that joined topics have equal partition counts, because partitions may have been added since the
      // start.
      checkJoined(topology, partitionCounts);
      first = members[0];
      onMembers(new Set(members.map(transactionalIdOf)));
      const existing = subtopologies.map((one) => [String(one.id), taskCount(one, partitionCounts)] as const);
      const tasks = cooperativeStickyAssignor.assign(
        new Map(existing.filter(([, count]) => count > 0)),
        members.map((member) => withTasks(member, subtopologies)),
      );
      return new Map(
        [...tasks].map(([memberId, held]) => [memberId, partitionsOf(held, subtopologies, partitionCounts)]),
      );
    },
    dataFor: (memberId) => memberId === first?.memberId ? encodeUtf8(JSON.stringify(told)) : null,
  };
}

/** Reads a member's transactional id from its user data. The id follows the four bytes of the generation. */
function transactionalIdOf({ subscription: { userData } }: AssignorMember): string {
  return userData === null ? "" : decodeUtf8(userData, 4, userData.length);
}

/**
 * Converts a member's subscription for the sticky assignor: subtopologies take the place of topics, and tasks the place
 * of partitions.
 */
export function withTasks(member: AssignorMember, subtopologies: readonly Subtopology[]): AssignorMember {
  const { subscription } = member;
  const owned = new Map<string, readonly number[]>();
  for (const { id, sources } of subtopologies) {
    const partitions = new Set(sources.flatMap((topic) => subscription.owned.get(topic) ?? []));
    if (partitions.size > 0) owned.set(String(id), [...partitions]);
  }
  const topics = new Set(subtopologies.map(({ id }) => String(id)));
  return { ...member, subscription: { ...subscription, topics, owned } };
}

/** Converts assigned tasks to the source partitions that they read. */
export function partitionsOf(
  tasks: TopicPartitions,
  subtopologies: readonly Subtopology[],
  counts: PartitionCounts,
): TopicPartitions {
  const held = new Map<string, number[]>();
  for (const { id, sources } of subtopologies) {
    for (const partition of tasks.get(String(id)) ?? []) {
      for (const topic of sources) if (partition < (counts.get(topic) ?? 0)) addTo(held, topic, partition);
    }
  }
  return held;
}
