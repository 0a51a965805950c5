/** How `topic undelete` and `topic delete --purge` choose deleted topics. */

import { UsageError } from "../../common/core/errors.ts";
import { type message, option, optional, string } from "../shared/values/options.ts";
import { isPattern } from "../shared/values/partitions.ts";

export const deletedTopicId = (description: ReturnType<typeof message>) =>
  optional(option("--id", string({ metavar: "ID" }), { description }));

/** Returns the value of a flag that makes sense only for a single topic. */
export function forOneTopic<T>(flag: string, value: T | undefined, names: readonly string[]): T | undefined {
  if (value === undefined || names.length === 1 && !isPattern(names[0]!)) return value;
  throw new UsageError(`${flag} needs the name of one topic, but got ${names.join(" ")}`);
}
