/**
 * Limits the speed of replica moves. It sets the same KIP-73 configs as kafka-reassign-partitions: a rate for each
 * broker, and a list of throttled replicas for each topic.
 */

import type { Cluster } from "../../cluster.ts";
import type { TopicPartition } from "../../leaders.ts";
import type { Outcome } from "../call.ts";
import { listTopics } from "../topics.ts";
import {
  alterConfigs,
  type ConfigChange,
  describeConfigs,
  ResourceType,
  topicConfigValues,
} from "../configs.ts";

const RATES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"] as const;
const LEADER_REPLICAS = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";

/** A move to throttle: the brokers that may send the partition's data, and the brokers that receive it. */
export interface ThrottledMove extends TopicPartition {
  /** The ids of the brokers that hold the partition before the move. One of these brokers is the leader. */
  readonly sources: readonly number[];
  readonly adding: readonly number[];
}

/**
 * Limits the bytes per second that each broker sends and fetches for these moves. Returns the outcome of each config
 * change.
 */
export async function setThrottle(
  cluster: Cluster,
  moves: readonly ThrottledMove[],
  bytesPerSecond: number,
): Promise<Outcome[]> {
  const outcomes = await forBrokers(cluster, RATES.map((name) => ({ name, value: String(bytesPerSecond) })));
  const topics = Map.groupBy(moves.filter((one) => one.adding.length > 0), ({ topic }) => topic);
  const names = [...topics.keys()];
  const [leaders, followers] = await Promise.all([
    topicConfigValues(cluster, names, LEADER_REPLICAS),
    topicConfigValues(cluster, names, FOLLOWER_REPLICAS),
  ]);
  for (const [name, group] of topics) {
    const changes = [
      { name: LEADER_REPLICAS, value: merged(leaders.get(name), pairs(group, (one) => one.sources)) },
      { name: FOLLOWER_REPLICAS, value: merged(followers.get(name), pairs(group, (one) => one.adding)) },
    ];
    outcomes.push(await alterConfigs(cluster, { type: ResourceType.TOPIC, name }, changes));
  }
  return outcomes;
}

/** Returns the topics that have throttled replicas, including topics whose throttle an earlier command left behind. */
export async function throttledTopics(cluster: Cluster): Promise<string[]> {
  const names = (await listTopics(cluster)).map(({ name }) => name);
  const [leaders, followers] = await Promise.all([
    topicConfigValues(cluster, names, LEADER_REPLICAS),
    topicConfigValues(cluster, names, FOLLOWER_REPLICAS),
  ]);
  return names.filter((name) => (leaders.get(name) ?? "") !== "" || (followers.get(name) ?? "") !== "");
}

/** Lists the settings that {@link removeThrottle} would remove, each as `NAME=VALUE on broker 1`. */
export async function throttleSettings(cluster: Cluster, topics: readonly string[]): Promise<string[]> {
  await cluster.refresh([]);
  const rates = await Promise.all(
    [...cluster.brokers.keys()].map(async (id) =>
      (await describeConfigs(cluster, { type: ResourceType.BROKER, name: String(id) }))
        .filter(({ name, source }) => source === "broker" && RATES.some((rate) => rate === name))
        .map(({ name, value }) => `${name}=${value} on broker ${id}`)
    ),
  );
  const replicas = await Promise.all(
    [LEADER_REPLICAS, FOLLOWER_REPLICAS].map(async (name) =>
      [...await topicConfigValues(cluster, topics, name)]
        .filter(([, value]) => value !== "")
        .map(([topic, value]) => `${name}=${value} on topic ${topic}`)
    ),
  );
  return [...rates, ...replicas].flat();
}

/** Removes the replication throttle: the rate limits of all brokers, and the throttled replica lists of `topics`. */
export async function removeThrottle(cluster: Cluster, topics: readonly string[]): Promise<Outcome[]> {
  const outcomes = await forBrokers(cluster, RATES.map((name) => ({ name, value: null })));
  const changes = [LEADER_REPLICAS, FOLLOWER_REPLICAS].map((name) => ({ name, value: null }));
  for (const name of new Set(topics)) {
    outcomes.push(await alterConfigs(cluster, { type: ResourceType.TOPIC, name }, changes));
  }
  return outcomes;
}

async function forBrokers(cluster: Cluster, changes: readonly ConfigChange[]): Promise<Outcome[]> {
  await cluster.refresh([]);
  const outcomes: Outcome[] = [];
  for (const id of cluster.brokers.keys()) {
    outcomes.push(await alterConfigs(cluster, { type: ResourceType.BROKER, name: String(id) }, changes));
  }
  return outcomes;
}

function pairs(
  moves: readonly ThrottledMove[],
  brokers: (move: ThrottledMove) => readonly number[],
): readonly string[] {
  return moves.flatMap((move) => brokers(move).map((id) => `${move.partition}:${id}`));
}

/** Adds replicas to a topic's list of throttled replicas. The value "*", which means all replicas, stays unchanged. */
function merged(before: string | undefined, added: readonly string[]): string {
  const known = (before ?? "").split(",").filter((part) => part !== "");
  return known.includes("*") ? "*" : [...new Set([...known, ...added])].join(",");
}
