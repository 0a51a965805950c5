/** The connection flags of commands. */

import { parseAddresses } from "../../../platform/network/address.ts";
import { outputFlags } from "../terminal/output.ts";
import { duration, message, option, optional, string, valueOf } from "../values/options.ts";
import { accessFlags, accessFlagsOfTopics } from "./access_flags.ts";

function timeoutFlag(name: `--${string}`) {
  const description =
    message`Timeout for reaching a broker, such as 500ms or 1m (default: 3s). It also shortens the 30s wait for a partition without a leader.`;
  return optional(option(name, duration, { description }));
}

const clusterFlags = {
  context: optional(option("--context", string({ metavar: "CONTEXT" }), {
    description:
      message`Use a saved context for this command. Default: SLUICE_CONTEXT, or the context in use.`,
  })),
  bootstrap: optional(
    option("-b", "--bootstrap", valueOf("HOST:PORT,...", parseAddresses), {
      description:
        message`Bootstrap brokers; one reachable broker is enough. Default: SLUICE_BOOTSTRAP, or 127.0.0.1:9092.`,
    }),
  ),
  timeout: timeoutFlag("--timeout"),
};

export const connectionFlags = { ...clusterFlags, ...accessFlags };

/** The connection flags for a command whose --timeout has another meaning. */
export function connectionFlagsWithTimeout(name: `--${string}`) {
  return { ...connectionFlags, timeout: timeoutFlag(name) };
}

/** The flags of commands that print data from a cluster. */
export const resultFlags = { ...connectionFlags, ...outputFlags };
/** The connection flags for commands in which --config sets a topic config. */
export const connectionFlagsOfTopics = { ...clusterFlags, ...accessFlagsOfTopics };
