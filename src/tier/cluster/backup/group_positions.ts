/**
 * Encodes the committed offsets of a coordinator as `__consumer_offsets` batches. The offsets can be restored from
 * these batches.
 */

import { ByteWriter } from "../../../core/bytes/bytes.ts";
import { offsetCommitRecord } from "../../../coordinator/group/records.ts";
import { encodeGroupRecord } from "../../../broker/groups/group_records.ts";
import type { GroupRunner } from "../../../broker/groups/group_runner.ts";
import type { Platform } from "../../../platform/platform.ts";
import { BatchBuilder } from "../../../records/batch_builder.ts";

/**
 * The approximate size at which a batch is finished. It is small, because `max.message.bytes` may be low when the batch
 * is restored.
 */
const BATCH_BYTES = 256 * 1024;

/**
 * Encodes all committed offsets of a coordinator as record batches. Groups may commit while this runs, so the result
 * may mix older and newer offsets. Still, every offset in the result was committed at some time.
 */
export async function encodePositions(
  { shard }: Pick<GroupRunner, "shard">,
  { clock, timers }: Pick<Platform, "clock" | "timers">,
): Promise<Uint8Array> {
  const batches = new ByteWriter(1024);
  const builder = new BatchBuilder();
  let baseOffset = 0;
  const close = () => {
    if (builder.count === 0) return;
    batches.writeRaw(builder.build());
    baseOffset += builder.count;
    builder.reset({ baseOffset });
  };
  for (const [group, topics] of shard.committed()) {
    for (const [topic, partitions] of topics) {
      for (const [partition, value] of partitions) {
        const record = encodeGroupRecord(offsetCommitRecord({ group, topic, partition }, value));
        builder.append({ timestamp: clock.wallMs(), ...record });
      }
      if (builder.uncompressedBytes < BATCH_BYTES) continue;
      close();
      await timers.yield();
    }
  }
  close();
  return batches.toBytes();
}
