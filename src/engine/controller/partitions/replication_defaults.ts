/**
 * Decides the replication of topics for which no user has named it (`default.replication.automatic`). Such a topic has
 * one replica on each machine, up to three, and with three replicas it needs two of them in sync.
 *
 * The minimum is stored as a config of the topic, so that every broker, including one of an earlier release, commits by
 * the same value that the controller elects by. A cluster-wide minimum would also stop the writes to a topic with two
 * replicas whenever one is down, and to a topic with one replica for as long as it is being moved.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { brokerConfigs, type MetadataImage } from "../../../common/metadata/image.ts";
import {
  AUTOMATIC_MIN_ISR,
  AUTOMATIC_REPLICAS,
  hasMark,
  isMinIsrNamed,
  MIN_ISR,
} from "../../../common/metadata/replication_marks.ts";

const SWITCH = "default.replication.automatic";

/** Which of the two values the controller chooses. */
export interface ReplicationDefaults {
  readonly choosesFactor: boolean;
  readonly choosesMinIsr: boolean;
}

/** The cluster-wide configs, and whether a user has set their `min.insync.replicas`. */
export interface ClusterSettings {
  readonly configs: ReadonlyMap<string, string>;
  readonly namesMinIsr: boolean;
}

/** Returns the defaults under the stored cluster-wide configs, or under those that a request is about to store. */
export function replicationDefaults(
  image: MetadataImage,
  { statics }: BrokerConfig,
  { configs, namesMinIsr }: ClusterSettings = {
    configs: brokerConfigs(image),
    namesMinIsr: hasMark(image, ["namedMinIsr"]),
  },
): ReplicationDefaults {
  const text = configs.get(SWITCH) ?? statics.get(SWITCH)?.text;
  const isOn = text === undefined
    ? hasMark(image, ["formedAutomatic"])
    : text.trim().toLowerCase() === "true";
  return {
    choosesFactor: isOn && !statics.has("default.replication.factor"),
    choosesMinIsr: isOn && !isMinIsrNamed(statics, { configs, namesMinIsr }),
  };
}

/** The fewest replicas that any of the partitions has, before or after its running reassignment. */
export function settledReplicas(
  partitions: readonly Readonly<
    Record<"replicas" | "addingReplicas" | "removingReplicas", readonly number[]>
  >[],
): number {
  return partitions.reduce(
    (fewest, { replicas, addingReplicas, removingReplicas }) =>
      Math.min(fewest, replicas.length - Math.max(addingReplicas.length, removingReplicas.length)),
    Infinity,
  );
}

/** Returns the configs to store on a topic: `named` itself, or a copy with the automatic `min.insync.replicas`. */
export function withAutomaticMinIsr(
  named: ReadonlyMap<string, string>,
  replicas: number,
  { choosesMinIsr }: ReplicationDefaults,
): ReadonlyMap<string, string> {
  if (!choosesMinIsr || replicas < AUTOMATIC_REPLICAS || named.has(MIN_ISR)) return named;
  return new Map([...named, [MIN_ISR, AUTOMATIC_MIN_ISR]]);
}
