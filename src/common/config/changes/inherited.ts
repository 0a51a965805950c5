/** The defaults of a broker that go with a topic when it is mirrored or restored elsewhere. */

import type { BrokerConfig } from "../broker_config.ts";
import { describeTopic } from "./describe.ts";

/** These configs decide which records a topic keeps or accepts. */
export const INHERITED_CONFIGS: ReadonlySet<string> = new Set([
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

export function topicDefaultsOf(config: BrokerConfig): ReadonlyMap<string, string | null> {
  return new Map(describeTopic(config, new Map()).map(({ name, value }) => [name, value]));
}
