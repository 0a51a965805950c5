/** The operation that compares a mirror with its source. A broker reads the source, because it has the credentials. */

import { topicConfigValues } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce } from "../../client/consumer/fetch_once.ts";
import { FetchedRecords } from "../../client/consumer/fetched.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { askLeaders, type TopicPartition } from "../../client/leaders.ts";
import { messageOf } from "../../core/errors.ts";
import { runSteps } from "../../core/work/runner.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { fetchMirrorSource, type PartitionProgress } from "../../protocol/own/mirrors.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { offsetsText } from "../change.ts";
import { place, topicNames, warnings, warningsOf } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, type Infer, integer, list, nullable, oneOf, optional, string, struct } from "../schema.ts";
import { type ComparedLog, compareLogs } from "./comparison.ts";
import { compared, comparedOf, gapsOf, partOf, remarksOf, startOffsetTexts } from "./completeness.ts";
import { checkPermission, chosenTopics, mirrorName, queryMirror } from "./requests.ts";

const isolation = "read_committed";
const FETCH_BYTES = 2 * 1024 * 1024;
/** Retention may delete the oldest records while they are compared. */
const ATTEMPTS = 3;
/** A broker may have to wait for the rate limits of the source and its registry. */
const SOURCE_TIMEOUT_MS = 600_000;

const verifiedPartition = struct({
  ...place,
  result: oneOf(["equal", "different", "unknown"]),
  records: integer({ description: "The number of records that were found on both sides." }),
  lag: nullable(
    integer({ description: "Offsets of the source beyond the mirror's end, which are not compared." }),
  ),
  reason: nullable(string()),
});

async function sourceLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const fetch = async (offset: number) => {
    const [response] = await askLeaders(cluster, [partition], {
      action: "read the source",
      async ask(brokerId) {
        const result = await cluster.send(brokerId, fetchMirrorSource, { ...partition, offset }, {
          timeoutMs: SOURCE_TIMEOUT_MS,
        });
        mustSucceed("cannot read the source", result);
        return [{ errorCode: ErrorCode.NONE, result }];
      },
    });
    return response!;
  };
  const { startOffset, nextOffset: endOffset } = await fetch(-1);
  const read = async (fromOffset: number) => {
    const { batches: records, nextOffset } = await fetch(fromOffset);
    const fetched = { records: records!, fromOffset, highWatermark: endOffset, abortedTransactions: null };
    return { batches: new FetchedRecords(partition, fetched).batches, nextOffset };
  };
  return { startOffset, endOffset, read };
}

async function localLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const [range] = await startingPoints(cluster, [partition], { at: "start" }, isolation);
  return {
    ...range!,
    read: (offset) =>
      fetchOnce(cluster, partition, {
        offset,
        maxBytes: FETCH_BYTES,
        isolation,
        emptyRetryMs: cluster.options.requestTimeoutMs,
      }),
  };
}

async function verifyPartition(
  cluster: Cluster,
  partition: TopicPartition,
  { progress, policy }: {
    readonly progress: PartitionProgress | undefined;
    readonly policy: string | undefined;
  },
): Promise<Infer<typeof verifiedPartition>> {
  const failure = (result: "different" | "unknown", reason: string | null) => (
    { ...partition, result, records: 0, lag: null, reason }
  );
  if (progress?.state === "stopped") return failure("different", progress.problem);
  if (progress !== undefined && progress.problem !== null) {
    return failure("unknown", progress.problem);
  }
  if (policy === undefined) {
    return failure("unknown", "cannot read cleanup.policy, which needs DESCRIBE_CONFIGS");
  }
  const work = { loop: cluster.options, what: "verifying a mirror" };
  for (let attempt = 1;; attempt++) {
    try {
      const logs = {
        mirror: await localLog(cluster, partition),
        source: await sourceLog(cluster, partition),
      };
      const steps = compareLogs(logs, { isCompacted: policy.includes("compact"), work });
      const { records, difference } = await runSteps(steps, work);
      const lag = Math.max(0, logs.source.endOffset - logs.mirror.endOffset);
      // A promoted partition reports no progress, and its lag is never copied.
      const isLeftBehind = progress === undefined && lag > 0;
      const reason = difference ??
        (isLeftBehind
          ? `only the source has ${offsetsText(logs.mirror.endOffset, logs.source.endOffset)}`
          : null);
      return { ...partition, result: reason === null ? "equal" : "different", records, lag, reason };
    } catch (error) {
      const isDeleted = error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
      if (!isDeleted || attempt === ATTEMPTS) return failure("unknown", messageOf(error));
    }
  }
}

export const verifyMirror = operation({
  name: "verifyMirror",
  route: "GET /mirrors/{mirror}/verify",
  tag: "Mirrors",
  summary: "Compares the topics, records, groups and schemas of a mirror with its source",
  description:
    "It reads all committed records on both sides, which needs READ and DESCRIBE_CONFIGS on the topics.",
  needs: [ClusterRight.ALTER],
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
  async run(cluster, { mirror: name, topics: given }) {
    await queryMirror(cluster, name);
    await checkPermission(cluster, name);
    const query = { sourceTimeoutMs: SOURCE_TIMEOUT_MS, synchronize: true, purpose: "verify" };
    const synchronized = partOf(await queryMirror(cluster, name, query), given?.length ? given : null);
    // The synchronization may have created topics, whose leaders have not reported them yet.
    const mirror = await queryMirror(cluster, name, { sourceTimeoutMs: 10_000 });
    const topics = chosenTopics(mirror, given);
    // Each partition gets its own result below.
    const missing = gapsOf({ ...synchronized, partitions: [] });
    const policies = await topicConfigValues(cluster, topics.map((topic) => topic.name), "cleanup.policy");
    const progress = new Map(mirror.partitions.map((one) => [keyOf(one), one]));
    const partitions = [];
    for (const { name: topic, partitionCount } of topics) {
      cluster.forget(topic);
      for (let partition = 0; partition < partitionCount; partition++) {
        const known = { progress: progress.get(keyOf({ topic, partition })), policy: policies.get(topic) };
        partitions.push(await verifyPartition(cluster, { topic, partition }, known));
      }
    }
    return {
      isEqual: missing.length === 0 && partitions.every(({ result }) => result === "equal"),
      compared: comparedOf(synchronized),
      missing,
      partitions,
      ...warningsOf([
        topics.length === 0 ? "the mirror has no topics" : undefined,
        ...remarksOf(synchronized),
        ...startOffsetTexts(synchronized),
      ]),
    };
  },
});
