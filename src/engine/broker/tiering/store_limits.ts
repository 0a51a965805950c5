/** The limits that this broker's configs set for tiered storage: the quotas, and the size of the read caches. */

import { join } from "../../log/files/paths.ts";
import type { ReadBuffers } from "../../log/read/read_buffers.ts";
import { CachedStore, ReadCache } from "../../tier/store/cached_store.ts";
import type { ObjectStore } from "../../tier/store/object_store.ts";
import type { TieringParts } from "./tiering.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { type QuotaWindows, SampledRate } from "../../../common/security/quota/sampled_rate.ts";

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

/** The longest single sleep. The rate limit is checked again after each sleep, so a new limit takes effect soon. */
const LONGEST_WAIT_MS = 1_000;

/**
 * Limits the bytes per second that are written to or read from tiered storage (KIP-956). As in Kafka, a running
 * transfer finishes, and the next transfer waits until the rate is below the limit again.
 */
export class StoreQuota {
  readonly #platform: { readonly clock: Clock; readonly timers: Timers };
  readonly #limit: () => number;
  readonly #rate: SampledRate;

  constructor(
    platform: { readonly clock: Clock; readonly timers: Timers },
    windows: QuotaWindows,
    limit: () => number,
  ) {
    this.#platform = platform;
    this.#limit = limit;
    this.#rate = new SampledRate(windows, 1);
  }

  /** How long the next transfer has to wait, in milliseconds. */
  get waitMs(): number {
    return this.#rate.waitMs(this.#limit(), this.#platform.clock.monotonicMs());
  }

  record(bytes: number): void {
    this.#rate.record(bytes, this.#platform.clock.monotonicMs());
  }

  /**
   * Waits until the rate is within the limit, then counts `bytes` in advance. Their size delays only later transfers.
   */
  async take(bytes: number): Promise<void> {
    for (let { waitMs } = this; waitMs > 0; { waitMs } = this) {
      await this.#platform.timers.sleep(Math.min(waitMs, LONGEST_WAIT_MS));
    }
    this.record(bytes);
  }
}
