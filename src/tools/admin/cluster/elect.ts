/** The operation that elects leaders of partitions (KIP-460). */

import * as client from "../../../client/admin/moves/elections.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster, PartitionMetadata } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { place } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { errorOf } from "../plan.ts";
import { integer, list, oneOf, optional, struct } from "../schema.ts";
import { force, moveLosses } from "./move_losses.ts";
import { type TopicPartition } from "../../../client/leaders.ts";

/** Predicts the controller's response from the metadata, because Kafka has no dry run for elections. */
function predictedCode(
  cluster: Cluster,
  type: client.ElectionKind,
  state: PartitionMetadata | undefined,
): number {
  if (state === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const { replicas, isr } = state;
  const live = replicas.filter((id) => cluster.brokers.has(id));
  if (type === "unclean") return live.length > 0 ? ErrorCode.NONE : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
  const isReady = live.includes(replicas[0]!) && isr.includes(replicas[0]!);
  return isReady ? ErrorCode.NONE : ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE;
}

export const electLeaders = changeOperation({
  name: "electLeaders",
  tag: "Cluster",
  summary: "Elects leaders of partitions",
  needs: [ClusterPermission.ALTER, TopicPermission.DESCRIBE],
  input: {
    type: oneOf(["preferred", "unclean"], {
      description: "The first replica if it is in sync; or, where there is no leader, any live replica.",
    }),
    partitions: optional(
      list(struct(place), { description: "By default all that need it.", maxItems: 100_000 }),
    ),
    force,
  },
  output: list(struct({ ...place, leaderId: integer({ description: "-1 for none." }) })),
  async plan(cluster, { type, partitions = null, force }) {
    const { topics } = await cluster.refresh(
      partitions && [...new Set(partitions.map(({ topic }) => topic))],
    );
    const stateOf = ({ topic, partition }: TopicPartition) => cluster.known(topic)?.partitions[partition];
    const needsElection = (state: PartitionMetadata | undefined) =>
      state === undefined || (type === "unclean" ? state.leaderId < 0 : state.leaderId !== state.replicas[0]);
    const named = partitions ??
      topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => ({ topic: name!, partition: one.partitionIndex }))
      );
    const needed = named.filter((one) => needsElection(stateOf(one)));
    const moves = (type === "unclean" ? [] : needed).flatMap((one) => {
      const replicas = stateOf(one)?.replicas;
      return replicas === undefined ? [] : { ...one, from: replicas, to: replicas, sizeBytes: null };
    });
    const losses = await moveLosses(cluster, moves, { force });
    const warnings = new Map([...losses.warnings].map(([move, warning]) => [keyOf(move), warning]));
    const changeOf = (one: TopicPartition): Change => ({
      action: "change",
      kind: "partition",
      name: keyOf(one),
      ...type === "unclean" ? { details: ["leader: none -> any live replica"], risk: "data" } : {
        details: [
          `leader: ${stateOf(one)?.leaderId ?? "unknown"} -> ${stateOf(one)?.replicas[0] ?? "unknown"}`,
        ],
      },
      ...warnings.has(keyOf(one)) && { risk: "data", warning: warnings.get(keyOf(one))! },
    });
    const elected: TopicPartition[] = [];
    // The controller decides which partitions need an election, because a broker's view of the leaders may be old.
    const run = async () => {
      const outcomes = (await client.electLeaders(cluster, type, partitions))
        .filter(({ errorCode }) => errorCode !== ErrorCode.ELECTION_NOT_NEEDED);
      for (const { topic, partition, errorCode } of outcomes) {
        if (errorCode === ErrorCode.NONE) elected.push({ topic, partition });
      }
      return outcomes.map((one) => ({
        change: changeOf(one),
        error: errorOf(`elect a leader of ${one.name}`, one),
      }));
    };
    const check = () =>
      Promise.resolve(needed.map((one) => ({
        change: changeOf(one),
        error: errorOf(`elect a leader of ${keyOf(one)}`, {
          errorCode: predictedCode(cluster, type, stateOf(one)),
        }),
      })));
    return {
      steps: [{
        changes: needed.map(changeOf),
        run,
        check,
        needs: () => [[ClusterPermission.ALTER]],
        isIndependent: true,
        caveat: losses.caveat,
        idInput: [type, partitions],
      }],
      async output() {
        if (elected.length > 0) await listTopics(cluster, [...new Set(elected.map(({ topic }) => topic))]);
        return elected.map((one) => ({ ...one, leaderId: stateOf(one)?.leaderId ?? -1 }));
      },
    };
  },
});
