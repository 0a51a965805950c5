/** `sluice group wait`. */

import { MAX_WAIT_MS, waitForGroup } from "../../tools/admin/test_controls/wait_for_group.ts";
import { UsageError } from "../../common/core/errors.ts";
import { connectionFlagsWithTimeout } from "../shared/connection/flags.ts";
import { outputFlags, printJson } from "../shared/terminal/output.ts";
import {
  argument,
  duration,
  integer,
  message,
  multiple,
  option,
  optional,
  string,
} from "../shared/values/options.ts";
import { commandOf } from "../operation_command.ts";

export const waitCommand = commandOf(waitForGroup, {
  options: {
    group: argument(string({ metavar: "GROUP" })),
    members: optional(option("--members", integer({ metavar: "N", min: 0 }), {
      description:
        message`Wait until the group is stable with exactly this many members, and all its partitions are assigned.`,
    })),
    lag: optional(option("--lag", integer({ metavar: "N", min: 0 }), {
      description: message`Wait until the committed offsets are at most this far behind in total.`,
    })),
    topics: multiple(option("--topic", string({ metavar: "TOPIC" }), {
      description:
        message`A topic that the group must have consumed, even if no member subscribes to it now. May be repeated. With this, --lag is 0 by default.`,
    })),
    timeoutMs: optional(option("--timeout", duration, {
      description: message`Fail after this time, and say what was still missing (default: 30s).`,
    })),
  },
  sharedOptions: { ...connectionFlagsWithTimeout("--connect-timeout"), ...outputFlags },
  description:
    message`Waits until a group of any type has a number of members, has caught up, or both. Without --members, --lag and --topic, it waits for a stable group with any members. It also works with Apache Kafka.`,
  examples: [
    ["sluice group wait billing --members 2", "Wait for the end of a rebalance"],
    ["sluice group wait billing --lag 0 --topic orders", "Wait until all records are read and committed"],
  ],
  input(values) {
    const { timeoutMs = 1 } = values;
    if (timeoutMs >= 1 && timeoutMs <= MAX_WAIT_MS) return values;
    throw new UsageError(`invalid --timeout of ${timeoutMs} ms; expected 1 ms to 24 hours`);
  },
  async show(reached, context) {
    if (context.isJson) await printJson(context, reached);
  },
});
