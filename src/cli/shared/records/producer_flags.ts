/** The flags of commands that send records. */

import { UsageError } from "../../../common/core/errors.ts";
import type { ValuesOf } from "../../command.ts";
import { choice, message, option, valueOf, withDefault } from "../values/options.ts";

export const producerFlags = {
  acks: withDefault(
    option("--acks", choice(["all", "-1", "1", "0"], { metavar: "ACKS" }), {
      description:
        message`The acknowledgements required for a record: all in-sync replicas (all), the leader (1) or none (0). With all, retries create no duplicates.`,
    }),
    "all" as const,
  ),
  compression: withDefault(
    option("-z", "--compression", choice(["none", "gzip", "snappy", "lz4", "zstd"], { metavar: "CODEC" }), {
      description: message`Compress batches.`,
    }),
    "none" as const,
  ),
};

export function producerOptions({ acks, compression }: ValuesOf<typeof producerFlags>) {
  return { acks: acks === "0" ? 0 : acks === "1" ? 1 : -1, compression } as const;
}

/** Parses a rate in records per second: `1000` or `1000/s`. */
function parseRate(text: string): number {
  const rate = Number(/^(\d+(?:\.\d+)?)(?:\/s)?$/.exec(text)?.[1] ?? 0);
  if (rate > 0) return rate;
  throw new UsageError(`invalid rate "${text}"; expected records per second, such as 1000 or 0.5`);
}

export const recordRate = valueOf("N/s", parseRate);
