/**
 * Tells read-only nodes which partitions have changed in the object store, so that they need not list every partition.
 * Each broker maintains the object `clusters/CLUSTERID.changes/NODE`. This object holds a version for each partition
 * that the broker leads.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { addTo } from "../../../common/core/collections/lists.ts";
import { decodeCheckpoint, encodeCheckpoint } from "../../log/files/checkpoint_file.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { CLUSTERS } from "../../tier/store/marked_store.ts";
import { contentOf, getIfPresent, type ObjectStore, StoreError } from "../../tier/store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../tier/store/store_warnings.ts";
import type { TieringParts } from "./tiering.ts";

/** The change list is uploaded at most this many times per `remote.log.manager.task.interval.ms`. */
const WRITES_PER_INTERVAL = 6;

function folderOf(clusterId: string): string {
  return `${CLUSTERS}${clusterId}.changes/`;
}

export class ChangesWriter {
  readonly #parts: TieringParts;
  #lastUploaded = "";
  readonly #warning: StoreWarning;
  #timer: Timer | null = null;
  #isDue = false;
  #isStopped = false;

  constructor(parts: TieringParts) {
    this.#parts = parts;
    this.#warning = storeWarning(
      parts,
      "failed to upload the list of recent changes to remote storage; read-only nodes may see new data late",
    );
  }

  /** Schedules an upload of the change list, because a partition may have changed in the object store. */
  onWorked(): void {
    const { platform, config } = this.#parts;
    this.#isDue = true;
    if (this.#timer !== null || this.#isStopped) return;
    const delayMs = config.get("remote.log.manager.task.interval.ms") / WRITES_PER_INTERVAL;
    this.#timer = platform.timers.after(Math.ceil(delayMs), () => {
      this.#isDue = false;
      void this.#write().finally(() => {
        this.#timer = null;
        if (this.#isDue) this.onWorked();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #write(): Promise<void> {
    const { replicas, store, metadata, nodeId } = this.#parts;
    const lines = [...replicas.partitions()]
      .flatMap(({ tier, topicId, index }) =>
        tier?.isLoaded === true ? `${topicId} ${index} ${tier.version}` : []
      );
    if (lines.join() === this.#lastUploaded) return;
    try {
      await store.put(folderOf(metadata.image.clusterId) + nodeId, contentOf(encodeCheckpoint(lines)));
      this.#lastUploaded = lines.join();
      this.#warning.onSuccess();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#warning.onFailure(error);
    }
  }
}

/**
 * Returns a string that changes whenever a partition changes in tiered storage. It combines the version numbers that
 * the brokers have published for the partition.
 */
export type VersionOf = (topicId: Uuid, index: number) => string;

/**
 * Reads the change lists of all brokers, and returns a function that looks up a partition's version. Throws StoreError.
 */
export async function readChanges(store: ObjectStore, clusterId: string): Promise<VersionOf> {
  const folder = folderOf(clusterId);
  const keys = (await store.list(folder, { after: folder })).map(({ key }) => key).filter((key) =>
    /\/\d+$/.test(key)
  );
  const versions = new Map<string, string[]>();
  for (const key of keys.sort()) {
    try {
      const entries = decodeCheckpoint(await getIfPresent(store, key) ?? new Uint8Array(0), 3);
      for (const [topicId, index, version] of entries) addTo(versions, `${topicId} ${index}`, version!);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw new StoreError(`cannot read ${key}: ${error.message}; delete the object if the error persists`);
    }
  }
  return (topicId, index) => versions.get(`${topicId} ${index}`)?.join() ?? "";
}
