/**
 * Lists, cancels or expedites jobs, which are the unfinished records of a share group. The ShareJobs request goes to
 * the partition leader, and only Sluice brokers support it.
 */

import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { shareJobs } from "../../common/protocol/own/share_jobs.ts";
import type { Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { askLeaders, type TopicPartition } from "../leaders.ts";

type JobsRequest = Omit<Encodable<typeof shareJobs.request>, "topicId" | "partition">;

const VERBS: Readonly<Record<string, string>> = {
  list: "list the jobs",
  cancel: "cancel a job",
  runNow: "run a job",
};

/** Says why a broker does not support the requests for single jobs; null if it does. */
export async function missingJobSupport(cluster: Cluster, brokerId: number): Promise<string | null> {
  if ((await cluster.connectionTo(brokerId)).versionsOf(shareJobs) !== undefined) return null;
  return "this requires Sluice brokers; no Kafka version has requests for single jobs";
}

/** Throws `BrokerError` if the leader refuses. */
export async function askAboutJobs(
  cluster: Cluster,
  place: TopicPartition,
  question: JobsRequest,
): Promise<Decoded<typeof shareJobs.response>> {
  const action = VERBS[question.action]!;
  const failure = `cannot ${action} of ${keyOf(place)}`;
  const [response] = await askLeaders(cluster, [place], {
    action,
    async ask(brokerId) {
      const missing = await missingJobSupport(cluster, brokerId);
      if (missing !== null) throw new BrokerError(failure, ErrorCode.UNSUPPORTED_VERSION, missing);
      const { topicId } = await cluster.topic(place.topic);
      const result = await cluster.send(brokerId, shareJobs, {
        ...question,
        topicId,
        partition: place.partition,
      });
      if (!errorInfo(result.errorCode).retriable) mustSucceed(failure, result);
      return [{ errorCode: result.errorCode, result }];
    },
  });
  return response!;
}
