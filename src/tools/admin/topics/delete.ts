/**
 * The operations that delete topics, delete the records before an offset (trim), and accept the loss of corrupt
 * records.
 */

import { describeLogDirs, type LogDirDescription } from "../../../client/admin/cluster.ts";
import { topicConfigValue, topicConfigValues } from "../../../client/admin/configs.ts";
import { acceptLosses, corruptReplicas } from "../../../client/admin/losses.ts";
import * as client from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { type Position, startingPoints } from "../../../client/consumer/positions.ts";
import { withTails } from "../../../client/consumer/tail.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { inWords } from "../../../common/core/text/durations.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { type Change, offsetsText } from "../change.ts";
import { effect } from "../effects.ts";
import { checkedPoints } from "../checked_points.ts";
import { OperationError } from "../errors.ts";
import {
  brokerId,
  partitionIndex,
  partitionIndexes,
  place,
  position,
  topicName,
  topicNames,
} from "../fields.ts";
import { changeOperation } from "../operation.ts";
import {
  batch,
  errorsByName,
  mustBeDone,
  type Plan,
  planOf,
  type Result,
  withPreviewDetails,
} from "../plan.ts";
import { boolean, integer, list, optional, string, struct } from "../schema.ts";
import { keptPurgeStep, purgeStep, stillDeleted } from "./deleted.ts";
import { deletionExtents, extentDetails, freedBy, spaceOfDeleted } from "./deletion_preview.ts";
import { force, guardOwnState } from "./own_state.ts";
import { partitionsOf } from "./partitions.ts";
import { stateTexts, unreadDetails, unreadPartitions, usesOf } from "./readers.ts";
import { leftOutText } from "../cluster/brokers.ts";

/**
 * Plans the deletion of topics; without `force`, throws for an internal topic. `uses` names readers and writers, which
 * the plan shows but which do not prevent the deletion.
 */
export async function planDeletion(
  cluster: Cluster,
  names: readonly string[],
  options: {
    readonly force: boolean;
    readonly purge?: boolean | undefined;
    readonly uses?: readonly string[];
  },
): Promise<Plan> {
  for (const name of names) guardOwnState("delete", name, options);
  const { topics } = await cluster.refresh(names);
  const errorsOf = (outcomes: readonly { readonly name: string | null; readonly errorCode: number }[]) => {
    const told = outcomes.map((one) => ({
      errorMessage: null,
      ...one,
      name: one.name ?? "",
      ...one.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && { errorMessage: "there is no such topic" },
    }));
    return errorsByName(names, told, (name) => `delete topic "${name}"`);
  };
  const stateTextOf = await stateTexts(cluster, names);
  const changes = names.map((name): Change => {
    const uses = [stateTextOf(name) ?? options.uses ?? []].flat();
    return {
      action: "delete",
      kind: "topic",
      name,
      details: ["with all its records", ...uses],
      risk: "data",
    };
  });
  const ids = names.map((name) => cluster.known(name)?.topicId ?? null);
  const steps = batch(changes, async () => errorsOf(await client.deleteTopics(cluster, names, ids)), {
    async check() {
      const protections = await topicConfigValues(
        cluster,
        names.filter((name) => cluster.known(name)),
        "deletion.protection",
      );
      const refusal = {
        errorCode: ErrorCode.POLICY_VIOLATION,
        errorMessage: "it has deletion.protection=true",
      };
      return errorsOf(
        topics.map((one) => protections.get(one.name ?? "") === "true" ? { ...one, ...refusal } : one),
      );
    },
    needs: (index) => [[TopicPermission.DELETE, names[index]!]],
    idInput: ids,
    isIndependent: true,
  });
  const readers = async () => {
    const unread = Map.groupBy(await unreadPartitions(cluster, new Set(names)), ({ topic }) => topic);
    const uses = options.uses === undefined ? await usesOf(cluster) : () => [];
    const spaceOf = await spaceOfDeleted(cluster, names, { isPurged: options.purge ?? false });
    return await Promise.all(names.map(async (name) => {
      const { effects, keepMs } = spaceOf(name);
      const details = [
        ...await uses(name),
        ...unreadDetails(unread.get(name) ?? []),
        ...keepMs > 0
          ? [`kept with its configs, offsets and jobs for ${inWords(keepMs)}, unless a disk is low`]
          : [],
      ];
      return { details, ...effects.length > 0 && { effects } };
    }));
  };
  return planOf(...steps.map((one) => withPreviewDetails(one, readers)));
}

