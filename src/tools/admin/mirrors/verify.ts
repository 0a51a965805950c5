/** The operation that compares a mirror with its source. */

import { topicConfigValues } from "../../../client/admin/configs.ts";
import { Cluster } from "../../../client/cluster.ts";
import { BrokerError, UnreachableError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { FETCHES } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { PartitionProgress, PromotedPartition } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { place, topicNames, warnings, warningsOf } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, type Infer, integer, list, nullable, oneOf, optional, string, struct } from "../schema.ts";
import {
  comparePartition,
  COMPARISON_TIMEOUT_MS,
  MAX_UNMATCHED_BYTES,
  TooManyKeysError,
} from "./comparison.ts";
import {
  compared,
  comparedOf,
  gapsOf,
  partOf,
  remarksOf,
  scopeTexts,
  startOffsetTexts,
} from "./completeness.ts";
import { checkPermission, chosenTopics, mirrorName, queryMirror } from "./requests.ts";

/**
 * Many partitions are compared at once, so that small ones share their round trips. Those with many unmatched keys are
 * compared again, a few at a time. Both passes have the same total memory for such keys.
 */
const LARGE_AT_ONCE = 8;
const PASSES = [FETCHES.atOnce, LARGE_AT_ONCE].map((atOnce) => ({
  atOnce,
  maxKeyBytes: MAX_UNMATCHED_BYTES * LARGE_AT_ONCE / atOnce,
}));

const verifiedPartition = struct({
  ...place,
  result: oneOf(["equal", "different", "unknown"]),
  records: integer({ description: "The number of records that were found on both sides." }),
  lag: nullable(
    integer({ description: "Offsets of the source beyond the mirror's end, which are not compared." }),
  ),
  reason: nullable(string()),
});

type VerifiedPartition = Infer<typeof verifiedPartition>;

/** Returns null if the partition needs a pass with more memory. */
async function verifyPartition(
  cluster: Cluster,
  partition: TopicPartition,
  { progress, promoted, ...options }: {
    readonly progress: PartitionProgress | undefined;
    readonly promoted: PromotedPartition | undefined;
    readonly policy: string | undefined;
    readonly maxKeyBytes: number;
  },
): Promise<VerifiedPartition | null> {
  const failure = (result: "different" | "unknown", reason: string | null) => (
    { ...partition, result, records: 0, lag: null, reason }
  );
  if (promoted !== undefined && promoted.result !== "complete") {
    return failure(promoted.result === "missing" ? "different" : "unknown", promoted.reason);
  }
  if (progress?.state === "stopped") return failure("different", progress.problem);
  if (progress !== undefined && progress.problem !== null) {
    return failure("unknown", progress.problem);
  }
  try {
    const { records, lag, difference: reason } = await comparePartition(cluster, partition, options);
    if (reason === null && progress?.doubt) return failure("unknown", progress.doubt);
    return { ...partition, result: reason === null ? "equal" : "different", records, lag, reason };
  } catch (error) {
    if (error instanceof TooManyKeysError && options.maxKeyBytes < MAX_UNMATCHED_BYTES) return null;
    const isDeleted = error instanceof BrokerError && error.code === ErrorCode.RESOURCE_NOT_FOUND;
    if (promoted !== undefined && isDeleted) {
      return { ...partition, result: "equal", records: 0, lag: 0, reason: null };
    }
    return failure("unknown", messageOf(error));
  }
}

export const verifyMirror = operation({
  name: "verifyMirror",
  route: "GET /mirrors/{mirror}/verify",
  tag: "Mirrors",
  summary: "Compares the topics, records, groups and schemas of a mirror with its source",
  description:
    "It reads all committed records on both sides, which needs READ and DESCRIBE_CONFIGS on the topics.",
  needs: [ClusterPermission.ALTER],
  waitsFor: "controller",
  input: { mirror: mirrorName, topics: optional(topicNames) },
  output: struct({
    isEqual: boolean({
      description: "Whether every partition was compared, none differs, and nothing is missing.",
    }),
    compared,
    missing: list(string(), {
      description: "The topics, groups and schemas that are missing, or could not be compared.",
    }),
    partitions: list(verifiedPartition),
    warnings,
  }),
  run: (cluster, input) => compareMirror(cluster, input),
});

