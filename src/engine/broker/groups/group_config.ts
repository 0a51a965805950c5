/** The configs of the group coordinator and of its groups. */

import type { BrokerConfig, Overrides } from "../../../common/config/broker_config.ts";
import type { Definition, ValueOf } from "../../../common/config/definition.ts";
import { type BrokerConfigName, groupTable } from "../../../common/config/table.ts";
import { parseValue } from "../../../common/config/values.ts";
import type { GroupConfig, GroupTimes } from "../../coordinator/group/types.ts";

type GroupConfigName = keyof typeof groupTable;

type Limits = readonly [min: BrokerConfigName, max: BrokerConfigName];

/**
 * For each group config, the broker config that provides its default. Some entries have two more broker configs, which
 * provide the minimum and the maximum value.
 */
const ofBroker: Partial<Record<GroupConfigName, readonly [BrokerConfigName, Limits?]>> = {
  "consumer.session.timeout.ms": ["group.consumer.session.timeout.ms"],
  "consumer.heartbeat.interval.ms": ["group.consumer.heartbeat.interval.ms"],
  "consumer.assignment.interval.ms": ["group.consumer.assignment.interval.ms"],
  "share.session.timeout.ms": ["group.share.session.timeout.ms", [
    "group.share.min.session.timeout.ms",
    "group.share.max.session.timeout.ms",
  ]],
  "share.heartbeat.interval.ms": ["group.share.heartbeat.interval.ms", [
    "group.share.min.heartbeat.interval.ms",
    "group.share.max.heartbeat.interval.ms",
  ]],
  "share.assignment.interval.ms": ["group.share.assignment.interval.ms", [
    "group.share.min.assignment.interval.ms",
    "group.share.max.assignment.interval.ms",
  ]],
  "share.record.lock.duration.ms": ["group.share.record.lock.duration.ms", [
    "group.share.min.record.lock.duration.ms",
    "group.share.max.record.lock.duration.ms",
  ]],
  "share.delivery.count.limit": ["group.share.delivery.count.limit", [
    "group.share.min.delivery.count.limit",
    "group.share.max.delivery.count.limit",
  ]],
  "share.partition.max.record.locks": ["group.share.partition.max.record.locks", [
    "group.share.min.partition.max.record.locks",
    "group.share.max.partition.max.record.locks",
  ]],
  "streams.session.timeout.ms": ["group.streams.session.timeout.ms", [
    "group.streams.min.session.timeout.ms",
    "group.streams.max.session.timeout.ms",
  ]],
  "streams.heartbeat.interval.ms": ["group.streams.heartbeat.interval.ms", [
    "group.streams.min.heartbeat.interval.ms",
    "group.streams.max.heartbeat.interval.ms",
  ]],
  "streams.assignment.interval.ms": ["group.streams.assignment.interval.ms", [
    "group.streams.min.assignment.interval.ms",
    "group.streams.max.assignment.interval.ms",
  ]],
  "streams.initial.rebalance.delay.ms": ["group.streams.initial.rebalance.delay.ms"],
  "streams.num.standby.replicas": ["group.streams.num.standby.replicas"],
  "streams.rack.aware.assignment.tags": ["group.streams.rack.aware.assignment.tags"],
  "streams.task.offset.interval.ms": ["group.streams.task.offset.interval.ms"],
  "streams.acceptable.recovery.lag": ["group.streams.acceptable.recovery.lag"],
};

/**
 * Returns the value of a group config: the group's own override if it has one, otherwise the matching broker config,
 * otherwise the default.
 */
export function groupValue<Name extends GroupConfigName>(
  { config, overrides }: { readonly config: BrokerConfig; readonly overrides: Overrides | undefined },
  name: Name,
): ValueOf<(typeof groupTable)[Name]> {
  type Value = ValueOf<(typeof groupTable)[Name]>;
  const definition: Definition = groupTable[name];
  const text = overrides?.get(name);
  const parsed = text === undefined ? undefined : parseValue(name, definition, text);
  const [fallback, limits] = ofBroker[name] ?? [];
  if (!parsed?.ok) return (fallback === undefined ? definition.fallback : config.get(fallback)) as Value;
  if (limits === undefined) return parsed.value as Value;
  // Clamps the value, because the limits may have changed since the group's config was accepted.
  const [min, max] = limits.map((limit) => config.get(limit) as number);
  return Math.min(Math.max(parsed.value as number, min!), max!) as Value;
}

