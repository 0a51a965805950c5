/** Opens the metadata log of a stopped node, for commands that work on its directories. */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { type Logger, silentLogger } from "../../common/core/logger.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { readMetaProperties } from "../quorum/files/meta_properties.ts";
import { METADATA_LOG, MetadataLog } from "../quorum/files/metadata_log.ts";
import { startImageOf } from "../quorum/snapshots/snapshot_image.ts";
import { imageOfLog } from "../quorum/commit_log.ts";

export type Machine = Pick<Platform, "disk" | "clock" | "timers" | "random">;

/** Runs `task` with the metadata log in a directory, and closes the log. */
export async function withMetadataLog<T>(
  machine: Machine,
  { directory, logger }: { readonly directory: string; readonly logger: Logger },
  task: (log: MetadataLog) => Promise<T>,
): Promise<T> {
  const log = await MetadataLog.open(machine, {
    dataDirectory: directory,
    config: BrokerConfig.of({}),
    logger,
  });
  try {
    return await task(log);
  } finally {
    await log.close();
  }
}

/**
 * Loads the metadata image from the directories of a stopped node. Throws {@link UsageError} if none of them has the
 * metadata log.
 */
export function readStoppedImage(machine: Machine, directories: readonly string[]): Promise<MetadataImage> {
  const directory = directories.find((path) => machine.disk.exists(`${path}/${METADATA_LOG}`));
  const meta = directory === undefined ? null : readMetaProperties(machine, directory);
  if (directory === undefined || meta === null) {
    throw new UsageError(
      `no metadata log found in ${directories.join(", ")}; pass all data directories of the node`,
    );
  }
  return withMetadataLog(
    machine,
    { directory, logger: silentLogger },
    async (log) => {
      const snapshot = log.loadNewestSnapshot();
      const latestSnapshot = log.newestSnapshot;
      // The records before a snapshot are not read, because they may be corrupt without harm.
      const { firstBatch } = latestSnapshot?.offset === 0
        ? await log.summarize(snapshot)
        : { firstBatch: null };
      const { image } = startImageOf(meta.clusterId, { latestSnapshot, firstBatch }, snapshot);
      return await imageOfLog(log, image, machine);
    },
  );
}
