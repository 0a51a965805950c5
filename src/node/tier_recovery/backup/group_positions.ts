/**
 * Encodes the offsets that a coordinator has as batches of its log, from which they can be restored. Groups may commit
 * meanwhile, so the result may mix older and newer offsets. Still, every offset in the result was valid at some time.
 */

import { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { offsetCommitRecord } from "../../../engine/coordinator/group/records.ts";
import { firstSnapshot } from "../../../engine/coordinator/share/state_requests.ts";
import type { KeyValue } from "../../../engine/broker/coordination/shard_writer.ts";
import { encodeGroupRecord } from "../../../engine/broker/groups/group_records.ts";
import type { GroupRunner } from "../../../engine/broker/groups/group_runner.ts";
import { encodeStateRecord, type StateRunner } from "../../../engine/broker/shares/state_coordinator.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";

/**
 * The approximate size at which a batch is finished. It is small, because `max.message.bytes` may be low when the batch
 * is restored.
 */
const BATCH_BYTES = 256 * 1024;

/** Yields a record of `__consumer_offsets` for each committed offset. */
export function* committedOffsets({ shard }: Pick<GroupRunner, "shard">): Generator<KeyValue> {
  for (const [group, topics] of shard.committed()) {
    for (const [topic, partitions] of topics) {
      for (const [partition, value] of partitions) {
        yield encodeGroupRecord(offsetCommitRecord({ group, topic, partition }, value));
      }
    }
  }
}

/** Yields a record of `__share_group_state` for the start offset of each share partition. */
export function* shareStartOffsets(
  { shard }: Pick<StateRunner, "shard">,
  wallMs: number,
): Generator<KeyValue> {
  for (const { key, startOffset } of shard.states) {
    yield encodeStateRecord(firstSnapshot(key, startOffset, wallMs));
  }
}

export async function encodePositions(
  records: Iterable<KeyValue>,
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
  for (const record of records) {
    builder.append({ timestamp: clock.wallMs(), ...record });
    if (builder.uncompressedBytes < BATCH_BYTES) continue;
    close();
    await timers.yield();
  }
  close();
  return batches.toBytes();
}
