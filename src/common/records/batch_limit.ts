/** The size of the largest batch that a topic takes. */

export interface BatchLimit {
  /** The topic config that sets the limit. */
  readonly config: "max.message.bytes" | "segment.bytes";
  readonly bytes: number;
}

/** `bytesOf` returns the value that a config has for the topic. */
export function batchLimitOf(bytesOf: (config: BatchLimit["config"]) => number): BatchLimit {
  const config = bytesOf("segment.bytes") < bytesOf("max.message.bytes")
    ? "segment.bytes"
    : "max.message.bytes";
  return { config, bytes: bytesOf(config) };
}
