/**
 * The configs of simulated nodes and topics. The limits are so small that events that usually take days happen in a
 * run.
 */

import type { Safeguards } from "../clients/client_context.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import type { Prng } from "../prng.ts";
import { loginSettings } from "./cluster_logins.ts";
import { type ClusterPlan, clusterSettings, type NodePlan } from "./cluster_plan.ts";
import type { TopicKind } from "../model/topic_catalog.ts";

type Setting = string | number | boolean;

/** The log directories of a node: both, or the first. */
export const LOG_DIRS = ["/data", "/more"] as const;

/** `connections.max.idle.ms` in runs with idle connections. */
export const SHORT_IDLE_MS = 1000;

/** How long a worker of a share group may keep a record. */
export const SHARE_LOCK_MS = 1000;

/** Draws the configs that all nodes of a cluster share. */
export function drawSharedConfig(prng: Prng, plan: ClusterPlan): Record<string, Setting> {
  return {
    "http.listen": "off",
    "log.reserved.disk.bytes": 20_000,
    "log.cleaner.replica.wait.ms": 1000,
    "log.dir.slow.ms": prng.pick([5000, 400]),
    "offsets.topic.replication.factor": plan.replicationFactor,
    "replica.lag.time.max.ms": 3000,
    "broker.session.timeout.ms": 2000,
    "broker.heartbeat.interval.ms": 400,
    // A listed controller gets its vote back after it lost its disk, unless configured otherwise.
    ...(plan.quorum === "named" ? {} : { "controller.quorum.auto.join.enable": plan.quorum === "joined" }),
    "auto.create.topics.enable": false,
    "offsets.topic.num.partitions": 1 + prng.below(4),
    "transaction.state.log.num.partitions": 1 + prng.below(3),
    "transaction.state.log.replication.factor": plan.replicationFactor,
    "transaction.state.log.min.isr": plan.minInSync,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": prng.pick([500, 2000]),
    "group.min.session.timeout.ms": 1000,
    "group.consumer.min.session.timeout.ms": 1000,
    "group.consumer.session.timeout.ms": 2500,
    "group.consumer.min.heartbeat.interval.ms": 100,
    "group.consumer.heartbeat.interval.ms": 500,
    "group.streams.min.session.timeout.ms": 1000,
    "group.streams.session.timeout.ms": 2500,
    "group.streams.min.heartbeat.interval.ms": 100,
    "group.streams.heartbeat.interval.ms": 500,
    "group.streams.initial.rebalance.delay.ms": 300,
    "group.streams.num.standby.replicas": 1,
    "group.share.min.session.timeout.ms": 1000,
    "group.share.session.timeout.ms": 6000,
    "group.share.min.record.lock.duration.ms": SHARE_LOCK_MS,
    "group.share.record.lock.duration.ms": SHARE_LOCK_MS,
    "share.coordinator.state.topic.num.partitions": 2,
    "share.coordinator.state.topic.replication.factor": plan.replicationFactor,
    "share.coordinator.state.topic.min.isr": plan.minInSync,
    "share.coordinator.snapshot.update.records.per.snapshot": 10,
    "share.coordinator.cold.partition.snapshot.interval.ms": 1500,
    "share.coordinator.state.topic.prune.interval.ms": 1000,
    "share.coordinator.write.timeout.ms": 2000,
    "errors.deadletterqueue.topic.name.prefix": "",
    "group.initial.rebalance.delay.ms": prng.pick([0, 0, 300]),
    // A node that is cut off may time out a request before it gets the response.
    "request.timeout.ms": prng.pick([3000, 30_000]),
    "leader.imbalance.check.interval.seconds": prng.pick([2, 300]),
    ...(plan.flushes ? { "log.flush.interval.messages": 1 } : {}),
    // A node that takes fault rules is a test broker, and would have another default.
    "log.flush.before.ack": plan.actsAsKafka !== true,
    ...(plan.hasRacks
      ? { "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" }
      : {}),
    "num.replica.fetchers": prng.pick([1, 1, 3]),
    ...(plan.isTiered ? drawTiering(prng) : {}),
    ...(plan.hasLogins ? { ...loginSettings, "connections.max.reauth.ms": prng.pick([0, 3000]) } : {}),
  };
}

