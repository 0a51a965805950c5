/**
 * Assigns the tasks of an application to its instances. All partitions of a task go to the same instance.
 *
 * This reuses the cooperative sticky assignor (KIP-429), with subtopologies in place of topics and tasks in place of
 * partitions. So a task stays on the instance that has its state, as long as the load is balanced.
 */

import {
  type Assignments,
  type Assignor,
  type AssignorMember,
  inOrder,
} from "../../client/group/assignors/assignor.ts";
import { cooperativeStickyAssignor } from "../../client/group/assignors/cooperative_sticky.ts";
import { NOBODY, Ownership } from "../../client/group/assignors/ownership.ts";
import { balanceUnequal } from "../../client/group/assignors/sticky_balance.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import type { ToldTopology } from "../../client/group/told_topology.ts";
import { murmur2 } from "../../client/murmur2.ts";
import { decodeUtf8, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { addTo } from "../../common/core/collections/lists.ts";
import { describeTopology } from "../graph/description.ts";
import type { Subtopology, Topology } from "../graph/topology.ts";
import { checkJoined, type PartitionCounts, taskCount } from "./topics/partition_counts.ts";

/**
 * Returns a hash of the topology's sources and stores. Instances with different hashes cannot run under the same
 * application id.
 */
function shapeOf({ subtopologies }: Topology): string {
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
function withTasks(member: AssignorMember, subtopologies: readonly Subtopology[]): AssignorMember {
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
function partitionsOf(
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

// Assigns tasks to instances when stores have standby replicas (`num.standby.replicas`).
//
// As in Kafka Streams (KIP-441), a task goes to an instance with an up-to-date copy of the task's stores. If a task
// must move to balance the load, the move waits until the target instance has such a copy.

/**
 * The maximum lag, in records, at which a standby replica counts as up to date and can take over its task
 * (`acceptable.recovery.lag`).
 */
export const ACCEPTABLE_LAG = 10_000;

/**
 * The lag of each standby replica of an instance, in records, by task name. The value is null while the lag is unknown.
 */
export type Lags = Readonly<Record<string, number | null>>;

/** The standby replicas that the group leader assigns to an instance, as task names. */
export interface StandbyPlan {
  readonly copies: readonly string[];
  /** The tasks that will move to this instance once its standby replicas of them are up to date. */
  readonly moving: readonly string[];
}

export interface StandbyAssignorOptions extends TaskAssignorOptions {
  /** The number of standby replicas of the state stores of each task. */
  readonly replicas: number;
  readonly lags: () => Lags;
  readonly onPlan: (plan: StandbyPlan) => void;
}

/** The state that each group member sends to the assignor, in the user data field of its subscription. */
interface MemberState {
  readonly transactionalId: string;
  readonly lags: Lags;
}

const NO_PLAN: StandbyPlan = { copies: [], moving: [] };

/**
 * Encodes the assignor's user data as JSON. It is decoded without validation, because all members run the same
 * application.
 */
const encode = (message: MemberState | (StandbyPlan & ToldTopology)) => encodeUtf8(JSON.stringify(message));
const decode = (data: Uint8Array) => JSON.parse(decodeUtf8(data, 0, data.length));

export function standbyAssignor(topology: Topology, options: StandbyAssignorOptions): Assignor {
  const { subtopologies } = topology;
  const { transactionalId, onMembers, replicas, lags, onPlan } = options;
  const told: ToldTopology = { topology: describeTopology(topology) };
  let plans: ReadonlyMap<string, StandbyPlan & ToldTopology> = new Map();
  return {
    name: `sluice-stream-standby-${shapeOf(topology)}`,
    cooperative: true,
    userData: () => encode({ transactionalId, lags: lags() }),
    assign(partitionCounts, members): Assignments {
      checkJoined(topology, partitionCounts);
      const ordered = inOrder(members);
      const states = ordered.map(({ subscription: { userData } }): MemberState =>
        userData === null ? { transactionalId: "", lags: {} } : decode(userData)
      );
      onMembers(new Set(states.map((state) => state.transactionalId)));
      const placed = placeTasks(tasksOf(topology, partitionCounts), {
        members: ordered.map((member) => withNames(withTasks(member, subtopologies))),
        lags: states.map((state) => state.lags),
        replicas,
      });
      plans = new Map(
        ordered.map(({ memberId }, rank) => [memberId, { ...placed[rank]!.plan, ...rank === 0 ? told : {} }]),
      );
      return new Map(ordered.map(({ memberId }, rank) => {
        const held = new Map<string, number[]>();
        for (const name of placed[rank]!.tasks) {
          const [id, partition] = name.split("_");
          addTo(held, id!, Number(partition));
        }
        return [memberId, partitionsOf(held, subtopologies, partitionCounts)];
      }));
    },
    dataFor: (memberId) => encode(plans.get(memberId) ?? NO_PLAN),
    onAssignment: (data) => onPlan(data === null ? NO_PLAN : decode(data)),
  };
}

interface TaskToPlace {
  readonly name: string;
  readonly hasStores: boolean;
}

function tasksOf({ subtopologies }: Topology, counts: PartitionCounts): TaskToPlace[] {
  return subtopologies.flatMap((one) =>
    Array.from({ length: taskCount(one, counts) }, (_, partition) => ({
      name: `${one.id}_${partition}`,
      hasStores: one.stores.length > 0,
    }))
  );
}

/**
 * Returns a copy of `member` in which each owned task is represented as a topic with one partition. This lets the
 * balancer restrict each task to certain members, because it supports such restrictions only per topic.
 */
function withNames(member: AssignorMember): AssignorMember {
  const owned = new Map<string, readonly number[]>();
  for (const [id, partitions] of member.subscription.owned) {
    for (const partition of partitions) owned.set(`${id}_${partition}`, [0]);
  }
  return { ...member, subscription: { ...member.subscription, userData: null, owned } };
}

interface GroupState {
  /**
   * The group's members. A member's index in this list is called its rank. The subscriptions list tasks instead of
   * partitions.
   */
  readonly members: readonly AssignorMember[];
  readonly lags: readonly Lags[];
  readonly replicas: number;
}

interface Placed {
  readonly tasks: string[];
  readonly plan: { readonly copies: string[]; readonly moving: string[] };
}

/** Assigns the tasks and standby replicas. Returns one entry per member, in the order of `world.members`. */
function placeTasks(tasks: readonly TaskToPlace[], world: GroupState): Placed[] {
  const { members, lags, replicas } = world;
  const placed = members.map((): Placed => ({ tasks: [], plan: { copies: [], moving: [] } }));
  const ranks = members.map((_, rank) => rank);
  const now = balance(tasks, members, (task) => task.hasStores ? ranksWithState(task.name, world) : ranks);
  const later = isBalanced(now, members.length) ? now : balance(tasks, members, () => ranks);
  for (const { name, hasStores } of tasks) {
    const { former, next } = now.get(name)!;
    const isFree = former === NOBODY || former === next;
    // If another member still owns the task, the task is not assigned yet. The owner must release it first, and a later
    // rebalance then assigns it.
    //
    // Until then, the old owner keeps a standby replica of the task, and the other standby replicas do not move.
    if (isFree) placed[next]!.tasks.push(name);
    if (!hasStores) continue;
    const target = later.get(name)!.next;
    if (isFree && target !== next) placed[target]!.plan.moving.push(name);
    const staleness = (rank: number) => {
      const lag = lags[rank]![name];
      return lag === undefined ? 2 : (lag ?? Infinity) > ACCEPTABLE_LAG ? 1 : 0;
    };
    const others = ranks.filter((rank) => rank !== next);
    const wanted = isFree
      ? others.sort((one, other) =>
        staleness(one) - staleness(other) ||
        placed[one]!.plan.copies.length - placed[other]!.plan.copies.length
      ).slice(0, replicas)
      : ranks.filter((rank) => rank === former || staleness(rank) < 2);
    if (isFree && target !== next) wanted.push(target);
    for (const rank of new Set(wanted)) placed[rank]!.plan.copies.push(name);
  }
  return placed;
}

/**
 * Returns the indexes of the members that may run a stateful task. These are the task's owner and the members with an
 * up-to-date standby replica. If no member qualifies, returns the members whose copies have the lowest lag.
 */
function ranksWithState(name: string, { members, lags }: GroupState): readonly number[] {
  const ranks = members.map((_, rank) => rank);
  const ready = ranks.filter((rank) =>
    members[rank]!.subscription.owned.has(name) || (lags[rank]![name] ?? Infinity) <= ACCEPTABLE_LAG
  );
  if (ready.length > 0) return ready;
  const least = Math.min(...lags.map((of) => of[name] ?? Infinity));
  return least === Infinity ? ranks : ranks.filter((rank) => lags[rank]![name] === least);
}

/** For each task, the member indexes of its previous owner and its next owner. */
type Owners = ReadonlyMap<string, { readonly former: number; readonly next: number }>;

function isBalanced(owners: Owners, memberCount: number): boolean {
  const loads = new Array<number>(memberCount).fill(0);
  for (const { next } of owners.values()) loads[next]!++;
  return Math.max(...loads) - Math.min(...loads) <= 1;
}

/**
 * Spreads the tasks over the members as evenly as possible. Each task goes to one of the members that `candidatesOf`
 * returns for it.
 */
function balance(
  tasks: readonly TaskToPlace[],
  members: readonly AssignorMember[],
  candidatesOf: (task: TaskToPlace) => readonly number[],
): Owners {
  const topics = members.map(() => new Set<string>());
  for (const task of tasks) for (const rank of candidatesOf(task)) topics[rank]!.add(task.name);
  const ownership = new Ownership(
    tasks.map(({ name }) => name),
    new Map(tasks.map(({ name }) => [name, 1])),
    members.map((member, rank) => ({
      ...member,
      subscription: { ...member.subscription, topics: topics[rank]! },
    })),
  );
  const owners = balanceUnequal(ownership);
  return new Map(ownership.topics.map((name, number) => [
    name,
    { former: ownership.previous[number]!, next: owners[number]! },
  ]));
}
