/** Finds the source's topics that a mirror should have, and the configs to copy. */

import { holdsOwnState } from "../../admin/topics/own_state.ts";
import type { MirrorBroker } from "../../broker/mirror_host.ts";
import type { Cluster, TopicMetadata } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { validateTopicSettings } from "../../config/changes/alter.ts";
import { ConfigSource, describeTopic } from "../../config/changes/describe.ts";
import { matchesWildcard } from "../../core/text/wildcards.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import { mirroredTopic, mirrorsOf } from "../../metadata/mirrors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeConfigs } from "../../protocol/messages/32_describe_configs.ts";
import type { MirrorNotice } from "../../protocol/own/mirrors.ts";
import { isRecreated } from "../context.ts";

/** These configs depend on the brokers and disks of a cluster, so each side sets its own. */
const LOCAL_CONFIG =
  /^(min\.insync\.replicas|unclean\.leader\.election\.enable|retention\.disk\.percent|(remote|local)\..*|.*\.throttled\.replicas)$/;

/**
 * These configs decide which records a topic keeps or accepts, so the source's defaults are copied too if they differ
 * from this cluster's.
 */
const INHERITED_CONFIGS: ReadonlySet<string> = new Set([
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "max.compaction.lag.ms",
  "max.message.bytes",
  "message.timestamp.type",
  "compression.type",
]);

const TOPICS_PER_REQUEST = 100;

export interface SourceTopic extends TopicMetadata {
  readonly configs: Readonly<Record<string, string>>;
}

export function topicNotice(name: string, reason: string, { blocksPromotion = false } = {}): MirrorNotice {
  return { kind: "topic", name, topic: name, reason, blocksPromotion };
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
  const notices: MirrorNotice[] = [];
  const wanted: TopicMetadata[] = [];
  for (const topic of names.toSorted().flatMap((name) => source.known(name) ?? [])) {
    const { name } = topic;
    const recorded = mirrorsOf(image).topic.get(name);
    if (recorded?.mirror === mirror && recorded.state !== "mirroring") continue;
    const entry = mirroredTopic(image, name);
    if (entry?.mirror === mirror) {
      if (!isRecreated(entry, topic.topicId)) wanted.push(topic);
    } else if (!isSelected(name, patterns)) continue;
    else if (topic.isInternal || holdsOwnState(name)) {
      notices.push(topicNotice(name, "not mirrored, because it is internal"));
    } else if (image.topics.byName.has(name)) {
      notices.push(
        topicNotice(name, "not mirrored, because this cluster already has a topic with that name"),
      );
    } else wanted.push(topic);
  }
  const topics: SourceTopic[] = [];
  for (let at = 0; at < wanted.length; at += TOPICS_PER_REQUEST) {
    topics.push(...await withConfigs(source, wanted.slice(at, at + TOPICS_PER_REQUEST), { broker, notices }));
  }
  return { topics, notices };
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
  const defaults = new Map(describeTopic(broker.config, new Map()).map(({ name, value }) => [name, value]));
  return topics.flatMap((topic) => {
    const result = results.find(({ resourceName }) => resourceName === topic.name);
    if (result?.errorCode !== ErrorCode.NONE) {
      const action = "cannot read its configs at the source, which needs the permission DESCRIBE_CONFIGS";
      const { message } = new BrokerError(action, result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
      notices.push(topicNotice(topic.name, message, { blocksPromotion: true }));
      return [];
    }
    const configs: Record<string, string> = {};
    for (const { name, value, configSource } of result.configs) {
      const differs = INHERITED_CONFIGS.has(name) && value !== defaults.get(name);
      if (value === null || LOCAL_CONFIG.test(name) || !(configSource === ConfigSource.topic || differs)) {
        continue;
      }
      const problem = validateTopicSettings(new Map([[name, value]]));
      if (problem === null) configs[name] = value;
      else notices.push(topicNotice(topic.name, `the config ${name} is not copied: ${problem}`));
    }
    return { ...topic, configs };
  });
}