/** Runs {@link verifyMirror}. `onProgress` gets the number of compared partitions, and that of all. */
export async function compareMirror(
  cluster: Cluster,
  { mirror: name, topics: given }: {
    readonly mirror: string;
    readonly topics?: readonly string[] | undefined;
  },
  onProgress?: (done: number, total: number) => void,
) {
  await queryMirror(cluster, name);
  await checkPermission(cluster, name);
  const query = { sourceTimeoutMs: COMPARISON_TIMEOUT_MS, synchronize: true, purpose: "verify" };
  const synchronized = partOf(await queryMirror(cluster, name, query), given?.length ? given : null);
  // The synchronization may have created topics, whose leaders have not reported them yet.
  const mirror = await queryMirror(cluster, name, { sourceTimeoutMs: 10_000 });
  const topics = chosenTopics(mirror, given);
  // Each local partition gets its own result below.
  const counts = new Map(topics.map((topic) => [topic.name, topic.partitionCount]));
  const onlyAtSource = synchronized.promoted.filter(({ topic, partition }) =>
    partition >= (counts.get(topic) ?? 0)
  );
  const missing = gapsOf({ ...synchronized, partitions: [], promoted: onlyAtSource });
  const promoted = new Map(synchronized.promoted.map((one) => [keyOf(one), one]));
  const policies = await topicConfigValues(cluster, topics.map((topic) => topic.name), "cleanup.policy");
  const progress = new Map(mirror.partitions.map((one) => [keyOf(one), one]));
  const places = topics.flatMap(({ name: topic, partitionCount }) =>
    Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }))
  );
  const results = new Map<TopicPartition, VerifiedPartition>();
  onProgress?.(0, places.length);
  for (const { atOnce, maxKeyBytes } of PASSES) {
    const left = places.filter((place) => !results.has(place));
    await forEachWithOwnClients(cluster, { places: left, atOnce }, async (client, place) => {
      const key = keyOf(place);
      const known = {
        progress: progress.get(key),
        promoted: promoted.get(key),
        policy: policies.get(place.topic),
      };
      const result = await verifyPartition(client, place, { ...known, maxKeyBytes });
      if (result === null) return;
      results.set(place, result);
      onProgress?.(results.size, places.length);
    });
  }
  const partitions = places.map((place) => results.get(place)!);
  return {
    isEqual: missing.length === 0 && partitions.every(({ result }) => result === "equal"),
    compared: comparedOf(synchronized),
    missing,
    partitions,
    ...warningsOf([
      topics.length === 0 ? "the mirror has no topics" : undefined,
      ...scopeTexts(synchronized),
      ...remarksOf(synchronized),
      ...startOffsetTexts(synchronized),
    ]),
  };
}

/**
 * Runs `task` for several partitions at once. Each worker has its own client, because a slow response delays all later
 * ones on its connection.
 */
async function forEachWithOwnClients(
  cluster: Cluster,
  { places, atOnce }: { readonly places: readonly TopicPartition[]; readonly atOnce: number },
  task: (client: Cluster, place: TopicPartition) => Promise<void>,
): Promise<void> {
  const waiting = places.values();
  const bootstrap = [...cluster.options.bootstrap, ...cluster.brokers.values()];
  await Promise.all(Array.from({ length: Math.min(atOnce, places.length) }, async () => {
    const client = new Cluster({ ...cluster.options, bootstrap });
    try {
      for (const place of waiting) {
        if (cluster.isClosed) throw new UnreachableError("the client was closed");
        await task(client, place);
      }
    } finally {
      client.close();
    }
  }));
}
