/** What a broker's partitions have of their store from its start to its end. */

import assert from "node:assert/strict";
import { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import type { ReplicaManager } from "../../../../../src/engine/broker/replica/replica_manager.ts";
import { Tiering } from "../../../../../src/engine/broker/tiering/tiering.ts";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { type ObjectStore, StoreError } from "../../../../../src/engine/tier/store/object_store.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import type { MetadataChange } from "../../../../../src/common/metadata/change.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { until } from "../../../../harness/eventually.ts";
import { manualPlatform } from "../../../../harness/log_world.ts";
import { MemoryStore } from "../../../../harness/memory_store.ts";
import { appendTo, replicaOn, stateOf } from "../../../../harness/replica.ts";
import { soleWriter } from "../../../../harness/store_permissions.ts";

const tier = { retentionMs: -1, retentionBytes: -1, copyLagMs: 0, copyLagBytes: 0 };

/** The configs of topics have changed. */
const newConfigs = { topics: new Map(), configs: [{}] } as unknown as MetadataChange;

/** A partition that is led here, and the work on its store. */
async function partitionOn(store: ObjectStore, config: Partial<LogConfig> = { tier }) {
  const replica = await replicaOn(1, stateOf(), { config });
  const { partition, time } = replica;
  const tiering = new Tiering({
    nodeId: nodeId(1),
    config: new BrokerConfig(),
    logger: silentLogger,
    platform: manualPlatform(new CrashDisk(), time),
    store,
    permissions: soleWriter(),
    replicas: { directories: ["/"], partitions: () => [partition] } as unknown as ReplicaManager,
    metadata: new MetadataCache("cluster", time),
    keptTopics: { stored: null, keepMs: 0, noteOf: () => undefined },
    hasLease: () => true,
  });
  tiering.onRole(partition);
  return { ...replica, replica, tiering };
}

Deno.test("tier: after tiering stops for shutdown, offsets below the local log start still count as tiered, not deleted (seed 6300051)", async () => {
  const { replica, partition, log, tiering } = await partitionOn(new MemoryStore());
  appendTo(replica, 20);
  log.highWatermark = 20;
  log.raiseLogStartOffset(10);
  assert.equal(partition.tier?.mayHold(5), true);
  tiering.stop();
  // Fetches that wait for the store are answered now.
  assert.equal(partition.tier?.mayHold(5), true);
  assert.equal(
    partition.tier?.reads.read(5, { maxBytes: 100, minOneBatch: true }, { connectionId: 1, user: "reader" }),
    "coming",
  );
});

Deno.test("tier: records whose objects failed to be deleted when tiering was disabled do not reappear after it is re-enabled", async () => {
  const store = new MemoryStore();
  const { replica, partition, log, tiering } = await partitionOn(store);
  const { config } = log;
  appendTo(replica, 50);
  log.highWatermark = 50;
  tiering.onRole(partition);
  await until(() => log.copiedTo > 20, "copies");
  log.raiseLogStartOffset(20);
  store.remove = () => Promise.reject(new StoreError("remove: denied"));
  log.config = { ...config, tier: null, deletesStored: true };
  tiering.onMetadata(newConfigs);
  assert.equal(partition.startOffset, 20);
  log.config = config;
  tiering.onMetadata(newConfigs);
  await until(() => partition.tier?.isLoaded === true, "what is stored");
  assert.equal(partition.startOffset, 20);
  tiering.stop();
});

Deno.test("tier: a broker that becomes leader just as tiering is enabled keeps the objects that another broker has uploaded", async () => {
  const store = new MemoryStore();
  const other = await partitionOn(store);
  const { replica, partition, log, tiering } = await partitionOn(store, {});
  tiering.onMetadata(newConfigs);
  for (const one of [other.replica, replica]) {
    appendTo(one, 50);
    one.log.highWatermark = 50;
  }
  other.tiering.onRole(other.partition);
  await until(() => other.log.copiedTo > 20, "copies");
  other.tiering.stop();
  partition.update(stateOf({ leader: 2, leaderEpoch: 2, partitionEpoch: 1 }));
  log.raiseLogStartOffset(20);
  // Of the same metadata, roles come into force before configs.
  partition.update(stateOf({ leaderEpoch: 3, partitionEpoch: 2, isr: [1, 3] }));
  tiering.onRole(partition);
  log.config = { ...log.config, tier };
  tiering.onMetadata(newConfigs);
  await until(() => partition.tier?.isLoaded === true, "what is stored");
  assert.equal(partition.startOffset, 0);
  tiering.stop();
});

Deno.test("tier: the deletion of tiered data finishes even if remote.log.delete.on.disable is unset while the deletion is pending", async () => {
  const store = new MemoryStore();
  const { replica, partition, log, tiering, time } = await partitionOn(store);
  appendTo(replica, 50);
  log.highWatermark = 50;
  tiering.onRole(partition);
  await until(() => log.copiedTo > 20, "copies");
  store.remove = () => Promise.reject(new StoreError("remove: denied"));
  for (const deletesStored of [true, false]) {
    log.config = { ...log.config, tier: null, deletesStored };
    tiering.onRole(partition);
  }
  store.remove = MemoryStore.prototype.remove;
  await until(() => {
    time.advance(60_000);
    return store.objects.size === 0;
  }, "the removal");
  tiering.stop();
});