/**
 * Plans to delete topics and free their space. A name that no topic has stands for the deleted topics of that name. They
 * are spared otherwise, because a producer often creates a name again right after a mistaken deletion.
 */
async function planPurge(
  cluster: Cluster,
  names: readonly string[],
  options: { readonly force: boolean },
): Promise<Plan> {
  await cluster.refresh(names);
  const kept = Map.groupBy(await stillDeleted(cluster), ({ name }) => name);
  // The deletion reports a name that is unknown.
  const live = names.filter((name) => cluster.known(name) !== undefined || !kept.has(name));
  const purges = names.flatMap((name) => {
    const liveId = cluster.known(name)?.topicId;
    if (liveId !== undefined) return purgeStep(cluster, { name, topicIds: [liveId], keptBytes: 0 });
    return kept.has(name) ? keptPurgeStep(cluster, kept.get(name)!) : [];
  });
  const deletions = live.length === 0
    ? []
    : (await planDeletion(cluster, live, { ...options, purge: true })).steps;
  // Nothing is purged after a refused deletion, so a refusal must also keep the other topics from being deleted.
  return planOf(
    ...deletions.map((one) => ({ ...one, isIndependent: false, isCheckedFirst: true })),
    ...purges,
  );
}

const purge = optional(
  boolean({ description: "Free the space at once. A name that no topic has stands for its deleted topics." }),
);

export const deleteTopic = changeOperation({
  name: "deleteTopic",
  route: "DELETE /topics/{topic}",
  tag: "Topics",
  summary: "Deletes a topic with all its records",
  description: "A topic with the cluster's own state needs `force`.",
  needs: [TopicPermission.DELETE],
  input: { topic: topicName, force, purge },
  plan: (cluster, input) => (input.purge ? planPurge : planDeletion)(cluster, [input.topic], input),
});

export const deleteTopics = changeOperation({
  name: "deleteTopics",
  tag: "Topics",
  summary: "Deletes several topics with all their records",
  needs: [TopicPermission.DELETE],
  input: { topics: topicNames, force, purge },
  plan: (cluster, input) => (input.purge ? planPurge : planDeletion)(cluster, input.topics, input),
});

/** A trim does not wait for a replica that is out of sync. */
function missedTrimWarning(cluster: Cluster, { topic, partition }: TopicPartition): Pick<Change, "warning"> {
  const { replicas = [], isr = [] } = cluster.known(topic)?.partitions[partition] ?? {};
  const away = replicas.filter((id) => !isr.includes(id));
  return away.length === 0 ? {} : {
    warning:
      `the replica on broker ${away.join(" and ")} is out of sync, and keeps these records on its disk ` +
      "until it returns",
  };
}

/** Returns the first offset to keep in each partition. A count of records at the end covers only committed ones. */
async function trimLimits(cluster: Cluster, places: readonly TopicPartition[], before: Position) {
  if (before.at !== "tail" || before.count === 0) return await checkedPoints(cluster, places, before);
  const { count } = before;
  const isolation = "read_committed";
  const estimates = (await startingPoints(cluster, places, { at: "end" }, isolation))
    .map((one) => ({ ...one, offset: Math.max(one.startOffset, one.endOffset - count) }));
  const committed = await withTails(cluster, estimates, { count, isolation, isExact: true });
  const ends = await startingPoints(cluster, places, { at: "end" });
  return ends.map((one, index) => ({ ...one, offset: committed[index]!.offset }));
}

