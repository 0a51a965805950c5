/**
 * The configs that keep retention away from the topics that hold the schemas and the deployed applications. Kafka does
 * not mark these topics as internal, so any client can create them, even with a Metadata request.
 */

import { APPLICATIONS_TOPIC, SCHEMAS_TOPIC } from "../../core/topic_names.ts";
import { asksForTiering } from "./tiered_topic.ts";

/** Each of these topics is compacted, and only its first partition is read. */
export const STATE_TOPICS: readonly string[] = [SCHEMAS_TOPIC, APPLICATIONS_TOPIC];

type Setting = readonly [name: string, value: string];

const COMPACTED: readonly Setting[] = [["cleanup.policy", "compact"]];
/** A topic that already uses tiered storage cannot be compacted, so it keeps all its records instead. */
const UNLIMITED: readonly Setting[] = [["retention.ms", "-1"], ["retention.bytes", "-1"]];

function requiredConfigs(topic: string, configs: ReadonlyMap<string, string | null>): readonly Setting[] {
  if (!STATE_TOPICS.includes(topic)) return [];
  return asksForTiering(configs) ? UNLIMITED : COMPACTED;
}

/** Returns the configs of a new topic: the `named` ones, and for a state topic its default cleanup policy. */
export function withStateDefaults<Value>(
  topic: string,
  named: Iterable<readonly [string, Value]>,
): Map<string, Value | string> {
  return new Map<string, Value | string>([...STATE_TOPICS.includes(topic) ? COMPACTED : [], ...named]);
}

/** Returns the configs of an existing topic, corrected so that retention deletes none of the cluster's state. */
export function withStateKept(topic: string, configs: Iterable<Setting>): Map<string, string> {
  const before = new Map(configs);
  return new Map([...before, ...requiredConfigs(topic, before)]);
}

/** Returns an error message if `configs`, which are all configs of a topic, let retention delete the cluster's state. */
export function stateTopicProblem(topic: string, configs: ReadonlyMap<string, string | null>): string | null {
  const broken = requiredConfigs(topic, configs).find(([name, value]) => configs.get(name)?.trim() !== value);
  return broken === undefined
    ? null
    : `Topic '${topic}' must have ${
      broken.join("=")
    }, because retention would delete the cluster's own state.`;
}
