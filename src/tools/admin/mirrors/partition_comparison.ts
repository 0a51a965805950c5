/** Reads one partition in both clusters and compares it. A broker reads the source, because it has the credentials. */

import type { Cluster } from "../../../client/cluster.ts";
import { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import { askLeaders, type TopicPartition } from "../../../client/leaders.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetchMirrorSource } from "../../../common/protocol/own/mirrors.ts";
import { type ComparedLog, compareLogs, type Comparison } from "./comparison.ts";

const isolation = "read_committed";
const FETCH_BYTES = 2 * 1024 * 1024;
/** Retention may delete the oldest records while they are compared. */
const ATTEMPTS = 3;
/** A broker may have to wait for the rate limits of the source and its registry. */
export const COMPARISON_TIMEOUT_MS = 600_000;

/** Throws if one side cannot be read. `policy` is the local `cleanup.policy`; undefined if the user may not read it. */
export async function comparePartition(
  cluster: Cluster,
  partition: TopicPartition,
  { policy, maxKeyBytes }: { readonly policy: string | undefined; readonly maxKeyBytes: number },
): Promise<Comparison & { readonly lag: number }> {
  if (policy === undefined) throw new Error("cannot read cleanup.policy, which needs DESCRIBE_CONFIGS");
  const work = { loop: cluster.options, what: "verifying a mirror" };
  for (let attempt = 1;; attempt++) {
    try {
      const mirror = await committedLog(cluster, partition);
      const source = await sourceLog(cluster, partition);
      const steps = compareLogs({ mirror, source }, {
        isCompacted: policy.includes("compact"),
        work,
        maxKeyBytes,
      });
      const { records, difference } = await runSteps(steps, work);
      return { records, difference, lag: Math.max(0, source.endOffset - mirror.endOffset) };
    } catch (error) {
      const isDeleted = error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
      if (!isDeleted || attempt === ATTEMPTS) throw error;
    }
  }
}

async function sourceLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const fetch = async (offset: number) => {
    const [response] = await askLeaders(cluster, [partition], {
      action: "read the source",
      async ask(brokerId) {
        const result = await cluster.send(brokerId, fetchMirrorSource, { ...partition, offset }, {
          timeoutMs: COMPARISON_TIMEOUT_MS,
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
  return { startOffset, endOffset, read, reopen: () => sourceLog(cluster, partition) };
}

/** The committed records of a partition of `cluster` itself. */
export async function committedLog(cluster: Cluster, partition: TopicPartition): Promise<ComparedLog> {
  const [range] = await startingPoints(cluster, [partition], { at: "start" }, isolation);
  return {
    ...range!,
    reopen: () => committedLog(cluster, partition),
    read: async (from) =>
      (await new RangeReader(cluster, partition, {
        from,
        to: range!.endOffset,
        maxBytes: FETCH_BYTES,
        isolation,
      }).next())!,
  };
}