export const trimTopic = changeOperation({
  name: "trimTopic",
  route: "POST /topics/{topic}/trim",
  tag: "Topics",
  summary: "Deletes the records before a position",
  description:
    "The topic and its offsets stay. This cannot be undone. To keep a number of records, the user also needs READ.",
  needs: [TopicPermission.DELETE],
  input: {
    topic: topicName,
    before: optional(position("The first record to keep:")),
    partitions: partitionIndexes,
    offsets: optional(list(struct({ partition: partitionIndex, offset: integer({ minimum: 0 }) }), {
      description: "Instead of `before` and `partitions`: the first offset to keep in each partition.",
      minItems: 1,
      maxItems: 10_000,
    })),
    force,
  },
  output: struct({
    partitions: list(struct({
      partition: partitionIndex,
      removed: integer({ description: "The number of offsets that were deleted." }),
      startOffset: integer(),
      endOffset: integer(),
    })),
  }),
  async plan(cluster, { topic, before, partitions, offsets, force }) {
    if ((before === undefined) === (offsets === undefined) || (offsets && partitions)) {
      throw new OperationError(
        "invalid",
        'expected either "before", with or without "partitions", or "offsets"',
      );
    }
    guardOwnState("trim", topic, { force });
    const wanted = new Map(offsets?.map(({ partition, offset }) => [partition, offset]));
    const places = await partitionsOf(cluster, topic, offsets ? [...wanted.keys()] : partitions);
    // An offset below the log start offset deletes nothing.
    const limits = (await trimLimits(cluster, places, before ?? { at: "end" }))
      .map((one) => ({ ...one, offset: Math.max(wanted.get(one.partition) ?? one.offset, one.startOffset) }));
    const pinnedChanges = limits.map(({ offset, startOffset, ...one }): Change => ({
      action: "delete",
      kind: "records",
      name: keyOf(one),
      ...offset > startOffset
        ? { details: [offsetsText(startOffset, offset)], risk: "data", ...missedTrimWarning(cluster, one) }
        : { details: ["none"] },
    }));
    const extents = await deletionExtents(cluster, {
      trims: limits.filter((one) => one.offset > one.startOffset),
    });
    const stateText = (await stateTexts(cluster, [topic]))(topic);
    const changes = pinnedChanges.map((change, index) => ({
      ...change,
      details: [
        ...change.details,
        ...extentDetails(extents.get(change.name)),
        ...change.risk && stateText ? [stateText] : [],
      ],
      effects: [
        ...effect("records-deleted", limits[index]!.offset - limits[index]!.startOffset),
        ...freedBy(extents.get(change.name)),
      ],
    }));
    const starts = limits.map(({ offset }) => offset);
    const trim = (limit: client.TrimTo, index: number) =>
      client.trimPartitions(cluster, [limit]).then(([start]) => {
        starts[index] = start!;
        return null;
      }, (error: Error) => error);
    // Checked here, because a broker would refuse this partition and trim the others.
    const at = limits.findIndex(({ offset, endOffset }) => offset > endOffset);
    const beyond = limits[at];
    if (beyond !== undefined) {
      const reason = `offset ${beyond.offset} is beyond its end, ${beyond.endOffset}`;
      const error = new BrokerError(`cannot trim ${keyOf(beyond)}`, ErrorCode.OFFSET_OUT_OF_RANGE, reason);
      const results = changes.map((change, index): Result =>
        index === at ? { change, error, outcome: "refused" } : { change, error: null, outcome: "skipped" }
      );
      mustBeDone(results);
    }
    const check = async () => {
      const policy = await topicConfigValue(cluster, topic, "cleanup.policy") ?? "";
      const isRefused = policy.includes("compact") && !policy.includes("delete");
      return limits.map((one) => isRefused ? client.compactedError(one) : null);
    };
    const readers = async () => {
      const unread = Map.groupBy(await unreadPartitions(cluster, new Set([topic])), keyOf);
      return limits.map((limit) => {
        const behind = unread.get(keyOf(limit)) ?? [];
        const losers = behind.filter((one) =>
          Math.max(Number(one.committedOffset), limit.startOffset) < limit.offset
        );
        return { details: unreadDetails(losers) };
      });
    };
    return {
      steps: batch(changes, () => Promise.all(limits.map(trim)), {
        check,
        needs: () => [[TopicPermission.DELETE, topic]],
        idInput: cluster.known(topic)?.topicId,
        pinnedChanges,
      }).map((one) => withPreviewDetails(one, readers)),
      pinnedInput: { offsets: limits.map(({ partition, offset }) => ({ partition, offset })), force },
      output: () => ({
        partitions: limits.map(({ partition, startOffset, endOffset }, index) => ({
          partition,
          removed: Math.max(0, starts[index]! - startOffset),
          startOffset: starts[index]!,
          endOffset,
        })),
      }),
    };
  },
});

