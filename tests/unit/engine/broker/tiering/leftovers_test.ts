/** What a store has of topics that were deleted while nobody could remove it. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import type { NodeId, Uuid } from "../../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import type { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import type { ReplicaManager } from "../../../../../src/engine/broker/replica/replica_manager.ts";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import type { MetadataChange } from "../../../../../src/common/metadata/change.ts";
import { Leftovers } from "../../../../../src/engine/broker/tiering/leftovers.ts";
import { FolderStore } from "../../../../../src/engine/tier/store/folder_store.ts";
import { MarkedStore } from "../../../../../src/engine/tier/store/marked_store.ts";
import { contentOf, StoreError } from "../../../../../src/engine/tier/store/object_store.ts";
import { StoreNote } from "../../../../../src/engine/tier/store/store_note.ts";
import { StoreScheduler } from "../../../../../src/engine/tier/store_scheduler.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { manualPlatform, ManualTime } from "../../../../harness/log_world.ts";
import { soleWriter } from "../../../../harness/store_permissions.ts";

const HOUR_MS = 3_600_000;
const [known, deleted] = ["lZ6vvmajTWKDBUTV6SQAtQ", "adh9f8BMS4anaUnD8KWfWg"] as Uuid[];

/** A store with objects of a topic that the cluster has and of one that it has not, and a broker that looks. */
async function world({ isShared }: { readonly isShared: boolean }) {
  const [time, disk] = [new ManualTime(), new CrashDisk()];
  const folder = new FolderStore(disk, "/store");
  const store = new MarkedStore({
    store: folder,
    url: "file:///store",
    clusterId: "one",
    note: new StoreNote(disk, "/"),
    whyNotMark: () => null,
    onNoted() {},
  });
  // Kafka's clusters may share a bucket, and leave no mark.
  if (!isShared) await store.list("any/");
  for (const name of [`orders-${known}/0/`, `gone-${deleted}/0/`, "mine/"]) {
    await folder.put(`${name}${"0".repeat(20)}-${known}.log`, contentOf(new Uint8Array(1)));
  }
  const brokers = new Map([[1, { id: 1, fenced: false }], [2, { id: 2, fenced: false }]]);
  const warnings: string[] = [];
  const leftovers = new Leftovers({
    nodeId: 1 as NodeId,
    config: new BrokerConfig(),
    logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
    platform: manualPlatform(disk, time),
    store,
    permissions: soleWriter(),
    replicas: {} as ReplicaManager,
    keptTopics: { stored: null, keepMs: 0, noteOf: () => undefined },
    metadata: {
      image: { clusterId: "one", brokers },
      isBehind: false,
      topicById: (id: Uuid) => id === known ? {} : undefined,
    } as unknown as MetadataCache,
    hasLease: () => true,
  }, new StoreScheduler(new BrokerConfig()));
  const pass = async (ms: number) => {
    time.advance(ms);
    await new Promise((resolve) => setTimeout(resolve, 5));
  };
  const folders = async (hours: number) => {
    for (let hour = 0; hour < hours; hour++) await pass(HOUR_MS);
    return (await store.folders()).map((name) => name.split("-")[0]);
  };
  return { leftovers, pass, folders, store, warnings };
}

/** Deletes the topic "gone", all of whose partitions this broker leads. */
function deleteTopic(leftovers: Leftovers, partitionCount: number): void {
  for (let index = 0; index < partitionCount; index++) {
    const partition = {
      topic: "gone",
      topicId: deleted,
      index,
      state: { leader: 1 },
      log: { config: { tier: {} } },
    };
    leftovers.onGone(partition as unknown as Partition);
  }
  leftovers.onMetadata({ topics: new Map([[deleted, { after: null }]]) } as unknown as MetadataChange);
}

Deno.test("tier: remote directories of unknown topics are deleted on the second scan that finds them", async () => {
  const { leftovers, folders } = await world({ isShared: false });
  assert.deepEqual(await folders(1), ["clusters", "gone", "mine", "orders"]);
  assert.deepEqual(await folders(1), ["clusters", "mine", "orders"]);
  leftovers.stop();
});

Deno.test("tier: directories of unknown topics are not deleted from remote storage that already held data when the cluster first used it", async () => {
  const { leftovers, folders } = await world({ isShared: true });
  assert.deepEqual(await folders(5), ["clusters", "gone", "mine", "orders"]);
  leftovers.stop();
});

Deno.test("tier: a deleted topic's partitions are removed from remote storage ten at a time (remote.log.manager.expiration.thread.pool.size), and no removal starts after a stop", async () => {
  const { leftovers, pass, store } = await world({ isShared: true });
  const running: (() => void)[] = [];
  store.removeFolder = () => new Promise((resolve) => running.push(() => resolve(1)));
  deleteTopic(leftovers, 100);
  await pass(0);
  assert.equal(running.length, 10);
  running.shift()!();
  await pass(0);
  assert.equal(running.length, 10);
  leftovers.stop();
  for (const finish of running.splice(0)) finish();
  await pass(0);
  assert.equal(running.length, 0);
});

for (const failures of [1, 3]) {
  Deno.test(`tier: in shared object storage, the removal of a deleted partition's objects is retried and succeeds after ${failures} failures`, async () => {
    const { leftovers, pass, store, warnings } = await world({ isShared: true });
    const removeFolder = store.removeFolder.bind(store);
    let attempts = 0;
    store.removeFolder = (prefix, isOwn) =>
      ++attempts > failures
        ? removeFolder(prefix, isOwn)
        : Promise.reject(new StoreError("503 SlowDown", { isTransient: true }));
    deleteTopic(leftovers, 1);
    for (let step = 0; step < 10; step++) await pass(30_000);
    assert.deepEqual(await store.list(`gone-${deleted}/0/`), []);
    assert.equal(attempts, failures + 1);
    // Only an outage that lasts is reported.
    assert.equal(warnings.length, failures > 1 ? 1 : 0);
    leftovers.stop();
  });
}

Deno.test("tier: the files of other programs stay, in a deleted topic's folder and in one that is named like it", async () => {
  const { leftovers, folders, store } = await world({ isShared: false });
  const others = [
    `gone-${deleted}/0/2025.log`,
    `gone-${deleted}/notes.txt`,
    "tax-returns-for-2024-final/a.pdf",
  ];
  for (const key of others) await store.put(key, contentOf(new Uint8Array(1)));
  deleteTopic(leftovers, 1);
  await folders(3);
  const left = [...await store.list(`gone-${deleted}/`), ...await store.list("tax-returns-for-2024-final/")];
  assert.deepEqual(left.map(({ key }) => key).sort(), others);
  leftovers.stop();
});
