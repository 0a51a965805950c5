/** Resolves the topic patterns and partition numbers of a command line. */

import { listTopics } from "../../../tools/admin/topics/describe.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";

/**
 * Returns the named and the matching topics, each once. A pattern is either a regular expression that begins with `^`,
 * or a name that contains `*` or `?`.
 *
 * Throws {@link CommandError} if a pattern matches no topic. Set `allowNoMatch` to suppress this error when the topics
 * may be created later.
 */
export async function matchingTopics(
  cluster: Cluster,
  wanted: readonly string[],
  { allowNoMatch = false, among = liveNames }: {
    readonly allowNoMatch?: boolean;
    /** Returns the names that a pattern may match. */
    readonly among?: (cluster: Cluster) => Promise<readonly string[]>;
  } = {},
): Promise<string[]> {
  if (!wanted.some(isPattern)) return [...new Set(wanted)];
  const names = await among(cluster);
  const matching = wanted.flatMap((text) => {
    if (!isPattern(text)) return [text];
    const found = names.filter(matcherOf(text));
    if (found.length === 0 && !allowNoMatch) throw new CommandError(`no topic matches "${text}"`);
    return found;
  });
  return [...new Set(matching)];
}

export async function liveNames(cluster: Cluster): Promise<string[]> {
  return (await listTopics.run(cluster, {})).topics.map((one) => one.name);
}

export const isPattern = (text: string) => /^\^|[*?]/.test(text);

/**
 * Returns a predicate that tests topic names against a pattern or a plain name. Throws {@link UsageError} for an
 * invalid pattern.
 */
export function matcherOf(text: string): (name: string) => boolean {
  const ofWildcards = () => text.replace(/[^\w*?-]/g, "\\$&").replace(/\*+/g, ".*").replaceAll("?", ".");
  try {
    const pattern = new RegExp(text.startsWith("^") ? text : `^${ofWildcards()}$`);
    return (name) => pattern.test(name);
  } catch (error) {
    throw new UsageError(`invalid regular expression "${text}": ${messageOf(error)}`);
  }
}

/** Returns all partitions of the topics. If `only` is not empty, returns just the partitions with these numbers. */
export async function chosenPartitions(
  cluster: Cluster,
  topics: readonly string[],
  only: readonly number[],
): Promise<TopicPartition[]> {
  const chosen: TopicPartition[] = [];
  const names = [...new Set(topics)];
  // Fetches all metadata at once. A single topic is left to `cluster.topic`, which also waits briefly for leaders.
  if (names.length > 1) await cluster.refresh(names);
  for (const topic of names) {
    const { partitions } = await cluster.topic(topic);
    const last = partitions.length - 1;
    for (const wanted of only) {
      if (wanted > last) {
        throw new CommandError(`topic "${topic}" has no partition ${wanted}; its last one is ${last}`);
      }
    }
    const indexes = only.length > 0 ? new Set(only) : partitions.map((one) => one.index);
    for (const partition of indexes) chosen.push({ topic, partition });
  }
  return chosen;
}
