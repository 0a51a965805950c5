/**
 * Decides the log start offset when a log is opened. Normally it is the higher of the offsets in the checkpoint and in
 * the log's inventory file (`trimmedTo`). After a clean shutdown, it is cross-checked against the first leader epoch,
 * so that a corrupt checkpoint deletes no records. A "trim" is a DeleteRecords request. Does no I/O.
 */

import { LEADER_EPOCH_CHECKPOINT, LOG_START_OFFSET_CHECKPOINT } from "../files/file_names.ts";
import { decide, START_CASES } from "./recovery_table.ts";
import type { SavedState } from "./saved_state.ts";

export interface LogStart {
  /** The records below this offset were deleted on purpose. */
  readonly offset: number;
  /** The files should have records from this offset on; null if the leader epochs, which show that, are lost. */
  readonly heldFrom: number | null;
  readonly warning: string | null;
}

/** `firstBase` is the base offset of the first segment; Infinity if there is none. */
export function decideStart(saved: SavedState, firstBase: number): LogStart {
  const { directory, trimmedTo } = saved;
  const savedStart = Math.max(saved.logStartOffset, trimmedTo);
  const epochStart = saved.savedEpochs[0]?.startOffset;
  if (epochStart === undefined) return { offset: savedStart, heldFrom: null, warning: null };
  const provenStart = Math.max(epochStart, firstBase, trimmedTo);
  const action = decide(START_CASES, {
    isClean: saved.shutdown.isClean,
    isAheadOfEpochs: savedStart > provenStart,
    mayHaveLostTrim: saved.expected.isStartLost && epochStart > Math.max(firstBase, trimmedTo),
  });
  const startAt = (offset: number, warning: string | null) => ({
    offset,
    heldFrom: Math.max(offset, Math.min(epochStart, firstBase)),
    warning,
  });
  switch (action) {
    case "use saved start":
      return startAt(savedStart, null);
    case "use epoch start":
      return startAt(
        provenStart,
        `ignored the start offset ${savedStart} in ${LOG_START_OFFSET_CHECKPOINT}: ${LEADER_EPOCH_CHECKPOINT} in ` +
          `${directory} begins at ${epochStart}; if the log was trimmed, repeat "sluice topic trim"`,
      );
    case "warn of trim":
      return startAt(
        savedStart,
        `${LOG_START_OFFSET_CHECKPOINT} is missing or corrupt, so the offsets before ${provenStart} in ${directory} ` +
          'can be read again: if they were trimmed, repeat "sluice topic trim"',
      );
  }
}
