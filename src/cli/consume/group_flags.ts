/** The flags of `sluice consume` that make it a member of a group. */

import { assignorNames } from "../../client/group/assignors/names.ts";
import {
  choice,
  duration,
  message,
  option,
  optional,
  string,
  withDefault,
} from "../shared/values/options.ts";

const SESSION_TIMEOUT_MS = 45_000;

export const groupFlags = {
  group: optional(option("-g", "--group", string({ metavar: "GROUP" }), {
    description:
      message`Read as a member of this consumer group: start at its committed offsets, and commit the printed records. --from applies to partitions without a committed offset.`,
  })),
  assignor: withDefault(
    option("--assignor", choice(assignorNames, { metavar: "NAME" }), {
      description:
        message`The partition assignment strategy. All members of the group must support a common one.`,
    }),
    "range" as const,
  ),
  sessionTimeoutMs: withDefault(
    option("--session-timeout", duration, {
      description:
        message`The session timeout, after which the other members take over the partitions of this one.`,
    }),
    SESSION_TIMEOUT_MS,
  ),
};
