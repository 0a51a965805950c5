/**
 * Handles produced batches that take long to decompress, without blocking other requests. All batches of a topic with
 * schema validation take this path too.
 *
 * Before the append, such a batch is decompressed, validated, and compressed with the topic's codec. Only one batch is
 * handled at a time, to limit memory use.
 */

import type { TopicConfig } from "../../config/table.ts";
import type { AppendRefused } from "../../log/append/append_result.ts";
import type { LogConfig } from "../../log/log_config.ts";
import { checkInSlices, decompressionRefusal } from "../../log/append/sent_records.ts";
import type { Platform } from "../../platform/platform.ts";
import { BatchCursor, type BatchView } from "../../records/batch.ts";
import { discard } from "../../records/compression/codec.ts";
import { compressInSlices, decompressInSlices } from "../../records/compression/in_slices.ts";
import { compressionOf } from "../../records/record.ts";
import { rewriteBatch, withPayload } from "../../records/rewrite_batch.ts";
import {
  isDense,
  type ReadyBatch,
  type Recompression,
  recompressionOf,
  refuseRecompression,
} from "./recompression.ts";

export class LongBatches {
  readonly #work: { readonly loop: Platform; readonly what: string };
  /** Settles when the previous batch is done. Never rejects. */
  #last: Promise<unknown> = Promise.resolve();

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
    const prepared = this.#last.then(() => this.#prepare(own, configs));
    this.#last = prepared.catch(() => {});
    return prepared;
  }

  async #prepare(
    records: Uint8Array,
    { topic, log: config }: { readonly topic: TopicConfig | undefined; readonly log: LogConfig },
  ): Promise<ReadyBatch | AppendRefused> {
    const recompression = topic === undefined ? null : recompressionOf(records, topic);
    const batch = new BatchCursor(records);
    batch.next();
    const maxOutputBytes = recompression?.mostBytes ?? config.maxDecompressedBatchBytes;
    let payload: Uint8Array | undefined;
    try {
      payload = await decompressInSlices(compressionOf(batch), batch.payload, {
        ...this.#work,
        maxOutputBytes,
      });
      const made = recompression === null ? batch : await this.#recompress(payload, recompression);
      const nowMs = this.#work.loop.clock.wallMs();
      const checked = await checkInSlices(made, payload, { ...this.#work, config, nowMs });
      return "error" in checked ? checked : { records: made.bytes, checked };
    } catch (error) {
      return recompression === null
        ? decompressionRefusal(error, maxOutputBytes)
        : refuseRecompression(error);
    } finally {
      if (payload !== undefined) discard(payload, batch.payload);
    }
  }

  async #recompress(payload: Uint8Array, wanted: Recompression): Promise<BatchView> {
    const { batch, compression, compressionLevel: level } = wanted;
    const made = new BatchCursor(
      isDense(batch)
        ? withPayload(
          batch,
          await compressInSlices(compression, payload, { ...this.#work, level }),
          compression,
        )
        : rewriteBatch(batch, payload, wanted),
    );
    made.next();
    return made;
  }
}
