/**
 * Handles produced batches that take long to decompress, without blocking other requests. All batches of a topic with
 * schema validation take this path too.
 *
 * Before the append, such a batch is decompressed, validated, and compressed with the topic's codec. A batch in a
 * variant of its codec that some consumers cannot read is compressed again too.
 */

import type { TopicConfig } from "../../../common/config/table.ts";
import type { AppendRefused } from "../../log/append/append_result.ts";
import type { LogConfig } from "../../log/log_config.ts";
import { checkInSlices, decompressionRefusal } from "../../log/append/sent_records.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { BatchCursor, type BatchView } from "../../../common/records/batch.ts";
import { isPortable } from "../../../common/records/compression/codec.ts";
import { compressPayload, decompressPayload } from "../../../common/records/compression/in_slices.ts";
import { compressionOf } from "../../../common/records/record.ts";
import { rewriteBatch, withPayload } from "../../../common/records/rewrite_batch.ts";
import {
  isDense,
  type ReadyBatch,
  type Recompression,
  recompressionOf,
  refuseRecompression,
} from "./recompression.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";

/** Handles one batch at a time, to limit memory use. */
class BatchQueue extends LimitedRuns {
  /** Writing to new memory costs more than fast codecs do. The garbage collector frees the buffer when it is unused. */
  #buffer: WeakRef<ArrayBuffer> | undefined;

  constructor() {
    super(1);
  }

  readonly allocate = (length: number): Uint8Array<ArrayBuffer> => {
    const kept = this.#buffer?.deref();
    if (kept !== undefined && kept.byteLength >= length) return new Uint8Array(kept);
    const buffer = new ArrayBuffer(length);
    this.#buffer = new WeakRef(buffer);
    return new Uint8Array(buffer);
  };
}

export class LongBatches {
  readonly #work: { readonly loop: Platform; readonly what: string };
  /** Recompression takes seconds at a high level, which producers of other topics should not wait for. */
  readonly #queues = { checks: new BatchQueue(), recompressions: new BatchQueue() };

  /** `what` is the label under which this work appears in metrics. */
  constructor(platform: Platform, what: string) {
    this.#work = { loop: platform, what };
  }

  /**
   * Queues a batch for decompression and validation. Its header and checksum must be valid. The batch is copied,
   * because the request's buffer is released if the connection closes.
   */
  prepare(
    records: Uint8Array,
    configs: { readonly topic: TopicConfig | undefined; readonly log: LogConfig },
  ): Promise<ReadyBatch | AppendRefused> {
    const own = records.slice();
    const recompression = configs.topic === undefined ? null : recompressionOf(own, configs.topic);
    const queue = recompression === null ? this.#queues.checks : this.#queues.recompressions;
    return queue.run(() => this.#prepare(own, recompression, { config: configs.log, queue }));
  }

  async #prepare(
    records: Uint8Array,
    recompression: Recompression | null,
    { config, queue: { allocate } }: { readonly config: LogConfig; readonly queue: BatchQueue },
  ): Promise<ReadyBatch | AppendRefused> {
    const batch = new BatchCursor(records);
    batch.next();
    const maxOutputBytes = recompression?.mostBytes ?? config.maxDecompressedBatchBytes;
    try {
      // Small batches are handled synchronously below, and a long queue of them must not block the event loop.
      await this.#work.loop.timers.yield(true);
      const compression = compressionOf(batch);
      const payload = await decompressPayload(compression, batch.payload, {
        ...this.#work,
        maxOutputBytes,
        allocate,
      });
      const made = recompression === null && isPortable(compression, batch.payload, payload.length)
        ? batch
        : await this.#recompress(payload, recompression ?? { batch, compression });
      const nowMs = this.#work.loop.clock.wallMs();
      const checked = await checkInSlices(made, payload, { ...this.#work, config, nowMs });
      return "error" in checked ? checked : { records: made.bytes, checked };
    } catch (error) {
      return recompression === null
        ? decompressionRefusal(error, maxOutputBytes)
        : refuseRecompression(error);
    }
  }

  async #recompress(payload: Uint8Array, wanted: Omit<Recompression, "mostBytes">): Promise<BatchView> {
    const { batch, compression, compressionLevel: level } = wanted;
    const made = new BatchCursor(
      isDense(batch)
        ? withPayload(
          batch,
          await compressPayload(compression, payload, { ...this.#work, level }),
          compression,
        )
        : rewriteBatch(batch, payload, wanted),
    );
    made.next();
    return made;
  }
}