/** Names the brokers that have a replica of a corrupt partition and did not respond. */
async function downReplicaWarnings(
  cluster: Cluster,
  corrupt: readonly TopicPartition[],
  dirs: readonly LogDirDescription[],
): Promise<string[]> {
  await cluster.refresh([...new Set(corrupt.map(({ topic }) => topic))]);
  const heard = new Set(dirs.map(({ brokerId }) => brokerId));
  const ids = corrupt.flatMap(({ topic, partition }) =>
    cluster.known(topic)?.partitions[partition]?.replicas ?? []
  );
  return [...new Set(ids)].filter((id) => !heard.has(id)).map((id) =>
    `broker ${id} is down and may have these records; once their loss is accepted, it may delete them when it returns`
  );
}

export const acceptLoss = changeOperation({
  name: "acceptLoss",
  tag: "Topics",
  summary: "Accepts the loss of corrupt records",
  description: "Only Sluice brokers support it. This cannot be undone.",
  needs: [ClusterPermission.ALTER],
  input: { partitions: list(struct(place), { minItems: 1, maxItems: 100_000 }) },
  output: list(struct({
    topic: string(),
    partition: partitionIndex,
    brokerId,
    firstOffset: integer(),
    lastOffset: integer(),
  })),
  async plan(cluster, { partitions }) {
    await cluster.refresh([]);
    const dirs = await describeLogDirs(cluster, partitions, { storage: true });
    const silent = [...cluster.brokers.keys()].filter((id) => !dirs.some((one) => one.brokerId === id));
    const replicas = corruptReplicas(dirs);
    const ranges = replicas.map(({ topic, partition, brokerId, storage }) =>
      storage!.damage.map(({ startOffset: firstOffset, endOffset }) => (
        { topic, partition, brokerId, firstOffset, lastOffset: endOffset - 1 }
      ))
    );
    const steps = replicas.flatMap((replica, index) => {
      const name = keyOf(replica);
      const details = ranges[index]!.map((one) =>
        `${offsetsText(one.firstOffset, one.lastOffset + 1)} on broker ${one.brokerId}`
      );
      const run = async () =>
        errorsByName([name], await acceptLosses(cluster, [replica]), () => `accept the loss in ${name}`);
      const effects = effect(
        "records-deleted",
        sum(ranges[index]!.map((one) => one.lastOffset + 1 - one.firstOffset)),
      );
      return batch([{ action: "delete", kind: "records", name, details, effects, risk: "data" }], run, {
        needs: () => [[ClusterPermission.ALTER]],
        isIndependent: true,
      });
    });
    return {
      steps,
      facts: [...silent.map(leftOutText), ...await downReplicaWarnings(cluster, replicas, dirs)],
      output: (results) => ranges.flatMap((all, index) => results[index]!.error ? [] : all),
    };
  },
});
