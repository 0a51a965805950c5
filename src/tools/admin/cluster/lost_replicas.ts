/**
 * Decides how the leaderless partitions of a permanently lost broker continue. A reassignment needs a leader to copy
 * from, so these partitions get one by an unclean election. Only standard requests are used, and the controller refuses
 * the election if the broker has returned meanwhile.
 */

import type { BrokerDescription } from "../../../client/admin/cluster.ts";
import { electLeaders } from "../../../client/admin/moves/elections.ts";
import { alterReassignments, type Reassignment } from "../../../client/admin/moves/reassignments.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { effect } from "../effects.ts";
import { batch, errorsByName, type Step } from "../plan.ts";
import { holdsOwnState } from "../topics/own_state.ts";
import { namesOf } from "./moves.ts";

/** A partition that has no in-sync replica outside the lost broker. */
export interface LostPartition extends TopicPartition {
  /**
   * - `offline`: another replica is down. It may have all records, so the partition waits for that broker.
   * - `truncated`: a running replica that is out of sync becomes the leader.
   * - `emptied`: no other replica exists, and a new one becomes the leader.
   */
  readonly fate: "offline" | "truncated" | "emptied";
  /** The other brokers that have a replica and are down. */
  readonly awaited: readonly number[];
}

export function lostPartitions(
  node: number,
  { topics, brokers, running }: {
    readonly topics: readonly TopicMetadata[];
    readonly brokers: readonly Pick<BrokerDescription, "id" | "isFenced">[];
    readonly running: readonly Reassignment[];
  },
): LostPartition[] {
  const adding = new Map(running.map((move) => [keyOf(move), move.adding]));
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ replicas, isr }) => replicas.includes(node) && isr.every((id) => id === node))
      .map(({ index: partition, replicas }) => {
        const others = brokers.filter(({ id }) => id !== node && replicas.includes(id));
        const awaited = others.filter(({ isFenced }) => isFenced).map(({ id }) => id);
        const hasRecords = others.some(({ id }) => !adding.get(keyOf({ topic, partition }))?.includes(id));
        const fate = awaited.length > 0 ? "offline" : hasRecords ? "truncated" : "emptied";
        return { topic, partition, fate, awaited };
      })
  );
}

/** Says what only the lost broker has, as the object of "has". */
export function lossText(lost: readonly LostPartition[]): string {
  const { only = [], newest = [] } = Object.groupBy(
    lost,
    ({ fate }) => fate === "emptied" ? "only" : "newest",
  );
  return [
    ...only.length > 0 ? [`the only replica of ${namesOf(only)}`] : [],
    ...newest.length > 0 ? [`possibly the only complete replica of ${namesOf(newest)}`] : [],
  ].join(", and ");
}

/** The warning about a removal that gives up these partitions. */
export function lossWarning(lost: readonly LostPartition[]): string {
  const internal = new Set(
    lost.filter(({ topic, fate }) => fate !== "offline" && holdsOwnState(topic)).map(({ topic }) => topic),
  );
  return `it has ${lossText(lost)}` +
    (internal.size > 0 ? `; the cluster loses its own state in ${[...internal].join(", ")}` : "");
}

/** Names the next step for the partitions that wait for other brokers. */
export function offlineAdvice(offline: readonly LostPartition[]): string {
  const ids = [...new Set(offline.flatMap(({ awaited }) => awaited))].sort((a, b) => a - b);
  return `${namesOf(offline)} ${offline.length === 1 ? "has" : "have"} no leader: start broker ${
    ids.join(", ")
  }, ` +
    `and run "sluice cluster elect --unclean --all" if that is not enough. If it is lost too, run ` +
    `"sluice cluster remove ${ids[0]} --yes"`;
}

/**
 * Surrounds the steps that start the reassignments with the elections. A replica with records is elected before they
 * start, because an unclean election could otherwise choose an empty one. `targets` has the new replicas by partition.
 */
export function withElections(
  cluster: Cluster,
  moving: readonly Step[],
  { lost, targets }: {
    readonly lost: readonly LostPartition[];
    readonly targets: ReadonlyMap<string, readonly number[]>;
  },
): Step[] {
  const { truncated = [], emptied = [] } = Object.groupBy(lost, ({ fate }) => fate);
  const recreate = async () => {
    const errors = await elect(cluster, emptied);
    // An election does not end a reassignment, and Kafka's leader reports no change if it is the only new replica.
    // The controller ends the reassignment when it is requested again.
    const wanted = emptied.map(({ topic, partition }) => (
      { topic, partition, replicas: targets.get(keyOf({ topic, partition }))! }
    ));
    const outcomes = await alterReassignments(cluster, wanted, { lacksBrokers: true });
    return errorsByName(emptied.map(keyOf), outcomes, (name) => `move ${name}`)
      .map((error, at) => errors[at] ?? error);
  };
  const facts = { needs: () => [[ClusterPermission.ALTER] as const] };
  return [
    ...batch(truncated.map(electionChange), () => elect(cluster, truncated), facts),
    ...moving,
    ...batch(emptied.map(electionChange), recreate, facts),
  ];
}

function electionChange(one: LostPartition): Change {
  const isEmptied = one.fate === "emptied";
  return {
    action: "change",
    kind: "partition",
    name: keyOf(one),
    details: [`leader: none -> ${isEmptied ? "a new, empty replica" : "a replica that is out of sync"}`],
    effects: effect(isEmptied ? "partitions-emptied" : "partitions-truncated"),
    risk: "data",
  };
}

async function elect(cluster: Cluster, places: readonly TopicPartition[]) {
  const outcomes = await electLeaders(cluster, "unclean", places);
  // A topic that allows unclean elections gets its leader together with its new replica.
  return errorsByName(places.map(keyOf), outcomes, (name) => `elect a leader of ${name}`)
    .map((error) => error?.code === ErrorCode.ELECTION_NOT_NEEDED ? null : error);
}
