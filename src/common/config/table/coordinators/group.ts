/** The broker configs for consumer groups and their offsets. */

import { boolean, choice, int, INT_MAX, list, long, short } from "../../definition.ts";

export const groupConfigs = {
  "group.coordinator.threads": int(
    "How many threads run group coordinators; Sluice has one event loop and ignores the value.",
    4,
    { min: 1 },
  ),
  "group.coordinator.background.threads": int(
    "How many threads compute assignments in the background; Sluice has one event loop and ignores the " +
      "value.",
    2,
    { min: 1 },
  ),
  "group.coordinator.append.linger.ms": int(
    "How long the coordinator batches records before it writes them; -1 is adaptive.",
    -1,
    { min: -1 },
  ),
  "group.coordinator.cached.buffer.max.bytes": int(
    "The maximum size of a write buffer that a coordinator keeps for reuse.",
    1_048_588,
    { min: 524_288, update: "cluster-wide" },
  ),
  "group.coordinator.rebalance.protocols": list("The enabled group protocols.", [
    "classic",
    "consumer",
    "streams",
  ], { choices: ["consumer", "classic", "share", "streams"], acts: true }),
  "group.initial.rebalance.delay.ms": int(
    "How long the coordinator waits for more members before the first rebalance of an empty group.",
    3000,
    {
      acts: true,
      singleNode: 0,
      differs: "Sluice uses 0 on a single-node cluster, so that the first consumer starts immediately.",
    },
  ),
  "group.min.session.timeout.ms": int("The shortest session timeout a classic member may ask for.", 6000, {
    acts: true,
  }),
  "group.max.session.timeout.ms": int(
    "The longest session timeout a classic member may ask for.",
    1_800_000,
    { acts: true },
  ),
  "group.max.size": int("How many members a classic group may have.", INT_MAX, { min: 1, acts: true }),
  "group.consumer.assignor.offload.enable": boolean(
    "Whether assignments of consumer groups are computed in the background.",
    true,
    { internal: true, update: "cluster-wide" },
  ),
  "group.consumer.assignors": list("The server-side assignors, the first of which is the default.", [
    "uniform",
    "range",
  ], { acts: true }),
  "group.consumer.assignment.interval.ms": int(
    "The minimum time between two assignments of a consumer group.",
    1000,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "group.consumer.min.assignment.interval.ms": int(
    "The shortest assignment interval that a group may set.",
    0,
    {
      min: 0,
    },
  ),
  "group.consumer.max.assignment.interval.ms": int(
    "The longest assignment interval that a group may set.",
    15_000,
    {
      min: 0,
    },
  ),
  "group.consumer.heartbeat.interval.ms": int(
    "The heartbeat interval of consumer group members.",
    5000,
    { min: 1, acts: true },
  ),
  "group.consumer.min.heartbeat.interval.ms": int(
    "The shortest heartbeat interval that a group may set.",
    5000,
    {
      min: 1,
    },
  ),
  "group.consumer.max.heartbeat.interval.ms": int(
    "The longest heartbeat interval that a group may set.",
    15_000,
    {
      min: 1,
    },
  ),
  "group.consumer.session.timeout.ms": int(
    "The session timeout of consumer group members.",
    45_000,
    { min: 1, acts: true },
  ),
  "group.consumer.min.session.timeout.ms": int("The shortest session timeout that a group may set.", 45_000, {
    min: 1,
  }),
  "group.consumer.max.session.timeout.ms": int("The longest session timeout that a group may set.", 60_000, {
    min: 1,
  }),
  "group.consumer.max.size": int("How many members a consumer group may have.", INT_MAX, {
    min: 1,
    acts: true,
  }),
  "group.consumer.migration.policy": choice(
    "The allowed directions for online migration of a group between the classic and the consumer protocol.",
    "bidirectional",
    { choices: ["disabled", "downgrade", "upgrade", "bidirectional"], anyCase: true, acts: true },
  ),
  "group.consumer.regex.refresh.interval.ms": int(
    "How often pattern subscriptions are refreshed.",
    600_000,
    { min: 10_000, internal: true, acts: true },
  ),
  "offset.metadata.max.bytes": int("The maximum size of the metadata stored with a committed offset.", 4096, {
    acts: true,
  }),
  "offsets.commit.timeout.ms": int("How long a commit waits for the replicas of its partition.", 5000, {
    min: 1,
    acts: true,
  }),
  "offsets.load.buffer.size": int("How many bytes are read at a time while offsets are loaded.", 5_242_880, {
    min: 1,
    unit: "bytes",
  }),
  "offsets.retention.check.interval.ms": long("How often the broker checks for expired offsets.", 600_000, {
    min: 1,
    acts: true,
  }),
  "offsets.retention.minutes": int("How many minutes an unused committed offset is kept.", 10_080, {
    min: 1,
    acts: true,
  }),
  "offsets.topic.compression.codec": int(
    "The compression codec id of batches in __consumer_offsets; 0 is none.",
    0,
  ),
  "offsets.topic.num.partitions": int("How many partitions __consumer_offsets is created with.", 50, {
    min: 1,
    acts: true,
  }),
  "offsets.topic.replication.factor": short("How many replicas __consumer_offsets is created with.", 3, {
    min: 1,
    acts: true,
    differs: "Capped at the number of live brokers, and raised as brokers join.",
  }),
  "offsets.topic.segment.bytes": int("The segment size of __consumer_offsets.", 104_857_600, {
    min: 1,
    acts: true,
  }),
} as const;
