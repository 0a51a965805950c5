/** `sluice stream run`: its flags. */

import { defineCommand, type ValuesOf } from "../command.ts";
import { connectionFlags, type ConnectionOptions } from "../connect.ts";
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
  valueOf,
} from "../options.ts";
import { parseUrl } from "../shared/schemas/registry_url.ts";

export const idleTimeoutFlag = optional(option("--idle-timeout", duration, {
  description:
    message`After so long without a record, the time of windows follows the clock, so that they close. Records that come later may then be late.`,
}));

export const stateDirFlag = optional(option("--state-dir", string({ metavar: "DIRECTORY" }), {
  description:
    message`Where stores are on disk. Otherwise SLUICE_STATE_DIR, or ~/.local/state/sluice/streams.`,
}));

/** How a program runs, here or deployed. */
export const programFlags = {
  guarantee: optional(
    option("--guarantee", choice(["exactly-once", "at-least-once"], { metavar: "GUARANTEE" }), {
      description:
        message`Whether a record counts exactly-once (the default) or at-least-once, which writes without transactions.`,
    }),
  ),
  deadLetterTopic: optional(option("--dead-letter-topic", string({ metavar: "TOPIC" }), {
    description:
      message`Where records go that cannot be parsed or for which the program throws, with the reason in headers. Without it the first one ends the program.`,
  })),
  lateTopic: optional(option("--late-topic", string({ metavar: "TOPIC" }), {
    description:
      message`Where records go that come too late for a window, a join or a history. They are dropped and counted otherwise.`,
  })),
  idleTimeout: idleTimeoutFlag,
  acceptStateChanges: toggle(
    "--accept-state-changes",
    message`Start although stores would lose their state or get that of another operator. Results may then be wrong.`,
  ),
  commitInterval: optional(option("--commit-interval", duration, {
    description: message`How often results become visible (100ms unless set).`,
  })),
  sessionTimeout: optional(option("--session-timeout", duration, {
    description: message`After how much silence of this instance others take over its work (10s unless set).`,
  })),
  standbyReplicas: optional(option("--standby-replicas", integer({ metavar: "N", min: 0 }), {
    description:
      message`How many other instances keep a copy of each store, so that they can take its task over at once (0 unless set). Give all instances the same number.`,
  })),
  registry: optional(option("--registry", valueOf("URL", parseUrl), {
    description:
      message`The schema registry of records that have schemas. Otherwise that of SLUICE_REGISTRY, or that of the cluster.`,
  })),
};

export type ProgramOptions = ValuesOf<typeof programFlags>;

const flags = {
  file: argument(string({ metavar: "FILE" })),
  applicationId: optional(option("--application-id", string({ metavar: "NAME" }), {
    description:
      message`The name that all instances share: of their group, and in the names of internal topics. The file's name without its ending unless set.`,
  })),
  stateDir: stateDirFlag,
  ...programFlags,
};

export type StreamRunOptions = ValuesOf<typeof flags> & ConnectionOptions;

export const runCommand = defineCommand({
  options: flags,
  sharedOptions: connectionFlags,
  description:
    message`Runs a TypeScript file that declares streams of "sluice/stream". Start it on several machines to share the work. Ctrl-C ends it; the next start goes on where it was.`,
  examples: [
    ["sluice stream run orders.ts", "Run orders.ts beside the broker on this machine"],
    ["sluice stream run orders.ts --dead-letter-topic failed-orders", "Keep records that fail, and go on"],
  ],
  run: async (options, context) => await (await import("./run.ts")).runStreams(options, context),
});
