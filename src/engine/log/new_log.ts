/** Creates a log without records. */

import type { Uuid } from "../../common/core/ids.ts";
import { boundsUpTo } from "./compaction/compaction_bounds.ts";
import { LogIntegrity } from "./corruption/integrity.ts";
import { LeaderEpochCache } from "./files/leader_epoch_cache.ts";
import type { LogConfig } from "./log_config.ts";
import type { LogContext } from "./log_context.ts";
import { PartitionLog } from "./partition_log.ts";
import { ProducerState } from "./producers/producer_state.ts";
import { createSegment, LogSegments } from "./segments/log_segments.ts";

/** Creates a log that is empty and begins at an offset. Throws DiskError. */
export function createLog(
  context: LogContext,
  options: {
    readonly directory: string;
    readonly config: LogConfig;
    readonly topicId: Uuid | null;
    readonly startOffset?: number;
    readonly isRepairable?: boolean;
  },
): PartitionLog {
  const { directory, config, topicId, startOffset = 0, isRepairable = false } = options;
  context.disk.makeDirectory(directory);
  const segment = createSegment(context, directory, startOffset);
  return new PartitionLog(context, {
    topicId,
    savedTopicId: null,
    config,
    segments: new LogSegments(context, directory, [segment]),
    logStartOffset: startOffset,
    logEndOffset: startOffset,
    highWatermark: startOffset,
    recoveryPoint: startOffset,
    firstDirtyOffset: startOffset,
    compaction: boundsUpTo(0),
    epochs: new LeaderEpochCache(),
    producers: new ProducerState(),
    namesMayBeLost: true,
    clean: false,
    isRepairable,
    integrity: new LogIntegrity(),
    inventory: null,
  });
}
