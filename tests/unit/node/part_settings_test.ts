/**
 * Configs that one part of a node is made with: another value reaches it. What the part then does with it, in its own
 * time, is in the tests of the part.
 */

import assert from "node:assert/strict";
import { groupConfigOf } from "../../../src/engine/broker/groups/group_config.ts";
import { moveLimits } from "../../../src/engine/broker/disks/log_moves.ts";
import { replicationQuotas } from "../../../src/engine/broker/replica/replica_manager.ts";
import { fetcherSettings } from "../../../src/engine/broker/replication/replication.ts";
import { transactionConfigOf } from "../../../src/engine/broker/transactions/transaction_coordinator.ts";
import { logConfigOf } from "../../../src/engine/broker/replica/log_configs.ts";
import type { ControllerContext } from "../../../src/engine/controller/context.ts";
import { expiredTokens } from "../../../src/engine/controller/upkeep/upkeep.ts";
import { uncleanElections } from "../../../src/engine/controller/upkeep/unclean_elections.ts";
import { mutationWindows } from "../../../src/engine/controller/partitions/mutation_quota.ts";
import { IpLimits } from "../../../src/node/listeners/connection_limits.ts";
import { serverLimits } from "../../../src/node/node_context.ts";
import { fetchSizes } from "../../../src/engine/quorum/peers/peer_requests.ts";
import { quotaWindows } from "../../../src/engine/server/limits/client_quotas.ts";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { brokerTable, type Table, type TopicConfig, topicTable } from "../../../src/common/config/table.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { emptyImage } from "../../../src/common/metadata/image.ts";
import { compactionSettings, logManagerOptions } from "../../../src/engine/data_dir/log_options.ts";
import { LogReports } from "../../../src/engine/data_dir/log_reports.ts";
import { stateConfigOf } from "../../../src/engine/broker/shares/state_coordinator.ts";
import { metadataLogConfig } from "../../../src/engine/quorum/files/metadata_log.ts";
import type { QuorumOptions } from "../../../src/engine/quorum/options.ts";
import { raftConfigOf } from "../../../src/engine/quorum/raft_config.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { ManualTime } from "../../harness/log_world.ts";

const quorum = { meta: {}, endpoints: [], canBeVoter: true } as unknown as QuorumOptions;
const parts = {
  compaction: compactionSettings,
  fetcher: fetcherSettings,
  groups: (config: BrokerConfig) => groupConfigOf(config),
  consumerGroups: (config: BrokerConfig) => groupConfigOf(config).consumer,
  shareGroups: (config: BrokerConfig) => groupConfigOf(config).share,
  shareState: stateConfigOf,
  transactions: transactionConfigOf,
  metadataLog: metadataLogConfig,
  raft: (config: BrokerConfig) => raftConfigOf({ ...quorum, config }, () => emptyImage("")),
  peers: fetchSizes,
  quotas: quotaWindows,
  changes: mutationWindows,
  upkeep: (config: BrokerConfig) => {
    const controller = { config } as ControllerContext;
    const tasks = { elections: uncleanElections(controller), tokens: expiredTokens(controller) };
    return { electionsMs: tasks.elections.intervalMs(), tokensMs: tasks.tokens.intervalMs() };
  },
  server: (config: BrokerConfig) =>
    serverLimits(() => config, { mostConnections: 1e9, ofIps: new IpLimits(denoPlatform(), silentLogger) }),
  topics: (config: BrokerConfig) => logConfigOf(config.topic()),
  logs: (config: BrokerConfig) =>
    logManagerOptions({ platform: {} as never, config }, { logs: [], missing: new Map() }, reports),
};
const reports = new LogReports({ logger: silentLogger, clock: { monotonicMs: () => 0 } });

