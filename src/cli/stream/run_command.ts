/** The flags of `sluice stream run`. */

import type { ConnectionOptions } from "../../tools/access/options.ts";
import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags } from "../shared/connection/flags.ts";
import {
  argument,
  choice,
  duration,
  integer,
  message,
  option,
  optional,
  string,
  toggle,
} from "../shared/values/options.ts";
import { registryFlag } from "../shared/schemas/registry_url.ts";

export const idleTimeoutFlag = optional(option("--idle-timeout", duration, {
  description:
    message`After this idle time, window time advances with the clock so that windows close. Records that arrive afterwards may be late.`,
}));

export const stateDirFlag = optional(option("--state-dir", string({ metavar: "DIRECTORY" }), {
  description:
    message`The directory of the state stores. Default: SLUICE_STATE_DIR, or ~/.local/state/sluice/streams.`,
}));

/** The flags that control how an application runs, shared by `sluice stream run` and `sluice stream deploy`. */
export const applicationFlags = {
  guarantee: optional(
    option("--guarantee", choice(["exactly-once", "at-least-once"], { metavar: "GUARANTEE" }), {
      description:
        message`The processing guarantee: exactly-once (the default), or at-least-once, which writes without transactions.`,
    }),
  ),
  deadLetterTopic: optional(option("--dead-letter-topic", string({ metavar: "TOPIC" }), {
    description:
      message`The topic for records that cannot be parsed or make the application throw, with the reason in headers. Without it, the first such record stops the application.`,
  })),
  lateTopic: optional(option("--late-topic", string({ metavar: "TOPIC" }), {
    description:
      message`The topic for records that arrive too late for a window, a join or a history. Without it, they are dropped and counted.`,
  })),
  idleTimeout: idleTimeoutFlag,
  acceptStateChanges: toggle(
    "--accept-state-changes",
    message`Start even if stores would lose their state or get the state of another operator. Results may then be wrong.`,
  ),
  commitInterval: optional(option("--commit-interval", duration, {
    description: message`The commit interval: how often results become visible (default: 100ms).`,
  })),
  sessionTimeout: optional(option("--session-timeout", duration, {
    description:
      message`The session timeout, after which other instances take over the tasks of this one (default: 10s).`,
  })),
  standbyReplicas: optional(option("--standby-replicas", integer({ metavar: "N", min: 0 }), {
    description:
      message`The number of standby replicas of each store on other instances, for fast failover (default: 0). Use the same number on all instances.`,
  })),
  registry: registryFlag,
};

const flags = {
  file: argument(string({ metavar: "FILE" })),
  applicationId: optional(option("--application-id", string({ metavar: "NAME" }), {
    description:
      message`The application id that all instances share. It names their group and internal topics. Default: the file name without its extension.`,
  })),
  stateDir: stateDirFlag,
  ...applicationFlags,
};

export type StreamRunOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const runCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlags,
  description:
    message`Runs a TypeScript file that declares streams of "sluice/stream". Start it on several machines to share the work. Ctrl-C stops it; the next start resumes from there.`,
  examples: [
    ["sluice stream run orders.ts", "Run orders.ts against the local broker"],
    [
      "sluice stream run orders.ts --dead-letter-topic failed-orders",
      "Keep failed records in a topic and continue",
    ],
  ],
  run: async (options, context) => await (await import("./run.ts")).runStreams(options, context),
});
