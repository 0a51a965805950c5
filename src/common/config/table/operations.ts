/** Quotas, metrics and client telemetry. */

import { int, list, long, securityClass, text } from "../definition.ts";

export const operationsConfigs = {
  "quota.window.num": int("The number of sample windows for client quotas.", 11, { min: 1, acts: true }),
  "quota.window.size.seconds": int("The length of a sample window for client quotas.", 1, {
    min: 1,
    acts: true,
  }),
  "controller.quota.window.num": int(
    "The number of sample windows for the controller mutation quota.",
    11,
    { min: 1, acts: true },
  ),
  "controller.quota.window.size.seconds": int(
    "The length of a sample window for the controller mutation quota.",
    1,
    { min: 1, acts: true },
  ),
  "replication.quota.window.num": int("The number of sample windows for the replication quota.", 11, {
    min: 1,
  }),
  "replication.quota.window.size.seconds": int(
    "The length of a sample window for the replication quota.",
    1,
    {
      min: 1,
    },
  ),
  "alter.log.dirs.replication.quota.window.num": int(
    "The number of sample windows for the quota on moves between directories.",
    11,
    { min: 1 },
  ),
  "alter.log.dirs.replication.quota.window.size.seconds": int(
    "The length of a sample window for the quota on moves between directories.",
    1,
    { min: 1 },
  ),
  "client.quota.callback.class": securityClass("A Java class that decides client quotas.", {
    instead: 'set quotas with "sluice quota"',
  }),
  "metric.reporters": list(
    "Java classes that report metrics. Sluice does not run Java; it serves its metrics over HTTP.",
    ["org.apache.kafka.common.metrics.JmxReporter"],
    { update: "cluster-wide" },
  ),
  "kafka.metrics.reporters": list(
    "Java classes that report Yammer metrics; Sluice does not run Java.",
    [],
  ),
  "kafka.metrics.polling.interval.secs": int("How often Yammer metrics reporters are polled.", 10, {
    min: 1,
    unit: "seconds",
  }),
  "metrics.num.samples": int("How many samples a metric is computed from.", 2, { min: 1 }),
  "metrics.sample.window.ms": long("How long one sample of a metric is.", 30_000, { min: 1 }),
  "metrics.recording.level": text("The highest recording level of metrics.", "INFO"),
  "telemetry.max.bytes": int("How many bytes of metrics a client may push at a time.", 1_048_576, {
    min: 1,
    acts: true,
  }),
  "leader.replication.throttled.rate": long(
    "The bytes per second that this broker sends to throttled followers; can only be set dynamically " +
      "(KIP-73).",
    null,
    { min: 0, unit: "bytes", update: "cluster-wide", internal: true, acts: true, copiedBy: "none" },
  ),
  "replication.throttle.restore": text(
    "Set by a throttled reassignment: its rate, and the leader and follower rates to restore afterwards.",
    null,
    { update: "per-broker", internal: true, acts: true, own: true },
  ),
  "follower.replication.throttled.rate": long(
    "The bytes per second that this broker fetches for throttled replicas; can only be set dynamically " +
      "(KIP-73).",
    null,
    { min: 0, unit: "bytes", update: "cluster-wide", internal: true, acts: true, copiedBy: "none" },
  ),
  "replica.alter.log.dirs.io.max.bytes.per.second": long(
    "The bytes per second that moves between directories may copy; can only be set dynamically (KIP-113).",
    null,
    { min: 0, unit: "bytes", update: "cluster-wide", internal: true, acts: true },
  ),
} as const;
