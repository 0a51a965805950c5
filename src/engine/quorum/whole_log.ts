/**
 * Builds a metadata image from the whole metadata log, including records that may not be committed yet. It serves
 * callers that cannot wait for a quorum: a node that is starting, and tools that read a stopped node's directory.
 */

import { DecodeError } from "../../common/core/errors.ts";
import type { Offset } from "../../common/core/ids.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { ImageLoader } from "../../common/metadata/replay/image_loader.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { CommitLog } from "./commit_log.ts";
import type { MetadataLog } from "./files/metadata_log.ts";

/**
 * Returns the image that results from applying all log records after the image `from`. Rejects if the log cannot be
 * read.
 */
export function imageOfLog(
  log: MetadataLog,
  from: MetadataImage,
  platform: Pick<Platform, "clock" | "timers">,
): Promise<MetadataImage> {
  const startOffset = from.offset + 1 as Offset;
  const endOffset = log.endOffset;
  if (endOffset <= startOffset) return Promise.resolve(from);
  const loader = new ImageLoader(from);
  const read: MetadataLog["read"] = async (offset, options) => {
    const bytes = await log.read(offset, options);
    // An empty read means that the log was truncated meanwhile. This can happen because uncommitted records are read
    // too.
    if (bytes.length === 0) {
      throw new DecodeError(`cannot read metadata log at ${offset}: it was truncated during the read`);
    }
    return bytes;
  };
  return new Promise((resolve, reject) => {
    const reader = new CommitLog({
      log: { read },
      platform,
      startOffset,
      loader,
      onBatch: (batch) => {
        if (batch.lastOffset < endOffset - 1) return;
        reader.close();
        resolve(loader.image);
      },
      onFailure: reject,
    });
    reader.commit(endOffset);
  });
}
