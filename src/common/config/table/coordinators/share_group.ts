/** Share groups (KIP-932) and the share coordinator. */

import { boolean, int, list, short, text } from "../../definition.ts";

export const shareGroupConfigs = {
  "errors.deadletterqueue.auto.create.topics.enable": boolean(
    "Whether missing dead letter topics of share groups are created automatically.",
    false,
    { update: "cluster-wide", acts: true },
  ),
  "errors.deadletterqueue.topic.name.prefix": text(
    "The required name prefix of dead letter topics.",
    "dlq.",
    { update: "cluster-wide", acts: true },
  ),
  "group.share.assignor.offload.enable": boolean(
    "Whether assignments of share groups are computed in the background.",
    true,
    { internal: true, update: "cluster-wide" },
  ),
  "group.share.dlq.manager.class.name": text(
    "The Java class that writes dead letters; Sluice does not run Java.",
    "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager",
    { internal: true },
  ),
  "group.share.assignors": list("The server-side assignors of share groups.", ["simple"]),
  "group.share.assignment.interval.ms": int(
    "The minimum time between two assignments of a share group.",
    1000,
    { min: 0, update: "cluster-wide", acts: true },
  ),
  "group.share.min.assignment.interval.ms": int("The shortest assignment interval that a group may set.", 0, {
    min: 0,
    acts: true,
  }),
  "group.share.max.assignment.interval.ms": int(
    "The longest assignment interval that a group may set.",
    15_000,
    {
      min: 0,
      acts: true,
    },
  ),
  "group.share.delivery.count.limit": int("The maximum number of delivery attempts for a record.", 5, {
    min: 2,
    max: 10,
    acts: true,
  }),
  "group.share.min.delivery.count.limit": int("The smallest delivery limit that a group may set.", 2, {
    min: 2,
    max: 5,
    acts: true,
  }),
  "group.share.max.delivery.count.limit": int("The largest delivery limit that a group may set.", 10, {
    min: 5,
    max: 25,
    acts: true,
  }),
  "group.share.heartbeat.interval.ms": int(
    "The heartbeat interval of share group members.",
    5000,
    { min: 1, acts: true },
  ),
  "group.share.min.heartbeat.interval.ms": int(
    "The shortest heartbeat interval that a group may set.",
    5000,
    {
      min: 1,
      acts: true,
    },
  ),
  "group.share.max.heartbeat.interval.ms": int(
    "The longest heartbeat interval that a group may set.",
    15_000,
    {
      min: 1,
      acts: true,
    },
  ),
  "group.share.session.timeout.ms": int(
    "The session timeout of share group members.",
    45_000,
    { min: 1, acts: true },
  ),
  "group.share.min.session.timeout.ms": int("The shortest session timeout that a group may set.", 45_000, {
    min: 1,
    acts: true,
  }),
  "group.share.max.session.timeout.ms": int("The longest session timeout that a group may set.", 60_000, {
    min: 1,
    acts: true,
  }),
  "group.share.initialize.retry.interval.ms": int(
    "The backoff before a failed initialization of a partition's share state is retried.",
    30_000,
    { min: 1, internal: true, acts: true },
  ),
  "group.share.max.size": int("How many members a share group may have.", 200, {
    min: 1,
    max: 1000,
    acts: true,
  }),
  "group.share.max.share.sessions": int("The maximum number of share sessions that a broker caches.", 2000, {
    min: 1,
    acts: true,
  }),
  "group.share.partition.max.record.locks": int(
    "How many records of a partition may be in flight. Finished records behind an unfinished one count too, " +
      "unless the group uses backoff, delayed delivery, ordering by key or whole dead-letter records.",
    2000,
    { min: 100, max: 10_000, acts: true },
  ),
  "group.share.min.partition.max.record.locks": int(
    "The smallest limit on locked records that a group may set.",
    100,
    {
      min: 100,
      max: 2000,
      acts: true,
    },
  ),
  "group.share.max.partition.max.record.locks": int(
    "The largest limit on locked records that a group may set.",
    4000,
    {
      min: 2000,
      max: 10_000,
      acts: true,
    },
  ),
  "group.share.persister.class.name": text(
    "The Java class that stores share state; Sluice does not run Java.",
    "org.apache.kafka.server.share.persister.DefaultStatePersister",
    { internal: true },
  ),
  "group.share.record.lock.duration.ms": int(
    "How long a record stays locked for a consumer before it is delivered again.",
    30_000,
    { min: 1000, max: 3_600_000, acts: true },
  ),
  "group.share.min.record.lock.duration.ms": int(
    "The shortest record lock duration that a group may set.",
    15_000,
    {
      min: 1000,
      max: 30_000,
      acts: true,
    },
  ),
  "group.share.max.record.lock.duration.ms": int(
    "The longest record lock duration that a group may set.",
    60_000,
    {
      min: 30_000,
      max: 3_600_000,
      acts: true,
    },
  ),
  "share.coordinator.append.linger.ms": int(
    "How long the share coordinator batches records before it writes them; -1 is adaptive.",
    -1,
    { min: -1 },
  ),
  "share.coordinator.cached.buffer.max.bytes": int(
    "The maximum size of a write buffer that a share coordinator keeps for reuse.",
    1_048_588,
    { min: 524_288, update: "cluster-wide" },
  ),
  "share.coordinator.cold.partition.snapshot.interval.ms": int(
    "The snapshot interval for the share state of an idle partition.",
    300_000,
    { min: 1, internal: true, acts: true },
  ),
  "share.coordinator.load.buffer.size": int(
    "How many bytes are read at a time while share state is loaded.",
    5_242_880,
    { min: 1, unit: "bytes" },
  ),
  "share.coordinator.snapshot.update.records.per.snapshot": int(
    "How many updates are written between two snapshots of share state.",
    500,
    { min: 0, max: 500, acts: true },
  ),
  "share.coordinator.state.topic.compression.codec": int(
    "The compression codec id of batches in __share_group_state; 0 is none.",
    0,
  ),
  "share.coordinator.state.topic.min.isr": short("The min.insync.replicas of __share_group_state.", 2, {
    min: 1,
    differs: "Capped at the topic's replication factor.",
    acts: true,
  }),
  "share.coordinator.state.topic.num.partitions": int(
    "How many partitions __share_group_state is created with.",
    50,
    { min: 1, acts: true },
  ),
  "share.coordinator.state.topic.prune.interval.ms": int(
    "How often obsolete share state is removed.",
    300_000,
    { min: 1, internal: true, acts: true },
  ),
  "share.coordinator.state.topic.replication.factor": short(
    "How many replicas __share_group_state is created with.",
    3,
    { min: 1, acts: true, differs: "Capped at the number of live brokers, and raised as brokers join." },
  ),
  "share.coordinator.state.topic.segment.bytes": int(
    "The segment size of __share_group_state.",
    104_857_600,
    { min: 1, acts: true },
  ),
  "share.coordinator.threads": int(
    "How many threads run share coordinators; Sluice has one event loop and ignores the value.",
    1,
    { min: 1 },
  ),
  "share.coordinator.write.timeout.ms": int("How long a write of share state waits for its replicas.", 5000, {
    min: 1,
    acts: true,
  }),
} as const;