/** For each part: the config, and what the part calls it. */
const reached: { readonly [Part in keyof typeof parts]: Readonly<Record<string, string>> } = {
  compaction: {
    "log.cleaner.enable": "isEnabled",
    "log.cleaner.backoff.ms": "backoffMs",
    "log.cleaner.dedupe.buffer.size": "mapBytes",
    "log.cleaner.io.buffer.load.factor": "maxLoad",
    "log.cleaner.io.buffer.size": "ioBufferBytes",
    "log.cleaner.io.max.bytes.per.second": "maxBytesPerSecond",
  },
  consumerGroups: { "group.consumer.regex.refresh.interval.ms": "patternRefreshMs" },
  shareGroups: { "group.share.initialize.retry.interval.ms": "stateTimeoutMs" },
  shareState: { "share.coordinator.write.timeout.ms": "writeTimeoutMs" },
  peers: {
    "controller.quorum.fetch.max.bytes": "fetchMaxBytes",
    "controller.quorum.fetch.snapshot.max.bytes": "snapshotMaxBytes",
  },
  quotas: { "quota.window.num": "count", "quota.window.size.seconds": "sizeMs" },
  changes: { "controller.quota.window.num": "count", "controller.quota.window.size.seconds": "sizeMs" },
  upkeep: {
    "unclean.leader.election.interval.ms": "electionsMs",
    "delegation.token.expiry.check.interval.ms": "tokensMs",
  },
  server: {
    "socket.request.max.bytes": "maxRequestBytes",
    "max.connections.per.ip": "maxConnectionsPerIp",
    "queued.max.request.bytes": "maxQueuedBytes",
    "queued.max.response.bytes": "maxUnsentBytes",
    "connections.max.idle.ms": "maxIdleMs",
  },
  topics: { "log.retention.disk.percent": "retentionDiskPercent" },
  fetcher: {
    "num.replica.fetchers": "perLeader",
    "replica.socket.timeout.ms": "requestTimeoutMs",
    "replica.fetch.max.bytes": "maxBytes",
    "replica.fetch.response.max.bytes": "maxResponseBytes",
    "replica.fetch.wait.max.ms": "maxWaitMs",
    "replica.fetch.min.bytes": "minBytes",
    "replica.fetch.backoff.ms": "backoffMs",
  },
  groups: {
    "group.max.size": "maxSize",
    "offset.metadata.max.bytes": "offsetMetadataMaxBytes",
    "offsets.commit.timeout.ms": "offsetsCommitTimeoutMs",
    "offsets.retention.check.interval.ms": "offsetsRetentionCheckIntervalMs",
  },
  transactions: {
    "transaction.max.timeout.ms": "maxTimeoutMs",
    "transactional.id.expiration.ms": "idExpirationMs",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "abortIntervalMs",
    "transaction.remove.expired.transaction.cleanup.interval.ms": "removeIntervalMs",
    "request.timeout.ms": "appendTimeoutMs",
  },
  metadataLog: {
    "metadata.log.segment.bytes": "segmentBytes",
    "metadata.log.segment.ms": "segmentMs",
    "internal.metadata.delete.delay.millis": "fileDeleteDelayMs",
  },
  raft: {
    "controller.quorum.election.timeout.ms": "electionTimeoutMs",
    "controller.quorum.election.backoff.max.ms": "electionBackoffMaxMs",
    "controller.quorum.fetch.timeout.ms": "fetchTimeoutMs",
    "controller.quorum.request.timeout.ms": "requestTimeoutMs",
    "controller.quorum.retry.backoff.ms": "retryBackoffMs",
  },
  logs: {
    "producer.id.expiration.check.interval.ms": "producerIdCheckIntervalMs",
    "log.flush.offset.checkpoint.interval.ms": "checkpointIntervalMs",
    "replica.high.watermark.checkpoint.interval.ms": "highWatermarkCheckpointIntervalMs",
  },
};

/** A value that is allowed and not the default, which is often "no limit". */
function otherThan(fallback: unknown): number | boolean {
  if (typeof fallback === "boolean") return !fallback;
  const value = Number(fallback ?? Infinity);
  if (value >= 1e9) return 10_000_000;
  if (value < 0) return 5;
  return Number.isInteger(value) ? value + 1 : value / 2;
}

for (const [part, names] of Object.entries(reached)) {
  Deno.test(`broker configs are passed to the corresponding options of the component: ${part}`, () => {
    const options = parts[part as keyof typeof parts];
    for (const [name, option] of Object.entries(names)) {
      const value = otherThan((brokerTable as Table)[name]!.fallback);
      const made = options(BrokerConfig.of({ [name]: value })) as unknown as Record<string, unknown>;
      const expected = name.endsWith(".seconds") ? Number(value) * 1000 : value;
      assert.equal(made[option], expected, name);
    }
  });
}

Deno.test("a topic config takes its value from the corresponding broker config unless the topic overrides it", () => {
  for (const [name, row] of Object.entries(topicTable as Table)) {
    if (row.acts !== true || row.broker === undefined || typeof row.fallback !== "number") continue;
    const value = otherThan((brokerTable as Table)[row.broker]!.fallback);
    const config = BrokerConfig.of({ [row.broker]: value });
    const valueIn = (topic: TopicConfig) => topic[name as keyof TopicConfig];
    assert.equal(valueIn(config.topic()), value, name);
    const own = Math.min(row.fallback, 9_000_000);
    assert.equal(valueIn(config.topic(new Map([[name, String(own)]]))), own, name);
  }
});

Deno.test("the topic config retention.disk.percent is passed to the log config", () => {
  const topic = new BrokerConfig().topic(new Map([["retention.disk.percent", "7"]]));
  assert.equal(logConfigOf(topic).retentionDiskPercent, 7);
});

Deno.test("each replication throttle, such as leader.replication.throttled.rate, applies a dynamic change at once and independently", () => {
  const config = new BrokerConfig();
  const quotas = replicationQuotas(config, new ManualTime().clock);
  const rates = {
    leader: "leader.replication.throttled.rate",
    follower: "follower.replication.throttled.rate",
    rebalance: "rebalance.throttle.bytes.per.second",
  };
  for (const quota of Object.values(quotas)) quota.record(10_000_000);
  for (const [kind, name] of Object.entries(rates)) {
    config.setOverrides(
      new Map(Object.values(rates).map((one) => [one, one === name ? "1000" : "9223372036854775807"])),
    );
    for (const [other, { isExceeded }] of Object.entries(quotas)) {
      assert.equal(isExceeded, other === kind, name);
    }
  }
});

Deno.test("moves between log directories obey num.replica.alter.log.dirs.threads and replica.alter.log.dirs.io.max.bytes.per.second", () => {
  const { clock } = new ManualTime();
  assert.equal(moveLimits(new BrokerConfig(), clock, 2).atOnce(), 2);
  const config = BrokerConfig.of({
    "num.replica.alter.log.dirs.threads": 5,
    "replica.alter.log.dirs.io.max.bytes.per.second": 1000,
  });
  const { atOnce, quota } = moveLimits(config, clock, 2);
  quota.record(10_000);
  assert.deepEqual([atOnce(), quota.isExceeded], [5, true]);
});
