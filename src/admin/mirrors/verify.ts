/** The operation that compares a mirror with its source. A broker reads the source, because it has the credentials. */

import { topicConfigValues } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce } from "../../client/consumer/fetch_once.ts";
import { FetchedRecords } from "../../client/consumer/fetched.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { messageOf } from "../../core/errors.ts";
import { runSteps } from "../../core/work/runner.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { fetchMirrorSource, type PartitionProgress } from "../../protocol/own/mirrors.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { place, topicNames, warnings, warningsOf } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, type Infer, integer, list, nullable, oneOf, optional, string, struct } from "../schema.ts";
import { type ComparedLog, compareLogs } from "./comparison.ts";
import { checkPermission, chosenTopics, mirrorName, noticeText, queryMirror } from "./requests.ts";
import { missedTexts } from "./status.ts";

const isolation = "read_committed";
const FETCH_BYTES = 2 * 1024 * 1024;
/** Retention may delete the oldest records while they are compared. */
const ATTEMPTS = 3;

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
    const response = await cluster.sendToAny(fetchMirrorSource, { ...partition, offset });
    mustSucceed("cannot read the source", response);
    return response;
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
    read: (offset) => fetchOnce(cluster, partition, { offset, maxBytes: FETCH_BYTES, isolation }),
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
  if (progress?.sourceEndOffset === -1 && progress.problem !== null) {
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
      const { records, difference: reason } = await runSteps(steps, work);
      const lag = Math.max(0, logs.source.endOffset - logs.mirror.endOffset);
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
  summary: "Compares the offsets and checksums of a mirror with its source",
  description:
    "It reads all committed records on both sides, which needs READ and DESCRIBE_CONFIGS on the topics.",
  needs: [ClusterRight.ALTER],
  waitsFor: "controller",
  input: { mirror: mirrorName, topics: optional(topicNames) },
  output: struct({
    isEqual: boolean({ description: "Whether every partition was compared, and none differs." }),
    partitions: list(verifiedPartition),
    warnings,
  }),
  async run(cluster, { mirror: name, topics: given }) {
    const mirror = await queryMirror(cluster, name, { sourceTimeoutMs: 10_000 });
    await checkPermission(cluster, name);
    const topics = chosenTopics(mirror, given);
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
      isEqual: partitions.every(({ result }) => result === "equal"),
      partitions,
      ...warningsOf([
        topics.length === 0 ? "the mirror has no topics" : undefined,
        ...missedTexts(mirror.partitions),
        ...mirror.notices.map(noticeText),
      ]),
    };
  },
});
