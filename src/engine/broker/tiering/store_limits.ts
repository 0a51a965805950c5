/** The limits that this broker's configs set for remote storage: the quotas, and the size of the read caches. */

import { join } from "../../log/files/paths.ts";
import type { ReadBuffers } from "../../log/read/read_buffers.ts";
import { CachedStore } from "../../tier/store/cached_store.ts";
import type { ObjectStore } from "../../tier/store/object_store.ts";
import { ReadCache } from "../../tier/store/read_cache.ts";
import { StoreQuota } from "./store_quota.ts";
import type { TieringParts } from "./tiering.ts";

const BATCHES_FILE = ".sluice_remote_reads";
const INDEXES_FILE = ".sluice_remote_indexes";

export class StoreLimits {
  /** The object store, wrapped with the caches. Partitions read through it. */
  readonly store: ObjectStore;
  readonly copies: StoreQuota;
  readonly reads: StoreQuota;
  readonly #caches: readonly ReadCache[];

  constructor(parts: TieringParts, buffers: ReadBuffers) {
    const { config, platform, store } = parts;
    this.copies = new StoreQuota(platform, {
      count: config.get("remote.log.manager.copy.quota.window.num"),
      sizeMs: config.get("remote.log.manager.copy.quota.window.size.seconds") * 1000,
    }, () => config.get("remote.log.manager.copy.max.bytes.per.second"));
    this.reads = new StoreQuota(platform, {
      count: config.get("remote.log.manager.fetch.quota.window.num"),
      sizeMs: config.get("remote.log.manager.fetch.quota.window.size.seconds") * 1000,
    }, () => config.get("remote.log.manager.fetch.max.bytes.per.second"));
    const indexes = cacheIn(
      parts,
      INDEXES_FILE,
      () => config.get("remote.log.index.file.cache.total.size.bytes"),
    );
    // Batches in a local directory need no disk cache, because the page cache holds them.
    const isFolder = config.get("remote.storage.url")?.startsWith("file:") === true;
    const batches = isFolder
      ? null
      : cacheIn(parts, BATCHES_FILE, () => config.get("remote.storage.cache.size.bytes"));
    this.#caches = batches === null ? [indexes] : [indexes, batches];
    const onRead = (bytes: number) => this.reads.record(bytes);
    this.store = new CachedStore({ store, batches, indexes, buffers, onRead });
  }

  /** Shrinks the caches to their present limits. */
  fit(): void {
    for (const cache of this.#caches) cache.fit();
  }

  close(): void {
    for (const cache of this.#caches) cache.close();
  }
}

function cacheIn(
  { platform, replicas, logger, config }: TieringParts,
  name: string,
  maxBytes: () => number,
): ReadCache {
  const path = join(replicas.directories[0]!, name);
  return new ReadCache({
    disk: platform.disk,
    path,
    maxBytes,
    writesBack: () => platform.disk.writeBackBytes !== undefined && config.get("log.write.back.enable"),
    onFailed: (reason) => {
      logger.warn("the disk cache of remote storage is disabled", { path, reason });
    },
  });
}
