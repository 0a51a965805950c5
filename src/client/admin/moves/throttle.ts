/**
 * Limits the speed of replica moves. It sets the same KIP-73 configs as kafka-reassign-partitions: a rate for each
 * broker, and a list of throttled replicas for each topic.
 *
 * This file sets and inspects throttles, but removes none. The rate is set on all live brokers, whether or not they
 * take part in a reassignment. It marks what it sets, so that a later command can tell that from an operator's throttle.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import type { Cluster } from "../../cluster.ts";
import type { TopicPartition } from "../../leaders.ts";
import type { Outcome } from "../call.ts";
import { listTopics } from "../topics.ts";
import { alterConfigs, type ConfigResource, describeConfigs, topicConfigValues } from "../configs.ts";
import { listReassignments } from "./reassignments.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

export const FOLLOWER_RATE = "follower.replication.throttled.rate";
const RATES = ["leader.replication.throttled.rate", FOLLOWER_RATE] as const;
export const DISK_RATE = "replica.alter.log.dirs.io.max.bytes.per.second";
const LEADER_REPLICAS = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";

/** Holds the rate of the reassignments, and then the operator's values of `RATES`, separated by commas. */
const RATES_MARK = "replication.throttle.restore";
/**
 * In a list of replicas, the entries of reassignments follow this one, whose partition cannot exist. A separate config
 * is not possible, because Kafka refuses unknown topic configs.
 */
const LIST_MARK = "2147483647:0";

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
  const outcomes = await setRates(cluster, String(bytesPerSecond));
  const topics = Map.groupBy(moves.filter((one) => one.adding.length > 0), ({ topic }) => topic);
  const names = [...topics.keys()];
  const [leaders, followers] = await Promise.all([
    topicConfigValues(cluster, names, LEADER_REPLICAS),
    topicConfigValues(cluster, names, FOLLOWER_REPLICAS),
  ]);
  const ofTopics = await mapConcurrently(topics, ([name, group]) => {
    const changes = [
      { name: LEADER_REPLICAS, value: merged(leaders.get(name), pairs(group, (one) => one.sources)) },
      { name: FOLLOWER_REPLICAS, value: merged(followers.get(name), pairs(group, (one) => one.adding)) },
    ];
    return alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name }, changes);
  });
  return [...outcomes, ...ofTopics];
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

/** A config of a throttle on one broker or topic. `owner` is the id or the name. */
export interface ThrottleConfig {
  readonly kind: "broker" | "topic";
  readonly owner: string;
  readonly name: string;
}

export interface ThrottleSetting extends ThrottleConfig {
  readonly value: string;
}

export function resourceOf({ kind, owner }: ThrottleConfig): ConfigResource {
  return { type: kind === "broker" ? ConfigResourceType.BROKER : ConfigResourceType.TOPIC, name: owner };
}

function configsOf(
  kind: ThrottleConfig["kind"],
  owners: readonly (number | string)[],
  names: readonly string[],
): ThrottleConfig[] {
  return [...new Set(owners)].flatMap((owner) => names.map((name) => ({ kind, owner: String(owner), name })));
}

/** The configs that {@link setThrottle} sets. */
export function throttleConfigs(brokers: readonly number[], topics: readonly string[]): ThrottleConfig[] {
  return [
    ...configsOf("broker", brokers, [...RATES, RATES_MARK]),
    ...configsOf("topic", topics, [LEADER_REPLICAS, FOLLOWER_REPLICAS]),
  ];
}

export function diskThrottleConfigs(brokers: readonly number[]): ThrottleConfig[] {
  return configsOf("broker", brokers, [DISK_RATE]);
}

/** Returns those of `configs` that are set on their broker or topic itself. */
export async function throttleSettings(
  cluster: Cluster,
  configs: readonly ThrottleConfig[],
): Promise<ThrottleSetting[]> {
  const settings: ThrottleSetting[] = [];
  const byOwner = [...Map.groupBy(configs, ({ kind, owner }) => `${kind} ${owner}`).values()];
  const described = await mapConcurrently(byOwner, (same) => describeConfigs(cluster, resourceOf(same[0]!)));
  for (const [index, same] of byOwner.entries()) {
    const entries = described[index]!;
    for (const one of same) {
      const entry = entries.find(({ name, source }) => name === one.name && source === one.kind);
      // Kafka hides the value of a config that it does not know.
      if (entry?.value || entry?.name === RATES_MARK) settings.push({ ...one, value: entry.value ?? "" });
    }
  }
  return settings;
}

/** Returns the topics whose list names a replica that a running move adds, as {@link setThrottle} does. */
export async function topicsWithThrottledMove(cluster: Cluster): Promise<Set<string>> {
  const moves = await listReassignments(cluster);
  const lists = await topicConfigValues(
    cluster,
    [...new Set(moves.map(({ topic }) => topic))],
    FOLLOWER_REPLICAS,
  );
  const listed = new Map([...lists].map(([topic, text]) => [topic, new Set(text.split(","))]));
  const throttled = moves.filter(({ topic, partition, adding }) =>
    adding.some((id) => listed.get(topic)?.has(`${partition}:${id}`))
  );
  return new Set(throttled.map(({ topic }) => topic));
}

/** Whether a setting shows that {@link setThrottle} has changed its broker or topic. */
export function isMarked({ name, value }: ThrottleSetting): boolean {
  return name === RATES_MARK || value.split(",").includes(LIST_MARK);
}

/** Returns the settings as they would be without the changes of {@link setThrottle}. */
export function operatorSettings(settings: readonly ThrottleSetting[]): ThrottleSetting[] {
  const marks = new Map(
    settings.filter(({ name }) => name === RATES_MARK).map(({ owner, value }) => [owner, value]),
  );
  const valueOf = ({ kind, owner, name, value }: ThrottleSetting): string => {
    if (kind === "topic") return value.split(LIST_MARK)[0]!.replace(/,$/, "");
    if (name === RATES_MARK) return "";
    const [rate, ...before] = marks.get(owner)?.split(",") ?? [];
    // Any other rate was set afterwards.
    return rate === value || rate === "" ? before[RATES.findIndex((one) => one === name)] ?? "" : value;
  };
  return settings.map((one) => ({ ...one, value: valueOf(one) })).filter(({ value }) => value !== "");
}

async function setRates(cluster: Cluster, value: string): Promise<Outcome[]> {
  await cluster.refresh([]);
  const outcomes: Outcome[] = [];
  for (const id of cluster.brokers.keys()) {
    const earlier = operatorSettings(await throttleSettings(cluster, throttleConfigs([id], [])));
    const before = RATES.map((name) => earlier.find((one) => one.name === name)?.value ?? "");
    const changes = [...RATES.map((name) => ({ name, value })), {
      name: RATES_MARK,
      value: [value, ...before].join(),
    }];
    outcomes.push(
      await alterConfigs(cluster, { type: ConfigResourceType.BROKER, name: String(id) }, changes),
    );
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
  return known.includes("*") ? "*" : [...new Set([...known, LIST_MARK, ...added])].join(",");
}
