/** Flags of the commands that move replicas. */

import { parseSize } from "../../../config/units.ts";
import { UsageError } from "../../../core/errors.ts";
import { message, option, optional, toggle, valueOf } from "../values/options.ts";

/** Parses a rate in bytes per second: `50MiB`, `1GB`, or a plain number. */
export function parseRate(text: string): number {
  const bytes = /^\d{1,15}$/.test(text) ? Number(text) : parseSize(text.replace(/\/s$/, ""));
  if (bytes !== null && bytes > 0) return bytes;
  throw new UsageError(`invalid rate "${text}"; expected bytes per second, such as 50MiB`);
}

export const moveFlags = {
  throttle: optional(option("--throttle", valueOf("RATE", parseRate), {
    description:
      message`Bytes per second that each broker may copy, such as 10MiB; capped by its rebalance.throttle.bytes.per.second.`,
  })),
  wait: toggle("--wait", message`Wait for the moves to finish, and show their progress.`),
};
