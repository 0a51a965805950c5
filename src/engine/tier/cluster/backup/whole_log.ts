/** Reads a whole log into memory. Use it only for small, compacted logs. */

import { replayLog } from "../../../broker/coordination/log_replay.ts";
import { ByteWriter } from "../../../../common/core/bytes/bytes.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { type Loop, runSteps } from "../../../../common/core/work/runner.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { StoreError } from "../../store/object_store.ts";

/** Reads all batches below `endOffset`. Throws StoreError if the log is being moved or its disk fails. */
export async function readWholeLog(log: PartitionLog, endOffset: number, loop: Loop): Promise<Uint8Array> {
  const bytes = new ByteWriter(1024);
  const steps = replayLog(log, (batch) => {
    if (batch.nextOffset <= endOffset) bytes.writeRaw(batch.bytes.subarray(batch.at, batch.nextAt));
  });
  try {
    await runSteps(steps, { loop, what: "tier: back up" });
  } catch (error) {
    throw new StoreError(`cannot back up ${log.name}: ${messageOf(error)}`);
  }
  return bytes.toBytes();
}
