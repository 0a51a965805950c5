/** Converts the options of `connect` to the settings of the client's producers. */

import type { ConnectOptions } from "./index.d.cts";
import { crcPartitionOfKey, partitionOfKey } from "../../client/partitioner.ts";
import {
  defaultProducerOptions,
  GROWN_BATCH_BYTES,
  type ProducerOptions,
} from "../../client/producer/options.ts";
import { SendBuffer } from "../../client/producer/send_buffer.ts";
import { parseSize } from "../../common/config/units.ts";
import { UsageError } from "../../common/core/errors.ts";
import { durationMsOf, timeoutMsOf } from "./durations.ts";

const SEND_BUFFER_BYTES = 268_435_456;

/** The settings that the client's own producer and those of its transactions share. */
export function sendSettingsOf(options: ConnectOptions, requestTimeoutMs: number) {
  const { compression = "none", linger = 0, deliveryTimeout = defaultProducerOptions.deliveryTimeoutMs } =
    options;
  const lingerMs = durationMsOf(linger, "connect: linger");
  return {
    compression,
    lingerMs,
    requestTimeoutMs,
    deliveryTimeoutMs: timeoutMsOf(deliveryTimeout, "connect: deliveryTimeout", lingerMs + 1),
    partitioner: partitionerOf(options.partitioner),
    // Records that are sent in the same iteration of the event loop share a batch.
    isShared: true,
    batchBytes: 32_768,
    maxBatchBytes: GROWN_BATCH_BYTES,
    timesOutOnSilence: options.deliveryTimeout === undefined,
    // High enough that the topic's `max.message.bytes` is normally the effective limit.
    maxRequestBytes: 33_554_432,
    // `send` cannot make its callers wait, so records that do not fit are refused.
    bufferBytes: Infinity,
    buffer: new SendBuffer(bytesOf(options.sendBuffer ?? SEND_BUFFER_BYTES)),
  } satisfies Partial<ProducerOptions>;
}

function bytesOf(size: number | string): number {
  const bytes = typeof size === "number" ? size : parseSize(String(size));
  if (bytes !== null && Number.isSafeInteger(bytes) && bytes > 0) return bytes;
  throw new UsageError(
    `connect: sendBuffer: invalid size "${size}"; expected bytes, or a text such as 64MiB`,
  );
}

function partitionerOf(choice: ConnectOptions["partitioner"] = "java"): ProducerOptions["partitioner"] {
  if (choice === "java") return undefined;
  // librdkafka spreads the records with an empty key, too.
  if (choice === "librdkafka") {
    return ({ key }, _, count) => key?.length ? crcPartitionOfKey(key, count) : null;
  }
  return ({ key, value, headers = [] }, topic, count) =>
    choice({ topic, key, value, headers }, count) ?? (key && partitionOfKey(key, count));
}
