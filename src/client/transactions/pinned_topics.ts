/**
 * Ties a transaction to the ids of its topics. Transaction protocol 1 addresses topics by name, so brokers would accept
 * records that were partitioned for a deleted topic, and commit a transaction that has lost records with that topic.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";

const MAX_ATTEMPTS = 3;

/**
 * Runs a transaction, and repeats it if one of its topics is deleted meanwhile. `attempt` must call `checkTopics` before
 * it commits, and abort if that throws.
 */
export async function withPinnedTopics<T>(
  cluster: Cluster,
  { topics, createsTopics }: { readonly topics: readonly string[]; readonly createsTopics: boolean },
  attempt: (checkTopics: () => Promise<void>) => Promise<T>,
): Promise<T> {
  for (let attempts = 1;; attempts++) {
    const outdated = topics.filter((name) => cluster.current(name, 0) === undefined);
    if (outdated.length > 0) await cluster.lookUp(outdated);
    const pinned = await Promise.all(
      topics.map((name) => cluster.topic(name, { allowAutoCreate: createsTopics })),
    );
    let deletion: BrokerError | undefined;
    const checkTopics = async () => {
      await cluster.lookUp(topics);
      const deleted = pinned.find(({ name, topicId }) => cluster.known(name)?.topicId !== topicId);
      if (deleted === undefined) return;
      const reason = "the topic was deleted during the transaction";
      deletion = new BrokerError(`topic "${deleted.name}"`, ErrorCode.UNKNOWN_TOPIC_ID, reason);
      throw deletion;
    };
    try {
      return await attempt(checkTopics);
    } catch (error) {
      if (error !== deletion || attempts === MAX_ATTEMPTS) throw error;
    }
  }
}
