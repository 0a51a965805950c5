/** The constraints between a topic's configs for tiered storage (KIP-405, KIP-950), with Kafka's error messages. */

import { type TopicConfig, topicTable } from "../table.ts";
import { parseValue } from "../values.ts";

/**
 * Whether a topic's settings ask for tiered storage. The result does not depend on whether this node has tiered
 * storage.
 */
export function asksForTiering(settings: ReadonlyMap<string, string | null> | null): boolean {
  const name = "remote.storage.enable";
  const parsed = parseValue(name, topicTable[name], settings?.get(name) ?? "false");
  return parsed.ok && parsed.value === true;
}

/**
 * Validates a topic's tiered storage configs. Returns the error message, or null. `before` is the topic's previous
 * config; null for a new topic.
 */
export function tieringProblem(topic: TopicConfig, before: TopicConfig | null): string | null {
  if (!topic["remote.storage.enable"]) {
    const isTurnedOff = before?.["remote.storage.enable"] === true;
    return isTurnedOff && !topic["remote.log.delete.on.disable"] ? KEEPS_REMOTE_DATA : null;
  }
  if (topic["cleanup.policy"].includes("compact")) {
    return "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.";
  }
  for (const rule of [localRetentionProblem, copyLagProblem, copyDisabledProblem]) {
    const problem = rule(topic, "bytes") ?? rule(topic, "ms");
    if (problem !== null) return problem;
  }
  return null;
}

/** The error message for `remote.storage.enable` on a node without `remote.storage.url`. */
export const NO_TIERED_STORAGE =
  "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage. " +
  "Set remote.storage.url on all nodes first.";

const KEEPS_REMOTE_DATA =
  "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and " +
  "turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable " +
  "remote storage and delete all remote data, please set " +
  "`remote.storage.enable=false,remote.log.delete.on.disable=true`.";

type Unit = "bytes" | "ms";

/** Local retention must not exceed the topic's retention. -2 uses the topic's value, and -1 means no limit. */
function localRetentionProblem(topic: TopicConfig, unit: Unit): string | null {
  const [local, total] = [`local.retention.${unit}`, `retention.${unit}`] as const;
  const value = topic[local];
  const most = topic[total];
  if (value === -2 || most === -1 || (value !== -1 && value <= most)) return null;
  const reason = value === -1
    ? `Value must not be -1 as ${total} value is set as ${most}.`
    : `Value must not be more than ${total} property value: ${most}`;
  return `Invalid value ${value} for configuration ${local}: ${reason}`;
}

/**
 * Checks that the copy lag (the delay before a segment is copied to tiered storage) does not exceed local retention. A
 * segment stays on the local disk until it is copied, so a longer lag would violate local retention.
 */
function copyLagProblem(topic: TopicConfig, unit: Unit): string | null {
  const [name, local] = [`remote.copy.lag.${unit}`, `local.retention.${unit}`] as const;
  const value = topic[name];
  const most = topic[local] === -2 ? topic[`retention.${unit}`] : topic[local];
  if (value <= 0 || most < 0 || value <= most) return null;
  return `Invalid value ${value} for configuration ${name}: Value must not exceed ${local} (effective value: ${most})`;
}

/** If copying to tiered storage is disabled, local retention must equal the topic's total retention. */
function copyDisabledProblem(topic: TopicConfig, unit: Unit): string | null {
  const [local, total] = [`local.retention.${unit}`, `retention.${unit}`] as const;
  if (!topic["remote.log.copy.disable"] || topic[local] === -2 || topic[local] === topic[total]) return null;
  return `When \`remote.log.copy.disable\` is set to true, the \`${local}\` and \`${total}\` must be set to the ` +
    "identical value because there will be no more logs copied to the remote storage.";
}
