/** Sets up a read-only node on its first start. Such a node serves the tiered storage of another cluster. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { nodeId } from "../../../common/core/ids.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { hasMetaProperties } from "../../../engine/quorum/files/meta_properties.ts";
import { openStore } from "../../../engine/tier/store/open_store.ts";
import type { NodeDirectories } from "../../../engine/data_dir/directories.ts";
import { storeSettings } from "../store_settings.ts";
import { writeDirectory } from "../../restore/data_directory.ts";
import { findCluster } from "./stored_cluster.ts";
import { storedSnapshot } from "./stored_snapshot.ts";

/**
 * Builds the node's data directory from tiered storage, unless it already exists. Throws {@link UsageError} if the
 * object store has no cluster. Also throws `StoreError` and `DiskError`.
 */
export async function beginFollowing(
  config: BrokerConfig,
  { metadata: directory, logs }: NodeDirectories,
  platform: Platform,
): Promise<void> {
  if (hasMetaProperties(platform.disk, directory)) return;
  if (directory !== logs[0]) {
    throw new UsageError(
      "remote.storage.read.only=true requires the metadata log to be in the first directory of log.dirs",
    );
  }
  const url = config.get("remote.storage.url");
  if (url === null) {
    throw new UsageError("remote.storage.read.only=true requires remote.storage.url, which is not set");
  }
  const store = await openStore({ url, ...storeSettings(config) }, platform);
  const cluster = await findCluster(store, config.get("cluster.id") ?? undefined, platform);
  await writeDirectory(storedSnapshot(cluster, { isAlone: true }), platform, {
    directory,
    nodeId: nodeId(config.get("node.id")),
  });
}
