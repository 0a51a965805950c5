/** An append to a page that is not in the page cache blocks the event loop until the disk has read that page. */

import assert from "node:assert/strict";
import { METADATA_LOG } from "../../../src/quorum/files/metadata_log.ts";
import { DiskError, type DiskFile, type OpenOptions } from "../../../src/platform/disk.ts";
import { CrashDisk } from "../../harness/crash_disk.ts";
import { Cluster } from "./cluster.ts";

/** Evicts the pages of the metadata log as soon as they are synced. */
class EvictingDisk extends CrashDisk {
  appends = 0;
  /** The appends that had to wait for a read. */
  blockedAppends = 0;
  /** Awaited by each asynchronous read of an evicted page. */
  onLoad = () => Promise.resolve();

  override open(path: string, options?: OpenOptions): DiskFile {
    const file = super.open(path, options);
    if (!path.includes(METADATA_LOG) || !path.endsWith(".log")) return file;
    const [read, write, sync] = [file.read.bind(file), file.write.bind(file), file.sync.bind(file)];
    let isCached = true;
    return Object.assign(
      file,
      {
        isEvicted: () => !isCached,
        read: async (target, position) => {
          if (!isCached) await this.onLoad();
          isCached = true;
          return await read(target, position);
        },
        write: (bytes, position) => {
          this.appends++;
          if (!isCached) this.blockedAppends++;
          isCached = true;
          write(bytes, position);
        },
        sync: async () => {
          const { size } = file;
          await sync();
          if (size > 0 && file.size === size) isCached = false;
        },
      } satisfies Partial<DiskFile>,
    );
  }
}

async function startCluster() {
  const disks = [1, 2, 3].map(() => new EvictingDisk());
  const cluster = await Cluster.start({}, disks);
  await cluster.pass(1000);
  for (const disk of disks) disk.appends = disk.blockedAppends = 0;
  return { cluster, disks, leaderDisk: disks[cluster.active! - 1]! };
}

Deno.test("the leader and the followers load an evicted end of the metadata log before they append to it", async () => {
  const { cluster, disks } = await startCluster();
  await cluster.until(() => disks.every(({ appends }) => appends >= 5));
  assert.deepEqual(disks.map(({ blockedAppends }) => blockedAppends), [0, 0, 0]);
  await cluster.stop();
});

Deno.test("the metadata log is still appended to if loading its end fails", async () => {
  const { cluster, leaderDisk } = await startCluster();
  leaderDisk.onLoad = () => Promise.reject(new DiskError("io", METADATA_LOG, "read: input/output error"));
  await cluster.until(() => leaderDisk.blockedAppends >= 2);
  await cluster.stop();
});

Deno.test("a node that stops while it loads the end of the metadata log appends nothing more", async () => {
  const { cluster, leaderDisk } = await startCluster();
  const loaded = Promise.withResolvers<void>();
  let isLoading = false;
  leaderDisk.onLoad = () => {
    isLoading = true;
    return loaded.promise;
  };
  await cluster.until(() => isLoading);
  const { appends } = leaderDisk;
  await cluster.stop();
  loaded.resolve();
  await cluster.pass(100);
  assert.equal(leaderDisk.appends, appends);
});
