/** Finds the source's topics that a mirror should have, and the configs to copy. */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { holdsOwnState } from "../../../tools/admin/topics/own_state.ts";
import type { MirrorBroker } from "../plugin.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { validateTopicSettings } from "../../../common/config/changes/alter.ts";
import { topicDefaultsOf } from "../../../common/config/changes/inherited.ts";
import { matchesWildcard } from "../../../common/core/text/wildcards.ts";
import { mirroredTopic, mirrorsOf } from "../../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeConfigs } from "../../../common/protocol/messages/32_describe_configs.ts";
import { type MirrorNotice, withCause } from "../../../common/protocol/own/mirrors.ts";
import { configsToCopy } from "../../importing/topic_configs.ts";
import { isRecreated } from "../context.ts";
import { topicNotice } from "./notices.ts";

const TOPICS_PER_REQUEST = 100;

const NAME_TAKEN =
  "not mirrored, because this cluster already has a topic with that name; leave it out of the " +
  "mirror's topics, or delete the local topic, which destroys any records that only this cluster has";

export interface SourceTopic extends TopicMetadata {
  readonly configs: Readonly<Record<string, string>>;
}

/** As in a shell, a leading wildcard does not match hidden names, which here begin with an underscore. */
function isSelected(topic: string, patterns: readonly string[]): boolean {
  return patterns.some((one) =>
    matchesWildcard(one, topic) && (!topic.startsWith("_") || one.startsWith("_"))
  );
}

/**
 * Returns the topics that are being mirrored or newly match the patterns, and notices about skipped topics and configs.
 * `names` are all topics of the source, whose metadata `source` must have cached.
 */
export async function findTopics(
  source: Cluster,
  { name: mirror, topics: patterns }: { readonly name: string; readonly topics: readonly string[] },
  { names, broker }: { readonly names: readonly string[]; readonly broker: MirrorBroker },
): Promise<{ readonly topics: SourceTopic[]; readonly notices: MirrorNotice[] }> {
  const { image } = broker.metadata;
  const listed = new Set(names);
  const notices = await unlistedTopics(
    source,
    patterns.filter((one) => !one.includes("*") && !listed.has(one) && !mirrorsOf(image).topic.has(one)),
  );
  const wanted: TopicMetadata[] = [];
  for (const name of names.toSorted()) {
    const recorded = mirrorsOf(image).topic.get(name);
    if (recorded?.mirror === mirror && recorded.state !== "mirroring") continue;
    const entry = mirroredTopic(image, name);
    if (entry?.mirror !== mirror && !isSelected(name, patterns)) continue;
    const topic = source.known(name);
    if (topic === undefined) {
      notices.push(
        topicNotice("pending", { name, reason: "the source returns an error instead of its partitions" }),
      );
    } else if (entry?.mirror === mirror) {
      if (!isRecreated(entry, topic.topicId)) wanted.push(topic);
    } else if (topic.isInternal || holdsOwnState(name)) {
      notices.push(topicNotice("note", { name, reason: "not mirrored, because it is internal" }));
    } else if (image.topics.byName.has(name)) {
      notices.push(topicNotice("skipped", { name, reason: NAME_TAKEN }));
    } else wanted.push(topic);
  }
  const topics: SourceTopic[] = [];
  for (let at = 0; at < wanted.length; at += TOPICS_PER_REQUEST) {
    topics.push(...await withConfigs(source, wanted.slice(at, at + TOPICS_PER_REQUEST), { broker, notices }));
  }
  return { topics, notices };
}

/** Finds out why the source does not list topics that the user has named. Its list omits unauthorized topics. */
async function unlistedTopics(source: Cluster, names: readonly string[]): Promise<MirrorNotice[]> {
  if (names.length === 0) return [];
  const { topics } = await source.refresh(names);
  const errorCodes = new Map(topics.map(({ name, errorCode }) => [name, errorCode]));
  return names.map((name) => {
    switch (errorCodes.get(name)) {
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
        return topicNotice("note", { name, reason: "the source has no such topic" });
      case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
        return topicNotice("skipped", {
          name,
          reason: "not mirrored, because the mirror's user may not describe it at the source",
        });
      default:
        return topicNotice("pending", { name, reason: "the source does not list it yet" });
    }
  });
}

/** Omits a topic whose configs cannot be read, because the local default retention could delete its records. */
async function withConfigs(
  source: Cluster,
  topics: readonly TopicMetadata[],
  { broker, notices }: { readonly broker: MirrorBroker; readonly notices: MirrorNotice[] },
): Promise<SourceTopic[]> {
  const resourceType = ConfigResourceType.TOPIC;
  const { results } = await source.sendToAny(describeConfigs, {
    resources: topics.map(({ name }) => ({ resourceType, resourceName: name, configurationKeys: null })),
  });
  const defaults = topicDefaultsOf(broker.config);
  const byName = new Map(results.map((one) => [one.resourceName, one]));
  return topics.flatMap((topic) => {
    const result = byName.get(topic.name);
    if (result?.errorCode !== ErrorCode.NONE) {
      const action = "cannot read its configs at the source, which needs the permission DESCRIBE_CONFIGS";
      const { message } = new BrokerError(action, result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
      notices.push(topicNotice("pending", { name: topic.name, reason: message }));
      return [];
    }
    const configs: Record<string, string> = {};
    for (const [name, value] of configsToCopy(result.configs, defaults)) {
      const problem = validateTopicSettings(new Map([[name, value]]));
      if (problem === null) configs[name] = value;
      else {
        notices.push(
          topicNotice("note", {
            name: topic.name,
            reason: withCause(`the config ${name} is not copied`, problem),
          }),
        );
      }
    }
    return { ...topic, configs };
  });
}
