/** The operations that list and purge the deleted topics that the brokers keep. */

import * as client from "../../../client/admin/deleted_topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { otherBrokers } from "../cluster/brokers.ts";
import { effect } from "../effects.ts";
import { OperationError } from "../errors.ts";
import { topicName } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { needing, planOf, type Step, step } from "../plan.ts";
import { integer, list, optional, string, struct } from "../schema.ts";

/** The input field that chooses among deleted topics of the same name. */
export const topicIdField = (whenAbsent: string) =>
  optional(string({
    description: `The id of one of the deleted topics of that name. By default, ${whenAbsent}.`,
    pattern: /^[\w-]{22}$/,
    expected: "a topic id of 22 characters",
    examples: ["Xr3kGm9aQ0qzV1c2bN8sLw"],
  }));

/** The deleted topics that no undelete has brought back, with the newest first. */
export async function stillDeleted(cluster: Cluster): Promise<client.DeletedTopic[]> {
  return (await client.listDeletedTopics(cluster)).filter(({ isBack }) => !isBack);
}

export async function deletedNames(cluster: Cluster): Promise<string[]> {
  return (await stillDeleted(cluster)).map(({ name }) => name);
}

/** Includes the topics whose undelete under their own name has not finished. */
export async function undeletableNames(cluster: Cluster): Promise<string[]> {
  const kept = await client.listDeletedTopics(cluster);
  await cluster.refresh(kept.filter(({ isBack }) => isBack).map(({ name }) => name));
  return kept.filter(({ isBack, name, topicId }) => !isBack || cluster.known(name)?.topicId === topicId)
    .map(({ name }) => name);
}

/** Returns the topics with this name, and this id if one is given. Throws if there is none. */
export function chosenAmong(
  topics: readonly client.DeletedTopic[],
  { topic, topicId }: { readonly topic: string; readonly topicId?: string | undefined },
): client.DeletedTopic[] {
  const chosen = topics.filter((one) => one.name === topic && (topicId ?? one.topicId) === one.topicId);
  if (chosen.length > 0) return chosen;
  throw new OperationError(
    "missing",
    `no broker keeps a deleted topic "${topic}"${topicId === undefined ? "" : ` with the id ${topicId}`}; ` +
      '"sluice topic list --deleted" shows those that they keep',
  );
}

/** Purges the topics with these ids, which may still have to be deleted. `keptBytes` is their present size. */
export function purgeStep(
  cluster: Cluster,
  { name, topicIds, keptBytes }: {
    readonly name: string;
    readonly topicIds: readonly string[];
    readonly keptBytes: number;
  },
): Step {
  const change: Change = {
    action: "delete",
    kind: "records",
    name,
    details: ["so that it cannot be undeleted"],
    risk: "data",
    ...keptBytes > 0 && { effects: effect("bytes-freed", keptBytes) },
  };
  const purge = async () => {
    const topics = (await client.listDeletedTopics(cluster)).filter(({ topicId }) =>
      topicIds.includes(topicId)
    );
    for (const topic of topics) await client.forgetDeletedTopic(cluster, topic, "purge");
    const unreached = new Set(topics.flatMap(({ downBrokerIds }) => downBrokerIds));
    if (unreached.size === 0) return;
    // A broker that has been removed from the cluster will not return.
    const down = (await otherBrokers(cluster, [])).filter((id) => unreached.has(id));
    if (down.length === 0) return;
    throw new OperationError(
      "unmet",
      `the running brokers have purged topic "${name}", but its records are still on broker ${
        down.join(" and ")
      }, which is down`,
      'purge it again if "sluice topic list --deleted" shows it after the broker has returned',
    );
  };
  return { ...needing([TopicPermission.DELETE, name], step(change, purge)), idInput: topicIds };
}

/** Purges deleted topics that have one name. */
export function keptPurgeStep(cluster: Cluster, topics: readonly client.DeletedTopic[]): Step {
  return purgeStep(cluster, {
    name: topics[0]!.name,
    topicIds: topics.map(({ topicId }) => topicId),
    keptBytes: sum(topics.map(({ sizeBytes }) => sizeBytes)),
  });
}

export const listDeletedTopics = operation({
  name: "listDeletedTopics",
  route: "GET /deleted-topics",
  tag: "Topics",
  summary: "Lists the deleted topics that the brokers keep, and that the user may describe",
  needs: [],
  input: {},
  output: struct({
    topics: list(
      struct({
        name: string(),
        topicId: string(),
        deletedMs: integer({ description: "In Unix milliseconds." }),
        expiresMs: integer({ description: "When the brokers remove its records, in Unix milliseconds." }),
        partitions: integer(),
        keptPartitions: integer({
          description: "The partitions of which a running broker still has a replica.",
        }),
        sizeBytes: integer({ description: "The size of the kept replicas." }),
      }),
      { description: "The last deletion comes first." },
    ),
  }),
  async run(cluster) {
    const topics = await stillDeleted(cluster);
    return { topics: topics.map(({ brokerIds: _, downBrokerIds: __, isBack: ___, ...topic }) => topic) };
  },
});

export const purgeDeletedTopic = changeOperation({
  name: "purgeDeletedTopic",
  route: "DELETE /deleted-topics/{topic}",
  tag: "Topics",
  summary: "Frees the space of a deleted topic",
  description: "This cannot be undone. A topic that has the name now stays.",
  needs: [TopicPermission.DELETE],
  input: { topic: topicName, topicId: topicIdField("all of them are purged") },
  plan: async (cluster, input) =>
    planOf(keptPurgeStep(cluster, chosenAmong(await stillDeleted(cluster), input))),
});
