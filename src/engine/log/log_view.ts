/**
 * A read-only view of a {@link PartitionLog} for its components, such as the inventory. That class documents each
 * member.
 */

import type { Uuid } from "../../common/core/ids.ts";
import type { SavedBounds } from "./compaction/compaction_bounds.ts";
import type { KnownIntegrity } from "./corruption/integrity.ts";
import type { KnownEpochs } from "./files/leader_epoch_cache.ts";
import type { LogConfig } from "./log_config.ts";
import type { LogContext } from "./log_context.ts";
import type { KnownProducers } from "./producers/producer_state.ts";
import type { SegmentList } from "./segments/log_segments.ts";
import type { Segment } from "./segments/segment.ts";

export interface LogView {
  readonly context: LogContext;
  readonly directory: string;
  readonly name: string;
  readonly topicId: Uuid | null;
  readonly config: LogConfig;
  readonly closed: boolean;
  readonly isRepairable: boolean;
  readonly segments: SegmentList;
  readonly epochs: KnownEpochs;
  readonly producers: KnownProducers;
  readonly integrity: KnownIntegrity;
  readonly compaction: SavedBounds;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly firstDirtyOffset: number;
  endOf(segment: Segment): number;
}