/** Settings for the groups of a shard that do not come from the broker's configs. */
interface ShardSettings {
  readonly overridesOf?: (groupId: string) => Overrides | undefined;
  /** The largest record that the shard's log accepts now. */
  readonly maxRecordBytes?: () => number;
  readonly offsetsHeldUntilMs?: GroupConfig["offsetsHeldUntilMs"];
  readonly isProtected?: GroupConfig["isProtected"];
  readonly commitOriginOf?: GroupConfig["commitOriginOf"];
}

/** Builds the group coordinator's configuration for one shard (one partition of `__consumer_offsets`). */
export function groupConfigOf(config: BrokerConfig, settings: ShardSettings = {}): GroupConfig {
  const { overridesOf = () => undefined, maxRecordBytes = () => config.get("message.max.bytes") } = settings;
  const groupOf = (groupId: string) => ({ config, overrides: overridesOf(groupId) });
  const timesOf = (type: "consumer" | "share" | "streams"): GroupTimes => {
    return {
      sessionTimeoutMs: (groupId) => groupValue(groupOf(groupId), `${type}.session.timeout.ms`),
      heartbeatIntervalMs: (groupId) => groupValue(groupOf(groupId), `${type}.heartbeat.interval.ms`),
      assignmentIntervalMs: (groupId) => groupValue(groupOf(groupId), `${type}.assignment.interval.ms`),
    };
  };
  const policy = config.get("group.consumer.migration.policy").toLowerCase();
  return {
    consumer: {
      assignors: config.get("group.consumer.assignors"),
      maxSize: config.get("group.consumer.max.size"),
      migrates: {
        up: ["upgrade", "bidirectional"].includes(policy),
        down: ["downgrade", "bidirectional"].includes(policy),
      },
      patternRefreshMs: config.get("group.consumer.regex.refresh.interval.ms"),
      ...timesOf("consumer"),
    },
    share: {
      maxSize: config.get("group.share.max.size"),
      stateTimeoutMs: config.get("group.share.initialize.retry.interval.ms"),
      ...timesOf("share"),
    },
    streams: {
      maxSize: config.get("group.streams.max.size"),
      settingsOf(groupId) {
        const group = groupOf(groupId);
        return {
          initialRebalanceDelayMs: groupValue(group, "streams.initial.rebalance.delay.ms"),
          numStandbyReplicas: Math.min(
            groupValue(group, "streams.num.standby.replicas"),
            config.get("group.streams.max.standby.replicas"),
          ),
          rackAwareAssignmentTags: groupValue(group, "streams.rack.aware.assignment.tags"),
          taskOffsetIntervalMs: Math.max(
            groupValue(group, "streams.task.offset.interval.ms"),
            config.get("group.streams.min.task.offset.interval.ms"),
          ),
          acceptableRecoveryLag: groupValue(group, "streams.acceptable.recovery.lag"),
        };
      },
      ...timesOf("streams"),
    },
    minSessionTimeoutMs: config.get("group.min.session.timeout.ms"),
    maxSessionTimeoutMs: config.get("group.max.session.timeout.ms"),
    // This is a getter because the value changes when a second node joins the cluster.
    get initialRebalanceDelayMs() {
      return config.get("group.initial.rebalance.delay.ms");
    },
    maxSize: config.get("group.max.size"),
    get maxRecordBytes() {
      return maxRecordBytes();
    },
    newMemberJoinTimeoutMs: 300_000,
    offsetMetadataMaxBytes: config.get("offset.metadata.max.bytes"),
    offsetsCommitTimeoutMs: config.get("offsets.commit.timeout.ms"),
    offsetsHeldUntilMs: settings.offsetsHeldUntilMs ?? (() => -1),
    isProtected: settings.isProtected ?? (() => false),
    commitOriginOf: settings.commitOriginOf ?? (() => null),
    offsetsRetentionMs: config.get("offsets.retention.minutes") * 60_000,
    offsetsRetentionCheckIntervalMs: config.get("offsets.retention.check.interval.ms"),
  };
}
