/** Flags of the commands that move replicas. */

import { parseRate } from "../../../common/config/units.ts";
import { message, option, optional, toggle, valueOf } from "../values/options.ts";

export const moveFlags = {
  throttle: optional(option("--throttle", valueOf("RATE", parseRate), {
    description:
      message`Bytes per second that each broker may copy, such as 10MiB; capped by its rebalance.throttle.bytes.per.second.`,
  })),
  wait: toggle("--wait", message`Wait for the reassignments to finish, and show their progress.`),
};

export const forceFlag = toggle(
  "--force",
  message`Continue even if a broker with a shorter retention or a smaller disk would delete records.`,
);