/** The store itself comes with the node. */
function drawTiering(prng: Prng): Record<string, Setting> {
  return {
    // Data read from a bucket are cached on the disk for a while.
    "remote.storage.url": prng.pick(["file:///store", "s3://store"]),
    "remote.log.manager.task.interval.ms": prng.pick([100, 1000]),
    "remote.log.manager.copier.thread.pool.size": prng.pick([1, 10]),
    "remote.log.manager.task.retry.backoff.ms": prng.pick([50, 500]),
    "remote.log.manager.task.retry.backoff.max.ms": 4000,
    "remote.storage.takeover.hold.ms": 10_000,
  };
}

/** Draws the configs of one node. */
export function drawNodeConfig(
  prng: Prng,
  cluster: { readonly plan: ClusterPlan; readonly shared: Record<string, Setting> },
  node: NodePlan,
): () => BrokerConfig {
  const settings = {
    ...cluster.shared,
    ...clusterSettings(cluster.plan, node),
    "node.id": node.id,
    // With two directories replicas move between them.
    "log.dirs": prng.chance(0.4) ? LOG_DIRS.join() : LOG_DIRS[0],
    "log.index.interval.bytes": prng.pick([100, 1000, 4096]),
    "log.index.size.max.bytes": prng.pick([96, 1000, 10_485_760]),
    "log.segment.delete.delay.ms": prng.pick([0, 2000]),
    "delete.topic.keep.ms": 5_000,
    "log.scrub.interval.ms": prng.pick([2000, 30_000]),
    "log.cleaner.backoff.ms": prng.pick([300, 15_000]),
    "log.retention.check.interval.ms": prng.pick([500, 300_000]),
    "log.initial.task.delay.ms": prng.pick([0, 30_000]),
    "log.flush.offset.checkpoint.interval.ms": prng.pick([700, 5000]),
    "replica.fetch.max.bytes": prng.pick([300, 1_048_576]),
    "replica.fetch.response.max.bytes": prng.pick([500, 10_485_760]),
    "replica.high.watermark.checkpoint.interval.ms": prng.pick([300, 5000]),
    "metadata.log.max.record.bytes.between.snapshots": prng.pick([500, 5000, 20_971_520]),
    "internal.metadata.log.segment.bytes": prng.pick([2000, 20_000, 1_048_576]),
    "internal.metadata.delete.delay.millis": prng.pick([0, 1000]),
    // Some nodes only fetch, like those of Kafka and of older releases.
    "replica.forwarding.enable": prng.chance(0.8),
    // Segments that are in the store must be deleted from the disk during the run.
    ...(cluster.plan.isTiered
      ? { "log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 500 }
      : {}),
  };
  return () => BrokerConfig.of(settings);
}

/** The minimum size that is kept of a topic with size-based retention. */
export const RETENTION_BYTES = 1000;

/** Draws the configs of a topic. */
export function drawTopicConfigs(
  prng: Prng,
  topic: Safeguards & TopicKind,
): Record<string, string> {
  // Only whole segments expire, or are copied.
  const hasSmallSegments = topic.expires || topic.isTiered;
  return {
    "segment.index.bytes": String(prng.pick(hasSmallSegments ? [96, 400] : [96, 400, 100_000])),
    "index.interval.bytes": String(prng.pick(hasSmallSegments ? [0, 200] : [0, 200, 4096])),
    "min.insync.replicas": String(topic.minInSync),
    "file.delete.delay.ms": String(prng.pick([0, 2000])),
    ...(topic.flushes ? { "flush.messages": "1" } : {}),
    ...(topic.compacts ? { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" } : {}),
    ...(topic.dropsTombstones ? { "delete.retention.ms": String(prng.pick([0, 2000])) } : {}),
    ...(topic.expires ? drawRetention(prng) : {}),
    ...(topic.isTiered
      ? { "remote.storage.enable": "true", "local.retention.bytes": prng.pick(["1", "600"]) }
      : {}),
  };
}

/** By size or by age. */
function drawRetention(prng: Prng): Record<string, string> {
  return prng.chance(0.5)
    ? { "retention.bytes": String(RETENTION_BYTES) }
    : { "retention.ms": String(prng.pick([500, 5000])) };
}
